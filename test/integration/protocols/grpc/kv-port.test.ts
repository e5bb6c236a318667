// The rules of `--kv-port` on real servers: opening it, users, TLS, and stopping.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { credentials } from "@grpc/grpc-js";
import type { ChannelCredentials } from "@grpc/grpc-js";
import { BasaltProcess, REPOSITORY, temporaryDirectory } from "../../../support/processes/basalt-process";
import { KvClient } from "../../../support/processes/kv-client";
import type { KvClientOptions } from "../../../support/processes/kv-client";
import { RedisClient } from "../../../support/processes/redis-client";
import { withCluster } from "../../../support/cluster/process-cluster";

const directory = temporaryDirectory("kv-port");
const servers: BasaltProcess[] = [];
const clients: KvClient[] = [];

async function start(
  flags: readonly string[],
  environment: Record<string, string> = {},
): Promise<BasaltProcess> {
  const server = await BasaltProcess.start({
    directory: join(directory.path, String(servers.length)),
    flags,
    environment,
  });
  servers.push(server);
  return server;
}

function connect(server: BasaltProcess, options: KvClientOptions = {}): KvClient {
  const client = new KvClient(server.ports["kv"]!, options);
  clients.push(client);
  return client;
}

afterAll(async () => {
  for (const client of clients) client.close();
  for (const server of servers) await server.kill();
  directory.remove();
});

test("a default that is taken costs a warning, and a given number that is taken stops the start", async () => {
  // If another program has the port, it is taken, too.
  const occupant = createServer().listen(50051, "127.0.0.1");
  await new Promise((resolve) => occupant.once("listening", resolve).once("error", resolve));
  const other = createServer().listen(0, "127.0.0.1");
  await once(other, "listening");
  try {
    const server = await start([], { BASALT_KV_PORT: "" });
    expect(Object.keys(server.ports)).toEqual(["redis"]);
    expect(server.output).toMatch(/The kv port stays closed.*50051.*--kv-port/);

    const { port } = other.address() as AddressInfo;
    const refused = await BasaltProcess.startRefused({
      directory: join(directory.path, "refused"),
      flags: ["--kv-port", String(port)],
    });
    expect(refused.code).toBe(1);
    expect(refused.output).toContain(`Cannot listen on 127.0.0.1:${port}`);
  } finally {
    occupant.close();
    other.close();
  }
});

test("the port has the users of the Redis port, and their changes count at once", async () => {
  const server = await start(["--kv-port", "0", "--requirepass", "main"]);
  const redis = await RedisClient.connect(server.redisPort);
  await redis.send("AUTH", "main");
  await redis.send("ACL", "SETUSER", "app", "on", ">a:b", "~app:*", "%R~shared:*", "+@read", "+@write");
  expect((await connect(server).get("k")).status).toBe("UNAUTHENTICATED");
  expect((await connect(server, { login: "app:wrong" }).get("k")).status).toBe("UNAUTHENTICATED");
  const admin = connect(server, { login: "default:main" });
  const app = connect(server, { login: "app:a:b" });
  const statusOf = async (name: string, request: object): Promise<string> =>
    (await app.call(name, request)).status;

  expect((await admin.put("shared:1", "v")).status).toBe("OK");
  expect((await app.put("app:1", "v")).status).toBe("OK");
  expect((await app.get("shared:1")).value).toBe("v");
  expect(await statusOf("RawKV/RawScanAt", { startKey: "app:", endKey: "app;", limit: 5 })).toBe("OK");
  const startTs = await admin.timestamp();
  await admin.call("TransactionalKV/PreWrite", { startTs, mutations: [{ key: "secret", value: "v" }] });
  for (const [name, request] of [
    ["RawKV/RawPut", { key: "shared:1" }],
    ["RawKV/RawDelete", { key: "shared:1" }],
    ["RawKV/RawGet", { key: "secret" }],
    ["RawKV/RawLatestCommitTS", { key: "secret" }],
    ["RawKV/RawScanAt", { startKey: "app:", limit: 5 }],
    ["TransactionalKV/Put", { key: "secret" }],
    ["TransactionalKV/Get", { key: "secret" }],
    ["TransactionalKV/Delete", { key: "secret" }],
    ["TransactionalKV/Scan", { endKey: "app;", limit: 5 }],
    [
      "TransactionalKV/PreWrite",
      { startTs: startTs + 1n, mutations: [{ key: "app:2" }, { key: "shared:1" }] },
    ],
    ["Distribution/SplitRange", { splitKey: "m" }],
    ["TransactionalKV/Commit", { startTs }],
    ["TransactionalKV/Rollback", { startTs }],
  ] as const) {
    expect([name, await statusOf(name, request)]).toEqual([name, "PERMISSION_DENIED"]);
  }
  expect(JSON.stringify(await redis.send("ACL", "LOG"))).toMatch(/"key".*"shared:1".*"auth"/);

  await redis.send("ACL", "SETUSER", "app", "-set");
  expect((await app.put("app:1", "w")).status).toBe("PERMISSION_DENIED");
  await redis.send("ACL", "SETUSER", "app", "resetpass", ">new");
  expect((await app.get("app:1")).status).toBe("UNAUTHENTICATED");
  await redis.send("CONFIG", "SET", "requirepass", "other");
  expect((await admin.get("app:1")).status).toBe("UNAUTHENTICATED");
  await redis.close();
});

describe("TLS", () => {
  const file = (name: string): string => join(REPOSITORY, `test/support/certificates/${name}.pem`);
  const FILES = ["--redis-tls-cert", file("node"), "--redis-tls-key", file("node-key")];
  const tls = (own?: string): ChannelCredentials =>
    credentials.createSsl(
      readFileSync(file("authority")),
      own === undefined ? null : readFileSync(file(`${own}-key`)),
      own === undefined ? null : readFileSync(file(own)),
      // The certificate names no host.
      { checkServerIdentity: () => undefined },
    );

  test("--api-tls serves clients with TLS, and no others", async () => {
    const server = await start(["--kv-port", "0", "--api-tls", "yes", ...FILES]);
    expect((await connect(server, { tls: tls() }).put("k", "v".repeat(200_000))).status).toBe("OK");
    expect((await connect(server).get("k")).status).toBe("UNAVAILABLE");
  });

  test("if Redis clients need a certificate, so do these, without a further option", async () => {
    const onlyTls = ["--redis-tls-port", "0", "--redis-tls-ca", file("authority"), ...FILES];
    const path = join(directory.path, "only-tls");
    const server = await BasaltProcess.start({
      directory: path,
      redisPort: "off",
      flags: [...onlyTls, "--kv-port", "0"],
    });
    servers.push(server);
    expect((await connect(server, { tls: tls("node") }).get("k")).status).toBe("OK");
    expect((await connect(server, { tls: tls() }).get("k")).status).toBe("UNAVAILABLE");
    expect((await connect(server).get("k")).status).toBe("UNAVAILABLE");
  });
});

test("a node that stops under load answers every call truthfully, and exits cleanly", async () => {
  const path = join(directory.path, "stopping");
  const flags = ["--kv-port", "0"];
  const first = await BasaltProcess.start({ directory: path, flags });
  servers.push(first);
  const client = connect(first);
  await client.put("first", "v");
  const puts = Array.from({ length: 300 }, (_, at) => client.put(`k${at}`, "v"));
  await puts[20];
  expect(await first.stop()).toEqual({ code: 0, signal: null });
  const answers = await Promise.all(puts);
  const second = await BasaltProcess.start({ directory: path, flags });
  servers.push(second);
  const { kv } = await connect(second).call("RawKV/RawScanAt", { startKey: "k", limit: 1000 });
  const acknowledged = answers.flatMap(({ status }, at) => (status === "OK" ? [`k${at}`] : []));
  expect(kv!.map(({ key }) => key)).toEqual(acknowledged.sort());
});

test("a follower refuses SplitRange, and names the leader", () =>
  withCluster({ size: 2, shards: 1, flags: ["--kv-port", "0"] }, async (cluster) => {
    const leader = await cluster.leader();
    const client = connect(cluster.processOf(3 - leader));
    const { catalogVersion, routes } = await client.call("Distribution/ListRoutes");
    const split = { expectedCatalogVersion: catalogVersion, routeId: routes![0]!.routeId, splitKey: "m" };
    expect(await client.call("Distribution/SplitRange", split)).toEqual({
      status: "FAILED_PRECONDITION",
      details: `Node ${leader} leads the shard. Send the request to it.`,
    });
  }));

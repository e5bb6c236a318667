// What all ports for HTTP and gRPC have in common: proxies, crowds of logins, streams that outlast their login, and TLS.
import { execFile } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { request as httpRequest } from "node:http";
import type { IncomingMessage } from "node:http";
import { request as httpsRequest } from "node:https";
import type { RequestOptions } from "node:https";
import { connect } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { STRANGER_LIMITS } from "../../../../src/protocols/listeners/index";
import { eventually } from "../../../support/cluster/deadlines";
import { basic } from "../http/router/router-client";
import { BasaltProcess, ENTRY, temporaryDirectory } from "../../../support/processes/basalt-process";
import { KvClient } from "../../../support/processes/kv-client";
import type { KvClientOptions } from "../../../support/processes/kv-client";
import { RedisClient } from "../../../support/processes/redis-client";
import { LateClient } from "./late-client";

const PORTS = ["kv", "dynamodb", "router", "manager"].flatMap((name) => [`--${name}-port`, "0"]);
const LIST_TABLES = { "x-amz-target": "DynamoDB_20120810.ListTables" };

const directory = temporaryDirectory("guards");
const processes: BasaltProcess[] = [];
const clients: { close(): void }[] = [];

async function start(...flags: readonly string[]): Promise<BasaltProcess> {
  const path = join(directory.path, String(processes.length));
  processes.push(
    await BasaltProcess.start({ directory: path, flags: [...PORTS, ...flags], metricsPort: "0" }),
  );
  return processes.at(-1)!;
}

function kvClient({ ports }: BasaltProcess, options: KvClientOptions = {}): KvClient {
  const client = new KvClient(ports["kv"]!, options);
  clients.push(client);
  return client;
}

/** The status and the body, on a new connection. With `ca`, that has TLS. */
async function ask(
  port: number | undefined,
  path: string,
  options: RequestOptions = {},
  body?: string,
): Promise<string> {
  const request = options.ca === undefined ? httpRequest : httpsRequest;
  const method = body === undefined ? "GET" : "POST";
  const sent = request({ host: "127.0.0.1", port, path, method, agent: false, ...options }).end(body);
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  return `${response.statusCode} ${await text(response)}`;
}

afterEach(async () => {
  for (const client of clients.splice(0)) client.close();
  for (const each of processes) await each.kill();
});

afterAll(() => directory.remove());

test("without a password, no port serves a request that a proxy has passed on", async () => {
  const server = await start();
  const { ports } = server;
  const router = await BasaltProcess.startRouter("--cluster", `127.0.0.1:${ports["router"]}`);
  processes.push(router);
  const outcomes = async (headers: Record<string, string>): Promise<string[]> => [
    (await kvClient(server, { metadata: headers }).get("k")).status,
    (await ask(ports["dynamodb"], "/", { headers: { ...headers, ...LIST_TABLES } }, "{}")).slice(0, 3),
    (await ask(ports["router"], "/v1/tables", { headers })).slice(0, 3),
    (await ask(router.ports["router"], "/v1/tables", { headers })).slice(0, 3),
    (await ask(ports["manager"], "/api/v1/users", { headers })).slice(0, 3),
  ];
  expect(await outcomes({ "x-real-ip": "127.0.0.1" })).toEqual(["OK", "200", "200", "200", "200"]);
  for (const headers of [
    { "x-forwarded-for": "192.0.2.7" },
    { forwarded: "for=192.0.2.7" },
    { "x-real-ip": "192.0.2.7" },
  ])
    expect(await outcomes(headers)).toEqual(["PERMISSION_DENIED", "400", "403", "403", "403"]);
});

test("300 clients can log in at once on every port", async () => {
  const server = await start("--requirepass", "main");
  const { ports } = server;
  const headers = { ...basic("default", "main"), ...LIST_TABLES };
  const logIns: readonly (() => Promise<unknown>)[] = [
    async () => (await ask(ports["dynamodb"], "/", { headers }, "{}")).startsWith("200"),
    async () => (await ask(ports["router"], "/v1/tables", { headers })).startsWith("200"),
    async () =>
      (
        await ask(ports["manager"], "/api/v1/auth/login", {}, '{"username":"default","password":"main"}')
      ).startsWith("200"),
    async () => (await kvClient(server, { login: "default:main" }).get("k")).status === "OK",
    async () => (await (await RedisClient.connect(server.redisPort)).send("AUTH", "main")) === "OK",
  ];
  for (const logIn of logIns)
    expect(new Set(await Promise.all(Array.from({ length: 300 }, logIn)))).toEqual(new Set([true]));
});

test("a gRPC stream ends when its user is deleted or disabled, or gets another password", async () => {
  const server = await start("--requirepass", "main");
  const redis = await RedisClient.connect(server.redisPort);
  await redis.send("AUTH", "main");
  const watchers = new Map<string, object[]>();
  for (const name of ["deleted", "disabled", "changed", "kept"]) {
    await redis.send("ACL", "SETUSER", name, "on", ">own");
    const events: object[] = [];
    watchers.set(name, events);
    kvClient(server, { login: `${name}:own` }).watch({}, (event) => events.push(event));
    await eventually(5000, "the catalog has not arrived", () => events[0]);
  }
  await redis.send("ACL", "DELUSER", "deleted");
  await redis.send("ACL", "SETUSER", "disabled", "off");
  await redis.send("ACL", "SETUSER", "changed", "resetpass", ">other");
  await redis.send("ACL", "SETUSER", "kept", ">second");
  for (const name of ["deleted", "disabled", "changed"])
    expect(await eventually(5000, "the stream goes on", () => watchers.get(name)![1])).toEqual({
      status: "UNAUTHENTICATED",
    });
  expect(watchers.get("kept")).toHaveLength(1);
});

test("thousands of deadlines that a busy server misses end no other call", async () => {
  const server = await start();
  const client = kvClient(server);
  const events: object[] = [];
  client.watch({}, (event) => events.push(event));
  await client.put("k", "v");
  const [hasty, patient] = [new Set<string>(), new Set<string>()];
  for (let round = 0; round < 3; round++) {
    server.signal("SIGSTOP");
    const calls = Array.from({ length: 700 }, () => client.call("RawKV/RawGet", { key: "k" }, 600));
    const put = client.put("k", "v");
    for (const { status } of await Promise.all(calls)) hasty.add(status);
    server.signal("SIGCONT");
    patient.add((await put).status);
  }
  hasty.delete("OK");
  expect([[...hasty], [...patient], events.length]).toEqual([["DEADLINE_EXCEEDED"], ["OK"], 1]);
});

describe("resets end no other call", () => {
  const many = (client: LateClient): number[] => Array.from({ length: 700 }, () => client.begin(600));

  async function expectToSurvive(trouble: (client: LateClient, server: BasaltProcess) => Promise<void>) {
    const server = await start();
    await kvClient(server).put("k", "v");
    const client = new LateClient(server.ports["kv"]!);
    clients.push(client);
    const patient = client.begin(60_000);
    await trouble(client, server);
    client.sendRequest(patient);
    const hasEnded = (): boolean => client.isClosed || client.answered.has(patient);
    await eventually(60_000, "the call gets no answer", () => hasEnded() || undefined);
    expect([client.answered.has(patient), client.goAways.filter((code) => code !== 0)]).toEqual([true, []]);
  }

  test("over a thousand, of calls that were answered already", () =>
    expectToSurvive(async (client) => {
      for (let round = 0; round < 2; round++) {
        const hasty = many(client);
        for (const call of hasty) client.sendRequest(call);
        await sleep(700);
        for (const call of hasty) client.reset(call);
      }
    }));

  test("those that a paused server reads together with the next calls", () =>
    expectToSurvive(async (client, server) => {
      const roundTrip = async (): Promise<void> => {
        client.ping();
        await eventually(60_000, "the PING gets no answer", () => client.hasPong || undefined);
      };
      // The limit on calls holds once the client has acknowledged it.
      await roundTrip();
      const hasty = many(client);
      await roundTrip();
      server.signal("SIGSTOP");
      for (const call of hasty) client.reset(call);
      for (let round = 0; round < 3; round++) for (const call of many(client)) client.reset(call);
      await sleep(100);
      server.signal("SIGCONT");
    }));
});

describe("with TLS", () => {
  const file = (name: string): string => join(directory.path, `${name}.pem`);
  const flags = ["--api-tls", "yes", "--redis-tls-cert", file("cert"), "--redis-tls-key", file("key")];
  const run = promisify(execFile);
  let ca: Buffer;

  beforeAll(async () => {
    const kind =
      "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1";
    await run("openssl", [...kind.split(" "), "-keyout", file("key"), "-out", file("cert")]);
    ca = readFileSync(file("cert"));
  });

  test.each([
    ["optional", "200"],
    ["required", "403"],
  ])("the metrics port has it too, and keeps its plain probes if it is %s", async (setting, plainMetrics) => {
    const server = await start(...flags, "--metrics-tls", setting);
    const statuses = (options: RequestOptions): Promise<string[]> =>
      Promise.all(
        ["/health", "/ready", "/metrics"].map(async (path) =>
          (await ask(server.ports["routerMetrics"], path, options)).slice(0, 3),
        ),
      );
    expect([await statuses({ ca }), await statuses({})]).toEqual([
      ["200", "200", "200"],
      ["200", "200", plainMetrics],
    ]);
    expect((await server.stop()).code).toBe(0);
  });

  test("plain HTTP is told so, `basalt tokens` turns to TLS, and clients that had to queue can log in", async () => {
    const { ports } = await start(...flags, "--requirepass", "main");
    expect(await ask(ports["router"], "/v1/tables")).toMatch(/^400 .*TLS_REQUIRED/);
    const rotate = [
      ENTRY,
      "tokens",
      "rotate",
      "--endpoint",
      `http://127.0.0.1:${ports["manager"]}`,
      "--password",
      "main",
    ];
    await expect(run(process.execPath, rotate)).rejects.toThrow(
      "Give the authority of its certificate as --tls-ca.",
    );
    expect((await run(process.execPath, [...rotate, "--tls-ca", file("cert")])).stdout).toContain(
      "signs all new tokens",
    );
    // Silent connections take the places. With handshakes of its own for all of them, this process would be too slow on a busy machine.
    const silent = Array.from({ length: STRANGER_LIMITS.strangers }, () =>
      connect(ports["router"]!, "127.0.0.1").on("error", () => undefined),
    );
    clients.push(...silent.map((socket) => ({ close: () => socket.destroy() })));
    await Promise.all(silent.map((socket) => once(socket, "connect")));
    const logIn = (): Promise<string> =>
      ask(ports["router"], "/v1/tables", { ca, headers: basic("default", "main") });
    expect(new Set(await Promise.all(Array.from({ length: 40 }, logIn)))).toEqual(
      new Set(['200 {"tables":[],"next":null}']),
    );
  });
});

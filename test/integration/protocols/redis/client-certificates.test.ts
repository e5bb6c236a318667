// A client's certificate logs it in as a user, and a node warns before its certificates expire.
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { Redis } from "ioredis";
import { eventually } from "../../../support/cluster/deadlines";
import { BasaltProcess, ENTRY, temporaryDirectory } from "../../../support/processes/basalt-process";
import { makeAuthority } from "../../../support/processes/authority";

const directory = temporaryDirectory("client-certificates");
const file = (name: string): string => join(directory.path, name);
const started: BasaltProcess[] = [];
const clients: Redis[] = [];

beforeAll(() => {
  const issue = makeAuthority(directory.path);
  for (const name of ["node", "zoë", "disabled", "nobody"]) issue(name, `/CN=${name}`);
  issue("uris", "/O=shop", "DNS:zoe,URI:spiffe://shop/nobody,URI:spiffe://shop/app");
});

afterAll(async () => {
  for (const client of clients) client.disconnect();
  for (const server of started) await server.kill();
  directory.remove();
});

async function start(field: string) {
  const files = [
    "--redis-tls-cert",
    file("node.pem"),
    "--redis-tls-key",
    file("node.key"),
    "--redis-tls-ca",
    file("ca.pem"),
  ];
  const flags = [
    "--redis-tls-port",
    "0",
    ...files,
    "--redis-tls-clients",
    "optional",
    "--requirepass",
    "secret",
  ];
  const server = await BasaltProcess.start({
    directory: file(`data-${field}`),
    metricsPort: "0",
    flags: [...flags, "--redis-tls-clients-user", field, "--grpc-port", "0"],
  });
  started.push(server);
  const admin = new Redis(server.redisPort, "127.0.0.1", { password: "secret" });
  clients.push(admin);
  for (const user of ["zoë", "spiffe://shop/app"]) await admin.acl("SETUSER", user, "on", "~app:*", "+@all");
  await admin.acl("SETUSER", "disabled", "off", "nopass", "+@all");
  const clientWith = (name?: string): Redis => {
    const own = name && { cert: readFileSync(file(`${name}.pem`)), key: readFileSync(file(`${name}.key`)) };
    const tls = { ca: readFileSync(file("ca.pem")), servername: "localhost", ...own };
    const options = { tls, enableReadyCheck: false, disableClientInfo: true, protocol: 2 } as const;
    clients.push(new Redis(server.ports["redisTls"]!, "127.0.0.1", options));
    return clients.at(-1)!;
  };
  const whoIs = (name?: string): Promise<string> => clientWith(name).acl("WHOAMI").catch(String);
  return { server, admin, clientWith, whoIs };
}

test("the common name chooses the user, whose rights apply", async () => {
  const { admin, clientWith, whoIs } = await start("CN");
  const client = clientWith("zoë");
  expect(await client.acl("WHOAMI")).toBe("zoë");
  expect(await client.set("app:long", "x".repeat(100_000))).toBe("OK");
  await expect(client.get("other")).rejects.toThrow("NOPERM");
  for (const name of ["disabled", "nobody", "uris", undefined]) expect(await whoIs(name)).toContain("NOAUTH");
  expect(JSON.stringify(await admin.acl("LOG", 2))).toMatch(/tls-cert.*"nobody".*tls-cert.*"disabled"/);
  expect(await clientWith("nobody").auth("secret")).toBe("OK");
  await admin.acl("DELUSER", "zoë");
  await expect(client.get("app:long")).rejects.toThrow("NOAUTH");
  expect(await admin.config("GET", "tls-auth-clients-user")).toContain("CN");
});

test("so does the first URI that names a user", async () => {
  const { whoIs } = await start("uri");
  expect(await whoIs("uris")).toBe("spiffe://shop/app");
  expect(await whoIs("zoë")).toContain("NOAUTH");
});

test("by default it logs nobody in; health, the metric and the log show that it expires in ten days", async () => {
  const { server, whoIs } = await start("off");
  expect(await whoIs("zoë")).toContain("NOAUTH");
  expect(server.output).toContain("--redis-tls-cert expires soon");
  expect(server.output).not.toContain("--redis-tls-ca expires");
  const metrics = await (await fetch(`http://127.0.0.1:${server.ports["routerMetrics"]}/metrics`)).text();
  const ends = [...metrics.matchAll(/^basalt_certificate_expiry_timestamp_seconds\S+ (\d+)/gm)];
  expect(ends.map(([, end]) => Math.round((Number(end) - Date.now() / 1000) / 86_400))).toEqual([10, 100]);
  const words = [ENTRY, "nodes", "health", "--address", `127.0.0.1:${server.ports["grpc"]}`];
  // Health is made from the reports of the nodes, and the last one may be older than the port.
  const health = await eventually(30_000, "health shows no trouble", async () => {
    const { stdout } = await promisify(execFile)(process.execPath, words);
    return stdout.includes("DEGRADED") ? stdout : undefined;
  });
  expect(health).toContain("DEGRADED: node 1 has a certificate that expires soon");
});

test("the option needs an authority", async () => {
  const flags = ["--redis-tls-clients-user", "CN"];
  const { output } = await BasaltProcess.startRefused({ directory: file("refused"), flags });
  expect(output).toContain("needs --redis-tls-ca");
});

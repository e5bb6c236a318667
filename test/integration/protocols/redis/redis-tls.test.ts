// Tests the port for Redis clients that use TLS, with the clients that people use.
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { Redis } from "ioredis";
import { createClient } from "redis";
import { TypedClient, render } from "../../../compat/typed-client";
import { BasaltProcess, REPOSITORY, temporaryDirectory } from "../../../support/processes/basalt-process";

const run = promisify(execFile);
const file = (name: string): string => join(REPOSITORY, `test/support/certificates/${name}.pem`);
const SERVER = [
  "--redis-tls-port",
  "0",
  "--redis-tls-cert",
  file("node"),
  "--redis-tls-key",
  file("node-key"),
];
/** The certificate names no host. */
const trusting = { ca: readFileSync(file("authority")), checkServerIdentity: () => undefined };
const withCertificate = (name: string) => ({
  ...trusting,
  cert: readFileSync(file(name)),
  key: readFileSync(file(`${name}-key`)),
});

const directory = temporaryDirectory("redis-tls");
let servers = 0;
const started: BasaltProcess[] = [];

async function start(...flags: readonly string[]): Promise<BasaltProcess> {
  const server = await BasaltProcess.start({
    directory: join(directory.path, String(servers++)),
    flags: [...SERVER, ...flags],
  });
  started.push(server);
  return server;
}

afterAll(async () => {
  for (const server of started) await server.kill();
  directory.remove();
});

async function ping(port: number, tls: object): Promise<string> {
  const client = new Redis(port, "127.0.0.1", { tls, lazyConnect: true, retryStrategy: () => null });
  client.on("error", () => undefined);
  try {
    await client.connect();
    return await client.ping();
  } catch (error) {
    return String(error);
  } finally {
    client.disconnect();
  }
}

test("ioredis, node-redis and redis-cli work with TLS, while others use the plain port", async () => {
  const server = await start();
  const port = server.ports["redisTls"]!;
  const io = new Redis(port, "127.0.0.1", { tls: trusting });
  const long = "x".repeat(3_000_000);
  expect(await io.set("key", long)).toBe("OK");
  const replies = await Promise.all(Array.from({ length: 5000 }, () => io.incr("n")));
  expect(replies.at(-1)).toBe(5000);
  expect(await io.get("key")).toBe(long);
  await io.quit();

  const node = createClient({ RESP: 3, socket: { host: "127.0.0.1", port, tls: true, ...trusting } });
  await node.connect();
  expect(await node.get("n")).toBe("5000");
  node.destroy();

  const tls = ["--tls", "--cacert", file("authority"), "-p", String(port)];
  expect((await run("redis-cli", [...tls, "get", "n"])).stdout).toBe("5000\n");

  const plain = await TypedClient.connect(server.redisPort);
  expect(render(await plain.call("GET", "n"))).toBe('$"5000"');
  expect(render(await plain.call("CONFIG", "GET", "tls-port"))).toContain("tls-port");
  await plain.close();
});

test("with --redis-tls-ca, a client needs a certificate of that authority", async () => {
  const { ports } = await start("--redis-tls-ca", file("authority"));
  const port = ports["redisTls"]!;
  expect(await ping(port, withCertificate("chained"))).toBe("PONG");
  expect(await ping(port, trusting)).not.toBe("PONG");
  expect(await ping(port, withCertificate("stranger"))).not.toBe("PONG");
});

test("client certificates may be optional", async () => {
  const { ports } = await start("--redis-tls-ca", file("authority"), "--redis-tls-clients", "optional");
  expect(await ping(ports["redisTls"]!, trusting)).toBe("PONG");
  expect(await ping(ports["redisTls"]!, withCertificate("node"))).toBe("PONG");
  expect(await ping(ports["redisTls"]!, withCertificate("stranger"))).not.toBe("PONG");
});

test.each([
  ["without a certificate", ["--redis-tls-port", "0"], /needs a certificate and its key/],
  [
    "with the key of another certificate",
    ["--redis-tls-port", "0", "--redis-tls-cert", file("node"), "--redis-tls-key", file("chained-key")],
    /does not belong to/,
  ],
])("the server does not start %s", async (_name, flags, reason) => {
  const refused = await BasaltProcess.startRefused({ directory: join(directory.path, "refused"), flags });
  expect(refused.code).not.toBe(0);
  expect(refused.output).toMatch(reason);
});

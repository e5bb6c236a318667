// The limits of the HTTP server, with small limits and raw sockets on this machine.
import { once } from "node:events";
import { connect, createServer } from "node:net";
import type { AddressInfo, Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { ApiLogin } from "../../../../src/access/index";
import { DynamoDbServer } from "../../../../src/adapters/dynamodb/index";
import { CallStatistics } from "../../../../src/observability/index";
import type { Logger } from "../../../../src/observability/index";
import { eventually } from "../../../cluster/deadlines";
import { TableCluster, tableRequest } from "./table-cluster";

const LIMITS = { openRequests: 3, heldBytes: 10_000, replyBytes: 16 * 1024 * 1024, stallMs: 400 };
const cluster = new TableCluster();
const sockets: Socket[] = [];
let server: DynamoDbServer;
let port: number;
let nowMs = 0;

const listener = createServer((socket) => {
  sockets.push(socket);
  const login = { identify: () => ({ allowsAll: true }), isKnown: true };
  server.serve(socket, login as unknown as ApiLogin);
});

beforeAll(async () => {
  await once(listener.listen(0, "127.0.0.1"), "listening");
  port = (listener.address() as AddressInfo).port;
});

beforeEach(() => {
  const { scope } = cluster.stores.get(1)!;
  const clock = { wallMs: () => scope.clock.wallMs(), monotonicMs: () => scope.clock.monotonicMs() + nowMs };
  const logger = { error: (fields: object) => expect(fields).toBeUndefined() } as unknown as Logger;
  server = new DynamoDbServer({
    store: { ...scope, clock },
    statistics: new CallStatistics(),
    logger,
    limits: LIMITS,
  });
});

afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  await stop();
});

afterAll(() => void listener.close());

async function stop(): Promise<void> {
  const closed = server.close();
  nowMs += 2000;
  await closed;
}

/** Sends a request whose last `missing` bytes never come. */
function send(action: string, body: string, missing = 0): { socket: Socket; received: string } {
  const socket = connect(port, "127.0.0.1");
  const client = { socket, received: "" };
  sockets.push(socket);
  socket.on("data", (bytes) => (client.received += bytes.toString()));
  socket.write(
    `POST / HTTP/1.1\r\nHost: localhost\r\nX-Amz-Target: DynamoDB_20120810.${action}\r\nContent-Length: ${body.length + missing}\r\n\r\n${body}`,
  );
  return client;
}

function replyTo(client: { received: string }): Promise<string> {
  return eventually(5000, "there is no reply", () =>
    client.received.endsWith("}") ? client.received : undefined,
  );
}

function whenOpen(count: number): Promise<unknown> {
  return eventually(
    5000,
    "the number of open requests differs",
    () => server["scope"].open.size === count || undefined,
  );
}

test("beyond the limit on open requests, one is throttled, until the stalled ones are dropped", async () => {
  const stalled = [1, 2, 3].map(() => send("DescribeLimits", "{", 1));
  await whenOpen(3);
  expect(await replyTo(send("DescribeLimits", "{}"))).toMatch(/^HTTP\/1.1 400.*ThrottlingException/s);
  nowMs += LIMITS.stallMs;
  await Promise.all(stalled.map(({ socket }) => once(socket, "close")));
  expect(await replyTo(send("DescribeLimits", "{}"))).toMatch(/^HTTP\/1.1 200/);
});

test("beyond the limit on bytes, a request is throttled, and a client that leaves frees its bytes", async () => {
  const padded = `${" ".repeat(6000)}{}`;
  const first = send("DescribeLimits", padded, 1);
  await eventually(5000, "the bytes have not arrived", () => server["scope"].heldBytes > 6000 || undefined);
  expect(await replyTo(send("DescribeLimits", padded))).toContain("ThrottlingException");
  first.socket.destroy();
  await whenOpen(0);
  expect(server["scope"].heldBytes).toBe(0);
  expect(await replyTo(send("DescribeLimits", padded))).toMatch(/^HTTP\/1.1 200/);
});

test("a running request keeps its place although its client has left", async () => {
  const client = send("CreateTable", JSON.stringify(tableRequest("things")));
  await whenOpen(1);
  client.socket.destroy();
  await sleep(50);
  expect(server["scope"].open.size).toBe(1);
  cluster.redis.pass(500);
  await whenOpen(0);
  expect(cluster.definition("things")).toBeDefined();
});

test("a request waits until the memory for its reply is free", async () => {
  cluster.ok("CreateTable", tableRequest("remote"));
  const Keys = [cluster.keyIn(2, "remote")];
  const batch = send("BatchGetItem", JSON.stringify({ RequestItems: { remote: { Keys } } }));
  await whenOpen(1);
  const next = send("DescribeLimits", "{}");
  await whenOpen(2);
  await sleep(50);
  expect(next.received).toBe("");
  cluster.redis.pass(200);
  for (const client of [batch, next]) expect(await replyTo(client)).toMatch(/^HTTP\/1.1 200/);
});

test("a server that stops tells a running write that its outcome is unknown, and a waiting request that it has not run", async () => {
  const writing = send("CreateTable", JSON.stringify(tableRequest("other")));
  const waiting = send("ListTables", "{", 1);
  await whenOpen(2);
  await stop();
  expect(await replyTo(writing)).toMatch(/^HTTP\/1.1 400.*Connection: close.*OutcomeUnknownException/s);
  expect(await replyTo(waiting)).toMatch(/^HTTP\/1.1 503/);
});

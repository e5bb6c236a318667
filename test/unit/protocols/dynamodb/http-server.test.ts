// The limits of the HTTP server, with small limits and raw sockets on this machine.
import { once } from "node:events";
import { connect, createServer } from "node:net";
import type { AddressInfo, Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { ApiLogin } from "../../../../src/database/access/index";
import { DynamoDbServer } from "../../../../src/protocols/dynamodb/index";
import { CallStatistics } from "../../../../src/base/observability/index";
import type { Logger } from "../../../../src/base/observability/index";
import { eventually } from "../../../support/cluster/deadlines";
import { TableCluster, tableRequest } from "./table-cluster";

const LIMITS = { openRequests: 3, heldBytes: 10_000, replyBytes: 16 * 1024 * 1024, stallMs: 400 };
const cluster = new TableCluster();
const sockets: Socket[] = [];
let server: DynamoDbServer;
let port: number;
let nowMs = 0;
let login: object;
let logged: object[];

const listener = createServer((socket) => {
  sockets.push(socket);
  server.serve(socket, Object.assign(login, { awaitUsers: () => undefined }) as unknown as ApiLogin);
});

beforeAll(async () => {
  await once(listener.listen(0, "127.0.0.1"), "listening");
  port = (listener.address() as AddressInfo).port;
});

function start(limits = LIMITS): void {
  const { scope } = cluster.stores.get(1)!;
  const clock = { wallMs: () => scope.clock.wallMs(), monotonicMs: () => scope.clock.monotonicMs() + nowMs };
  const logger = { error: (fields: object) => logged.push(fields) } as unknown as Logger;
  server = new DynamoDbServer({
    store: { ...scope, clock },
    statistics: new CallStatistics(),
    logger,
    whyNotReady: () => undefined,
    origins: [],
    limits,
  });
}

beforeEach(() => {
  login = { identify: () => ({ allowsAll: true }), isKnown: true };
  logged = [];
  start();
});

afterEach(async () => {
  jest.restoreAllMocks();
  for (const socket of sockets.splice(0)) socket.destroy();
  await stop();
  expect(logged).toEqual([]);
});

afterAll(() => void listener.close());

async function stop(): Promise<void> {
  const closed = server.close();
  nowMs += 2000;
  await closed;
}

/** A request whose last `missing` bytes never come. */
function requestText(action: string, body: string, missing = 0, headers = ""): string {
  return `POST / HTTP/1.1\r\nHost: localhost\r\nX-Amz-Target: DynamoDB_20120810.${action}\r\n${headers}Content-Length: ${body.length + missing}\r\n\r\n${body}`;
}

function sendText(text: string): { socket: Socket; received: string } {
  const socket = connect(port, "127.0.0.1");
  const client = { socket, received: "" };
  sockets.push(socket);
  socket.on("data", (bytes) => {
    client.received += bytes.toString();
  });
  socket.write(text);
  return client;
}

function send(action: string, body: string, missing = 0): ReturnType<typeof sendText> {
  return sendText(requestText(action, body, missing));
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

test("a large body is announced before it has arrived, and a small one is not", async () => {
  const onLarge = jest.fn();
  await stop();
  start(Object.assign({ onLarge }, LIMITS));
  await replyTo(send("DescribeLimits", "{}"));
  expect(onLarge).not.toHaveBeenCalled();
  send("DescribeLimits", "{", 5000);
  await whenOpen(1);
  expect(onLarge).toHaveBeenCalledTimes(1);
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

test.each([
  ["a read", "ListTables", {}, /^HTTP\/1.1 500.*InternalServerError/s],
  ["a write", "CreateTable", tableRequest("encoded"), /^HTTP\/1.1 400.*OutcomeUnknownException/s],
])("if the reply to %s cannot be encoded, the client gets an error", async (_, action, request, expected) => {
  const stringify = JSON.stringify;
  jest.spyOn(JSON, "stringify").mockImplementation((value: unknown) => {
    if (new Error().stack!.includes("encodeReply") && typeof value === "object")
      throw new RangeError("Invalid string length");
    return stringify(value);
  });
  const client = send(action, stringify(request));
  const reply = await eventually(5000, "there is no reply", () => {
    cluster.redis.pass(50);
    return client.received.endsWith("}") ? client.received : undefined;
  });
  expect(reply).toMatch(expected);
  expect(logged.splice(0)).toEqual([{ action, err: expect.any(RangeError) as unknown }]);
  await whenOpen(0);
});

describe("before the caller is known", () => {
  const KiB = 1024;

  /** Its form is right, so only the access key can refute it. */
  function signed(body: string, missing = 0): string {
    const time = new Date(server["scope"].clock.wallMs()).toISOString().replace(/[-:]|\.\d+/g, "");
    const credential = `NONE/${time.slice(0, 8)}/local/dynamodb/aws4_request`;
    const authorization = `AWS4-HMAC-SHA256 Credential=${credential}, SignedHeaders=host;x-amz-target, Signature=${"0".repeat(64)}`;
    return requestText(
      "DescribeLimits",
      body,
      missing,
      `X-Amz-Date: ${time}\r\nAuthorization: ${authorization}\r\n`,
    );
  }

  function whenClosed(socket: Socket): Promise<unknown> {
    return new Promise((resolve) => socket.on("error", () => socket.destroy()).on("close", resolve));
  }

  beforeEach(async () => {
    await stop();
    start({ ...LIMITS, openRequests: 1000, heldBytes: 1024 * KiB });
    login = { needsCredentials: true, isKnown: false, usersVersion: "", denied: () => undefined };
  });

  test("large bodies get a quarter of the memory, and small ones still pass", async () => {
    const first = sendText(signed(" ".repeat(250 * KiB), 1));
    await eventually(
      5000,
      "the bytes have not arrived",
      () => server["scope"].strangerBytes === 250 * KiB || undefined,
    );
    expect(await replyTo(sendText(signed(" ".repeat(100 * KiB))))).toContain("ThrottlingException");
    expect(await replyTo(sendText(signed(" ".repeat(60 * KiB))))).toContain("UnrecognizedClientException");
    login = { identify: () => ({ allowsAll: true }), isKnown: true };
    expect(await replyTo(send("DescribeLimits", `${" ".repeat(500 * KiB)}{}`))).toMatch(/^HTTP\/1.1 200/);
    first.socket.destroy();
    await whenOpen(0);
    expect(server["scope"]).toMatchObject({ heldBytes: 0, strangerBytes: 0 });
  });

  test("a connection may have eight open requests, and is closed at the ninth", async () => {
    const within = sendText(signed("{}").repeat(8));
    await eventually(
      5000,
      "replies are missing",
      () => within.received.split("UnrecognizedClient").length === 9 || undefined,
    );
    await whenClosed(sendText(signed("{}").repeat(9)).socket);
    await whenOpen(0);
    expect(within.socket.destroyed).toBe(false);
  });

  test("a connection is closed after 256 requests without a signature, and holds nothing afterwards", async () => {
    const client = sendText(requestText("DescribeLimits", "{}").repeat(255));
    await eventually(
      5000,
      "replies are missing",
      () => client.received.split("MissingAuth").length === 256 || undefined,
    );
    client.socket.write(requestText("DescribeLimits", "{}").repeat(10));
    await whenClosed(client.socket);
    expect(client.received.split("MissingAuth")).toHaveLength(256);
    await whenOpen(0);
    expect(server["scope"]).toMatchObject({ heldBytes: 0, strangerBytes: 0 });
  });
});

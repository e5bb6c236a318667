// The gRPC server and its port, with a client that writes its own bytes: malformed calls, deadlines, cancellation and limits.
import { once } from "node:events";
import { connect, constants } from "node:http2";
import type {
  ClientHttp2Session,
  ClientHttp2Stream,
  IncomingHttpHeaders,
  OutgoingHttpHeaders,
} from "node:http2";
import { connect as connectSocket } from "node:net";
import { status as Status } from "@grpc/grpc-js";
import { ApiLogin, Users } from "../../../../src/database/access/index";
import type { ApiAccess } from "../../../../src/database/access/index";
import { GrpcServer } from "../../../../src/protocols/grpc/server/grpc-server";
import type { Call, Method } from "../../../../src/protocols/grpc/server/method";
import { CallStatistics, createLogger } from "../../../../src/base/observability/index";
import { ApiPort } from "../../../../src/protocols/listeners/index";
import { SystemClock } from "../../../../src/server/process/event-loop";
import { LateClient } from "../../../integration/protocols/listeners/late-client";
import { eventually } from "../../cluster/peers/linked-node";

const KiB = 1024;
const LOGIN = { authorization: `Basic ${Buffer.from("default:secret").toString("base64")}` };

const logger = createLogger("silent");

let port: ApiPort<ApiLogin>;
let number: number;
let loads: number;
/** The calls of /Test/Hold, and how many of them were cancelled. */
let held: Call[];
let cancelled: number;
let served: number;
const sessions: ClientHttp2Session[] = [];

function method(path: string, serve: Method["serve"]): Method {
  return { path, maxRequestBytes: 200 * KiB, requestStreams: false, responseStreams: false, serve };
}

async function start({
  stallMs = 60_000,
  strangerMs = 60_000,
  connections = 10,
  onLarge = (): void => undefined,
  userFetch = undefined as ApiAccess["userFetch"],
} = {}): Promise<void> {
  held = [];
  loads = 0;
  cancelled = 0;
  served = 0;
  const methods = [
    method("/Test/Echo", (call, request) => {
      served++;
      call.reply(request);
    }),
    method("/Test/Large", (call) => call.reply(Buffer.alloc(200 * KiB))),
    method("/Test/Hold", (call) => {
      held.push(call);
      call.owns({ cancel: () => cancelled++ });
    }),
  ];
  const limits = { openCalls: 4, heldBytes: 256 * KiB, stallMs, onLarge };
  const ignore = (): void => undefined;
  const users = new Users(
    [],
    { password: "secret", newUsersHaveChannels: false },
    { deleted: ignore, changed: ignore },
  );
  port = new ApiPort({
    newLogin: (address, known) => new ApiLogin({ users, userFetch, denied: ignore }, address, known),
    certificates: undefined,
    alpn: [],
    limits: { connections, strangers: 2, queuedStrangers: 100, graceMs: 100, strangerMs },
    logger,
    load() {
      loads++;
      return Promise.resolve(
        new GrpcServer(methods, { clock: new SystemClock(), statistics: new CallStatistics(), limits }),
      );
    },
  });
  number = await port.listen("127.0.0.1", 0);
}

afterEach(async () => {
  for (const session of sessions.splice(0)) session.destroy();
  await port.close();
});

function newSession(): ClientHttp2Session {
  const session = connect(`http://127.0.0.1:${number}`).on("error", () => undefined);
  sessions.push(session);
  return session;
}

function framed(message: Buffer, length = message.length, flag = 0): Buffer {
  const prefix = Buffer.from([flag, 0, 0, 0, 0]);
  prefix.writeUInt32BE(length, 1);
  return Buffer.concat([prefix, message]);
}

const HELLO = framed(Buffer.from("hello"));

function open(
  session: ClientHttp2Session,
  name: string,
  headers: OutgoingHttpHeaders = LOGIN,
): ClientHttp2Stream {
  const usual = { ":method": "POST", ":path": `/Test/${name}`, "content-type": "application/grpc" };
  return session.request({ ...usual, ...headers }, { endStream: false }).on("error", () => undefined);
}

/** The name of the status, the HTTP status if there is none, or "reset". */
function statusOf(stream: ClientHttp2Stream): Promise<string> {
  return new Promise((resolve) => {
    const take = (headers: IncomingHttpHeaders): void => {
      if (headers["grpc-status"] !== undefined) resolve(Status[Number(headers["grpc-status"])]!);
      else if (Number(headers[":status"]) !== 200) resolve(String(headers[":status"]));
    };
    stream.on("response", take).on("trailers", take);
    stream.on("close", () => resolve("reset")).resume();
  });
}

function call(
  session: ClientHttp2Session,
  name: string,
  body = HELLO,
  headers: OutgoingHttpHeaders = LOGIN,
): Promise<string> {
  return statusOf(open(session, name, headers).end(body));
}

test("the code is loaded for the first connection, and a request may arrive byte by byte", async () => {
  await start();
  expect(loads).toBe(0);
  const stream = open(newSession(), "Echo");
  const answer = once(stream, "data");
  const status = statusOf(stream);
  for (const byte of HELLO) await new Promise((resolve) => stream.write(Buffer.from([byte]), resolve));
  stream.end();
  expect([await answer, await status, await call(newSession(), "Echo"), loads]).toEqual([
    [HELLO],
    "OK",
    "OK",
    1,
  ]);
});

test.each<[string, Buffer, OutgoingHttpHeaders, string]>([
  ["no request", Buffer.alloc(0), {}, "INVALID_ARGUMENT"],
  ["half a prefix", HELLO.subarray(0, 3), {}, "INVALID_ARGUMENT"],
  ["half a request", HELLO.subarray(0, 7), {}, "INVALID_ARGUMENT"],
  ["two requests", Buffer.concat([HELLO, HELLO]), {}, "INVALID_ARGUMENT"],
  ["a byte after the request", Buffer.concat([HELLO, Buffer.alloc(1)]), {}, "INVALID_ARGUMENT"],
  ["an unknown flag", framed(Buffer.alloc(1), 1, 7), {}, "INVALID_ARGUMENT"],
  ["a compressed request", framed(Buffer.alloc(1), 1, 1), { "grpc-encoding": "gzip" }, "UNIMPLEMENTED"],
  ["a length of 4 GiB", framed(Buffer.alloc(1), 2 ** 32 - 1), {}, "RESOURCE_EXHAUSTED"],
  ["an unknown method", HELLO, { ":path": "/Test/None" }, "UNIMPLEMENTED"],
  ["a malformed timeout", HELLO, { "grpc-timeout": "soon" }, "INVALID_ARGUMENT"],
  ["a deadline that has passed", HELLO, { "grpc-timeout": "0n" }, "DEADLINE_EXCEEDED"],
  ["JSON", HELLO, { "content-type": "application/json" }, "415"],
  ["PUT", HELLO, { ":method": "PUT" }, "415"],
  ["too many headers", HELLO, { padding: "x".repeat(20 * KiB) }, "reset"],
])("a call with %s does not run, and its connection goes on", async (_, body, headers, status) => {
  await start();
  const session = newSession();
  expect(await call(session, "Hold", HELLO, {})).toBe("UNAUTHENTICATED");
  expect([await call(session, "Echo", body, { ...LOGIN, ...headers }), served]).toEqual([status, 0]);
  expect(await call(session, "Echo", HELLO, { ...LOGIN, "grpc-timeout": "99999999H" })).toBe("OK");
});

test("the work of a call is cancelled by its deadline, by its client, and by a lost connection", async () => {
  await start();
  const session = newSession();
  expect([await call(session, "Hold", HELLO, { ...LOGIN, "grpc-timeout": "200m" }), cancelled]).toEqual([
    "DEADLINE_EXCEEDED",
    1,
  ]);
  const [first] = [open(session, "Hold").end(HELLO), open(session, "Hold").end(HELLO)];
  await eventually(() => held.length === 3);
  first.close(constants.NGHTTP2_CANCEL);
  await eventually(() => cancelled === 2);
  session.destroy();
  await eventually(() => cancelled === 3);
  for (const late of held) late.reply(Buffer.alloc(1));
  expect(await call(newSession(), "Echo")).toBe("OK");
});

test("calls and bytes are limited, small calls pass large ones, and what ends makes room", async () => {
  await start();
  const session = newSession();
  const large = framed(Buffer.alloc(150 * KiB));
  const holding = [call(session, "Hold", large)];
  await eventually(() => held.length === 1);
  expect([await call(session, "Echo", large), await call(session, "Large")]).toEqual([
    "RESOURCE_EXHAUSTED",
    "RESOURCE_EXHAUSTED",
  ]);
  expect(await call(session, "Echo")).toBe("OK");
  holding.push(...[1, 2, 3].map(() => call(session, "Hold")));
  await eventually(() => held.length === 4);
  expect(await call(session, "Echo")).toBe("RESOURCE_EXHAUSTED");
  for (const each of held) each.reply(Buffer.alloc(0));
  expect(await Promise.all(holding)).toEqual(["OK", "OK", "OK", "OK"]);
  expect(await call(session, "Echo", large)).toBe("OK");
});

test("a large message is announced before it has arrived, and a small one is not", async () => {
  const onLarge = jest.fn();
  await start({ onLarge });
  const session = newSession();
  expect(await call(session, "Echo")).toBe("OK");
  expect(onLarge).not.toHaveBeenCalled();
  open(session, "Echo").write(framed(Buffer.alloc(1), 200 * KiB));
  await eventually(() => onLarge.mock.calls.length === 1);
});

test("a client that stops sending or reading does not keep its memory", async () => {
  await start({ stallMs: 200 });
  const session = newSession();
  const sending = open(session, "Echo");
  sending.write(framed(Buffer.alloc(1), 200 * KiB));
  expect(await statusOf(sending)).toBe("DEADLINE_EXCEEDED");
  const unread = open(newSession(), "Large").end(HELLO);
  await eventually(() => unread.closed);
  expect(await call(session, "Large")).toBe("OK");
});

test("strangers are few and brief, and a caller that has logged in stays", async () => {
  await start({ strangerMs: 500 });
  const known = newSession();
  expect(await call(known, "Echo")).toBe("OK");
  const closed: number[] = [];
  for (const index of [0, 1, 2]) {
    const socket = connectSocket(number, "127.0.0.1").on("error", () => undefined);
    socket.resume().on("close", () => closed.push(index));
    await once(socket, "connect");
  }
  await eventually(() => closed.length > 0);
  expect(closed[0]).toBe(0);
  await eventually(() => closed.length === 3);
  expect([await call(known, "Echo"), port.connections]).toEqual(["OK", 1]);
});

test("idle strangers give way to a client, and a crowd of clients waits for its turn", async () => {
  await start({ connections: 100 });
  const idle = [1, 2].map(() =>
    connectSocket(number, "127.0.0.1")
      .on("error", () => undefined)
      .resume(),
  );
  await eventually(() => port.connections === 2);
  const sessions = Array.from({ length: 3 }, newSession);
  expect(await Promise.all(sessions.map((each) => call(each, "Echo")))).toEqual(["OK", "OK", "OK"]);
  expect(idle.some(({ destroyed }) => destroyed)).toBe(true);
});

test("a connection that only fails to log in is closed", async () => {
  await start();
  const session = newSession();
  let refused = 0;
  while (
    !session.destroyed &&
    refused < 1000 &&
    (await call(session, "Echo", HELLO, {})) === "UNAUTHENTICATED"
  )
    refused++;
  expect(refused).toBeGreaterThanOrEqual(255);
  expect(refused).toBeLessThanOrEqual(256);
});

describe("a flood of calls that are reset at once", () => {
  /** Resolves when the server has read it all, or has given up the connection. */
  async function flood(headers: Record<string, string>, resetsOfEach = 1): Promise<LateClient> {
    const client = new LateClient(number);
    for (let calls = 0; calls < 20_000; calls++) {
      const stream = client.begin(60_000, headers);
      for (let resets = 0; resets < resetsOfEach; resets++) client.reset(stream);
    }
    client.ping();
    await eventually(() => client.hasPong || client.isClosed || client.goAways.length > 0);
    client.close();
    return client;
  }

  test.each([
    ["without a login", {}, 1, 256],
    // A busy machine reads calls more slowly than the budget of resets is refilled, so each call is reset many times.
    ["with a login", LOGIN, 8, 10_000],
  ])("%s ends only its connection, before all its calls are read", async (_, headers, resetsOfEach, most) => {
    await start();
    const other = newSession();
    expect(await call(other, "Echo")).toBe("OK");
    const identify = jest.spyOn(ApiLogin.prototype, "identify").mockClear();
    await flood({ ...headers, ":path": "/Test/Echo" }, resetsOfEach);
    expect(identify.mock.calls.length).toBeGreaterThan(0);
    expect(identify.mock.calls.length).toBeLessThanOrEqual(most);
    expect(await call(other, "Echo")).toBe("OK");
  });

  test("is not kept while the node waits for its users", async () => {
    const waiting: (() => void)[] = [];
    const userFetch = {
      isForData: false,
      isOver: false,
      waitFor: () => (userFetch.isOver ? undefined : wait),
    };
    const wait = (resume: () => void): void => void waiting.push(resume);
    await start({ userFetch });
    for (let round = 0; round < 2; round++) await flood({});
    expect(waiting).toHaveLength(1000);
    expect(await call(newSession(), "Echo")).toBe("UNAVAILABLE");
    userFetch.isOver = true;
    for (const resume of waiting) resume();
    expect(await call(newSession(), "Echo")).toBe("OK");
  });
});

test("at the limit on connections, a stranger gives way, and a known caller does not", async () => {
  await start({ connections: 2 });
  const [first, stranger] = [newSession(), newSession()];
  expect([await call(first, "Echo"), await call(stranger, "Echo", HELLO, {})]).toEqual([
    "OK",
    "UNAUTHENTICATED",
  ]);
  expect([
    await call(newSession(), "Echo"),
    await call(newSession(), "Echo"),
    await call(first, "Echo"),
  ]).toEqual(["OK", "reset", "OK"]);
});

test("bytes that are not HTTP/2 end only their connection", async () => {
  await start();
  const socket = connectSocket(number, "127.0.0.1").on("error", () => undefined);
  socket.resume().write("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n");
  await eventually(() => socket.destroyed);
  expect(await call(newSession(), "Echo")).toBe("OK");
});

test("the message of a failure is escaped for its header", async () => {
  await start();
  const response = once(open(newSession(), "Hold").end(HELLO), "response");
  await eventually(() => held.length === 1);
  held[0]!.fail("ABORTED", "5%\r\né\ud800");
  expect((await response)[0]).toMatchObject({ "grpc-message": "5%25%0D%0A%3F%3F" });
});

test("a full stream goes on when its client reads, and a reset with an error ends only that call", async () => {
  await start();
  const session = newSession();
  const stream = open(session, "Hold").end(HELLO);
  await eventually(() => held.length === 1);
  expect(held[0]!.send(Buffer.alloc(200 * KiB))).toBe(false);
  stream.resume();
  await new Promise<void>((resolve) => held[0]!.whenDrained(resolve));
  expect(held[0]!.send(Buffer.alloc(1))).toBe(true);
  stream.close(constants.NGHTTP2_INTERNAL_ERROR);
  await eventually(() => cancelled === 1);
  expect(await call(session, "Echo")).toBe("OK");
});

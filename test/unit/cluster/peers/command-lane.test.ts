// Forwarded commands between two nodes over real sockets: each request ends in exactly one outcome, which is never too
// good.
import { SYSTEM_TIMERS } from "../../../../src/cluster/peers/transport/socket-wires";
import { PassThrough } from "node:stream";
import { MessageStream } from "../../../../src/cluster/peers/transport/message-stream";
import { CommandLane } from "../../../../src/cluster/peers/lanes/command-lane";
import { Departures } from "../../../../src/cluster/peers/lanes/departures";
import { TransactionLane } from "../../../../src/cluster/peers/lanes/transaction-lane";
import { LaneStatistics } from "../../../../src/cluster/peers/lanes/lane";
import { PING_EVERY_MS } from "../../../../src/cluster/peers/transport/peer-service";
import { decodeFrame, encodeEvents } from "../../../../src/cluster/messages/index";
import type { ForwardAnswer, ForwardedRequest } from "../../../../src/database/dispatch/index";
import { connected, eventually, outcomeOf, requestOf, startNode, startPair, stopNodes } from "./linked-node";
import { StallingProxy } from "./stalling-proxy";

const MIB = 1024 * 1024;

/** A stream without a network. It notes how many requests each frame has. */
class FrameRecorder extends MessageStream {
  readonly frames: number[] = [];

  override write(frame: Buffer, written: () => void): void {
    this.frames.push(decodeFrame(frame).events.length);
    setImmediate(written);
  }
}

afterEach(stopNodes);

test("a request arrives unchanged, and its answer returns", async () => {
  const [one, two] = await startPair();
  const request = requestOf("GET k");
  const outcome = await outcomeOf(two.links, 1, request);
  expect(outcome).toEqual({ kind: "answered", reply: Buffer.from("GET k"), replies: 1, database: 3 });
  expect(one.arrivals.requests).toEqual([request]);
});

test("each outcome of a stand-in is passed on, and answers may come in another order than the requests", async () => {
  const [one, two] = await startPair();
  const waiting: ((outcome: ForwardAnswer) => void)[] = [];
  one.arrivals.run = (_request, done) => waiting.push(done);
  const outcomes = ["a", "b", "c"].map((name, index) => outcomeOf(two.links, 1, requestOf(name, index)));
  await eventually(() => waiting.length === 3);
  waiting[2]?.({ kind: "stateLost" });
  waiting[1]?.({ kind: "unknown" });
  waiting[0]?.({ kind: "answered", reply: Buffer.alloc(0), replies: 1, database: 0 });
  expect(await Promise.all(outcomes)).toEqual([
    { kind: "answered", reply: Buffer.alloc(0), replies: 1, database: 0 },
    { kind: "unknown" },
    { kind: "stateLost" },
  ]);
});

const never = (): void => undefined;

/** A lane with eight unanswered requests, each in a frame of its own, and a ninth one that waits. */
async function gatheringLane() {
  const departures = new Departures({ ...SYSTEM_TIMERS, atTurnEnd: (_, task) => process.nextTick(task) });
  const lane = new CommandLane(1, new LaneStatistics(), {
    departures,
    forwarded: never,
    released: never,
    heard: never,
  });
  const stream = new FrameRecorder(new PassThrough(), { received: never }, never);
  lane.connect(stream, 4);
  const send = async (): Promise<void> => {
    lane.request(requestOf("GET k"), never);
    await new Promise<void>((resolve) => process.nextTick(resolve));
  };
  for (let sent = 0; sent < 9; sent++) await send();
  expect(stream.frames).toEqual([1, 1, 1, 1, 1, 1, 1, 1]);
  return { departures, stream, send };
}

test("waiting requests leave together with a message of a transaction", async () => {
  const { departures, stream } = await gatheringLane();
  const transactions = new TransactionLane(1, new LaneStatistics(), never, departures);
  transactions.connect(new FrameRecorder(new PassThrough(), { received: never }, never), 4);
  transactions.request(1, { kind: "optimisticRead", keys: [], since: { term: 0, sequence: 0 } }, never);
  await new Promise<void>((resolve) => process.nextTick(resolve));
  expect([stream.frames.length, transactions.statistics.sent]).toEqual([9, 1]);
});

test("while many requests wait for an answer, further ones share a frame, which leaves when the last frame is answered, or soon", async () => {
  const { stream, send } = await gatheringLane();
  await send();
  stream.listener.received(encodeEvents([{ kind: "answer", id: 8, answer: { kind: "unknown" } }]));
  expect(stream.frames.slice(8)).toEqual([2]);
  await send();
  await send();
  expect(stream.frames).toHaveLength(9);
  await eventually(() => stream.frames.length === 10);
  expect(stream.frames[9]).toBe(2);
});

test("a release never overtakes a request, nor a request a release", async () => {
  const [one, two] = await startPair();
  const seen: string[] = [];
  const requests: ForwardedRequest[] = one.arrivals.requests;
  one.arrivals.run = ({ command }, done) => {
    seen.push(`${command.toString()} after ${one.arrivals.released.length} releases`);
    done({ kind: "stateLost" });
  };
  const { client } = requestOf("");
  const first = outcomeOf(two.links, 1, requestOf("first"));
  two.links.release(1, client);
  const second = outcomeOf(two.links, 1, requestOf("second"));
  await Promise.all([first, second]);
  expect(requests).toHaveLength(2);
  expect(seen).toEqual(["first after 0 releases", "second after 1 releases"]);
  expect(one.arrivals.released).toEqual([client]);
});

test("a long command and its long reply travel in parts", async () => {
  const [, two] = await startPair();
  const command = Buffer.alloc(30 * MIB);
  for (let at = 0; at < command.length; at += MIB) command[at] = at / MIB;
  const outcome = await outcomeOf(two.links, 1, requestOf(command));
  expect(outcome.kind === "answered" && outcome.reply.equals(command)).toBe(true);
});

test("without a connection, a request is not sent, and the client hears it on a later turn", async () => {
  const one = await startNode(1);
  let outcome: ForwardAnswer | undefined;
  one.links.request(2, requestOf("SET k 1"), (arrived) => {
    outcome = arrived;
  });
  expect(outcome).toBeUndefined();
  await eventually(() => outcome !== undefined);
  expect(outcome).toEqual({ kind: "notSent" });
});

test("requests beyond the limit of unanswered bytes are not sent, until there are answers", async () => {
  const [one, two] = await startPair({ limits: { unansweredBytes: 1000 } });
  const waiting: (() => void)[] = [];
  one.arrivals.run = (_request, done) => waiting.push(() => done({ kind: "stateLost" }));
  const accepted = outcomeOf(two.links, 1, requestOf(Buffer.alloc(700)));
  expect(await outcomeOf(two.links, 1, requestOf(Buffer.alloc(700), 2))).toEqual({ kind: "notSent" });
  expect(two.links.statistics.commands.dropped).toBe(1);
  await eventually(() => waiting.length === 1);
  waiting[0]?.();
  expect(await accepted).toEqual({ kind: "stateLost" });
  const next = outcomeOf(two.links, 1, requestOf(Buffer.alloc(700), 2));
  await eventually(() => waiting.length === 2);
  waiting[1]?.();
  expect(await next).toEqual({ kind: "stateLost" });
});

test("when the other node dies, requests that have reached it end as unknown, and nothing is sent again", async () => {
  const [one, two] = await startPair();
  let answer: ((outcome: ForwardAnswer) => void) | undefined;
  one.arrivals.run = (_request, done) => {
    answer = done;
  };
  const outcome = outcomeOf(two.links, 1, requestOf("INCR k"));
  await eventually(() => answer !== undefined);
  await one.links.close();
  expect(await outcome).toEqual({ kind: "unknown" });

  const returned = await startNode(1, {}, { port: one.links.port });
  await connected(returned, two);
  answer?.({ kind: "answered", reply: Buffer.from(":1"), replies: 1, database: 0 });
  expect(await outcomeOf(two.links, 1, requestOf("GET k"))).toMatchObject({ kind: "answered" });
  expect(returned.arrivals.requests.map(({ command }) => command.toString())).toEqual(["GET k"]);
});

test("when a stalled connection breaks, only requests whose bytes have left end as unknown", async () => {
  const one = await startNode(1);
  const proxy = await StallingProxy.before(one.links.port);
  try {
    const two = await startNode(2, { 1: proxy.address });
    await connected(one, two);
    proxy.stall();
    // The first request is longer than all buffers of the connection, so the second one has to wait.
    const first = outcomeOf(two.links, 1, requestOf(Buffer.alloc(64 * MIB)));
    await eventually(() => two.links.statistics.commands.sent === 1);
    const second = outcomeOf(two.links, 1, requestOf("SET k 2", 2));
    await new Promise(setImmediate);
    proxy.break();
    expect(await first).toEqual({ kind: "unknown" });
    expect(await second).toEqual({ kind: "notSent" });
    expect(one.arrivals.requests).toEqual([]);
  } finally {
    await proxy.close();
  }
});

test("a request to a machine that has gone silent ends as unknown, because the machine answers no ping", async () => {
  jest.useFakeTimers({
    doNotFake: ["nextTick", "performance", "setImmediate", "setTimeout", "clearTimeout"],
  });
  const one = await startNode(1);
  const proxy = await StallingProxy.before(one.links.port);
  try {
    const two = await startNode(2, { 1: proxy.address });
    await connected(one, two);
    proxy.stall();
    const outcome = outcomeOf(two.links, 1, requestOf("SET k 1"));
    await eventually(() => two.links.statistics.commands.sent === 1);
    jest.advanceTimersByTime(PING_EVERY_MS);
    expect(two.links.isConnected(1)).toBe(true);
    jest.advanceTimersByTime(PING_EVERY_MS);
    expect(await outcome).toEqual({ kind: "unknown" });
  } finally {
    jest.useRealTimers();
    await proxy.close();
  }
});

test("broadcasts reach every connected node in order, and the others are counted as lost", async () => {
  const one = await startNode(1);
  const two = await startNode(2, { 1: one.address });
  await connected(one, two);
  expect(["a", "b"].map((text) => two.links.broadcast(Buffer.from(text)))).toEqual([0, 0]);
  await eventually(() => one.arrivals.heard.length === 2);
  expect(one.arrivals.heard).toEqual(["a", "b"]);
  two.links.setAddress(3, "127.0.0.1:1");
  await one.links.close();
  await eventually(() => !two.links.isConnected(1));
  expect(two.links.broadcast(Buffer.from("c"))).toBeGreaterThan(0);
});

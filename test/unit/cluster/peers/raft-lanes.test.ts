// Raft batches between two nodes over real sockets.
import { Message, MessageType } from "../../../../src/raft/core/index";
import type { GroupMessage, PeerBatch } from "../../../../src/raft/host/index";
import { batchOf, connected, eventually, indexesOf, startNode, startPair, stopNodes } from "./linked-node";
import { StallingProxy } from "./stalling-proxy";

afterEach(stopNodes);

test("batches of each lane arrive in order, in both directions", async () => {
  const [one, two] = await startPair();
  const numbers = Array.from({ length: 200 }, (_, index) => index + 1);
  for (const index of numbers) {
    for (const lane of ["urgent", "bulk"] as const) {
      one.links.send(batchOf(1, 2, lane, index, Buffer.alloc(index * 10)));
      two.links.send(batchOf(2, 1, lane, index));
    }
  }
  await eventually(() => one.arrivals.batches.length === 400 && two.arrivals.batches.length === 400);
  for (const { arrivals } of [one, two]) {
    expect(indexesOf(arrivals.batches, "urgent")).toEqual(numbers);
    expect(indexesOf(arrivals.batches, "bulk")).toEqual(numbers);
  }
  expect(one.links.statistics.bulk).toMatchObject({ sent: 200, received: 200, dropped: 0 });
});

test("10,000 small batches, one per turn, arrive in order", async () => {
  const [one, two] = await startPair();
  const numbers = Array.from({ length: 10_000 }, (_, index) => index);
  for (const index of numbers) {
    one.links.send(batchOf(1, 2, "bulk", index));
    await new Promise(setImmediate);
  }
  await eventually(() => two.arrivals.batches.length === numbers.length);
  expect(indexesOf(two.arrivals.batches, "bulk")).toEqual(numbers);
  expect(one.arrivals.unreachable).toEqual([]);
});

test.each(["bulk", "urgent"] as const)(
  "no frame of the %s lane overwrites one that has not left",
  async (lane) => {
    const [one, two] = await startPair();
    const payloads = Array.from({ length: 90 }, (_, at) => Buffer.alloc((at * 77_777) % 600_000, at));
    for (const [at, data] of payloads.entries()) {
      one.links.send(batchOf(1, 2, lane, at, data));
      if (at % 2 === 0) await new Promise(setImmediate);
      if (at % 5 === 4) await eventually(() => two.arrivals.batches.length > at);
    }
    const arrived = two.arrivals.batches.map(({ messages }) => messages[0]!.message.entries[0]!.data!);
    expect(payloads.findIndex((data, at) => !data.equals(arrived[at]!))).toBe(-1);
  },
);

test("log entries overtake the parts of a snapshot that wait for the network", async () => {
  const [one, two] = await startPair();
  const part = (position: number): PeerBatch => ({
    ...batchOf(1, 2, "bulk", 0),
    messages: [],
    snapshot: {
      kind: "chunk",
      group: 1,
      id: 7,
      round: 0,
      term: 0,
      position,
      configuration: Buffer.alloc(0),
      bytes: Buffer.alloc(1024 * 1024, position),
    },
  });
  for (let position = 0; position < 10; position++) one.links.send(part(position));
  one.links.send(batchOf(1, 2, "bulk", 5));
  await eventually(() => two.arrivals.batches.length === 11);
  const { batches } = two.arrivals;
  const parts = batches.flatMap(({ snapshot }) => snapshot ?? []);
  expect(parts.map(({ position }) => position)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  expect(
    parts.every(({ position, bytes }) => bytes.length === 1024 * 1024 && bytes.at(-1) === position),
  ).toBe(true);
  expect(batches.findIndex(({ messages }) => messages.length > 0)).toBeLessThan(5);
});

test("a batch arrives with its times and its sender", async () => {
  const [one, two] = await startPair();
  const times = { sentMs: 123.25, echoMs: 99.5, wallMs: 1_797_000_000_000 };
  one.links.send({ from: 1, to: 2, lane: "urgent", ...times, messages: [] });
  await eventually(() => two.arrivals.batches.length === 1);
  expect(two.arrivals.batches).toEqual([{ from: 1, to: 2, lane: "urgent", ...times, messages: [] }]);
});

test("the largest entries of several groups arrive, split into several batches", async () => {
  const [one, two] = await startPair();
  const messages = [1, 2, 3].map((group): GroupMessage => {
    const message = new Message(MessageType.app, 2);
    message.entries = [{ term: 1, index: group, type: 0, data: Buffer.alloc(4 * 1024 * 1024, group) }];
    return { group, message };
  });
  one.links.send({ from: 1, to: 2, lane: "bulk", sentMs: 1, echoMs: 0, wallMs: 1, messages });
  await eventually(() => indexesOf(two.arrivals.batches, "bulk").length === 3);
  const arrived = two.arrivals.batches.flatMap((batch) => batch.messages);
  expect(arrived.map(({ group }) => group)).toEqual([1, 2, 3]);
  expect(arrived.every(({ group, message }) => message.entries[0]?.data?.at(-1) === group)).toBe(true);
  expect(two.arrivals.batches.length).toBe(3);
});

test("batches to a node that is not connected are dropped, and the host hears of it on a later turn", async () => {
  const one = await startNode(1);
  one.links.send(batchOf(1, 2, "urgent", 1));
  one.links.send(batchOf(1, 2, "bulk", 2));
  expect(one.arrivals.unreachable).toEqual([]);
  await eventually(() => one.arrivals.unreachable.length > 0);
  expect(one.arrivals.unreachable).toEqual([2]);
  expect(one.links.statistics.urgent.dropped + one.links.statistics.bulk.dropped).toBe(2);
});

test.each([1, 2])(
  "node %i dies and returns on the same port: both notice, and batches arrive again",
  async (id) => {
    const nodes = await startPair();
    const [dying, living] = id === 1 ? nodes : [nodes[1], nodes[0]];
    await dying.links.close();
    await eventually(() => living.arrivals.unreachable.includes(id) && !living.links.isConnected(id));

    const addresses = id === 1 ? {} : { 1: living.address };
    const returned = await startNode(id, addresses, { port: dying.links.port });
    const [one, two] = id === 1 ? [returned, living] : [living, returned];
    await connected(one, two);
    one.links.send(batchOf(1, 2, "bulk", 5));
    two.links.send(batchOf(2, 1, "bulk", 6));
    await eventually(() => one.arrivals.batches.length === 1 && two.arrivals.batches.length === 1);
  },
);

test("a full lane drops batches and says so, while the other lane still works", async () => {
  const one = await startNode(1);
  const proxy = await StallingProxy.before(one.links.port);
  try {
    const two = await startNode(2, { 1: proxy.address }, { limits: { queuedRaftBytes: 2 * 1024 * 1024 } });
    await connected(one, two);
    proxy.stall();
    const { bulk, urgent } = two.links.statistics;
    const mebibyte = Buffer.alloc(1024 * 1024);
    for (let sent = 0; bulk.dropped === 0 && sent < 100; sent++) {
      two.links.send(batchOf(2, 1, "bulk", sent, mebibyte));
      await new Promise(setImmediate);
    }
    expect(bulk.dropped).toBe(1);
    expect(two.links.queueLength("bulk")).toBeGreaterThan(0);
    expect(two.links.queueLength("commands")).toBe(0);
    two.links.send(batchOf(2, 1, "urgent", 1));
    expect(urgent).toMatchObject({ sent: 1, dropped: 0 });
    await eventually(() => two.arrivals.unreachable.includes(1));
  } finally {
    await proxy.close();
  }
});

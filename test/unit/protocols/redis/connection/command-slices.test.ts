// Tests how a command is divided into turns: large replies pause, missing rows never block the event loop, and a
// restarted EXEC has no effect on its client. Also tests which large writes of a transaction are logged ahead.
import { Space } from "../../../../../src/storage/engine/index";
import { RedisNode } from "../redis-node";
import type { CommandClient } from "../redis-node";

const KIB = 1024;
const MIB = 1024 * KIB;

/** Empties the row cache. From now on, every row that storage holds has to be loaded from the disk. */
function makeCold(node: RedisNode): void {
  node.kv.evaluator.leadership.following();
  node.kv.lead(node.kv.group.term + 1);
  node.isInMemory = () => false;
}

test("MGET of 64 strings of 1 MiB takes several turns", () => {
  const node = new RedisNode();
  const client = node.connect();
  const keys = Array.from({ length: 64 }, (_, i) => `k${i}`);
  for (const key of keys) client.call("SETRANGE", key, MIB - 1, "e");
  // Each reading of the clock takes a millisecond, so a turn ends at its first pause.
  let nowMs = 0;
  Object.defineProperty(node.kv.clock, "monotonic", { get: () => nowMs++ });
  client.send(["MGET", ...keys]);
  let turns = 1;
  let replies = client.taken();
  for (; replies.length === 0 && turns < 1000; turns++) {
    node.turn();
    replies = client.taken();
  }
  expect((replies[0] as string[]).map((value) => value.length)).toEqual(keys.map(() => MIB));
  expect(turns).toBeGreaterThan(30);
});

test("a long command gets longer slices while turns are slow, so that it does not stand still", () => {
  const turnsWith = (restOfTurnMs: number): number => {
    const node = new RedisNode();
    const client = node.connect();
    client.call("SETRANGE", "s", 200 * MIB - 1, "e");
    // Each step of BITCOUNT takes half a millisecond.
    let nowMs = 0;
    Object.defineProperty(node.kv.clock, "monotonic", {
      get: () => {
        nowMs += 0.5;
        return nowMs;
      },
    });
    client.send(["BITCOUNT", "s"]);
    let turns = 0;
    for (; client.taken().length === 0 && turns < 1000; turns++) {
      nowMs += restOfTurnMs;
      node.turn();
    }
    return turns;
  };
  const quickTurns = turnsWith(1);
  expect(turnsWith(60)).toBeLessThan(quickTurns / 2);
  // However slow the turns are, a slice has a limit.
  expect(turnsWith(10_000)).toBeGreaterThan(quickTurns / 10);
});

test.each<[string, (client: CommandClient) => void, string[], number]>([
  [
    "MGET of 20 strings of 100 KiB",
    (client) => {
      for (let i = 0; i < 20; i++) client.call("SET", `k${i}`, "v".repeat(100 * KIB));
    },
    ["MGET", ...Array.from({ length: 20 }, (_, i) => `k${i}`)],
    20,
  ],
  [
    "HGETALL of 1,000 fields of 2 KiB",
    (client) => {
      for (let i = 0; i < 1000; i++) client.call("HSET", "h", `f${i}`, "v".repeat(2 * KIB));
    },
    ["HGETALL", "h"],
    2000,
  ],
])("%s whose rows are on disk never blocks the event loop", (_, populate, words, items) => {
  const node = new RedisNode();
  const client = node.connect();
  populate(client);
  makeCold(node);
  const { storage } = node.kv;
  const gets = jest.spyOn(storage, "get");
  const scans = jest.spyOn(storage, "scan");
  expect(client.call(...words)).toHaveLength(items);
  const tiers = [
    ...gets.mock.calls.map(([, key, tier]) => ({ key, tier })),
    ...scans.mock.calls.map(([, { lower }, tier]) => ({ key: lower, tier })),
  ]
    // The few rows of metadata may always be read from the disk.
    .filter(({ key }) => key.charCodeAt(0) >= Space.header)
    .map(({ tier }) => tier);
  expect(new Set(tiers)).toEqual(new Set(["memory"]));
});

test("UNWATCH within a transaction does not end the watch if EXEC starts again for a row on disk", () => {
  const node = new RedisNode();
  const client = node.connect();
  const other = node.connect();
  client.pipeline(["SET", "cold", "v"], ["SET", "k", "1"]);
  makeCold(node);
  client.pipeline(["WATCH", "k"], ["MULTI"], ["UNWATCH"], ["GET", "cold"]);
  client.send(["EXEC"]);
  expect(client.taken()).toEqual([]);
  // EXEC waits for the load now, and starts again after this write.
  other.send(["SET", "k", "2"]);
  for (let turn = 0; turn < 10; turn++) node.turn();
  expect(other.taken()).toEqual(["OK"]);
  expect(client.taken()).toEqual([null]);
  expect(client.pipeline(["MULTI"], ["GET", "cold"], ["EXEC"])[2]).toEqual(["v"]);
});

test.each([
  ["COPY", ["COPY", "source", "k"], 1],
  ["APPEND", ["APPEND", "k", "v".repeat(4 * MIB)], 4 * MIB],
  ["SET", ["SET", "k", "v".repeat(4 * MIB)], "OK"],
])("the rows of a large %s are logged ahead only if it is a transaction's first write", (_, words, reply) => {
  const entriesOf = (...queued: string[][]): number => {
    const node = new RedisNode();
    const client = node.connect();
    client.call("SET", "source", "v".repeat(4 * MIB));
    client.pipeline(["MULTI"], ...queued);
    const { lastIndex } = node.kv.group;
    expect((client.call("EXEC") as unknown[]).at(-1)).toBe(reply);
    expect(client.call("STRLEN", "k")).toBe(4 * MIB);
    return node.kv.group.lastIndex - lastIndex;
  };
  expect(entriesOf(words)).toBeGreaterThanOrEqual(4);
  // The batch is too long for one entry, so it is logged in two fragments, which take effect together.
  expect(entriesOf(["SET", "other", "v"], words)).toBe(2);
});

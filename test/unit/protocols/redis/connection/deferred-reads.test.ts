// Tests when other threads read the rows of commands, and that writes which overtake them are not lost.
import { ConnectionNode } from "../connection-node";
import type { TestClient } from "../connection-node";

const range = (count: number): number[] => Array.from({ length: count }, (_, at) => at);

/** Pushes all earlier rows out of a small cache. */
function flood(node: ConnectionNode, count = 30): void {
  for (const at of range(count)) node.ask(`SET other${at} ${"x".repeat(500)}`, `GET other${at}`);
  node.evaluator.overlay.cache.clear(node.evaluator.overlay.appliedSequence);
}

/** The keys from key0 to key19 are only in the page cache, and the latest reads have missed. */
function nodeThatMisses(): ConnectionNode {
  const node = new ConnectionNode({ hotRowsBytes: 4000, isInMemory: () => true });
  for (const at of range(200)) node.ask(`SET key${at} 7`);
  flood(node);
  for (const at of range(200).slice(20)) node.ask(`GET key${at}`);
  expect(node.evaluator.statistics.loadsTotal).toBe(0);
  return node;
}

function finish(node: ConnectionNode): void {
  for (let round = 0; round < 3; round++) {
    node.settle();
    node.loadAll();
  }
  node.settle();
}

/** Counts the rows that the JavaScript thread asks storage for. */
function countOwnReads(node: ConnectionNode): () => number {
  const spies = [jest.spyOn(node.storage, "get"), jest.spyOn(node.storage, "getBehind")];
  return () => spies.reduce((sum, spy) => sum + spy.mock.calls.length, 0);
}

describe("while most rows come from storage", () => {
  const tenGets = range(10).map((at) => `GET key${at}`);

  test("other threads read those of a pipeline, also from the page cache", () => {
    const node = nodeThatMisses();
    const ownReads = countOwnReads(node);
    const client = node.client();
    client.send(...tenGets, "GET absent", "INCR key10", "GET key10", "MGET key11 key12 key11");
    expect(client.text()).toBe("");
    finish(node);
    expect(client.replies()).toEqual([...Array<string>(10).fill("7"), null, 8, "8", ["7", "7", "7"]]);
    expect([node.evaluator.statistics.loadsTotal, ownReads()]).toEqual([1, 0]);
  });

  test.each([
    ["SET key9 8", "8"],
    ["DEL key9", null],
    ["FLUSHDB", null],
  ])("%s is not undone by a load that it overtakes", (write, value) => {
    for (const isForgotten of [false, true]) {
      const node = nodeThatMisses();
      const load = node.storage.loadMany.bind(node.storage);
      const late: (() => void)[] = [];
      const spy = jest
        .spyOn(node.storage, "loadMany")
        .mockImplementation((group, keys, done) =>
          load(group, keys, (values) => late.push(() => done(values))),
        );
      const client = node.client();
      client.send(...tenGets);
      finish(node);
      spy.mockRestore();
      node.ask(write);
      if (isForgotten) flood(node);
      expect(late).toHaveLength(1);
      late[0]!();
      finish(node);
      expect(client.replies()[9]).toBe(value);
      expect(node.ask("GET key9")).toEqual([value]);
    }
  });

  test("a key that expires during its load is not returned", () => {
    const node = nodeThatMisses();
    node.ask("SET key3 7 PX 500");
    flood(node, 0);
    const client = node.client();
    client.send(...tenGets);
    node.settle();
    expect(client.text()).toBe("");
    node.clock.wall += 501;
    finish(node);
    expect(client.replies().slice(2, 5)).toEqual(["7", null, "7"]);
  });

  /** Each client sends one GET in each turn. Returns the number of loads. */
  function loadsOfTurns(node: ConnectionNode, clients: readonly TestClient[], prefix: string): number {
    const { statistics } = node.evaluator;
    const before = statistics.loadsTotal;
    for (let turn = 0; turn < 60; turn++) {
      flood(node, 0);
      clients.forEach((client, at) => client.send(`GET ${prefix}${at}`));
      finish(node);
      for (const client of clients) expect(client.replies()).toEqual([prefix === "key" ? "7" : null]);
    }
    return statistics.loadsTotal - before;
  }

  test("single commands share jobs only if many of them find rows in storage in one turn", () => {
    const node = nodeThatMisses();
    const clients = range(16).map(() => node.client());
    expect(loadsOfTurns(node, clients.slice(0, 1), "key")).toBe(0);
    expect(loadsOfTurns(node, clients, "absent")).toBe(0);
    const jobs = jest.spyOn(node.storage, "loadBytes");
    const loads = loadsOfTurns(node, clients, "key");
    expect(loads).toBeGreaterThan(45 * 16);
    expect(jobs).toHaveBeenCalledTimes(loads / 16);
    loadsOfTurns(node, clients.slice(0, 1), "key");
    expect(loadsOfTurns(node, clients.slice(0, 1), "key")).toBe(0);
  });
});

describe.each<[string, (at: number) => string, string, (at: number) => unknown]>([
  ["HSET", (at: number) => `m${at} ${at}`, "HGET", (at: number) => String(at)],
  ["ZADD", (at: number) => `${at} m${at}`, "ZSCORE", (at: number) => String(at)],
  ["SADD", (at: number) => `m${at}`, "SISMEMBER", () => 1],
])("a large collection that %s has filled", (add, wordsOf, read, replyOf) => {
  function filled(memory: { holds: boolean }): ConnectionNode {
    const node = new ConnectionNode({ hotRowsBytes: 1 << 20, isInMemory: () => memory.holds });
    node.ask(`${add} large ${range(1000).map(wordsOf).join(" ")}`);
    node.ask("EXISTS large");
    flood(node, 0);
    return node;
  }
  const reads = range(16).map((at) => `${read} large m${at}`);

  test(`on disk takes two loads for a pipeline of ${read}`, () => {
    const memory = { holds: true };
    const node = filled(memory);
    memory.holds = false;
    const before = node.evaluator.statistics.loadsTotal;
    expect(node.ask(...reads)).toEqual(range(16).map(replyOf));
    expect(node.evaluator.statistics.loadsTotal - before).toBe(2);
  });

  test(`in the page cache is read by other threads for a pipeline of ${read}`, () => {
    const node = filled({ holds: true });
    for (const at of range(200)) node.ask(`${read} large m${at + 100}`);
    const ownReads = countOwnReads(node);
    expect(node.ask(...reads)).toEqual(range(16).map(replyOf));
    expect(ownReads()).toBe(0);
  });
});

test.each([1, 16])("reading all keys once, %d at a time, leaves the hot ones in memory", (pipeline) => {
  const node = new ConnectionNode({ hotRowsBytes: 200_000, isInMemory: () => true });
  const value = "v".repeat(500);
  for (const at of range(1600)) node.ask(`SET key${at} ${value}`, `GET key${at}`);
  const hot = range(20).map((at) => `GET key${at}`);
  for (let round = 0; round < 3; round++) {
    node.evaluator.overlay.cache.headers.retain(() => true);
    node.ask(...hot);
  }
  for (let from = 32; from < 1200; from += pipeline)
    node.ask(...range(pipeline).map((at) => `GET key${from + at}`));
  const { statistics } = node.evaluator.overlay.cache;
  const { missesTotal } = statistics;
  expect(missesTotal).toBeGreaterThan(1100);
  // This drops the rows on probation.
  node.evaluator.overlay.cache.headers.retain(() => true);
  expect(node.ask(...hot)).toEqual(hot.map(() => value));
  expect(statistics.missesTotal).toBe(missesTotal);
});

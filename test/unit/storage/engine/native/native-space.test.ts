// Tests that large deletions and compacted log entries free their disk space, although nothing is written afterwards.
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { HIGHEST_LEVEL, SeededRandom } from "../../../../../src/base/primitives/index";
import { NodeLevel } from "../../../../../src/cluster/control/index";
import { LogBatch } from "../../../../../src/storage/engine/index";
import { eventually, pause } from "../../../../support/cluster/deadlines";
import { put, remove, removeRange } from "../log-builder";
import { GROUP, NativeNode, TEST_ADDON, TemporaryDirectory, row } from "./native-node";

const MEGABYTE = 1_000_000;
/** RocksDB moves tables to a lower level when there are six. */
const FLUSHES = 7;
const ROWS_A_FLUSH = 40;
const FREED_MS = 60_000;
/** The server waits for longer. Each request moves the deletion down by one level. */
const REQUEST_MS = 500;

/** The size of all tables and write-ahead logs of an instance. */
function fileBytes(directory: string, instance: "data" | "log"): number {
  const folder = join(directory, instance);
  const files = readdirSync(folder).filter((name) => /\.(sst|log)$/.test(name));
  return files.reduce(
    (bytes, name) => bytes + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0),
    0,
  );
}

const ONE_RANGE = [removeRange(row("large:"), row("large;"))];
/** As a move of scattered slots leaves them. */
const MANY_RANGES = Array.from({ length: FLUSHES }, (_, flush) =>
  removeRange(row(`large:${flush}:`), row(`large:${flush};`)),
);

test.each([
  ["a large deletion frees its", ONE_RANGE],
  ["many small deletions free their", MANY_RANGES],
])("%s disk space without further writes", async (_, deletions) => {
  const directory = new TemporaryDirectory();
  const node = new NativeNode({ directory: directory.path, nodeId: 1 });
  const random = new SeededRandom(1);
  try {
    for (let flush = 0; flush < FLUSHES; flush++) {
      const name = (at: number): string => row(`large:${flush}:${at}`);
      const value = (): string => random.bytes(50_000).toString("latin1");
      await node.write(...Array.from({ length: ROWS_A_FLUSH }, (_, at) => put(name(at), value())));
      await node.flush();
    }
    expect(fileBytes(directory.path, "data")).toBeGreaterThan(10 * MEGABYTE);
    const measure = (group: number): Promise<number> =>
      new Promise((done) => node.storage.measureGroup(group, done));
    expect((await measure(GROUP)) / MEGABYTE).toBeCloseTo(14, 0);
    expect(await measure(GROUP + 1)).toBe(0);
    await node.write(put(row("small"), "stays"), ...deletions);
    await eventually(FREED_MS, "the space of the deleted rows is still occupied", async () => {
      node.storage.reclaimDeletions();
      await pause(REQUEST_MS);
      return fileBytes(directory.path, "data") < MEGABYTE ? true : undefined;
    });
    expect(node.get(row("small"))).toBe("stays");
  } finally {
    await node.storage.close();
    directory.remove();
  }
});

test("a deleted range waits for its compaction until the load has ended", async () => {
  const directory = new TemporaryDirectory();
  const node = new NativeNode({ directory: directory.path, nodeId: 1 });
  const value = new SeededRandom(1).bytes(50_000).toString("latin1");
  try {
    await node.write(...Array.from({ length: 240 }, (_, at) => put(row(`large:${at}`), value)));
    await node.flush();
    await node.write(...ONE_RANGE);
    for (let tick = 0; tick < 7; tick++) {
      await node.write(...Array.from({ length: 11_000 }, (_, at) => put(row(`small:${at}`), "")));
      node.storage.reclaimDeletions();
    }
    expect(fileBytes(directory.path, "data")).toBeGreaterThan(10 * MEGABYTE);
    await eventually(FREED_MS, "the space of the deleted rows is still occupied", async () => {
      node.storage.reclaimDeletions();
      await pause(20);
      return fileBytes(directory.path, "data") < MEGABYTE ? true : undefined;
    });
  } finally {
    await node.storage.close();
    directory.remove();
  }
});

describe("rows that were written one by one", () => {
  const ROWS = 2000;
  const names = (flush: number): string[] => Array.from({ length: ROWS }, (_, at) => row(`${at}:${flush}`));

  async function withRows(
    change: (name: string, at: number) => Array<ReturnType<typeof put>>,
    check: (node: NativeNode, path: string) => Promise<void>,
  ): Promise<void> {
    const directory = new TemporaryDirectory();
    const node = new NativeNode({ directory: directory.path, nodeId: 1 });
    const random = new SeededRandom(1);
    try {
      for (let flush = 0; flush < FLUSHES; flush++) {
        await node.write(...names(flush).map((name) => put(name, random.bytes(700).toString("latin1"))));
        await node.flush();
      }
      for (let flush = 0; flush < FLUSHES; flush++) await node.write(...names(flush).flatMap(change));
      expect(fileBytes(directory.path, "data")).toBeGreaterThan(9 * MEGABYTE);
      await check(node, directory.path);
    } finally {
      await node.storage.close();
      directory.remove();
    }
  }

  test.each([
    ["deleted", remove],
    ["overwritten", (name: string) => put(name, "short")],
  ])("free their disk space when most are %s", (_, change) =>
    withRows(
      (name, at) => (at % 10 === 0 ? [] : [change(name)]),
      async (node, path) => {
        await eventually(FREED_MS, "the space of the dead rows is still occupied", async () => {
          node.storage.reclaimDeletions();
          await pause(20);
          return fileBytes(path, "data") < 2 * MEGABYTE ? true : undefined;
        });
        expect(node.get(row("10:0"))).toHaveLength(700);
      },
    ),
  );

  test("are compacted when readers keep jumping over a few deleted ones", () =>
    withRows(
      (name, at) => (at >= 1800 && at % 4 !== 0 ? [remove(name)] : []),
      async (node, path) => {
        const request = {
          lower: row("18"),
          upper: row("2"),
          maxRows: ROWS,
          maxBytes: MEGABYTE,
          valuePrefixBytes: 1,
        };
        const scan = (): unknown => node.storage.scan(GROUP, request, "anywhere");
        const before = scan();
        await eventually(FREED_MS, "the deleted rows are still there", () => {
          for (let read = 0; read < 100; read++) scan();
          node.storage.reclaimDeletions();
          return fileBytes(path, "data") < FLUSHES * ROWS * 700 ? true : undefined;
        });
        expect(scan()).toEqual(before);
      },
    ));

  test("are not rewritten when few are deleted", () =>
    withRows(
      (name, at) => (at % 20 === 0 ? [remove(name)] : []),
      async (node, path) => {
        for (let tick = 0; tick < 30; tick++) {
          node.storage.reclaimDeletions();
          await pause(20);
        }
        expect(fileBytes(path, "data")).toBeGreaterThan(FLUSHES * ROWS * 710);
      },
    ));
});

test("compacted log entries free their disk space without further writes, and the others stay", async () => {
  const directory = new TemporaryDirectory();
  let node = new NativeNode({ directory: directory.path, nodeId: 1 });
  try {
    for (let at = 0; at < 80; at++) await node.write(put(row("large"), "x".repeat(MEGABYTE)));
    await node.flush();
    const compacted = node.appliedIndex;
    await node.append(node.payload(put(row("small"), "stays")));
    const batch = new LogBatch();
    batch.compact(GROUP, compacted, 1);
    node.storage.submitLog(batch);
    expect(fileBytes(directory.path, "log")).toBeGreaterThan(80 * MEGABYTE);
    await eventually(FREED_MS, "the space of the compacted entries is still occupied", async () => {
      node.storage.reclaimDeletions();
      await pause(REQUEST_MS);
      return fileBytes(directory.path, "log") < 5 * MEGABYTE ? true : undefined;
    });
    await node.storage.close();
    node = new NativeNode({ directory: directory.path, nodeId: 1 });
    await node.apply(compacted + 1);
    expect(node.get(row("small"))).toBe("stays");
  } finally {
    await node.storage.close();
    directory.remove();
  }
});

test("a removed group frees the space of its rows and of its log, also after a restart", async () => {
  const directory = new TemporaryDirectory();
  let node = new NativeNode({ directory: directory.path, nodeId: 1 });
  const random = new SeededRandom(1);
  try {
    for (let at = 0; at < 12; at++)
      await node.write(put(row(`large:${at}`), random.bytes(MEGABYTE).toString("latin1")));
    // A restart writes the log to tables.
    await node.storage.close();
    node = new NativeNode({ directory: directory.path, nodeId: 1 });
    await new Promise<void>((done) => node.storage.removeGroup(GROUP, done));
    await node.storage.close();
    node = new NativeNode({ directory: directory.path, nodeId: 1 });
    const usedBytes = (): number => fileBytes(directory.path, "data") + fileBytes(directory.path, "log");
    await eventually(FREED_MS, "the space of the removed group is still occupied", async () => {
      node.storage.reclaimDeletions();
      await pause(REQUEST_MS / 5);
      return usedBytes() < 5 * MEGABYTE ? true : undefined;
    });
    expect(node.storage.groups()).toEqual([]);
  } finally {
    await node.storage.close();
    directory.remove();
  }
});

test("values that are not in the page cache move from segments into tables unchanged", async () => {
  const directory = new TemporaryDirectory();
  // With faults, each read that may not wait is refused.
  const node = new NativeNode({
    directory: directory.path,
    nodeId: 1,
    addonPath: TEST_ADDON,
    testFaults: { seed: 1 },
  });
  new NodeLevel(node.storage, { info: jest.fn() }).begin(HIGHEST_LEVEL);
  // Inlining begins at 64 MiB of segments.
  const keys = Array.from({ length: 20_000 }, (_, at) => row(`key${at}`));
  const valueOf = (key: string): string => key.padEnd(4000, "v");
  try {
    for (let at = 0; at < keys.length; at += 500)
      await node.write(...keys.slice(at, at + 500).map((key) => put(key, valueOf(key))));
    await node.flush();
    node.batch.clear();
    node.batch.compact(GROUP, node.appliedIndex, node.term);
    node.storage.submitLog(node.batch);
    await eventually(FREED_MS, "the values are not inlined", () => {
      node.storage.reclaimDeletions(2 ** 32);
      return node.storage.statistics()["segmentInlinedBytesTotal"]! > 40 * MEGABYTE || undefined;
    });
    expect(keys.filter((key) => node.get(key) !== valueOf(key))).toEqual([]);
  } finally {
    await node.storage.close();
    directory.remove();
  }
});

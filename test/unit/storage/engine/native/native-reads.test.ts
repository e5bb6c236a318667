// Tests how the native storage reads rows: single ones, pages, snapshots and loads.
import { LOADED_VALUE_MAX_BYTES, RowKeys } from "../../../../../src/storage/engine/row-keys";
import type { ByteString } from "../../../../../src/base/primitives/index";
import {
  ABSENT_LENGTH,
  MAX_ROW_KEY_BYTES,
  NOT_IN_MEMORY_LENGTH,
  notInMemory,
  rowBound,
} from "../../../../../src/storage/engine/index";
import type { ScanPage } from "../../../../../src/storage/engine/index";
import { rowsOf } from "../../../../support/rows-of";
import { put, remove, removeRange } from "../log-builder";
import { ALL_HEADERS, GROUP, NativeNode, TEST_ADDON, TemporaryDirectory, row } from "./native-node";

let directory: TemporaryDirectory;
let node: NativeNode;

afterEach(async () => {
  await node.storage.close();
  directory.remove();
});

const long = "long".repeat(200_000);

beforeEach(async () => {
  directory = new TemporaryDirectory();
  node = new NativeNode({ directory: directory.path, nodeId: 1 });
  const rows = Array.from({ length: 20 }, (_, at) => put(row(String(at).padStart(2, "0")), `value ${at}`));
  await node.write(
    ...rows,
    put(row("long"), long),
    put(row("empty"), ""),
    put(row("bytes\u0000\u00ff"), "\u00ff\u0000"),
  );
});

test("a loaded page has the wanted rows, and its last one", async () => {
  const wants = (bytes: Buffer, keyAt: number, valueAt: number): boolean =>
    bytes.toString("latin1", keyAt, valueAt) === row("03") ||
    bytes.toString("latin1", valueAt).startsWith("value 5");
  const request = { ...ALL_HEADERS, lower: row("00"), maxRows: 10, maxBytes: 1000, wants };
  const page = await new Promise<ScanPage>((resolve) => node.storage.loadScan(GROUP, request, resolve));
  expect(page).toEqual({
    keys: ["03", "05", "09"].map((key) => row(key)),
    values: ["value 3", "value 5", "value 9"],
    done: false,
  });
});

test("many wanted rows are the same as without a filter", async () => {
  await node.write(...Array.from({ length: 100 }, (_, at) => put(row(`many ${at}`), "\xff".repeat(at))));
  const request = { ...ALL_HEADERS, maxRows: 1000, maxBytes: 1_000_000, valuePrefixBytes: 50 };
  const load = (extra: object): Promise<ScanPage> =>
    new Promise((resolve) => node.storage.loadScan(GROUP, { ...request, ...extra }, resolve));
  expect(await load({ wants: () => true })).toEqual(await load({}));
});

test("a scan in memory leaves a long run of deleted keys to a loader thread", async () => {
  const keys = Array.from({ length: 5000 }, (_, at) => row(`gone ${at}`));
  await node.write(...keys.map((key) => put(key, "")));
  await node.write(...keys.map((key) => remove(key)));
  const request = { ...ALL_HEADERS, lower: row("gone"), maxRows: 1, maxBytes: 100, valuePrefixBytes: 4 };
  expect(node.storage.scan(GROUP, request, "memory")).toBe(notInMemory);
  const page = await new Promise<ScanPage>((resolve) => node.storage.loadScan(GROUP, request, resolve));
  expect(page.keys).toEqual([row("long")]);
  expect(node.storage.scan(GROUP, request, "memory")).toEqual(page);
});

test("values of any length and content are read back", () => {
  expect(node.get(row("long"))).toBe(long);
  expect(node.get(row("empty"))).toBe("");
  expect(node.get(row("bytes\u0000\u00ff"))).toBe("\u00ff\u0000");
  expect(rowsOf(node.storage, GROUP, [row("long"), row("00"), row("no"), row("empty")], "memory")).toEqual([
    long,
    "value 0",
    null,
    "",
  ]);
  expect(rowsOf(node.storage, GROUP, [], "memory")).toEqual([]);
});

test("a value is written behind its key if there is room", () => {
  const buffer = Buffer.alloc(100, "-");
  const read = (key: string, at = 10): [number, string] => {
    buffer.write(key, at, "latin1");
    const length = node.storage.getBehind(GROUP, buffer, at, at + key.length, "memory");
    return [length, buffer.toString("latin1", at + key.length, at + key.length + 8)];
  };
  expect(read(row("07"))).toEqual([7, "value 7-"]);
  expect(read(row("long"))[0]).toBe(long.length);
  expect(read(row("empty"))[0]).toBe(0);
  expect(read(row("no"))[0]).toBe(ABSENT_LENGTH);
  const end = 100 - row("07").length;
  expect(read(row("07"), end)).toEqual([7, ""]);
  expect(read(row("07"), end - 7)).toEqual([7, "value 7"]);
  expect(buffer.toString("latin1", 0, 6)).toBe("------");
});

test("a page ends at its limit of rows or bytes, and says whether more rows follow", () => {
  const first = node.scan({ upper: row("20"), maxRows: 7 });
  expect([first.keys.length, first.keys[0], first.done]).toEqual([7, row("00"), false]);
  expect(node.scan({ upper: row("20"), maxRows: 20 }).done).toBe(true);
  const bytes = node.scan({ upper: row("20"), maxBytes: 25 });
  expect([bytes.keys.length, bytes.done]).toEqual([3, false]);
  expect(node.scan({ lower: row("19"), maxBytes: 1 }).values).toEqual(["value 19"]);
  expect(node.scan({ lower: row("zz") })).toEqual({ keys: [], values: [], done: true });
  expect(node.scan({ lower: row("05"), upper: row("05") })).toEqual({ keys: [], values: [], done: true });
});

test("a reverse page begins at the upper end", () => {
  const page = node.scan({ lower: row("03"), upper: row("10"), maxRows: 4, reverse: true });
  expect(page.keys).toEqual([row("09"), row("08"), row("07"), row("06")]);
  expect(page.done).toBe(false);
  expect(node.scan({ lower: row("03"), upper: row("05"), reverse: true })).toEqual({
    keys: [row("04"), row("03")],
    values: ["value 4", "value 3"],
    done: true,
  });
});

test("a scan can return only the first bytes of each value", () => {
  const page = node.scan({ lower: row("long"), valuePrefixBytes: 6 });
  expect(page.values).toEqual(["longlo"]);
  expect(node.scan({ lower: row("00"), upper: row("02"), valuePrefixBytes: 0 }).values).toEqual(["", ""]);
});

test("a pinned snapshot never changes", async () => {
  const snapshot = node.storage.pinSnapshot();
  await node.write(put(row("00"), "changed"), removeRange(row("01"), row("99")));
  expect(node.scan({ upper: row("20"), snapshot }).keys.length).toBe(20);
  expect(node.scan({ upper: row("20") }).values).toEqual(["changed"]);
  const loaded = await new Promise<ScanPage>((resolve) => {
    node.storage.loadScan(GROUP, { ...ALL_HEADERS, upper: row("20"), snapshot }, resolve);
    snapshot.release();
  });
  expect(loaded.values[0]).toBe("value 0");
  expect(loaded.keys.length).toBe(20);
  expect(node.storage.statistics()["pinnedSnapshots"]).toBe(0);
});

test("rows that are only on disk can be read from memory after a load", async () => {
  // Opening the storage reads the applied record and its block. This filler moves the other rows into different
  // blocks.
  await node.write(put("\u0000\u0005", "filler".repeat(2000)));
  await node.storage.close();
  // The simulated disk has no page cache, from which the row could be read at once.
  const options = { directory: directory.path, nodeId: 1, addonPath: TEST_ADDON, testFaults: { seed: 1 } };
  node = new NativeNode(options);
  const key = row("07");
  expect(node.storage.get(GROUP, key, "memory")).toBe(notInMemory);
  const buffer = Buffer.from(`....${key}`, "latin1");
  expect(node.storage.getBehind(GROUP, buffer, 4, buffer.length, "memory")).toBe(NOT_IN_MEMORY_LENGTH);
  expect(rowsOf(node.storage, GROUP, [key], "memory")).toEqual([notInMemory]);
  expect(node.storage.scan(GROUP, { ...ALL_HEADERS, upper: row("20") }, "memory")).toBe(notInMemory);
  const loadAndRead = async () => {
    const values = await new Promise((resolve) =>
      node.storage.loadMany(GROUP, [key, row("no"), row("empty")], resolve),
    );
    expect(values).toEqual(["value 7", null, ""]);
    const value = node.storage.get(GROUP, key, "memory");
    const page = await new Promise<ScanPage>((resolve) => node.storage.loadScan(GROUP, ALL_HEADERS, resolve));
    expect(page.keys.length).toBe(23);
    expect(page.values).toContain(long);
    return [value, node.storage.scan(GROUP, { ...ALL_HEADERS, upper: row("20") }, "memory")];
  };
  // Opening starts one compaction. If that ends between a load and its read, the loaded blocks are of the old tables.
  let reads = await loadAndRead();
  if (reads.includes(notInMemory)) reads = await loadAndRead();
  expect(reads).toMatchObject(["value 7", { done: true }]);
});

test("a key or bound that is longer than any row's is refused", () => {
  const { storage } = node;
  const longest = row("").padEnd(MAX_ROW_KEY_BYTES, "k");
  const bound = rowBound(`${longest}kk`);
  expect(storage.get(GROUP, longest, "anywhere")).toBeNull();
  expect(() => storage.get(GROUP, `${longest}k`, "anywhere")).toThrow("no longer");
  expect(() => rowsOf(storage, GROUP, [`${longest}k`], "anywhere")).toThrow("no longer");
  expect(() => storage.loadMany(GROUP, [`${longest}k`], () => undefined)).toThrow("no longer");
  expect(node.scan({ lower: bound }).keys[0]).toBe(row("long"));
  expect(node.scan({ lower: bound, upper: bound })).toEqual({ keys: [], values: [], done: true });
  expect(() => node.scan({ lower: `${longest}kk` })).toThrow("bounds");
  expect(() => node.scan({ upper: "\u0041" })).toThrow("column family");
});

test("a load of bytes leaves out values that are too long, and nothing else", async () => {
  const longest = "v".repeat(LOADED_VALUE_MAX_BYTES);
  await node.write(put(row("longest"), longest));
  await node.write(put(row("too long"), `${longest}v`));
  const keys = new RowKeys();
  for (const name of ["too long", "07", "no", "longest", "empty"]) keys.add(row(name));
  const values = new Map<number, string | null>();
  await new Promise<void>((resolve) =>
    node.storage.loadBytes(
      GROUP,
      keys,
      (index, bytes, start, end) =>
        values.set(index, start < 0 ? null : bytes.toString("latin1", start, end)),
      resolve,
    ),
  );
  expect(Object.fromEntries(values)).toEqual({ 1: "value 7", 2: null, 3: longest, 4: "" });
});

test("each of many loads is answered with its own rows", async () => {
  const answers = await Promise.all(
    Array.from(
      { length: 200 },
      (_, at) =>
        new Promise<(ByteString | null)[]>((resolve) => {
          const key = row(String(at % 25).padStart(2, "0"));
          node.storage.loadMany(GROUP, [key], resolve);
        }),
    ),
  );
  answers.forEach((values, at) => expect(values).toEqual([at % 25 < 20 ? `value ${at % 25}` : null]));
});

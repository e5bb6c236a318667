// Tests the native storage's searches over whole groups: garbage, and samples of slots.
import type { ByteString } from "../../../../../src/base/primitives/index";
import {
  Space,
  ValueEncoding,
  ValueType,
  collectionTombstoneKey,
  databaseTombstoneKey,
  elementPrefix,
  encodeValueHeader,
  getU32String,
  headerKey,
  tombstoneValue,
  versionBytes,
} from "../../../../../src/storage/engine/index";
import type { Garbage, SlotSample } from "../../../../../src/storage/engine/index";
import { hashedSubKey } from "../../../../../src/storage/engine/keys";
import { flipByte, largestFile } from "../../../../support/processes/flipped-bytes";
import { put } from "../log-builder";
import type { TestOperation } from "../log-builder";
import { GROUP, NativeNode, TemporaryDirectory } from "./native-node";

let directory: TemporaryDirectory;
let node: NativeNode;

beforeEach(() => {
  directory = new TemporaryDirectory();
  node = new NativeNode({ directory: directory.path, nodeId: 1 });
});

afterEach(async () => {
  await node.storage.close();
  directory.remove();
});

const NOW = 1_000_000;

function header(db: number, key: string, versionMs: number, expiryMs = 0): TestOperation {
  return put(
    headerKey(db, key),
    encodeValueHeader({
      type: ValueType.hash,
      encoding: ValueEncoding.elements,
      expiryMs,
      versionMs,
      versionCounter: 0,
      length: 1,
      rest: "",
    }),
  );
}

const prefixOf = (db: number, key: string, versionMs: number): ByteString =>
  elementPrefix(db, key, versionBytes(versionMs, 0));

const element = (db: number, key: string, versionMs: number, field: string): TestOperation =>
  put(prefixOf(db, key, versionMs) + hashedSubKey(field), "value");

function find(from: ByteString | undefined, maxRows: number, databases: readonly number[]): Promise<Garbage> {
  return new Promise((resolve) => node.storage.findGarbage(GROUP, { from, maxRows, databases }, resolve));
}

/** Makes a whole pass in pages of `maxRows`. */
async function pass(maxRows: number, databases: readonly number[]): Promise<Garbage> {
  const all = { orphans: [] as ByteString[], databases: [] as number[] };
  let rowsExamined = 0;
  let next: ByteString | undefined;
  do {
    const part = await find(next, maxRows, databases);
    expect(part.rowsExamined).toBeLessThanOrEqual(maxRows);
    all.orphans.push(...part.orphans);
    all.databases.push(...part.databases.filter((id) => !all.databases.includes(id)));
    rowsExamined += part.rowsExamined;
    next = part.next;
  } while (next !== undefined);
  return { ...all, next, rowsExamined };
}

test("a group without rows has no garbage", async () => {
  expect(await find(undefined, 10, [0])).toEqual({
    orphans: [],
    databases: [],
    next: undefined,
    rowsExamined: 0,
  });
});

test("orphaned elements and removed databases are found with pages of any size", async () => {
  const rows: TestOperation[] = [
    header(0, "live", 5),
    header(0, "late", 6, NOW + 1),
    header(0, "expired", 7, NOW),
  ];
  for (let field = 0; field < 50; field++) {
    rows.push(element(0, "live", 5, `f${field}`), element(0, "live", 4, `f${field}`));
    rows.push(element(0, "gone", 3, `f${field}`), element(9, "elsewhere", 8, `f${field}`));
  }
  rows.push(header(9, "elsewhere", 8), header(9, "more", 9));
  await node.write(...rows);
  for (const maxRows of [1, 2, 3, 100]) {
    const found = await pass(maxRows, [0, 1]);
    expect([...found.orphans].sort()).toEqual([prefixOf(0, "gone", 3), prefixOf(0, "live", 4)].sort());
    expect(found.databases).toEqual([9]);
    // Rows examined: one header of each database, then three element prefixes and one row of database 9.
    expect(found.rowsExamined).toBe(6);
  }
});

test("orphans are found among many headers, even if elements and headers are sorted differently", async () => {
  const rows: TestOperation[] = [];
  const orphans: ByteString[] = [];
  const add = (key: string, headerVersion: number, elementVersion: number, fields: number): void => {
    if (headerVersion !== 0) rows.push(header(0, key, headerVersion));
    for (let field = 0; field < fields; field++) rows.push(element(0, key, elementVersion, `f${field}`));
    if (headerVersion !== elementVersion) orphans.push(prefixOf(0, key, elementVersion));
  };
  // Both keys have the same hash tag and the same hash. Their elements are sorted by the length of the key, their
  // headers by the key itself.
  const [short, long] = ["{x}zxm", "{x}3amv"] as const;
  expect(headerKey(0, short).slice(0, 11)).toBe(headerKey(0, long).slice(0, 11));
  expect([headerKey(0, short) > headerKey(0, long), prefixOf(0, short, 1) < prefixOf(0, long, 1)]).toEqual([
    true,
    true,
  ]);
  add(short, 1, 1, 1);
  add(long, 1, 1, 1);
  for (let i = 0; i < 300; i++) {
    add(`collection:${i}`, i % 7 === 0 ? 0 : i % 5 === 0 ? 9 : 8, 8, i % 11 === 0 ? 40 : 1);
    // Some collections are followed by many headers without elements, others by none.
    for (let other = 0; other < (i < 100 ? 0 : 30); other++) rows.push(header(0, `other:${i}:${other}`, 1));
  }
  await node.write(...rows);
  expect(orphans.length).toBeGreaterThan(80);
  for (const maxRows of [50, 1_000_000])
    expect([...(await pass(maxRows, [0])).orphans].sort()).toEqual([...orphans].sort());
});

test("tombstones are examined first and lead to garbage", async () => {
  await node.write(
    header(0, "expired", 7, NOW),
    header(0, "live", 5),
    element(0, "live", 5, "f"),
    put(collectionTombstoneKey(prefixOf(0, "live", 4)), tombstoneValue(1, 0)),
    put(collectionTombstoneKey(prefixOf(0, "live", 5)), tombstoneValue(1, 0)),
    put(databaseTombstoneKey(33), tombstoneValue(1, 0)),
  );
  const first = await find(undefined, 3, [0]);
  expect(first.orphans).toEqual([prefixOf(0, "live", 4)]);
  expect(first.databases).toEqual([33]);
  expect(first.next?.charCodeAt(0)).toBe(Space.header);
});

test("the first headers of every slot are sampled, over any number of slots", async () => {
  const keys = Array.from({ length: 6000 }, (_, at) => (at % 3 === 0 ? `{t}${at}` : `k${at}`));
  const rows = keys.map((key, at) => header(0, key, at + 1));
  await node.write(...rows.slice(0, 3000));
  await node.write(...rows.slice(3000), header(1, "other", 1));
  const hashesOf = new Map<number, number[]>();
  for (const key of keys.map((userKey) => headerKey(0, userKey))) {
    const slot = (key.charCodeAt(5) << 8) | key.charCodeAt(6);
    hashesOf.set(slot, [...(hashesOf.get(slot) ?? []), getU32String(key, 7)]);
  }
  const expected = (fromSlot: number, toSlot: number, maxRows: number): SlotSample[] =>
    [...hashesOf]
      .filter(([slot]) => slot >= fromSlot && slot < toSlot)
      .sort(([a], [b]) => a - b)
      .map(([slot, hashes]) => {
        const sampled = hashes.sort((a, b) => a - b).slice(0, maxRows);
        return { slot, rows: sampled.length, lastHash: sampled.at(-1)! };
      });
  for (const [fromSlot, toSlot, maxRows] of [
    [0, 16_384, 16],
    [0, 16_384, 1],
    [5000, 5001, 3],
    [100, 9000, 5000],
  ] as const) {
    const samples = await new Promise<SlotSample[]>((resolve) =>
      node.storage.sampleSlots(GROUP, { database: 0, fromSlot, toSlot, maxRows }, resolve),
    );
    expect(samples).toEqual(expected(fromSlot, toSlot, maxRows));
  }
  expect(hashesOf.size).toBeGreaterThan(2 * 1500);
});

test("the elements of a damaged header are no garbage, and the storage fails", async () => {
  const element = elementPrefix(0, "k", versionBytes(1, 0)) + hashedSubKey("field");
  await node.write(put(headerKey(0, "k"), "?"), put(element, "value"));
  const found = jest.fn();
  node.storage.findGarbage(GROUP, { from: undefined, maxRows: 100, databases: [0] }, found);
  await expect(node.until(() => false)).rejects.toMatchObject({ code: "CORRUPT_ROW" });
  expect(found).not.toHaveBeenCalled();
}, 10_000);

test.each<[string, (done: () => void) => void]>([
  [
    "garbage",
    (done) => node.storage.findGarbage(GROUP, { from: undefined, maxRows: 10_000, databases: [0] }, done),
  ],
  [
    "samples",
    (done) =>
      node.storage.sampleSlots(GROUP, { database: 0, fromSlot: 0, toSlot: 16_384, maxRows: 10_000 }, done),
  ],
])(
  "a search for %s that cannot read a table has no result, and the storage fails",
  async (_, search) => {
    const keys = Array.from({ length: 2000 }, (__, at) => `k${at}`);
    await node.write(
      ...keys.map((key) => header(0, key, 1)),
      ...keys.map((key) => element(0, key, 1, "field")),
    );
    await node.flush();
    await node.storage.close();
    flipByte(largestFile(directory.path, "a table of the data")!, 0.2);
    node = new NativeNode({ directory: directory.path, nodeId: 1 });
    const found = jest.fn();
    search(found);
    await expect(node.until(() => false)).rejects.toThrow("A read of applied data failed");
    expect(found).not.toHaveBeenCalled();
  },
  10_000,
);

// Tests how a native storage ends: the reports during the close, open snapshots, counts and loads, and disks that fail
// at the start or at the end.
import { payloadOf, put } from "../log-builder";
import { GROUP, NativeNode, TEST_ADDON, TemporaryDirectory } from "./native-node";
import type { TestFaults } from "../../../../../src/storage/addon/index";

let directory: TemporaryDirectory;
let node: NativeNode;

const KEY = "\u0010k";
const RANGE = { lower: "\u0010", upper: "\u0011" };
/** With so many slots hidden, the count reads all rows of `writeHeaders`. */
const COUNT = { space: 0x10, id: 0x30303030, hiddenSlots: [0, 0x3000], nowMs: 1 };

function open(testFaults?: TestFaults): NativeNode {
  const options = { directory: directory.path, nodeId: 1, addonPath: TEST_ADDON };
  return new NativeNode(testFaults === undefined ? options : { ...options, testFaults });
}

/** Appends `count` entries of 10 KiB and waits for their syncs. */
async function appendMany(count: number): Promise<number> {
  const all = Array.from({ length: count }, (_, at) =>
    node.append(node.payload(put(`${KEY}${at}`, "v".repeat(10_000)))),
  );
  await Promise.all(all);
  return node.nextIndex - 1;
}

/** Writes `count` value headers (format 1, an inline string, version 1, empty). */
async function writeHeaders(count: number): Promise<void> {
  const header = "\u0001\u0001\0\0\0\0\0\0\0\0\0\u0001\0";
  const operations = Array.from({ length: count }, (_, at) =>
    put(`\u0010${String(at).padStart(20, "0")}`, header),
  );
  const { term } = node;
  await node.apply(await node.append(payloadOf(operations, { term, hlcMs: ++node.hlcMs })));
}

beforeEach(() => {
  directory = new TemporaryDirectory();
});

afterEach(() => directory.remove());

test("a snapshot may be released while the storage closes", async () => {
  node = open();
  await node.apply(await appendMany(200));
  const snapshot = node.storage.pinSnapshot();
  const closing = node.storage.close();
  for (let turn = 0; turn < 3; turn++) {
    await new Promise((resolve) => setImmediate(resolve));
    snapshot.release();
  }
  await closing;
});

test("work that finishes during the close is not reported but is kept", async () => {
  node = open();
  const last = await appendMany(500);
  node.storage.submitApply(GROUP, last);
  const { syncedTicket, appliedIndex } = node;
  node.batch.clear();
  node.batch.append(GROUP, node.nextIndex, 1, 0, Buffer.alloc(0));
  node.storage.submitLog(node.batch);
  await node.storage.close();
  expect([node.syncedTicket, node.appliedIndex, node.persistedIndex]).toEqual([
    syncedTicket,
    appliedIndex,
    0,
  ]);
  node = open();
  expect([node.appliedIndex, node.nextIndex]).toEqual([last, last + 2]);
  await node.storage.close();
});

test.each(["/data/", "/log/"])(
  "a disk that fails during the close (%s) rejects the close and is not reported separately",
  async (where) => {
    node = open({ seed: 1 });
    await node.write(put(KEY, "v"));
    node.storage.setFaults({ fail: "ioError", pathContains: where });
    node.batch.clear();
    node.batch.append(GROUP, node.nextIndex, 1, 0, Buffer.alloc(0));
    node.storage.submitLog(node.batch);
    const closing = node.storage.close();
    await expect(closing).rejects.toMatchObject({ code: "STORAGE_FAILED" });
    await expect(node.storage.close()).rejects.toMatchObject({ code: "STORAGE_FAILED" });
    expect(node.failure).toBeUndefined();
    node = open();
    expect(node.nextIndex).toBeGreaterThanOrEqual(2);
    await node.storage.close();
  },
);

test("the close succeeds after a failure that was already reported", async () => {
  node = open({ seed: 1 });
  node.storage.setFaults({ fail: "ioError" });
  await expect(node.append(node.payload(put(KEY, "v")))).rejects.toMatchObject({ code: "STORAGE_FAILED" });
  await node.storage.close();
});

test.each(["ioError", "readError"] as const)(
  "a disk that fails from the start (%s) is refused",
  async (fail) => {
    node = open();
    await node.apply(await appendMany(10));
    await node.storage.close();
    expect(() => open({ fail })).toThrow(
      expect.objectContaining({ code: expect.stringMatching(/^STORAGE_(OPEN_)?FAILED$/) as string }),
    );
  },
);

test("a failed read ends the storage: loads get no answer, statistics still work, and the close succeeds", async () => {
  node = open();
  await node.apply(await appendMany(50));
  await node.storage.close();
  node = open({ seed: 1 });
  node.storage.setFaults({ fail: "readError", pathContains: "/data/" });
  const answered = jest.fn();
  node.storage.loadMany(GROUP, [`${KEY}7`], answered);
  await expect(node.until(() => false)).rejects.toMatchObject({ code: "STORAGE_FAILED" });
  node.storage.loadMany(GROUP, [`${KEY}8`], answered);
  node.storage.loadScan(GROUP, { ...RANGE, maxRows: 1, maxBytes: 1 }, answered);
  node.storage.countRows(GROUP, COUNT, answered);
  node.storage.countRows(GROUP, COUNT, answered)();
  node.storage.findGarbage(GROUP, { from: undefined, maxRows: 1, databases: [0] }, answered);
  expect(node.storage.statistics()["logSyncsTotal"]).toBe(0);
  expect(() => node.storage.get(GROUP, KEY, "memory")).toThrow(/has failed/);
  await node.storage.close();
  expect(answered).not.toHaveBeenCalled();
  expect(() => node.storage.statistics()).toThrow(expect.objectContaining({ code: "STORAGE_CLOSED" }));
});

test("counts read one moment, can be cancelled, and do not hold up a load", async () => {
  node = open();
  for (let part = 0; part < 5; part++) await writeHeaders(30_000 * (part + 1));
  const snapshot = node.storage.pinSnapshot();
  const answers: string[] = [];
  const counting = Array.from(
    { length: 4 },
    (_, at) =>
      new Promise<number>((resolve) => {
        const cancel = node.storage.countRows(GROUP, { ...COUNT, snapshot }, (count) => {
          answers.push(`count ${at}`);
          resolve(count.rows);
        });
        if (at === 1) {
          cancel();
          cancel();
          resolve(-1);
        }
      }),
  );
  await new Promise<void>((resolve) => {
    node.storage.loadMany(GROUP, [KEY], () => {
      answers.push("load");
      resolve();
    });
  });
  expect(await Promise.all(counting)).toEqual([150_000, -1, 150_000, 150_000]);
  expect(answers[0]).toBe("load");
  snapshot.release();
  const cancel = node.storage.countRows(GROUP, COUNT, () => answers.push("called off"));
  await node.storage.close();
  cancel();
  expect(answers).not.toContain("called off");
});

test("the statistics include the age of the oldest snapshot", async () => {
  node = open();
  expect(node.storage.statistics()["oldestPinnedSnapshotSeconds"]).toBe(0);
  const snapshot = node.storage.pinSnapshot();
  await new Promise((resolve) => setTimeout(resolve, 1100));
  expect(node.storage.statistics()["oldestPinnedSnapshotSeconds"]).toBeGreaterThanOrEqual(1);
  snapshot.release();
  expect(node.storage.statistics()["oldestPinnedSnapshotSeconds"]).toBe(0);
  await node.storage.close();
});

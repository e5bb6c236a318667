// Tests how the native storage reacts to disk faults, which the test build of the addon injects.
import { setTimeout as sleep } from "node:timers/promises";
import { put } from "../log-builder";
import { GROUP, NativeNode, TEST_ADDON, TemporaryDirectory } from "./native-node";

let directory: TemporaryDirectory;
let node: NativeNode;

const KEY = "\u0010k";

beforeEach(() => {
  directory = new TemporaryDirectory();
  node = new NativeNode({
    directory: directory.path,
    nodeId: 1,
    addonPath: TEST_ADDON,
    testFaults: { seed: 1 },
  });
});

afterEach(async () => {
  await node.storage.close();
  directory.remove();
});

describe.each(["ioError", "noSpace", "readOnly"] as const)("a disk that fails with %s", (fail) => {
  test("a failed log write is never reported as synced, even when the disk works again", async () => {
    await node.write(put(KEY, "before"));
    node.storage.setFaults({ fail, pathContains: "/log/" });
    const { syncedTicket } = node;
    await expect(node.append(node.payload(put(KEY, "lost")))).rejects.toMatchObject({
      code: "STORAGE_FAILED",
    });
    node.storage.setFaults({ fail: "none" });
    expect(node.syncedTicket).toBe(syncedTicket);
    expect(() => node.storage.submitLog(node.batch)).toThrow(
      expect.objectContaining({ code: "STORAGE_FAILED" }),
    );
    expect(() => node.storage.get(GROUP, KEY, "memory")).toThrow(/has failed/);
  });

  test("a failed log write in place ends the storage", async () => {
    await node.write(put(KEY, "before"));
    node.storage.setFaults({ fail, pathContains: "/log/" });
    node.batch.clear();
    node.batch.append(GROUP, node.nextIndex++, node.term, 0, node.payload(put(KEY, "lost")));
    expect(node.storage.submitLogInPlace(node.batch)).toBe(false);
    await expect(node.until(() => false)).rejects.toMatchObject({ code: "STORAGE_FAILED" });
  });

  test("a failed flush ends the storage", async () => {
    await node.write(put(KEY, "before"));
    node.storage.setFaults({ fail, pathContains: "/data/" });
    await expect(node.flush()).rejects.toMatchObject({ code: "STORAGE_FAILED" });
    expect(node.persistedIndex).toBe(0);
  });

  test("a failed write of metadata that may lag is told only to the listener", async () => {
    const write = (): void => node.storage.writeMetadata("name", "value", "mayLag");
    node.storage.setFaults({ fail });
    expect(write).not.toThrow();
    await expect(node.until(() => false)).rejects.toMatchObject({ code: "STORAGE_FAILED" });
    expect(write).not.toThrow();
  });

  test("a failed write of metadata throws and ends the storage", async () => {
    node.storage.setFaults({ fail });
    expect(() => node.storage.writeMetadata("name", "value")).toThrow(
      expect.objectContaining({ code: "STORAGE_FAILED" }),
    );
    await expect(node.until(() => false)).rejects.toThrow();
  });
});

test("a slow sync only delays its report", async () => {
  node.storage.setFaults({ syncDelayMicros: 20_000 });
  await node.write(put(KEY, "slow"));
  expect(node.get(KEY)).toBe("slow");
  expect(node.storage.statistics()["lastLogSyncMicros"]).toBeGreaterThanOrEqual(20_000);
});

test("a batch in place is queued if an earlier batch is being synced", async () => {
  node.storage.setFaults({ syncDelayMicros: 20_000 });
  const inPlace = (): boolean => {
    node.batch.clear();
    node.batch.append(GROUP, node.nextIndex++, node.term, 0, node.payload(put(KEY, "in place")));
    return node.storage.submitLogInPlace(node.batch);
  };
  node.batch.append(GROUP, node.nextIndex++, node.term, 0, node.payload(put(KEY, "queued")));
  expect(node.storage.submitLog(node.batch)).toBe(1);
  expect(inPlace()).toBe(false);
  await node.until(() => node.syncedTicket === 2);
  expect(inPlace()).toBe(true);
  await node.apply(3);
  expect(node.syncedTicket).toBe(2);
  expect(node.get(KEY)).toBe("in place");
});

test("the test build counts file operations", async () => {
  const before = node.storage.fileOperations();
  await node.write(put(KEY, "v"));
  expect(node.storage.fileOperations()).toBeGreaterThan(before);
});

describe("a disk without room for tables", () => {
  const NO_TABLES = { fail: "noSpace", pathContains: ".sst" } as const;

  test("a start that is told so writes none, and finds the whole log", async () => {
    await node.write(put(KEY, "before"));
    await node.storage.close();
    const options = { directory: directory.path, nodeId: 1, addonPath: TEST_ADDON, testFaults: NO_TABLES };
    expect(() => new NativeNode(options)).toThrow(/The disk of .* is full/);
    node = new NativeNode({ ...options, isDiskFull: true });
    expect(node.storage.get(GROUP, KEY, "anywhere")).toBe("before");
    expect(await node.append(node.payload(put(KEY, "after")))).toBe(2);
  });

  test("a compaction that fails ends nothing, and a later one succeeds", async () => {
    for (const value of ["first", "second"]) {
      await node.write(put(KEY, value));
      await node.flush();
    }
    const tables = (): number => node.storage.statistics()["dataLevel0Files"]!;
    const reclaim = async (): Promise<void> => {
      node.storage.reclaimSpace();
      await sleep(50);
    };
    node.storage.setFaults(NO_TABLES);
    for (let attempt = 0; attempt < 5; attempt++) await reclaim();
    expect([node.failure, tables()]).toEqual([undefined, 2]);
    node.storage.setFaults({ fail: "none" });
    while (tables() > 0) await reclaim();
    expect(node.storage.get(GROUP, KEY, "anywhere")).toBe("second");
  });
});

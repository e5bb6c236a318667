// Tests the native storage: log, apply, restarts, and its end.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { payloadOf, put, remove, removeRange } from "../log-builder";
import { GROUP, NativeNode, TemporaryDirectory, row } from "./native-node";

let directory: TemporaryDirectory;
let node: NativeNode;

function open(fsync: "always" | "never" = "always"): NativeNode {
  return new NativeNode({ directory: directory.path, nodeId: 1, fsync });
}

beforeEach(() => {
  directory = new TemporaryDirectory();
  node = open();
});

afterEach(async () => {
  await node.storage.close();
  directory.remove();
});

describe("log and apply", () => {
  test("an entry can be read after it was synced and applied", async () => {
    await node.write(put(row("a"), "1"), put(row("b"), "2"));
    expect(node.get(row("a"))).toBe("1");
    expect(node.storage.get(GROUP, row("b"), "memory")).toBe("2");
    expect(node.storage.get(GROUP, row("c"), "memory")).toBeNull();
    expect(node.storage.get(GROUP + 1, row("a"), "memory")).toBeNull();
    expect(node.storage.readApplied(GROUP)).toEqual({ index: 1, term: 1, hlcMs: node.hlcMs, hlcCounter: 0 });
  });

  test("tickets count up, and their syncs are reported up to the last one", async () => {
    const tickets: number[] = [];
    for (let turn = 0; turn < 20; turn++) {
      node.batch.clear();
      node.batch.append(GROUP, node.nextIndex++, 1, 0, node.payload(put(row("k"), String(turn))));
      node.batch.hardState(GROUP, 1, 1, turn);
      tickets.push(node.storage.submitLog(node.batch));
    }
    expect(tickets).toEqual(Array.from({ length: 20 }, (_, at) => at + 1));
    await node.until(() => node.syncedTicket === 20);
    await node.apply(20);
    expect(node.get(row("k"))).toBe("19");
    expect(node.storage.readLogState(GROUP).hardState).toEqual({ term: 1, vote: 1, commit: 19 });
  });

  test("a batch that is submitted in place is synced immediately", async () => {
    const inPlace = (): boolean => {
      node.batch.clear();
      node.batch.append(GROUP, node.nextIndex++, 1, 0, node.payload(put(row("k"), "in place")));
      return node.storage.submitLogInPlace(node.batch);
    };
    const before = node.storage.statistics();
    expect(inPlace()).toBe(true);
    const after = node.storage.statistics();
    expect(after["logSyncsTotal"]).toBe(before["logSyncsTotal"]! + 1);
    expect(after["logSyncsInPlaceTotal"]).toBe(1);
    expect(after["logQueueBatches"]).toBe(0);
    await node.apply(1);
    expect(node.get(row("k"))).toBe("in place");
  });

  test("a batch and its payloads can be reused as soon as they are submitted", async () => {
    const payload = node.payload(put(row("k"), "right"));
    node.batch.append(GROUP, node.nextIndex++, 1, 0, payload);
    const ticket = node.storage.submitLog(node.batch);
    node.batch.clear();
    payload.fill(0);
    await node.until(() => node.syncedTicket >= ticket);
    await node.apply(1);
    expect(node.get(row("k"))).toBe("right");
  });

  test("the operations of an entry take effect in order", async () => {
    await node.write(
      put(row("a"), "1"),
      removeRange(row("a"), row("c")),
      put(row("b"), "2"),
      put(row("x"), "3"),
    );
    await node.write(remove(row("x")), put(row("y"), "4"), put(row("y"), "5"));
    expect(node.scan().keys).toEqual([row("b"), row("y")]);
    expect(node.scan().values).toEqual(["2", "5"]);
  });

  test("log entries are read back with their terms and types, within a limit in bytes", async () => {
    node.batch.append(GROUP, 1, 3, 0, Buffer.alloc(0));
    node.batch.append(GROUP, 2, 3, 1, Buffer.from("configuration"));
    node.batch.append(GROUP, 3, 4, 0, Buffer.alloc(1000, 7));
    node.batch.configuration(GROUP, Buffer.from("voters"));
    const ticket = node.storage.submitLog(node.batch);
    await node.until(() => node.syncedTicket >= ticket);
    const entries = node.storage.readEntries(GROUP, 1, 4, 1e6);
    expect(entries.map(({ index, term, type }) => [index, term, type])).toEqual([
      [1, 3, 0],
      [2, 3, 1],
      [3, 4, 0],
    ]);
    expect(Buffer.from(entries[1]!.payload).toString()).toBe("configuration");
    expect(entries[2]!.payload.length).toBe(1000);
    expect(node.storage.readEntries(GROUP, 1, 4, 20).length).toBe(2);
    expect(node.storage.readEntries(GROUP, 3, 4, 0).length).toBe(1);
    expect(node.storage.readEntries(GROUP, 2, 2, 100)).toEqual([]);
    expect(Buffer.from(node.storage.readLogState(GROUP).configuration!).toString()).toBe("voters");
    expect(node.storage.groups()).toEqual([GROUP]);
  });

  test("a batch in fragments is applied with its last one, and dropped by an entry of another term", async () => {
    const fragment = (number: number, flags: number): Buffer =>
      payloadOf([put(row(`f${node.term}-${number}`), "v")], {
        term: node.term,
        hlcMs: ++node.hlcMs,
        flags,
        fragment: number,
      });
    await node.append(fragment(0, 1));
    await node.append(fragment(1, 1));
    node.storage.submitApply(GROUP, 2);
    node.term = 2;
    await node.apply(await node.append(Buffer.alloc(0)));
    expect(node.scan().keys).toEqual([]);
    await node.append(fragment(0, 1));
    await node.apply(await node.append(fragment(1, 3)));
    expect(node.scan().keys).toEqual([row("f2-0"), row("f2-1")]);
    expect(node.appliedIndex).toBe(5);
  });

  test("entries without operations may stand between fragments, and a newer term's fragment drops older ones", async () => {
    const fragment = (number: number, flags: number): Buffer => {
      const { term } = node;
      return payloadOf([put(row(`${term}-${number}`), "v")], {
        term,
        hlcMs: ++node.hlcMs,
        flags,
        fragment: number,
      });
    };
    const append = (payload: Buffer, type = 0): void =>
      node.batch.append(GROUP, node.nextIndex++, node.term, type, payload);
    append(fragment(0, 1));
    node.term = 2;
    append(fragment(0, 1));
    append(Buffer.alloc(0));
    append(Buffer.from("change"), 2);
    append(fragment(1, 1));
    const ticket = node.storage.submitLog(node.batch);
    await node.until(() => node.syncedTicket >= ticket);
    node.storage.submitApply(GROUP, 5);
    expect(await node.append(fragment(2, 3))).toBe(6);
    expect(node.appliedIndex).toBe(0);
    await node.apply(6);
    expect(node.scan().keys).toEqual([row("2-0"), row("2-1"), row("2-2")]);
    await node.storage.close();
    node = open();
    expect(node.appliedIndex).toBe(6);
  });

  test("an entry that cannot be applied ends the storage, and none of its rows becomes visible", async () => {
    await node.write(put(row("a"), "1"));
    const bad = payloadOf([put(row("b"), "2"), put("\u0000\u0001", "x")], { term: 1, hlcMs: ++node.hlcMs });
    const index = await node.append(bad);
    await expect(node.apply(index)).rejects.toMatchObject({ code: "CORRUPT_PAYLOAD" });
    expect(() => node.storage.get(GROUP, row("b"), "memory")).toThrow(/has failed/);
    expect(() => node.storage.submitApply(GROUP, index)).toThrow(
      expect.objectContaining({ code: "STORAGE_FAILED" }),
    );
    await node.storage.close();
    node = open();
    expect(node.get(row("b"))).toBeNull();
    expect(node.appliedIndex).toBeLessThan(index);
  });
});

describe("after a restart", () => {
  test("applied rows and metadata survive a restart", async () => {
    const { incarnation } = node.storage;
    expect(Number.isSafeInteger(incarnation) && incarnation > 0).toBe(true);
    for (let at = 0; at < 50; at++) await node.write(put(row(String(at)), `v${at}`));
    node.storage.writeMetadata("cluster-id", "\u0000\u00ff");
    await node.storage.close();
    node = open();
    expect(node.storage.incarnation).toBe(incarnation);
    expect(node.storage.readMetadata("cluster-id")).toBe("\u0000\u00ff");
    expect(node.storage.readMetadata("nothing")).toBeUndefined();
    expect(node.appliedIndex).toBe(50);
    expect(node.scan().keys.length).toBe(50);
  });

  test("after a restart, synced entries that were not applied can be applied from the log", async () => {
    for (let at = 0; at < 30; at++) await node.append(node.payload(put(row(String(at)), `v${at}`)));
    await node.storage.close();
    node = open();
    expect(node.appliedIndex).toBe(0);
    expect(node.nextIndex).toBe(31);
    await node.apply(30);
    expect(node.scan().keys.length).toBe(30);
    expect(node.storage.statistics()["replayedEntriesTotal"]).toBe(30);
  });

  test("with fsync never, a clean close loses nothing", async () => {
    await node.storage.close();
    node = open("never");
    for (let at = 0; at < 30; at++) await node.write(put(row(String(at)), `v${at}`));
    expect(node.storage.statistics()["logSyncsTotal"]).toBe(0);
    await node.storage.close();
    node = open();
    expect(node.scan().keys.length).toBe(30);
  });

  test("a compacted log keeps its bounds and continues after a restart", async () => {
    for (let at = 0; at < 40; at++) await node.write(put(row("k"), String(at)));
    await node.flush();
    node.batch.clear();
    node.batch.compact(GROUP, 35, 1);
    const ticket = node.storage.submitLog(node.batch);
    await node.until(() => node.syncedTicket >= ticket);
    await node.storage.close();
    node = open();
    expect(node.storage.readLogState(GROUP)).toMatchObject({
      truncatedIndex: 35,
      truncatedTerm: 1,
      lastIndex: 40,
    });
    expect(node.storage.readEntries(GROUP, 36, 41, 1e6).length).toBe(5);
    await node.write(put(row("k"), "behind"));
    expect(node.get(row("k"))).toBe("behind");
  });

  test("entries that were cut stay away after a restart", async () => {
    for (let at = 0; at < 10; at++) await node.append(node.payload(put(row("k"), String(at))));
    node.batch.clear();
    node.batch.cutSuffix(GROUP, 6);
    node.batch.append(GROUP, 6, 2, 0, Buffer.alloc(0));
    const ticket = node.storage.submitLog(node.batch);
    await node.until(() => node.syncedTicket >= ticket);
    expect(node.storage.readLogState(GROUP).lastIndex).toBe(6);
    await node.storage.close();
    node = open();
    expect(node.nextIndex).toBe(7);
    expect(node.storage.readEntries(GROUP, 6, 7, 1)[0]!.term).toBe(2);
  });
});

describe("the end of a storage", () => {
  test("calls after the close are refused, and a second close returns the same promise", async () => {
    const load = jest.fn();
    node.storage.loadMany(GROUP, [row("a")], load);
    const snapshot = node.storage.pinSnapshot();
    const closing = node.storage.close();
    expect(node.storage.close()).toBe(closing);
    await closing;
    expect(load).not.toHaveBeenCalled();
    snapshot.release();
    expect(() => node.storage.get(GROUP, row("a"), "memory")).toThrow(
      expect.objectContaining({ code: "STORAGE_CLOSED" }),
    );
  });

  test("entries that were submitted before the close are synced and applied", async () => {
    const index = await node.append(node.payload(put(row("a"), "1")));
    node.storage.submitApply(GROUP, index);
    node.batch.clear();
    node.batch.append(GROUP, node.nextIndex, 1, 0, node.payload(put(row("b"), "2")));
    node.storage.submitLog(node.batch);
    await node.storage.close();
    node = open();
    expect(node.appliedIndex).toBe(1);
    expect(node.nextIndex).toBe(3);
    expect(node.get(row("a"))).toBe("1");
  });

  test("an exception in a listener ends the process", () => {
    const program = `
      const { LogBatch, openNativeStorage } = require(${JSON.stringify(join(__dirname, "../../../../../src/storage/engine/index.js"))});
      const storage = openNativeStorage({ directory: ${JSON.stringify(join(directory.path, "other"))}, nodeId: 1 });
      const logSynced = () => { throw new Error("an invariant is broken"); };
      storage.listen({ logSynced, applied() {}, persisted() {}, failed() {} });
      const batch = new LogBatch();
      batch.append(1, 1, 1, 0, Buffer.alloc(0));
      storage.submitLog(batch);`;
    const { status, stderr } = spawnSync(process.execPath, ["-e", program], {
      encoding: "utf8",
      timeout: 60_000,
    });
    expect(stderr).toContain("an invariant is broken");
    expect(status).toBe(1);
  });

  test("all statistics are finite numbers with names in camel case", async () => {
    await node.write(put(row("a"), "1"));
    const statistics = node.storage.statistics();
    expect(statistics["logSyncsTotal"]).toBe(1);
    expect(statistics["applyOperationsTotal"]).toBe(1);
    expect(statistics["walBytes"]).toBeGreaterThan(0);
    for (const [name, value] of Object.entries(statistics)) {
      expect(name).toMatch(/^[a-z][A-Za-z0-9]+$/);
      expect(Number.isFinite(value)).toBe(true);
    }
  });
});

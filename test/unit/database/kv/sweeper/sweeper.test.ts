// Tests how the sweeper reclaims garbage. It deletes only garbage, through the log, at a limited rate, and only while
// this node leads. Tombstones are not necessary for this, they only make it faster.
import { PACKED_MAX_BYTES } from "../../../../../src/storage/engine/index";
import { ElementTable } from "../../../../../src/database/kv/rows/element-table";
import { RecordTable } from "../../../../../src/database/kv/rows/record-table";
import { KeyLock } from "../../../../../src/database/kv/locks/key-locks";
import { endlessLongWrites } from "../endless-long-writes";
import { SweptNode } from "./swept-node";

/** A hash with such a value does not fit in its header row, so each of its fields has a row of its own. */
const LONG = "x".repeat(PACKED_MAX_BYTES);
const EMPTY = { headers: 0, elements: 0, tombstones: 0 };

test("the elements of deleted and overwritten hashes are removed, and those of live hashes stay", () => {
  const node = new SweptNode();
  const fields = `a ${LONG} b 2`;
  node.ask(...["deleted", "overwritten", "live", "again"].map((key) => `HSET ${key} ${fields}`));
  node.ask("DEL deleted", "SET overwritten x", "DEL again", `HSET again c ${LONG}`);
  expect(node.spaces).toEqual({ headers: 3, elements: 9, tombstones: 2 });
  node.sweep();
  expect(node.spaces).toEqual({ headers: 3, elements: 3, tombstones: 0 });
  expect(node.ask("HGETALL live", "HGETALL again", "GET overwritten", "EXISTS deleted")).toEqual([
    ["a", LONG, "b", "2"],
    ["c", LONG],
    "x",
    0,
  ]);
});

test("a hash that is deleted and created again within one batch keeps only its last elements", () => {
  const node = new SweptNode();
  node.ask(`HSET h a ${LONG}`, "DEL h", `HSET h b ${LONG}`, "DEL h", `HSET h c ${LONG}`);
  node.sweep();
  expect(node.spaces).toEqual({ headers: 1, elements: 1, tombstones: 0 });
  expect(node.ask("HGETALL h")).toEqual([["c", LONG]]);
});

test("expired keys that nothing reads are removed together with their elements", () => {
  const node = new SweptNode();
  node.ask("SET s 1 PX 100", `HSET h a ${LONG}`, "PEXPIRE h 100", "SET later 1 PX 1000000");
  node.clock.wall += 200;
  node.sweep();
  expect(node.spaces).toEqual({ headers: 1, elements: 0, tombstones: 0 });
});

test("a blocked reader learns that its stream has expired, although no command follows", () => {
  const node = new SweptNode();
  node.ask("XGROUP CREATE s g $ MKSTREAM", "PEXPIRE s 100");
  const reader = node.client();
  reader.send("XREADGROUP GROUP g c BLOCK 0 STREAMS s >");
  node.settle();
  node.live(2000);
  expect(String(reader.replies())).toContain("UNBLOCKED the stream key no longer exists");
});

test("the rows and tombstones of flushed databases are removed", () => {
  const node = new SweptNode();
  node.ask("SET a 1", `HSET h f ${LONG}`, `HSET g f ${LONG}`, "DEL g", "SELECT 3", "SET b 1");
  node.ask("FLUSHDB");
  node.sweep();
  expect(node.spaces).toEqual({ headers: 1, elements: 0, tombstones: 0 });
  expect(node.ask("SELECT 3", "GET b")).toEqual(["OK", "1"]);
  node.ask("FLUSHALL", "SET c 1");
  node.sweep();
  expect(node.spaces).toEqual({ headers: 1, elements: 0, tombstones: 0 });
});

test("after FLUSHALL, only the ranges that have rows are deleted", () => {
  const node = new SweptNode();
  const deletions = jest.spyOn(node.evaluator.session, "deleteGarbage");
  for (let round = 0; round < 10; round++) {
    node.ask("SET a 1", "FLUSHALL");
    node.sweep(3);
  }
  expect(node.sweeper.statistics.databasesTotal).toBe(160);
  expect(node.spaces).toEqual(EMPTY);
  expect(deletions).toHaveBeenCalledTimes(10);
});

test("a step looks through the unapplied writes once, however many databases were flushed", () => {
  const node = new SweptNode();
  node.ask("FLUSHALL");
  node.client().send("SET unapplied 1");
  node.endTurn();
  const visits = jest.spyOn(node.evaluator.overlay, "batchAt");
  node.scheduler.pass(100);
  node.loadAll();
  expect(node.sweeper.statistics.databasesTotal).toBe(16);
  expect(visits.mock.calls.length).toBeLessThan(10);
});

test("a flushed database stays until its last writes are applied, and then all its rows go at once", () => {
  const node = new SweptNode();
  node.ask("SET a 1");
  node.client().send(`HSET h f ${LONG}`, "FLUSHDB");
  node.endTurn();
  node.commitAll();
  node.endTurn();
  node.scheduler.pass(100);
  node.loadAll();
  expect(node.sweeper.statistics).toMatchObject({ passesTotal: 1, databasesTotal: 0 });
  node.settle();
  node.sweep(1);
  expect(node.sweeper.statistics.databasesTotal).toBe(1);
  expect(node.spaces).toEqual(EMPTY);
});

test("a flushed database is removed even if its rows are not in memory", () => {
  const node = new SweptNode({ hotRowsBytes: 0, isInMemory: () => false });
  node.ask("SET a 1", `HSET h f ${LONG}`, "FLUSHDB");
  node.sweep();
  expect(node.spaces).toEqual(EMPTY);
});

test("garbage is removed even if its header is not in memory", () => {
  const node = new SweptNode({ hotRowsBytes: 0, isInMemory: () => false });
  node.ask(
    `HSET deleted a ${LONG}`,
    "SET expired 1 PX 100",
    `HSET overwritten a ${LONG}`,
    "DEL deleted",
    "SET overwritten x",
  );
  node.clock.wall += 200;
  // A row that was read is forgotten when the third batch after it is applied.
  for (const key of ["x", "y", "z"]) node.ask(`SET ${key} 1`, `GET ${key}`);
  node.ask("DEL x y z");
  node.sweep();
  expect(node.spaces).toEqual({ headers: 1, elements: 0, tombstones: 0 });
});

test("the sweeper examines no more rows per second than its rate allows", () => {
  const node = new SweptNode({ rowsPerSecond: 50 });
  node.ask(...Array.from({ length: 60 }, (_, i) => `SET k${i} 1`));
  for (let tenth = 0; tenth < 10; tenth++) {
    node.scheduler.pass(100);
    node.loadAll();
    node.settle();
  }
  expect(node.sweeper.statistics.rowsExaminedTotal).toBeLessThanOrEqual(50);
  expect(node.sweeper.statistics.rowsExaminedTotal).toBeGreaterThan(0);
});

test("the sweeper proposes nothing without leadership and continues when it is back", () => {
  const node = new SweptNode();
  node.ask(`HSET h a ${LONG}`, "DEL h");
  node.evaluator.leadership.following();
  const before = node.group.lastIndex;
  node.sweep(5);
  expect(node.group.lastIndex).toBe(before);
  node.lead(2);
  node.sweep();
  expect(node.spaces).toEqual(EMPTY);
});

test("an expired key that is written again before the sweeper judges it is kept", () => {
  const node = new SweptNode();
  node.ask("SET a 1 PX 100");
  node.clock.wall += 200;
  node.scheduler.pass(100);
  expect(node.storage.pendingLoad).toBe(true);
  while (node.storage.pendingLoad) node.storage.stepLoad();
  const client = node.client();
  client.send("SET a 2");
  node.settle();
  node.sweep();
  expect(node.ask("GET a")).toEqual(["2"]);
});

test("a stopped sweeper deletes nothing more", () => {
  const node = new SweptNode();
  node.ask(`HSET h a ${LONG}`, "DEL h");
  node.scheduler.pass(100);
  node.sweeper.stop();
  node.sweep(5);
  expect(node.spaces).toEqual({ headers: 0, elements: 1, tombstones: 1 });
});

test("keys that a transaction has locked stay, and others are removed meanwhile", () => {
  const node = new SweptNode();
  node.ask("SET a 1 PX 100", "SET b 1 PX 100", `HSET h a ${LONG}`, "DEL h");
  const started = { ms: 1, counter: 0 };
  const lock = new KeyLock({
    attempt: { started, node: 1, process: 1, number: 1, age: started },
    keys: [{ database: 0, userKey: "a", isWritten: false }],
    locksAll: false,
    expiresMs: 0,
  });
  node.evaluator.locks.add(lock);
  node.clock.wall += 200;
  node.sweep();
  expect(node.spaces).toEqual({ headers: 1, elements: 0, tombstones: 0 });
  node.evaluator.locks.end(lock);
  node.sweep(70);
  expect(node.spaces).toEqual(EMPTY);
});

// Such a search stops the node for more than a second if it has a million hot rows.
test("garbage is removed without a search among the hot rows", () => {
  const searches = [
    jest.spyOn(RecordTable.prototype, "retain"),
    jest.spyOn(ElementTable.prototype, "retainWithin"),
  ];
  const node = new SweptNode();
  node.ask(`HSET h f ${LONG}`, "DEL h", "SELECT 3", `HSET g f ${LONG}`, "FLUSHDB");
  node.sweep();
  expect(node.ask("HGET g f", "SELECT 0", "HGET h f")).toEqual([null, "OK", null]);
  expect(node.spaces).toEqual(EMPTY);
  for (const search of searches) expect(search).not.toHaveBeenCalled();
  jest.restoreAllMocks();
});

test("garbage is removed although one long write follows another", () => {
  const node = new SweptNode();
  node.ask(`HSET h f ${LONG}`, "DEL h");
  const nextWrite = endlessLongWrites(node.evaluator);
  for (let time = 0; time < 20; time++) {
    node.sweep(1);
    nextWrite();
  }
  expect(node.evaluator.busy).toBe(true);
  expect(node.spaces).toEqual(EMPTY);
});

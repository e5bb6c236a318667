// The audit log on three nodes in memory.
import { AuditLog } from "../../../../src/database/access/index";
import type { AuditEvent, StoredEntry } from "../../../../src/database/access/index";
import { prefixEnd } from "../../../../src/base/primitives/index";
import { notInMemory } from "../../../../src/storage/engine/index";
import { OperationCluster } from "../dispatch/operations/operation-cluster";
import { TICK_MS } from "../../raft/host/host-cluster";

const LIMITS = { changes: 8, balancer: 4, refusals: 4, logins: 4, strangers: 300, data: 3 };
const RETENTION_MS = 20_000;
const ROWS = "\x24\0\0\0\x01audit";
const CHANGE: AuditEvent = { user: "ada", via: "http", ip: "10.0.0.1", action: "shard.create" };
const STRANGER: AuditEvent = { ...CHANGE, user: "", error: "No.", isStranger: true };

function newLogs(limits = LIMITS) {
  const cluster = new OperationCluster();
  const warn = jest.fn();
  const logOf = (node: number): AuditLog => {
    const { clock, scheduler, storage } = cluster.redis.node(node).host;
    const own = {
      node,
      storage,
      runner: cluster.runners.get(node)!,
      leadsFirstGroup: () => node === 1,
      logger: { warn },
    };
    return new AuditLog({ ...own, clock, scheduler, retentionMs: RETENTION_MS, limits });
  };
  const [first, second] = [1, 2].map(logOf);
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += TICK_MS) {
      cluster.redis.pass(TICK_MS);
      await new Promise(setImmediate);
    }
  };
  const read = async (filter = {}): Promise<readonly StoredEntry[]> => {
    const reading = first!.read({ limit: 1000, ...filter });
    await pass(500);
    return (await reading)!;
  };
  const stored = () => {
    const range = { lower: ROWS, upper: prefixEnd(ROWS)!, maxRows: 10_000, maxBytes: 2 ** 24 };
    const page = cluster.redis.node(3).host.storage.scan(1, range, "anywhere");
    return page === notInMemory ? { keys: [], values: [] } : page;
  };
  return { log: second!, warn, pass, read, stored };
}

test("an entry of any node is replicated, in the frozen format", async () => {
  const { log, pass, read, stored } = newLogs();
  void log.record({ ...CHANGE, resourceId: "7", detail: "é" });
  await pass(500);
  const [{ id, timeMs }] = (await read()) as [StoredEntry];
  expect(stored()).toMatchObject({
    keys: [`${ROWS}\0`, `${ROWS}\x01${Buffer.from(id, "hex").toString("latin1")}`],
    values: [
      `\x01{"changes":{"count":1,"oldest":"${id}"}}`,
      `\x01{"timeMs":${timeMs},"node":2,"user":"ada","via":"http","ip":"10.0.0.1","action":"shard.create","resource":"shard","resourceId":"7","detail":"\xc3\xa9","error":"","count":1}`,
    ],
  });
});

test("a flood of strangers takes little space, is counted, and pushes no change out", async () => {
  const { log, pass, read, stored } = newLogs();
  void log.record(CHANGE);
  for (let at = 0; at < 5000; at++)
    void log.record({ ...STRANGER, ip: `host ${at}`, error: "x".repeat(9000) });
  await pass(3000);
  const entries = await read({ success: false });
  expect(entries.reduce((sum, { count }) => sum + count, 0)).toBe(5000);
  expect(entries[0]).toMatchObject({ action: "audit.summary", count: 4800 });
  expect(stored().values.join("").length).toBeLessThan(120_000);
  expect(await read({ success: true })).toMatchObject([{ user: "ada" }]);
});

test("a full lane loses its oldest entries, and all lanes lose those beyond the retention", async () => {
  const { log, pass, read, stored } = newLogs();
  void log.record(STRANGER);
  for (let at = 0; at < 12; at++) {
    void log.record({ ...CHANGE, resourceId: String(at) });
    await pass(200);
  }
  expect((await read({ user: "ada" })).map(({ resourceId }) => Number(resourceId))).toEqual([
    11, 10, 9, 8, 7, 6, 5, 4,
  ]);
  await pass(RETENTION_MS);
  expect(await read()).toEqual([]);
  void log.record(CHANGE);
  await pass(500);
  expect(stored().keys).toHaveLength(2);
});

test("an entry goes to the server's log if the node stops before it is stored", () => {
  const { log, warn } = newLogs();
  void log.record({ ...CHANGE, user: "late" });
  log.stop();
  expect(warn.mock.calls).toMatchObject([
    [{ entry: { user: "late" } }, "an audit entry could not be stored"],
  ]);
});

test("flushes have a lane of their own, and push no other change out", async () => {
  const { log, pass, read, stored } = newLogs();
  void log.record(CHANGE);
  for (let at = 0; at < 20; at++) {
    void log.record({ ...CHANGE, action: "database.flush" });
    await pass(200);
  }
  expect((await read()).map(({ action }) => action)).toEqual([
    ...Array<string>(3).fill("database.flush"),
    "shard.create",
  ]);
  expect(stored().keys.filter((key) => key.startsWith(`${ROWS}\x06`))).toHaveLength(3);
});

test("an entry that shard 1 does not take is on the node's disk before its caller goes on, and is sent after a restart", async () => {
  const cluster = new OperationCluster();
  const { clock, scheduler, storage } = cluster.redis.node(2).host;
  const options = {
    node: 2,
    clock,
    scheduler,
    storage,
    leadsFirstGroup: () => false,
    retentionMs: 1e6,
    logger: { warn: jest.fn() },
  };
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += TICK_MS) {
      cluster.redis.pass(TICK_MS);
      await new Promise(setImmediate);
    }
  };
  const silent = {
    register: () => undefined,
    awaitRoutes: () => ({ cancel: () => undefined }),
    run: () => ({ cancel: () => undefined }),
  };
  const before = new AuditLog({ ...options, runner: silent });
  const timeMs = Math.round(clock.wallMs());
  const kept = before.record(CHANGE).then(() => storage.readMetadata("audit entries"));
  await pass(2500);
  expect(await kept).toBe(
    `\x01[["changes",{"timeMs":${timeMs},"node":2,"user":"ada","via":"http","ip":"10.0.0.1","action":"shard.create","resource":"shard","resourceId":"","detail":"","error":"","count":1}]]`,
  );
  const [, after] = [1, 2].map(
    (node) =>
      new AuditLog({
        ...options,
        runner: cluster.runners.get(node)!,
        storage: cluster.redis.node(node).host.storage,
      }),
  );
  after!.start();
  await pass(2000);
  expect(storage.readMetadata("audit entries")).toBe("");
  const reading = after!.read({ limit: 10 });
  await pass(500);
  expect(await reading).toMatchObject([{ action: "shard.create", timeMs }]);
});

test("a full queue drops only entries of its own lane, and a search goes through all pages", async () => {
  const { log, pass, read, warn } = newLogs({ ...LIMITS, changes: 3000 });
  void log.record({ ...CHANGE, user: "first" });
  for (let at = 0; at < 2000; at++) log.enter(CHANGE);
  void log.record(STRANGER);
  await pass(3000);
  expect(warn.mock.calls).toEqual([[expect.anything(), "an audit entry could not be stored"]]);
  expect(await read({ user: "first" })).toHaveLength(1);
  expect(await read({ success: false })).toHaveLength(1);
});

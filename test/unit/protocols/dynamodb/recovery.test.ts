// Point-in-time recovery, over an archive that the test plays. test/integration/cluster/control/archive has a real one.
import { setImmediate as nextTurn } from "node:timers/promises";
import { Task, itemRow } from "../../../../src/protocols/dynamodb/store/index";
import type { Item, TableArchive } from "../../../../src/protocols/dynamodb/store/index";
import { TableCluster, indexRequest, tableRequest } from "./table-cluster";

const FITTING = { pk: { S: "a" }, g: { S: "x" } };
/** It was written before the index was added. */
const UNFIT = { pk: { S: "b" }, g: { N: "1" } };

let archive: TableArchive;
let cluster: TableCluster;
let past: { isOn: boolean; isHeld: boolean; damage?: Error; readers: number; failures: unknown[] };

beforeEach(() => {
  past = { isOn: true, isHeld: false, readers: 0, failures: [] };
  archive = {
    windows: () => Promise.resolve(past.isOn ? [{ fromMs: 0, toMs: 2 ** 42 }] : undefined),
    async *items(): AsyncGenerator<Item[]> {
      past.readers++;
      try {
        yield [FITTING];
        while (past.isHeld) yield await nextTurn([FITTING]);
        if (past.damage !== undefined) throw past.damage;
        yield [UNFIT];
      } finally {
        past.readers--;
      }
    },
    failed: (_table: string, error: unknown) => past.failures.push(error),
  };
  cluster = new TableCluster({ archive });
  cluster.ok("CreateTable", tableRequest("source", "pk:S", { global: ["g:S"] }));
});

async function passUntil(isSo: () => boolean): Promise<void> {
  for (let step = 0; step < 1000 && !isSo(); step++) await nextTurn(cluster.redis.pass(100));
  expect(isSo()).toBe(true);
}

async function ask(action: string, request: object) {
  const call = cluster.begin(action, request);
  await passUntil(() => call.reply !== undefined);
  return call.reply!;
}

const turn = (PointInTimeRecoveryEnabled: boolean) =>
  ask("UpdateContinuousBackups", {
    TableName: "source",
    PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled },
  });
const restore = (more = {}) =>
  ask("RestoreTableToPointInTime", {
    SourceTableName: "source",
    TargetTableName: "copy",
    UseLatestRestorableTime: true,
    ...more,
  });
const isActive = () =>
  JSON.stringify(cluster.ok("DescribeTable", { TableName: "copy" })).includes('"TableStatus":"ACTIVE"');

test("it needs the archive, the table's setting, one time, and indexes that the source has", async () => {
  past.isOn = false;
  expect((await turn(true)).error).toMatch(/^ContinuousBackupsUnavailableException.*basalt archive start/);
  past.isOn = true;
  await turn(true);
  expect((await restore({ RestoreDateTime: 1 })).error).toMatch(/either RestoreDateTime/);
  expect((await restore({ SourceTableName: "absent" })).error).toMatch(/^TableNotFoundException/);
  expect((await restore({ BillingModeOverride: "PROVISIONED" })).error).toMatch(/must both be specified/);
  const index = {
    IndexName: "other",
    KeySchema: [{ AttributeName: "g", KeyType: "HASH" }],
    Projection: { ProjectionType: "ALL" },
  };
  expect((await restore({ GlobalSecondaryIndexOverride: [index] })).error).toMatch(/does not match/);
  await turn(false);
  expect((await restore()).error).toMatch(/^PointInTimeRecoveryUnavailableException/);
  expect(cluster.ok("ListTables", {})).toEqual({ TableNames: ["source"] });
});

test("a restore that fails is reported and never looks complete. It is tried again", async () => {
  past.damage = new Error("a file is damaged");
  await turn(true);
  await restore();
  await passUntil(() => past.failures.length > 0);
  expect(isActive()).toBe(false);
  const RequestItems = { copy: [{ PutRequest: { Item: FITTING } }] };
  expect(cluster.call("BatchWriteItem", { RequestItems }).error).toMatch(/being restored/);
  expect(cluster.call("GetItem", { TableName: "copy", Key: { pk: FITTING.pk } }).error).toMatch(
    /being restored/,
  );
  expect(cluster.call("UpdateTable", { TableName: "copy", TableClass: "STANDARD" }).error).toMatch(
    /^ResourceInUse/,
  );
  delete past.damage;
  await passUntil(isActive);
  expect(cluster.all("Scan", { TableName: "copy" })).toEqual(expect.arrayContaining([FITTING, UNFIT]));
});

test("a former leader's late write does not reach a table that is done", async () => {
  await turn(true);
  await restore();
  await passUntil(isActive);
  const task = new Task(cluster.stores.get(2)!.scope);
  let outcome: unknown;
  function* writeLate() {
    const table = (yield* task.run(task.operations.readTable, "copy"))!;
    const writes = [
      { table, row: itemRow(table, FITTING), edit: { kind: "restore", item: FITTING } as const },
    ];
    return yield* task.run(task.operations.writeItems, { writes, countsUnits: false });
  }
  const end = (result: unknown) => {
    outcome = result;
  };
  task.start(writeLate(), end, end);
  await passUntil(() => outcome !== undefined);
  expect(outcome).toBe("stale");
});

test.each([
  ["the table is deleted", () => cluster.ok("DeleteTable", { TableName: "copy" })],
  ["the node stops", () => cluster.stores.get(1)!.stop()],
])("the archive is no longer read when %s", async (_name, end) => {
  past.isHeld = true;
  await turn(true);
  await restore();
  await passUntil(() => past.readers === 1);
  end();
  await passUntil(() => past.readers === 0);
  expect(past.failures).toEqual([]);
});

test("a restore may change the projection of an index, but not its key", async () => {
  await turn(true);
  const override = (key: string) =>
    restore({ GlobalSecondaryIndexOverride: [indexRequest("global", [key, "KEYS_ONLY"])] });
  expect((await override("pk:S")).error).toMatch(/does not match/);
  await override("g:S");
  await passUntil(isActive);
  expect(cluster.ok("DescribeTable", { TableName: "copy" })["Table"]).toMatchObject({
    GlobalSecondaryIndexes: [indexRequest("global", ["g:S", "KEYS_ONLY"])],
  });
});

test("a reader of the archive that fails to close is reported, and the table is restored", async () => {
  const error = new Error("its files cannot be deleted");
  const pages = { next: async () => ({ done: true, value: undefined }), return: () => Promise.reject(error) };
  jest.spyOn(archive, "items").mockReturnValue({ [Symbol.asyncIterator]: () => pages } as never);
  await turn(true);
  await restore();
  await passUntil(() => isActive() && past.failures.length > 0);
  expect(past.failures).toEqual([error]);
});

// The first distribution of the slots, and groups that are added around it.
import { createLogger } from "../../../../../src/base/observability/index";
import { LeaderChanges } from "../../../../../src/database/dispatch/index";
import { ShardAdministration } from "../../../../../src/cluster/control/shards/shard-administration";
import { ShardDistribution } from "../../../../../src/cluster/control/shards/shard-distribution";
import { ShardCatalog } from "../../../../../src/cluster/control/index";
import { addGroup } from "../../../../../src/database/routing/index";
import { KvNode } from "../../../database/kv/kv-node";

function newNode() {
  const node = new KvNode();
  const { storage, scheduler, evaluator } = node;
  const catalog = new ShardCatalog({ storage, scheduler, evaluator, group: 1 });
  void catalog.start();
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 100) {
      node.settle();
      scheduler.pass(100);
      node.loadAll();
      for (let promises = 0; promises < 10; promises++) await Promise.resolve();
    }
  };
  return { scheduler, evaluator, catalog, pass };
}

test("a node that hears of further groups while it waits does not distribute the slots again", async () => {
  const { catalog, evaluator, pass } = newNode();
  const late = newNode();
  new ShardDistribution({
    catalog,
    evaluator,
    changes: new LeaderChanges(late.scheduler),
    shards: 3,
    founders: [1],
    ring: {},
    logger: createLogger("silent"),
  }).start();
  void catalog.writer.change(1, (present) => addGroup(present, [1]));
  await pass(1000);
  await late.pass(100);
  await pass(1000);
  expect(catalog.routes.catalog.version).toBe(2);
});

test("no group is added before the first groups have their slots", async () => {
  const { scheduler, catalog, pass } = newNode();
  const answer = new ShardAdministration({
    isRecovering: () => false,
    replicas: [],
    sites: [],
    calls: { changes: new LeaderChanges(scheduler) },
    archive: { isOn: () => false, hasAllSoFar: () => Promise.resolve(true) },
    removal: { needOf: () => Promise.resolve("none") },
    clock: { monotonicMs: () => 0 },
    placement: { choice: () => undefined },
    jobs: {
      submit: () => Promise.reject(new Error("no job is expected")),
      list: () => [],
      uses: () => false,
    },
    directory: { nodes: new Map(), reaches: () => true },
    rowCopies: { areSettled: true },
    logger: createLogger("silent"),
    shards: 3,
    scheduler,
    catalog,
  }).add();
  await pass(6000);
  expect(await answer).toEqual({
    refusal: {
      status: "ABORTED",
      reason: expect.stringMatching(/^The first shards have not got their slots/) as string,
    },
  });
  expect(catalog.routes.catalog.version).toBe(1);
});

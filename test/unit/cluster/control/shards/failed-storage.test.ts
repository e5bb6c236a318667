// Calls about shards that are waiting when the storage fails.
import { ShardAdministration } from "../../../../../src/cluster/control/shards/shard-administration";
import type { ShardAdministrationOptions } from "../../../../../src/cluster/control/shards/shard-administration";
import { FIRST_CATALOG } from "../../../../../src/database/routing/index";
import { ManualTime } from "../manual-time";

test.each([
  ["adding", (shards: ShardAdministration) => shards.add(), "UNKNOWN"],
  ["removing", (shards: ShardAdministration) => shards.remove(2), "FAILED_PRECONDITION"],
])("%s a shard stops polling when the storage has failed", async (_, call, status) => {
  const raft = { failed: false };
  const time = new ManualTime();
  const job = { id: 1, state: "running" };
  const read = jest.fn();
  const groups = [...FIRST_CATALOG.groups, { id: 2, founders: [1], isRemoved: false }];
  const options = {
    replicas: [{ raft, evaluator: { locks: {} } }],
    sites: [{ leader: 1 }],
    catalog: { routes: { catalog: { ...FIRST_CATALOG, groups } } },
    jobs: { submit: () => Promise.resolve({ value: job }), list: () => (read(), [job]) },
    removal: { needOf: () => (read(), Promise.resolve("transaction")) },
    clock: time,
    scheduler: time,
  };
  const answer = call(new ShardAdministration(options as unknown as ShardAdministrationOptions));
  await new Promise(setImmediate);
  raft.failed = true;
  time.pass(100);
  expect(await answer).toMatchObject({ refusal: { status } });
  expect(read).toHaveBeenCalledTimes(1);
});

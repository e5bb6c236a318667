// A new shard needs a move from each other one, so no fixed time is enough for a busy cluster.
import { ShardAdministration } from "../../../../../src/cluster/control/shards/shard-administration";
import type { ShardAdministrationOptions } from "../../../../../src/cluster/control/shards/shard-administration";
import { FIRST_CATALOG } from "../../../../../src/database/routing/index";
import { ManualTime } from "../manual-time";

test.each([
  ["gets the shard after minutes of moves", 6, { value: { groupId: 2 } }],
  ["is told when the moves have stalled", 2, { refusal: { status: "UNKNOWN" } }],
])("a patient caller %s", async (_, moves, expected) => {
  const time = new ManualTime();
  const job = { id: 1, state: "running", adds: 2, moved: [] as object[] };
  const groups = [...FIRST_CATALOG.groups, { id: 2, founders: [1], isRemoved: false }];
  const options = {
    replicas: [{ raft: { failed: false } }],
    catalog: { routes: { catalog: { ...FIRST_CATALOG, groups } } },
    jobs: { submit: () => Promise.resolve({ value: job }), list: () => [job] },
    scheduler: time,
  };
  const answer = new ShardAdministration(options as unknown as ShardAdministrationOptions).add({}, true);
  for (let seconds = 1; seconds <= 200; seconds++) {
    if (seconds % 30 === 0 && job.moved.length < moves) job.moved.push({});
    if (job.moved.length === 6) job.state = "done";
    await new Promise(setImmediate);
    time.pass(1000);
  }
  expect(await answer).toMatchObject(expected);
});

// A node whose directory is an old copy is refused. A node that has retired a replica is not, although it lacks that log.
import { MAX_GENERATION, replicaIdOf } from "../../../../../src/base/primitives/index";
import { MemberLogs } from "../../../../../src/cluster/control/index";
import type { Replica } from "../../../../../src/cluster/control/shards/shard-groups";
import type { ToldLog } from "../../../../../src/cluster/control/membership/member-logs";
import { LOG_ENDS } from "../../../../../src/cluster/control/nodes/log-ends";
import type { Storage } from "../../../../../src/storage/engine/index";
import { TestScheduler } from "../../../database/kv/kv-node";

const [GROUP, NODE, INCARNATION] = [2, 3, 99];
const ROW = LOG_ENDS.encode([{ node: replicaIdOf(NODE, 5), incarnation: INCARNATION, index: 70 }]);

test.each<[string, ToldLog | undefined, boolean]>([
  ["has everything that it has acknowledged", { generation: 5, lastIndex: 70 }, false],
  ["lacks an entry", { generation: 5, lastIndex: 69 }, true],
  ["has an earlier replica with a longer log", { generation: 4, lastIndex: 80 }, true],
  ["knows nothing of the group", undefined, true],
  ["has retired the replica, or has a later one", { generation: 6, lastIndex: 0 }, false],
  ["has seen the group's removal", { generation: MAX_GENERATION + 1, lastIndex: 0 }, false],
])("a node that %s", (_, told, isRefused) => {
  const logs = new MemberLogs({
    replicas: [{ group: GROUP, raft: { id: GROUP } }] as unknown as Replica[],
    directory: { nodes: new Map() },
    storage: {
      get: () => ROW,
      readLogState: () => ({ lastIndex: 0, truncatedIndex: 0 }),
      readApplied: () => ({ index: 0 }),
    } as unknown as Storage,
    scheduler: new TestScheduler(),
  });
  const forgotten = logs.forgotten(NODE, INCARNATION, new Map(told === undefined ? [] : [[GROUP, told]]));
  expect(forgotten?.acknowledgedIndex).toBe(isRefused ? 70 : undefined);
});

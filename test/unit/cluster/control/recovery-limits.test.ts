// The operator agrees to the plan of a recovery, and to nothing worse.
import { RecoveryRun, planRecovery } from "../../../../src/cluster/control/index";
import type { RecoveryPlan } from "../../../../src/cluster/control/index";
import { BareCluster } from "../../../sim/recovery/bare-cluster";

test.each<[string, (plan: RecoveryPlan) => Partial<RecoveryPlan>]>([
  ["The plan did not know of node", ({ lost }) => ({ lost: lost.slice(1) })],
  [
    "has no copy left, which the plan did not show",
    ({ shards }) => ({ shards: shards.filter(({ fate }) => fate !== "empty") }),
  ],
])("a recovery stops with %p, and a new plan finishes it", (reason, outdated) =>
  BareCluster.founded({ config: { shards: 4, replicas: 1 } }, async (cluster) => {
    const { ask, sleep, random } = cluster;
    const survivor = cluster.member(1);
    const run = (plan: RecoveryPlan) =>
      new RecoveryRun(plan, { ask, sleep, random, clock: survivor.clock }).run();
    for (const node of [2, 3]) cluster.member(node).end("kill");
    await sleep(20_000);
    const plan = await planRecovery(ask, survivor.address);
    await expect(run({ ...plan, ...outdated(plan) })).rejects.toThrow(reason);
    await run(await planRecovery(ask, survivor.address));
    expect(await cluster.send(survivor, "MSET a 1 b 1 c 1 d 1 e 1 f 1")).toBe("OK");
  }),
);

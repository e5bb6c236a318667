// The operator agrees to the plan of a recovery, and to nothing worse.
import { RecoveryRun, planRecovery } from "../../../../src/cluster/control/index";
import type { RecoveryPlan } from "../../../../src/cluster/control/index";
import { RECOVER } from "../../../../src/cli/raft/recover-command";
import { EntranceClient } from "../../../../src/tools/admin-client/index";
import { BareCluster } from "../../../sim/recovery/bare-cluster";
import { runnerOf } from "../../cli/runner";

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

test("a recovery retires the id of a shard that only a pending round still names", () =>
  BareCluster.founded({ nodes: 1, config: { shards: 2 } }, async (cluster) => {
    const member = cluster.member(1);
    const { routes } = member.node!.shards.catalog;
    await member.inProcess((node) =>
      node.cluster!.administered.survivor.mending.places({
        attempt: "",
        catalogVersion: routes.catalog.version,
        places: [],
        highestPartner: 3,
      }),
    );
    expect(routes.catalog.groups.map(({ id, isRemoved }) => [id, isRemoved])).toEqual([
      [1, false],
      [2, false],
      [3, true],
    ]);
    expect([routes.catalog.nextGroup, await cluster.send(member, "MSET a 1 b 1 c 1")]).toEqual([4, "OK"]);
  }));

test("the operator's word confirms a plan with empty shards, if the same shards are still empty", () =>
  BareCluster.founded({ config: { shards: 4, replicas: 1 } }, async (cluster) => {
    for (const node of [2, 3]) cluster.member(node).end("kill");
    await cluster.sleep(20_000);
    jest
      .spyOn(EntranceClient.prototype, "entrance")
      .mockResolvedValue({ address: cluster.member(1).address } as never);
    jest.spyOn(EntranceClient.prototype, "call").mockImplementation(cluster.ask);
    const run = jest.spyOn(RecoveryRun.prototype, "run").mockResolvedValueOnce();
    const terminal = {
      environment: {},
      print: jest.fn(),
      complain: jest.fn(),
      readLine: async () => "recover",
    };
    const code = await runnerOf("recover", RECOVER)(["--accept-empty-shards"], terminal);
    expect([code, terminal.complain.mock.calls, run.mock.calls.length]).toEqual([0, [], 1]);
  }));

// A replica that has left its group stays open until group 1 retires it. It hears of no later leader, so nothing may ask it for the way.
import { nodeOfReplica } from "../../../src/base/primitives/index";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import type { ShardFeature } from "../shards/shard-features";
import { ShardWorld } from "../shards/shard-world";
import { Swarm } from "../swarm";

const GROUP = 2;

const replicaOf = (process: ClusterProcess) => process.replicas.find(({ group }) => group.id === GROUP);

// Group 1 itself may wait for the answer. Then it would never retire the replica.
test("the node of such a replica learns from the group's next leader what became of a round", async () => {
  const world = new ShardWorld(Swarm.only<ShardFeature>(3, "replicas", "long"), { isScripted: true });
  const leader = () => world.processes.find((process) => replicaOf(process)?.evaluator.available);
  const voters = () => leader() && replicaOf(leader()!)!.group.configuration.voters.map(nodeOfReplica);
  for (const node of world.nodes) world.startLater(node, 0);
  const { replicaOperator } = world;
  await world.runUntil(
    "the groups are placed",
    () => replicaOperator!.isPlaced && replicaOperator!.isSettled && leader() !== undefined,
  );
  for (const { cluster } of world.processes) cluster.replication.upkeep.confirm = () => undefined;

  const old = leader()!;
  const leaving = world.processes.find((process) => process !== old && replicaOf(process))!;
  const add = world.processes.find((process) => !replicaOf(process))!.node.nodeId;
  const drop = leaving.node.nodeId;
  void world.leader!.cluster.replicaControl.change(GROUP, { add, drop });
  await world.runUntil("the replica has left", () => voters()?.includes(drop) === false);
  await world.runFor(1000);
  old.node.crash("kill");
  await world.runUntil("another node leads", () => leader() !== undefined);
  await world.runFor(1000);

  const answers: boolean[] = [];
  const part = { group: GROUP, leaderEpoch: { term: 1, sinceMs: 0 }, sequence: 1 };
  const services = leaving.assembled.shards["rounds"].servicesOf(leaving.replicas[0]!.group);
  leaving.life.post(0, () => services.ask(part, ({ isLogged }) => answers.push(isLogged)));
  await world.runFor(3000);
  expect(replicaOf(leaving)).toBeDefined();
  expect(answers).toEqual([false]);
});

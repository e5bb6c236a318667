// Events in which nodes come and go.
import { setTimeout as sleep } from "node:timers/promises";
import { asking, grpcAddressOf, joiningNode } from "../servers/index";
import type { ServerProcess } from "../servers/index";
import { mustHave } from "./data-events";
import { addBallast } from "./event";
import type { ClusterEvent } from "./event";
import { CALL_MS, SHARDS } from "./stage";
import type { Stage } from "./stage";

const NEW_NODE = 4;
const AROUND_HANDOVER_MS = { before: 1000, after: 5000 };
const AFTER_FAILOVER_MS = 10_000;
/** Too short for the leaders to follow the clients. */
const BEFORE_KILL_MS = 500;
/** With so many keys, each shard has some. */
const PROBES = Array.from({ length: 30 }, (_, at) => ["SET", `probe:${at}`, "1"]);

const newNodes = new WeakMap<Stage, ServerProcess>();

/** Waits until the node has applied all that the cluster has committed by now. */
async function caughtUp(stage: Stage, node: ServerProcess, shards: readonly number[]): Promise<void> {
  for (const groupId of shards) {
    const statusOf = (asked: ServerProcess) =>
      stage.admin.call(grpcAddressOf(asked), "status", { groupId }, CALL_MS);
    const { commitIndex } = await statusOf(stage.entrance);
    await stage.until("a node has caught up", async () => (await statusOf(node)).appliedIndex >= commitIndex);
  }
}

async function restart(stage: Stage, node: ServerProcess): Promise<void> {
  await node.restart();
  await caughtUp(stage, node, SHARDS);
  await stage.until("the cluster is healthy", async () => {
    const { shards } = await stage.admin.call(stage.address, "getHealth", {}, CALL_MS);
    return shards.every(({ health }) => health === "healthy");
  });
}

/** Every member holds shard 1. The balancer is off, because it would also move keys to the new node. */
export const snapshot: ClusterEvent = {
  title: "a snapshot for a new member",
  prepare: addBallast,
  async run({ stage }) {
    const { rig, cluster, entrance } = stage;
    await cluster.setBalancer(false);
    const node = await rig.server(await joiningNode(rig.basalt, NEW_NODE, grpcAddressOf(entrance)));
    newNodes.set(stage, node);
    await caughtUp(stage, node, [1]);
  },
  async finish({ stage }) {
    const { rig, cluster, admin, entrance } = stage;
    await mustHave(stage, "basalt_snapshot_exports_total");
    // The cluster refuses this while it is still changing its members for the join.
    await stage.until("the new member is removed", () =>
      admin.call(grpcAddressOf(entrance), "removeServer", { groupId: 1, id: String(NEW_NODE) }, CALL_MS).then(
        () => true,
        () => false,
      ),
    );
    await rig.ended(newNodes.get(stage)!);
    await cluster.setBalancer(true);
  },
};

/** The successor has not led under load. The balancer is off, because it would bring the leaders back. */
export const handover: ClusterEvent = {
  title: "six seconds around a handover",
  async run({ stage: { cluster, entrance }, begin }) {
    await cluster.setBalancer(false);
    begin();
    await sleep(AROUND_HANDOVER_MS.before);
    await asking(entrance.port, (node) => node.ask("FAILOVER", "TO", "127.0.0.1", String(cluster.ports[0])));
    await sleep(AROUND_HANDOVER_MS.after);
  },
  async finish({ stage }) {
    await stage.untilGathered(stage.cluster.members[0]);
    await stage.cluster.setBalancer(true);
  },
};

/** The leader of all shards is killed. The event begins when the requests that waited for the election are answered, so the chart shows that gap before it. */
export const failover: ClusterEvent = {
  title: "ten seconds after a failover",
  async run({ stage, begin }) {
    const leader = stage.entrance;
    await stage.moveClients(stage.cluster.members[2]!);
    await sleep(BEFORE_KILL_MS);
    await leader.kill();
    await asking(stage.entrance.port, (node) => node.askAll(PROBES));
    await stage.stopLoad();
    await stage.startLoad();
    begin();
    await sleep(AFTER_FAILOVER_MS);
  },
  finish: ({ stage }) => restart(stage, stage.cluster.members[1]!),
};

/** The node of the clients comes last. They leave it just before. */
export const rollingRestart: ClusterEvent = {
  title: "a rolling restart",
  async run({ stage }) {
    const { entrance, cluster } = stage;
    const others = cluster.members.filter((node) => node !== entrance);
    for (const node of [...others, entrance]) {
      if (node === entrance) await stage.moveClients(others[0]!);
      await node.kill("SIGTERM");
      await restart(stage, node);
    }
  },
};

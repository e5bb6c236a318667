// Keys that move between shards, and machines that replace others.
import { pause } from "../../support/cluster/deadlines";
import { ofNode } from "./fault";
import type { FaultKind, Stage } from "./fault";

export const MOVE: FaultKind = {
  title: "move",
  layer: "cluster",
  variants: [
    {
      text: () => "half of the slots move to one shard",
      victims: "none",
      inflict: ({ moveKeys }) => moveKeys(),
    },
    ofNode("gets SIGKILL while half of the slots move", async ({ cluster, node, random, moveKeys }) => {
      await Promise.all([moveKeys(), pause(random.between(200, 1500)).then(() => cluster.kill(node))]);
      await cluster.start(node);
    }),
  ],
};

async function join({ cluster, machines, spare }: Stage): Promise<void> {
  await machines.diskOf(spare)?.erase();
  await cluster.join(spare);
  await cluster.votes(spare);
}

/** Afterwards, the struck node is the spare machine. */
export const JOIN: FaultKind = {
  title: "join",
  layer: "cluster",
  variants: [
    {
      text: ({ node, spare }) => `node ${spare} joins with an empty disk, and node ${node} leaves`,
      victims: "node",
      async inflict(stage) {
        await join(stage);
        await stage.cluster.removeRunning(stage.node);
      },
    },
    {
      text: ({ node, spare }) => `node ${node} dies for good, and node ${spare} replaces it`,
      victims: "node",
      async inflict(stage) {
        await stage.cluster.kill(stage.node);
        await stage.cluster.raft("remove", String(stage.node));
        await join(stage);
      },
    },
  ],
};

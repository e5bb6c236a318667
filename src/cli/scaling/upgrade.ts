// `basalt upgrade`: shows the level of a cluster, and raises it when all nodes run the new release.
import { BasaltError } from "../../base/index";
import type { LevelStatus } from "../../cluster/index";
import { clusterOptions } from "../../config/index";
import type { AdminClient } from "../admin-client";
import { runClusterCommand } from "../cluster-command";
import type { Action, ClusterCommandLine } from "../cluster-command";
import { RaftGroupClient } from "../raft/raft-group";
import { tableText } from "../table-text";

const TIMEOUT_MS = 30_000;
const FIRST_GROUP = 1;

interface Target {
  readonly client: AdminClient;
  /** Any node of the cluster. */
  readonly address: string;
}

async function call({ client, address }: Target, method: "getLevel" | "finishUpgrade"): Promise<LevelStatus> {
  try {
    return await client.call(address, method, {}, TIMEOUT_MS);
  } catch (error) {
    if (!(error instanceof BasaltError) || error.code !== "UNIMPLEMENTED") throw error;
    const sentence = `An older release still runs on the node at ${address}. Upgrade all nodes first. Nothing was changed.`;
    throw new BasaltError("FAILED_PRECONDITION", sentence, { cause: error });
  }
}

const ACTIONS: Readonly<Record<string, Action<Target>>> = {
  status: {
    arguments: [],
    meaning: "show the level of the cluster, and the highest level that each node can run",
    async run(target, _given, print) {
      const status = await call(target, "getLevel");
      const rows = status.nodes.map(({ node, highestLevel }) => {
        return [String(node), highestLevel === 0 ? "not connected" : String(highestLevel)];
      });
      const table = tableText([["node", "highest level"], ...rows]);
      print(`The cluster has level ${status.level}.\n\n${table}${adviceOf(status)}`);
      return true;
    },
  },
  finish: {
    arguments: [],
    meaning: "raise the level; afterwards no node can return to an older release",
    async run({ client, address }, _given, print) {
      const leader = await new RaftGroupClient(client, address, FIRST_GROUP).leader();
      const { level } = await call({ client, address: leader }, "finishUpgrade");
      print(`The cluster has level ${level}. The upgrade is finished.\n`);
      return true;
    },
  },
};

function adviceOf({ level, nodes }: LevelStatus): string {
  const highest = nodes.map(({ highestLevel }) => highestLevel);
  if (Math.min(...highest) > level) return "\nAll nodes are ready. Run: basalt upgrade finish\n";
  return Math.max(...highest) > level
    ? "\nStart all nodes with the new release, then run: basalt upgrade finish\n"
    : "";
}

/** Runs `basalt upgrade WORDS` and returns the exit code. */
export function runUpgrade(words: readonly string[], line: ClusterCommandLine): Promise<number> {
  return runClusterCommand(
    {
      name: "upgrade",
      options: clusterOptions,
      actions: ACTIONS,
      introduction: `To upgrade a cluster, restart its nodes one by one with the new release. They keep to the features of the old release,
so you can still go back. Then finish the upgrade, which turns the new features on. Any node will do.`,
      failures: "",
      target: (client, { address }) => ({ client, address }),
    },
    words,
    line,
  );
}

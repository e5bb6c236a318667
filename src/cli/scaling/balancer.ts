// `basalt balancer`: says what the balancer does or why it does nothing, and turns it on and off.
import type { BalancerStatus } from "../../cluster/index";
import { clusterOptions } from "../../config/index";
import { BalancerClient, obstacleLines, shardsText, timeText } from "./balancer-client";
import { JSON_SWITCH, runClusterCommand } from "../cluster-command";
import type { Action, ClusterCommandLine } from "../cluster-command";

const IS_OFF =
  "The balancer is off. It replaces no lost node, and evens out nothing. Drains go on. To turn it on, run: basalt balancer on\n";

function switching(isOn: boolean, meaning: string): Action<BalancerClient> {
  return {
    arguments: [],
    meaning,
    async run(client, _given, print) {
      const status = await client.askLeader("setBalancer", { isOn });
      print(client.shown(status, () => (isOn ? "The balancer is on.\n" : IS_OFF)));
      return true;
    },
  };
}

const ACTIONS: Readonly<Record<string, Action<BalancerClient>>> = {
  status: {
    arguments: [],
    meaning: "show what the balancer is doing, or why it does nothing",
    async run(client, _given, print) {
      print(client.shown(await client.askLeader("getBalancer", {}), statusText));
      return true;
    },
  },
  on: switching(true, "let it replace lost nodes, and even out disks, leaders and shards"),
  off: switching(false, "let it start nothing more; changes that have begun go on"),
};

function statusText({ isOn, node, hasJob, changingShards, obstacles, latestSteps }: BalancerStatus): string {
  const doing = [
    changingShards.length > 0 ? `Copies are moving: ${shardsText(changingShards)}.\n` : "",
    hasJob ? "A job moves keys between shards. See: basalt reshard status\n" : "",
    obstacles.length > 0 ? `It holds back:\n${obstacleLines(obstacles)}` : "",
  ].join("");
  const idle = isOn
    ? "It has nothing to do: copies, zones, leaders and disks are as even as its moves can make them.\n"
    : "";
  const steps = latestSteps.map(({ atMs, text }) => `  ${timeText(atMs)}  ${text}\n`).join("");
  const state = isOn ? `The balancer is on, and runs on node ${node}.\n` : IS_OFF;
  return `${state}${doing || idle}${steps === "" ? "" : `\nIts latest steps:\n${steps}`}`;
}

/** Runs `basalt balancer WORDS` and returns the exit code. */
export function runBalancer(words: readonly string[], line: ClusterCommandLine): Promise<number> {
  return runClusterCommand(
    {
      name: "balancer",
      options: clusterOptions,
      switches: JSON_SWITCH,
      actions: ACTIONS,
      introduction: `The balancer gives new nodes their share, rebuilds the copies of lost ones, and splits and merges shards.
It is on in a new cluster, and off after an upgrade. Any node will do.`,
      failures: "",
      target: (client, { address }, switches) => new BalancerClient(client, address, switches),
    },
    words,
    line,
  );
}

// `basalt balancer`: says what the balancer does or why it does nothing, turns it on and off, and pins the leaders to a zone.
import type { BalancerStatus } from "../../cluster/control/index";
import { clusterOptions } from "../../base/config/index";
import { JSON_SWITCH, clusterCommand } from "../cluster-client";
import type { ClusterClient, ClusterSettings } from "../cluster-client";
import { listText, timeText, unchangedText } from "../../tools/terminal/index";

const NAMED_SHARDS = 8;
const IS_OFF =
  "The balancer is off. It replaces no lost node, and evens out nothing. Drains go on. To turn it on, run: basalt balancer on\n";

/** Also for `basalt nodes`. */
export const BALANCER_CALLS: ClusterSettings = { timeoutMs: 15_000 };

export const BALANCER = clusterCommand({
  ...BALANCER_CALLS,
  description: `The balancer moves leaders to their clients, gives new nodes their share, rebuilds the copies of lost ones,
and splits and merges shards. It is on in a new cluster, and off after an upgrade. Any node will do.`,
  options: clusterOptions,
  switches: JSON_SWITCH,
  actions: {
    status: {
      meaning: "show what the balancer is doing, and why the leaders are where they are",
      async run(cluster) {
        const status = await cluster.askLeader("getBalancer", {});
        cluster.show(status, statusText(status));
      },
    },
    on: {
      meaning: "let it replace lost nodes, and even out disks, leaders and shards",
      run: (cluster) => turn(cluster, true),
    },
    off: {
      meaning: "let it start nothing more; changes that have begun go on",
      run: (cluster) => turn(cluster, false),
    },
    "pin ZONE": {
      meaning: "keep the leaders in this zone, while it has nodes that can lead",
      run(cluster, zone) {
        if (zone === "")
          throw cluster.call.misuse("the zone has no name; `basalt balancer unpin` ends a pin");
        return pin(cluster, zone);
      },
    },
    unpin: { meaning: "let nodes of all zones lead again", run: (cluster) => pin(cluster, "") },
  },
});

async function turn(cluster: ClusterClient, isOn: boolean): Promise<void> {
  const before = await cluster.askLeader("getBalancer", {});
  const status = await cluster.askLeader("setBalancer", { isOn });
  if (before.isOn === isOn) cluster.show(status, unchangedText(`The balancer is ${isOn ? "on" : "off"}`));
  else cluster.show(status, isOn ? "The balancer is on.\n" : IS_OFF);
}

async function pin(cluster: ClusterClient, zone: string): Promise<void> {
  const before = await cluster.askLeader("getBalancer", {});
  const status = await cluster.askLeader("pinLeaders", { zone });
  const state = zone === "" ? "The leaders are not pinned" : `The leaders are pinned to zone ${zone}`;
  cluster.show(status, before.leaderZone === zone ? unchangedText(state) : `${state}.\n`);
}

function statusText(status: BalancerStatus): string {
  const { isOn, node, hasJob, changingShards, obstacles, latestSteps, leaderZone, leaders } = status;
  const doing = [
    changingShards.length > 0
      ? `Copies are moving: ${listText(changingShards, NAMED_SHARDS, "shard")}.\n`
      : "",
    hasJob ? "A job moves keys between shards. See: basalt reshard status\n" : "",
    obstacles.length > 0 ? `It holds back:\n${obstacleLines(obstacles)}` : "",
  ].join("");
  const idle = isOn ? "It has nothing to do: no move would improve copies, zones, leaders or disks.\n" : "";
  const steps = latestSteps.map(({ atMs, text }) => `  ${timeText(atMs)}  ${text}\n`).join("");
  const state = isOn ? `The balancer is on, and runs on node ${node}.\n` : IS_OFF;
  const pinned = leaderZone === "" ? "" : `The leaders are pinned to zone ${leaderZone}.\n`;
  const reasons = leaders.length === 0 ? "" : `\nThe leaders:\n${obstacleLines(leaders)}`;
  return `${state}${pinned}${doing || idle}${reasons}${steps === "" ? "" : `\nIts latest steps:\n${steps}`}`;
}

export function obstacleLines(obstacles: BalancerStatus["obstacles"]): string {
  return obstacles
    .map(
      ({ reason, shards }) =>
        `  ${shards.length === 0 ? "" : `${listText(shards, NAMED_SHARDS, "shard")}: `}${reason}\n`,
    )
    .join("");
}

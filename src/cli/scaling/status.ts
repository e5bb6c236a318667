// `basalt status`: health, nodes, shards and the archive on one screen.
import { BasaltError } from "../../base/primitives/index";
import type { ArchiveStatus, LevelStatus } from "../../cluster/control/index";
import { clusterOptions } from "../../base/config/index";
import { standbyText } from "../archive/standby-command";
import { JSON_SWITCH, withCluster } from "../cluster-client";
import type { ClusterClient } from "../cluster-client";
import { reasonOf } from "../../tools/admin-client/index";
import { epilogueOf, subcommand } from "../subcommand";
import { timeText } from "../../tools/terminal/index";
import { BALANCER_CALLS } from "./balancer";
import { nodesText, problemsText, shardsText, stateOf } from "./nodes";

const MAX_LISTED_SHARDS = 8;
const ARCHIVE_TIMEOUT_MS = 15_000;

export const STATUS = subcommand({
  usage: "[OPTIONS]",
  description:
    "Shows the health of a running node or cluster, with its nodes, its shards and its archive. Any node will do.",
  epilogue: epilogueOf("passwordFile", ", or if anything is degraded, unhealthy or not known"),
  options: clusterOptions,
  switches: JSON_SWITCH,
  run: (call) => withCluster(call, showStatus, BALANCER_CALLS),
});

async function showStatus(cluster: ClusterClient): Promise<boolean> {
  const { address } = await cluster.admin.entrance();
  // Only the archive needs a leader. The rest must show also while there is none.
  const archive = await cluster.askLeader("archiveStatus", {}, ARCHIVE_TIMEOUT_MS).catch(reasonOf);
  const [standby, health, list, levels] = await Promise.all([
    cluster.ask("standbyStatus", {}).then((status) => (status.isStandby ? status : undefined)),
    cluster.ask("getHealth", {}),
    cluster.ask("listNodes", {}),
    cluster.ask("getLevel", {}),
  ]);
  const isArchiveWell = !(archive instanceof BasaltError) && !archive.isBehind && !archive.isFailing;
  const state = stateOf(health) === "healthy" && !isArchiveWell ? "degraded" : stateOf(health);
  const { problems, shards } = health;
  const { level } = levels;
  const release = levels.release || "0.1.0";
  const parts = [
    `Basalt at ${address} is ${state}.\nVersion ${release}, cluster level ${level}.\n`,
    problemsText(problems) + nodesText(list),
    shardsText(shards, MAX_LISTED_SHARDS),
    standby === undefined ? archiveText(archive) + upgradeText(levels) : standbyText(standby),
  ];
  cluster.show(
    { state, address, release, level, problems, nodes: list.nodes, shards, archive, standby },
    parts.join("\n"),
  );
  return state === "healthy";
}

function archiveText(archive: ArchiveStatus | BasaltError): string {
  if (archive instanceof BasaltError) return `Archive: not known. ${archive.message}\n`;
  if (!archive.isOn) return "Archive: off. To turn it on, run: basalt archive start s3://BUCKET/PREFIX\n";
  const { target, windows, isBehind, problems } = archive;
  const spans = windows.map(
    ({ fromMs, toMs }) =>
      `from ${timeText(Math.min(Math.ceil(fromMs / 1000) * 1000, toMs))} to ${timeText(toMs)}`,
  );
  const window = spans.length === 0 ? "Nothing can be restored yet." : `It restores ${spans.join(", and ")}.`;
  const lines = [`Archive: ${target}. ${window}${isBehind ? " It is behind." : ""}`, ...problems];
  return `${lines.join("\n  ")}\n`;
}

function upgradeText({ level, nodes }: LevelStatus): string {
  const isUnfinished = nodes.some(({ highestLevel }) => highestLevel > level);
  return isUnfinished ? "An upgrade is not finished. See: basalt upgrade status\n" : "";
}

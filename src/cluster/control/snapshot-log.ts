// Tells the story of each snapshot in the server log, in one line when it begins and one when it ends.
import type { Logger } from "../../base/observability/index";
import type { SnapshotEvent } from "../../raft/host/index";

const MESSAGES: Readonly<Record<SnapshotEvent["kind"], string>> = {
  sending: "sending a snapshot to a node that lacks old log entries",
  sent: "snapshot sent; the node gets log entries again",
  receiving: "receiving a snapshot from the leader",
  restored: "snapshot restored; it replaces this node's copy of the shard",
  stopped: "transfer of a snapshot ended early",
};

export function snapshotLog(logger: Logger): (event: SnapshotEvent) => void {
  return ({ kind, group, node, index, bytes, ms, reason }) => {
    const seconds = Math.round(ms / 100) / 10;
    const isOver = kind !== "sending" && kind !== "receiving";
    const fields = {
      group,
      node,
      index,
      bytes,
      ...(isOver && { seconds }),
      ...(reason !== undefined && { reason }),
    };
    if (kind === "stopped") logger.warn(fields, MESSAGES[kind]);
    else logger.info(fields, MESSAGES[kind]);
  };
}

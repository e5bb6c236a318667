// Tells operators what the balancer does: in the log, in `basalt balancer status`, and as counts for metrics.
import { machineOf } from "../../../base/primitives/index";
import type { Logger } from "../../../base/observability/index";
import { FIRST_GROUP } from "../../../database/routing/index";
import type { Needs } from "../cluster-scope";
import type { Cause, Step } from "./planner/picture";
import type { Surveyed, SurveyedNode } from "./survey";

export interface LoggedStep {
  /** In milliseconds since the epoch. */
  readonly atMs: number;
  readonly text: string;
}

const KEPT_STEPS = 20;

const PURPOSES: Readonly<Record<Cause, string>> = {
  repair: "to replace a lost node",
  drain: "to drain a node",
  zones: "to separate zones",
  pin: "because the leaders are pinned to a zone",
  clients: "to follow its clients",
  together: "to join the shards that it is used with",
  leaders: "to even out the leaders",
  disks: "to even out the disks",
  size: "because of its size",
  load: "because of its load",
};

export interface BalancerLogOptions extends Needs<"clock">, Partial<Needs<"audit">> {
  readonly logger: Pick<Logger, "info" | "warn">;
}

export class BalancerLog {
  /** Oldest first. */
  latest: readonly LoggedStep[] = [];
  readonly stepsTotal = Object.fromEntries(Object.keys(PURPOSES).map((cause) => [cause, 0]));
  /** The last thing that the log has said about each node. */
  private told = new Map<number, News | undefined>();

  constructor(private readonly options: BalancerLogOptions) {}

  started(step: Step): void {
    const { clock, logger } = this.options;
    const text = textOf(step);
    this.audit(step);
    this.stepsTotal[step.cause]!++;
    this.latest = [...this.latest.slice(1 - KEPT_STEPS), { atMs: Math.round(clock.wallMs()), text }];
    // The old leader logs a handover itself.
    if (step.kind !== "moveLeader") logger.info({ step: text }, "the balancer starts a change");
  }

  audit(step: Step, error?: string): void {
    const [action] = describe(step);
    const resourceId = "shard" in step && !action.startsWith("job") ? String(step.shard) : "";
    const event = { action, resourceId, detail: textOf(step), error };
    void this.options.audit?.({ user: "(balancer)", via: "balancer", ...event });
  }

  observe(picture: Surveyed): void {
    const before = this.told;
    this.told = new Map(picture.nodes.map((node) => [node.node, newsOf(node, picture)]));
    for (const [node, news] of this.told) {
      if (news === undefined || news === before.get(node)) continue;
      const { level, text, advice } = NEWS[news];
      this.options.logger[level]({ node, advice: advice.replace("ID", String(node)) }, text);
    }
  }
}

const REMOVE = "basalt raft remove ID";
const NEWS = {
  lost: {
    level: "warn",
    text: "a node has been silent for too long: its copies are to be rebuilt on other nodes",
    advice: "`basalt balancer status` shows the progress, or why there is none.",
  },
  replaced: {
    level: "info",
    text: "the copies of a lost node have been rebuilt",
    advice: `If it is gone for good, run: ${REMOVE}`,
  },
  drained: {
    level: "info",
    text: "a node is drained",
    advice: `To take it out of the cluster, run: ${REMOVE}`,
  },
} as const;

type News = keyof typeof NEWS;

function newsOf({ node, state, isDraining, isLeaving }: SurveyedNode, picture: Surveyed): News | undefined {
  if (isLeaving || picture.copies === undefined) return undefined;
  if (isDraining) return isEmptied(node, picture) ? "drained" : undefined;
  if (state !== "lost" || !(picture.repairs ?? picture.isOn)) return undefined;
  return isEmptied(node, picture) ? "replaced" : "lost";
}

/** Whether no shard needs the node any more. Shard 1 stays on every node, but its keys do not. */
export function isEmptied(node: number, { shards }: Surveyed): boolean {
  return shards.every(({ shard, replicas, members, leader }) =>
    shard === FIRST_GROUP
      ? leader !== node
      : ![...replicas, ...members].some((id) => id === node || machineOf(id) === node),
  );
}

function textOf(step: Step): string {
  return `${describe(step)[1]}, ${PURPOSES[step.cause]}`;
}

/** The action for the audit log, and the step in words. */
function describe(step: Step): readonly [action: string, text: string] {
  switch (step.kind) {
    case "moveReplica":
      if (step.to === 0) return ["replica.move", `drop the copy of shard ${step.shard} on node ${step.from}`];
      return [
        "replica.move",
        `move the copy of shard ${step.shard} from node ${step.from} to node ${step.to}`,
      ];
    case "moveLeader":
      return ["shard.promote", `let node ${step.to} lead shard ${step.shard} instead of node ${step.from}`];
    case "split":
      return ["job.split", `split shard ${step.shard}`];
    case "merge":
      return ["job.merge", `merge shard ${step.shard} into shard ${step.into}`];
    case "addShard":
      return ["shard.create", "add a shard"];
    case "addShards":
      return ["job.spread", "give each core a shard"];
    case "emptyFirst":
      return ["job.evacuate", "move the keys of shard 1 to a new shard"];
  }
}

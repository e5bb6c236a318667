// Tells the operator what happens to the cluster: lost nodes, new leaders, and why this node cannot serve.
//
// It compares the state twice a second. Changes of all groups share a line, so a failover of 1,000 groups takes a few lines.
// peers/connecting/link-log.ts logs why a connection fails, and that a node is connected again.
import type { Clock } from "../../base/primitives/index";
import { DISPUTE_ADVICE } from "./membership/disputes";
import type { Needs } from "./cluster-scope";

export interface LoggedGroup {
  readonly id: number;
  /** 0 if this node knows none. */
  readonly leader: number;
  readonly configuration: { readonly voters: readonly number[]; readonly learners: readonly number[] };
}

export interface ClusterLogOptions extends Needs<"self" | "isConnected" | "logger"> {
  /** The node has another history than this one. */
  readonly isOpponent: (node: number) => boolean;
  /** Group 1 comes first. */
  readonly groups: () => readonly LoggedGroup[];
  readonly isFounded: () => boolean;
  readonly addressOf: (node: number) => string | undefined;
  readonly clock: Pick<Clock, "monotonicMs">;
}

/** A shorter absence is not worth a line. */
const LOST_AFTER_MS = 1500;
/** New leaders are logged when none has changed for the first of these times, but at the latest after the second. */
const LEADERS_QUIET_MS = 1000;
const LEADERS_LATEST_MS = 10_000;
/** Balancing moves a few leaders every two seconds, maybe for minutes. So lines keep this distance, except just after a loss. */
const LEADERS_APART_MS = 15_000;
/** Longer than an election. */
const OUTAGE_AFTER_MS = 4000;
const OUTAGE_AGAIN_MS = 60_000;
const SHARDS_NAMED = 8;
const NOT_FOUNDED = "The first members of the cluster have not all met yet.";

export class ClusterLog {
  /** Members without a connection. */
  private absent = new Map<number, { readonly sinceMs: number; isLogged: boolean }>();
  /** The last known leader of each group. */
  private readonly leaders = new Map<number, number>();
  /** Groups whose new leader is not logged yet. */
  private changes: { readonly groups: Set<number>; readonly firstMs: number; lastMs: number } | undefined;
  private leadersLoggedMs = -Infinity;
  private lossLoggedMs = -Infinity;
  /** `reason` is the current one, and `dueMs` the time of its next line. */
  private outage: { readonly sinceMs: number; reason: string; dueMs: number; isLogged: boolean } | undefined;

  constructor(private readonly options: ClusterLogOptions) {}

  poll(): void {
    const nowMs = this.options.clock.monotonicMs();
    const groups = this.options.groups();
    if (this.options.isFounded()) this.logLostNodes(groups[0]!, nowMs);
    this.logLeaders(groups, nowMs);
    this.logOutage(groups, nowMs);
  }

  /** The members that were logged as unreachable, and still are. */
  get unreachableNodes(): readonly number[] {
    return [...this.absent]
      .filter(([node, { isLogged }]) => isLogged && !this.reaches(node))
      .map(([node]) => node);
  }

  private reaches(node: number): boolean {
    return node === this.options.self || this.options.isConnected(node);
  }

  private logLostNodes({ configuration: { voters, learners } }: LoggedGroup, nowMs: number): void {
    const { logger, addressOf, isOpponent } = this.options;
    const missing = [...voters, ...learners].filter((node) => !this.reaches(node));
    this.absent = new Map(
      missing.map((node) => [node, this.absent.get(node) ?? { sinceMs: nowMs, isLogged: false }]),
    );
    for (const [node, absence] of this.absent) {
      if (absence.isLogged || nowMs - absence.sinceMs < LOST_AFTER_MS) continue;
      absence.isLogged = true;
      this.lossLoggedMs = nowMs;
      const advice = isOpponent(node)
        ? DISPUTE_ADVICE
        : `Start it again. If it is gone for good, run: basalt raft remove ${node}`;
      logger.warn({ node, address: addressOf(node), advice }, "node is unreachable");
    }
  }

  private logLeaders(groups: readonly LoggedGroup[], nowMs: number): void {
    for (const { id, leader } of groups) {
      if (leader === 0 || leader === this.leaders.get(id)) continue;
      this.leaders.set(id, leader);
      this.changes ??= { groups: new Set(), firstMs: nowMs, lastMs: nowMs };
      this.changes.groups.add(id);
      this.changes.lastMs = nowMs;
    }
    const { changes } = this;
    if (changes === undefined) return;
    if (nowMs - changes.lastMs < LEADERS_QUIET_MS && nowMs - changes.firstMs < LEADERS_LATEST_MS) return;
    const isFailover = nowMs - this.lossLoggedMs < LEADERS_LATEST_MS;
    if (!isFailover && nowMs - this.leadersLoggedMs < LEADERS_APART_MS) return;
    this.leadersLoggedMs = nowMs;
    this.changes = undefined;
    const changed = [...changes.groups];
    const nodes = [...new Set(changed.map((id) => this.leaders.get(id)!))].sort((one, other) => one - other);
    const leaders = nodes.map(
      (node) => `node ${node} leads ${named(changed.filter((id) => this.leaders.get(id) === node))}`,
    );
    this.options.logger.info({ leaders: leaders.join("; ") }, "new leaders");
  }

  private logOutage(groups: readonly LoggedGroup[], nowMs: number): void {
    const { logger } = this.options;
    const stuck = groups.filter(({ leader }) => leader === 0 || !this.reaches(leader));
    if (stuck.length === 0) {
      if (this.outage?.isLogged === true) {
        logger.info({ afterMs: Math.round(nowMs - this.outage.sinceMs) }, "this node serves all shards");
      }
      this.outage = undefined;
      return;
    }
    const { reason, advice } = this.causeOf(stuck[0]!);
    this.outage ??= {
      sinceMs: nowMs,
      reason,
      dueMs: nowMs + OUTAGE_AFTER_MS,
      isLogged: false,
    };
    const outage = this.outage;
    // A further reason must last, too. When a majority returns, or has founded the cluster, it needs a moment to elect leaders.
    const startsOver = outage.isLogged || outage.reason === NOT_FOUNDED;
    if (startsOver && reason !== outage.reason) outage.dueMs = nowMs + OUTAGE_AFTER_MS;
    outage.reason = reason;
    if (nowMs < outage.dueMs) return;
    outage.isLogged = true;
    outage.dueMs = nowMs + OUTAGE_AGAIN_MS;
    const forMs = Math.round(nowMs - outage.sinceMs);
    logger.warn(
      { shards: named(stuck.map(({ id }) => id)), forMs, reason, advice },
      "this node cannot serve some keys",
    );
  }

  private causeOf({ leader, configuration: { voters } }: LoggedGroup): { reason: string; advice: string } {
    if (!this.options.isFounded()) {
      return {
        reason: NOT_FOUNDED,
        advice: "Start every node that --cluster names, each with the same --cluster, --shards and secret.",
      };
    }
    const missing = voters.filter((node) => !this.reaches(node));
    if (missing.length > 0 && 2 * missing.length >= voters.length) {
      return {
        reason: `It reaches ${voters.length - missing.length} of ${voters.length} voters, which is no majority. Unreachable nodes: ${missing.join(", ")}.`,
        advice:
          "Start these nodes, or repair the network. If they were replaced while this node was down, replace it, too (docs/cluster.md). If they are lost for good and no other node serves, run: basalt recover",
      };
    }
    if (leader !== 0) {
      return {
        reason: `It has no connection to the leader, node ${leader}.`,
        advice:
          "Check the network between both nodes, and the address that each advertises (--advertise-host).",
      };
    }
    return {
      reason: "It is connected to a majority, but knows no leader.",
      advice:
        "Look for stalled disks and overloaded machines in the logs of all nodes, and run: basalt raft status",
    };
  }
}

/** "shard 2", "shards 1, 3", or "shards 1, 2, … (400 in all)". */
function named(groups: readonly number[]): string {
  const first = [...groups].sort((one, other) => one - other).slice(0, SHARDS_NAMED);
  const rest = groups.length > first.length ? `, … (${groups.length} in all)` : "";
  return `${groups.length === 1 ? "shard" : "shards"} ${first.join(", ")}${rest}`;
}

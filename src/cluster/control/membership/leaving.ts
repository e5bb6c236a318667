// Before a node stops, it hands the leadership of its groups over. Otherwise clients would have to wait for an election.
import type { LeaderChanges } from "../../../database/dispatch/index";
import type { Answer } from "../../peers/index";
import type { GroupReport, RaftGroup } from "../../../raft/host/index";
import type { Needs } from "../cluster-scope";
import { MAX_LAG, bestAmong } from "./leader-choice";

/** Handing over takes a few round trips. If it fails, it takes two election timeouts. */
const HANDOVER_MS = 3000;
const MAX_ATTEMPTS = 3;
/** After its start, a node does not campaign for one election timeout (raft/host/leadership/promise.ts). Its ticks may be late. */
const STARTING_MS = 1500;
/** If no request has been forwarded for this long, the other nodes know the new leaders. */
const SILENCE_MS = 200;
const MAX_SILENCE_LOOKS = 10;

export interface LeavingNode extends Needs<
  "groups" | "scheduler" | "logger" | "clock" | "reports" | "preload"
> {
  readonly changes: LeaderChanges;
  /** The number of requests that other nodes have forwarded to this one. */
  readonly servedRequests: () => number;
  /** Ends the connections of this node's own clients. */
  readonly drain: () => Promise<void>;
}

/**
 * Resolves when the node can close its connections without an error for any client. A forwarded request that met a closing
 * connection would have an unknown outcome. So the node refuses requests until no more arrive.
 */
export async function leave(node: LeavingNode): Promise<void> {
  const { groups, servedRequests, drain, scheduler } = node;
  const handOverAll = async (): Promise<boolean> =>
    !(await Promise.all(groups().map((group) => handOver(group, node)))).includes(false);
  let hasSuccessors = await handOverAll();
  await drain();
  for (let look = 0; hasSuccessors && look < MAX_SILENCE_LOOKS; look++) {
    const before = servedRequests();
    await new Promise<void>((resolve) => void scheduler.after(SILENCE_MS, resolve));
    // Other nodes do not know that this one stops, and may have given it a group for balance.
    if (groups().some(leadsHere)) hasSuccessors = await handOverAll();
    else if (servedRequests() === before) return;
  }
}

function leadsHere(group: RaftGroup): boolean {
  return group.leader === group.report().id && !group.isAlone;
}

/**
 * Resolves with false if no other node takes over. During an attempt the group serves nobody, and a failed one takes an election
 * timeout. So if all successors have just started, as in a rolling restart, this node first goes on leading until one can campaign.
 */
async function handOver(group: RaftGroup, node: LeavingNode): Promise<boolean> {
  const { changes, logger } = node;
  if (!leadsHere(group)) return true;
  const isReplaced = (): boolean => group.leader !== 0 && !leadsHere(group);
  const mayAsk = (): boolean => group.status.leading && !group.report().isHandingOver;
  const giveUp = (reason: string): false => {
    logger.warn({ group: group.id, reason }, "this node stops without handing over its leadership");
    return false;
  };
  const waitMs = msUntilSuccessor(group.report(), node);
  if (waitMs > 0) await changes.until(isReplaced, waitMs);
  const preloaded = await preloadSuccessor(group, node);
  let asked: number | undefined;
  for (let attempts = 0; ; attempts++) {
    await changes.until(() => isReplaced() || mayAsk(), HANDOVER_MS);
    if (isReplaced()) break;
    if (attempts === MAX_ATTEMPTS || !mayAsk()) return giveUp("No other node has taken over.");
    const next = successor(group.report(), node, asked, preloaded);
    if ("refusal" in next) return giveUp(next.refusal.reason);
    asked = next.value;
    group.transferLeadership(asked);
  }
  logger.info({ group: group.id, to: group.leader }, "this node has handed over its leadership");
  return true;
}

/** Resolves with the voter that has read the hottest rows. */
async function preloadSuccessor(group: RaftGroup, node: LeavingNode): Promise<number | undefined> {
  const next = successor(group.report(), node);
  if ("refusal" in next) return undefined;
  const hasAnswered = await new Promise<boolean>((resolve) => node.preload(group.id, next.value, resolve));
  return hasAnswered ? next.value : undefined;
}

/** By the voter's latest report. Infinity if it stops, too. */
function msUntilReady(voter: number, { reports, clock }: LeavingNode): number {
  const report = reports.nodes.get(voter);
  if (report === undefined) return 0;
  if (report.isStopping) return Infinity;
  return Math.max(0, STARTING_MS - 1000 * report.uptimeSeconds - (clock.monotonicMs() - report.heardMs));
}

/** 0 if waiting would not help. */
function msUntilSuccessor(report: GroupReport, node: LeavingNode): number {
  const possible = report.configuration.voters.filter((id) => "value" in bestAmong([id], report));
  const leastMs = Math.min(...possible.map((id) => msUntilReady(id, node)));
  return leastMs === Infinity ? 0 : Math.ceil(leastMs);
}

/** The best voter. If possible, it has preloaded or rehearsed, is ready, and is not the one that has just failed to take over. */
function successor(
  report: GroupReport,
  node: LeavingNode,
  failed?: number,
  preloaded?: number,
): Answer<number> {
  const { voters } = report.configuration;
  const others = voters.filter((id) => id !== failed);
  const ready = others.filter((id) => msUntilReady(id, node) === 0);
  const current = ready.filter((id) => "value" in bestAmong([id], report, MAX_LAG));
  const warm = current.filter((id) => node.reports.nodes.get(id)?.hasRehearsed === true);
  const answers = [current.filter((id) => id === preloaded), warm, ready, others]
    .filter(({ length }) => length > 0)
    .map((ids) => bestAmong(ids, report));
  return answers.find((answer) => "value" in answer) ?? bestAmong(voters, report);
}

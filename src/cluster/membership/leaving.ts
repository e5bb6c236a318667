// Before a node stops, it hands the leadership of its groups over. Otherwise clients would have to wait for an election.
import type { LeaderChanges } from "../../dispatch/index";
import type { Answer } from "../../peers/index";
import type { GroupReport, RaftGroup } from "../../raft/host/index";
import type { Needs } from "../cluster-scope";
import { bestAmong } from "./leader-choice";

/** Handing over takes a few round trips. If it fails, it takes two election timeouts. */
const HANDOVER_MS = 3000;
const MAX_ATTEMPTS = 3;
/** If no request has been forwarded for this long, the other nodes know the new leaders. */
const SILENCE_MS = 200;
const MAX_SILENCE_LOOKS = 10;

export interface LeavingNode extends Needs<"groups" | "scheduler" | "logger"> {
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
 * Resolves with false if no other node takes over. The first attempt often fails in a rolling restart, because a voter that
 * has just started does not campaign yet.
 */
async function handOver(group: RaftGroup, { changes, logger }: LeavingNode): Promise<boolean> {
  if (!leadsHere(group)) return true;
  const isReplaced = (): boolean => group.leader !== 0 && !leadsHere(group);
  const mayAsk = (): boolean => group.status.leading && !group.report().isHandingOver;
  const giveUp = (reason: string): false => {
    logger.warn({ group: group.id, reason }, "this node stops without handing over its leadership");
    return false;
  };
  let asked: number | undefined;
  for (let attempts = 0; ; attempts++) {
    await changes.until(() => isReplaced() || mayAsk(), HANDOVER_MS);
    if (isReplaced()) break;
    if (attempts === MAX_ATTEMPTS || !mayAsk()) return giveUp("No other node has taken over.");
    const next = successor(group.report(), asked);
    if ("refusal" in next) return giveUp(next.refusal.reason);
    asked = next.value;
    group.transferLeadership(asked);
  }
  logger.info({ group: group.id, to: group.leader }, "this node has handed over its leadership");
  return true;
}

/** The best voter, if possible not the one that has just failed to take over. */
function successor(report: GroupReport, failed: number | undefined): Answer<number> {
  const { voters } = report.configuration;
  const another = bestAmong(
    voters.filter((id) => id !== failed),
    report,
  );
  return "refusal" in another ? bestAmong(voters, report) : another;
}

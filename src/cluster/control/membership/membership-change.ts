// Makes one change to the members of a group and waits until it is committed and applied.
import type { Scheduler } from "../../../base/primitives/index";
import type { Answer } from "../../peers/index";
import { ConfChangeTransition, ConfChangeType } from "../../../raft/core/index";
import type { ConfState } from "../../../raft/core/index";
import type { ConfChangeOutcome, GroupReport, RaftGroup } from "../../../raft/host/index";
import { notLeading, refused } from "../administration/refusals";
import type { Refused } from "../administration/refusals";
import type { Needs } from "../cluster-scope";

const POLL_MS = 10;
/** A change needs one round trip to a majority, so a longer wait means that the majority is not reachable. */
const COMMIT_TIMEOUT_MS = 10_000;

export type ChangeKind = "addLearner" | "promote" | "demote" | "remove";

interface Change {
  readonly type: ConfChangeType;
  /** Whether the configuration has the change. */
  readonly isIn: (configuration: ConfState, node: number) => boolean;
  /** For the log. */
  readonly message: string;
}

const CHANGES: Readonly<Record<ChangeKind, Change>> = {
  addLearner: {
    type: ConfChangeType.addLearnerNode,
    isIn: ({ learners }, node) => learners.includes(node),
    message: "node added as a learner",
  },
  promote: {
    type: ConfChangeType.addNode,
    isIn: ({ voters }, node) => voters.includes(node),
    message: "learner promoted to a voter",
  },
  demote: {
    type: ConfChangeType.addLearnerNode,
    isIn: ({ learners }, node) => learners.includes(node),
    message: "voter demoted to a learner",
  },
  remove: {
    type: ConfChangeType.removeNode,
    isIn: ({ voters, learners }, node) => !voters.includes(node) && !learners.includes(node),
    message: "node removed",
  },
};

export type ChangeContext = Needs<"scheduler" | "logger" | "addressOf">;

/** Answers with the index of the change. */
export async function changeMembers(
  group: RaftGroup,
  kind: ChangeKind,
  node: number,
  { scheduler, logger, addressOf }: ChangeContext,
): Promise<Answer<number>> {
  const { type, isIn, message } = CHANGES[kind];
  const change = { transition: ConfChangeTransition.auto, changes: [{ type, nodeId: node }], context: null };
  let outcome = group.proposeConfChange(change);
  if (outcome === "notNow") {
    // Another change is under way. It may even be the same one.
    await eventually(scheduler, COMMIT_TIMEOUT_MS, () => {
      const { pendingChangeIndex, applied } = group.report();
      return pendingChangeIndex <= applied;
    });
    if (isIn(group.configuration, node)) return { value: group.report().configurationIndex };
    outcome = group.proposeConfChange(change);
  }
  if (outcome !== "proposed") return refusalOf(outcome, node, group.report(), addressOf);
  const index = group.report().pendingChangeIndex;
  // Once the entry at this index is applied, its content is final, even if another leader has written it.
  const isDecided = await eventually(scheduler, COMMIT_TIMEOUT_MS, () => group.report().applied >= index);
  if (!isDecided) {
    const reason = "The change is not committed yet: most voters do not answer. It may still take effect.";
    return refused("UNKNOWN", reason);
  }
  const { configuration, configurationIndex } = group.report();
  if (configurationIndex < index || !isIn(configuration, node)) {
    return refused("ABORTED", "The leader has changed meanwhile, and the change was not made. Try again.");
  }
  logger.info({ group: group.id, node, index }, message);
  return { value: index };
}

/** The answer to an administrator whose change was not proposed. */
export function refusalOf(
  outcome: Exclude<ConfChangeOutcome, "proposed">,
  node: number,
  report: GroupReport,
  addressOf: (node: number) => string,
): Refused {
  switch (outcome) {
    case "notLeading":
      return notLeading(report, addressOf);
    case "notNow":
      return refused("ABORTED", "Another change of the members is under way. Try again when it is complete.");
    case "removesLeader":
      return refused(
        "FAILED_PRECONDITION",
        `Node ${node} leads the shard. Transfer leadership to another node first, then remove node ${node} there.`,
      );
  }
}

/** Resolves with true as soon as `isSo` does, or with false after `timeoutMs`. */
export async function eventually(
  scheduler: Scheduler,
  timeoutMs: number,
  isSo: () => boolean,
): Promise<boolean> {
  let isLate = timeoutMs === 0;
  const cancel = scheduler.after(timeoutMs, () => {
    isLate = true;
  });
  while (!isSo() && !isLate) await new Promise<void>((resolve) => void scheduler.after(POLL_MS, resolve));
  cancel();
  return isSo();
}

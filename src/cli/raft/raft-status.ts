// The table that `raft status` prints.
import { BasaltError, RaftState } from "../../base/primitives/index";
import type { StatusResponse } from "../../cluster/control/index";
import type { MemberStatus } from "../../tools/admin-client/index";
import { nodeAddressText, tableText } from "../../tools/terminal/index";

const ROLES: Readonly<Record<number, string>> = {
  [RaftState.follower]: "follower",
  [RaftState.candidate]: "candidate",
  [RaftState.leader]: "leader",
  [RaftState.shutdown]: "failed",
};
const HEAD = ["node", "address", "role", "applied", "behind"];

/** The leader's answer. After a change of leaders, two nodes may claim to lead: the later term is right. */
export function leaderIn(members: readonly MemberStatus[]): MemberStatus | undefined {
  const leaders = members.filter(({ status }) => answerOf(status)?.state === RaftState.leader);
  return leaders.sort((one, other) => termOf(other) - termOf(one))[0];
}

export function statusText(group: number, members: readonly MemberStatus[]): string {
  const leader = leaderIn(members);
  const commitIndex = answerOf(leader?.status)?.commitIndex;
  const rows = members.map((each) => rowOf(each, commitIndex));
  return `${headline(group, members, leader)}\n\n${tableText(HEAD, rows)}`;
}

function headline(group: number, members: readonly MemberStatus[], leader: MemberStatus | undefined): string {
  if (leader !== undefined) {
    return `Node ${leader.member.id} leads shard ${group} in term ${termOf(leader)}.`;
  }
  const voters = members.filter(({ member }) => member.suffrage === "voter");
  const answering = voters.filter(({ status }) => answerOf(status) !== undefined).length;
  const needed = Math.floor(voters.length / 2) + 1;
  const advice =
    answering < needed ? "Start the others." : "An election may be under way: look again in a moment.";
  return `Shard ${group} has no leader. It needs ${needed} of its ${voters.length} voters; ${answering} answer. ${advice}`;
}

function rowOf({ member, status }: MemberStatus, commitIndex: number | undefined): readonly string[] {
  const isLearner = member.suffrage === "learner";
  if (status instanceof BasaltError) {
    return [member.id, member.address, isLearner ? "learner" : "voter", `no answer: ${status.message}`];
  }
  const role = isLearner ? "learner" : (ROLES[status.state] ?? "unknown");
  // The answers are not of the same moment, so a follower may seem to be ahead.
  const behind = commitIndex === undefined ? "?" : String(Math.max(0, commitIndex - status.appliedIndex));
  return [member.id, nodeAddressText(member.address), role, String(status.appliedIndex), behind];
}

function answerOf(status: StatusResponse | BasaltError | undefined): StatusResponse | undefined {
  return status instanceof BasaltError ? undefined : status;
}

function termOf({ status }: MemberStatus): number {
  return answerOf(status)?.term ?? 0;
}

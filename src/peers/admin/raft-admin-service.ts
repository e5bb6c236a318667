// The RaftAdmin service: translates its messages for the node, and back.
import type { ServiceSchema } from "../../proto/index";
import type {
  Answer,
  GroupMember,
  GroupStatus,
  RaftAdministration,
  Refusal,
  TransferTarget,
} from "./raft-administration";
import { RAFT_ADMIN, RaftState } from "./raft-admin-messages";
import type {
  AddRequest,
  MemberMessage,
  RaftAdminMethods,
  StatusResponse,
  TransferRequest,
  TransferTargetMessage,
} from "./raft-admin-messages";
import { unaryService } from "./unary-service";
import type { Handlers, PortService } from "./unary-service";

const FIRST_GROUP = 1;
const STATES = {
  follower: RaftState.follower,
  candidate: RaftState.candidate,
  leader: RaftState.leader,
  failed: RaftState.shutdown,
} as const satisfies Record<GroupStatus["role"], number>;

export function raftAdminService(
  schema: ServiceSchema,
  node: RaftAdministration,
  secret: string,
): PortService {
  return unaryService<RaftAdminMethods>(schema, RAFT_ADMIN, handlersOf(node), secret);
}

function handlersOf(node: RaftAdministration): Handlers<RaftAdminMethods> {
  return {
    status: ({ groupId }) => mapped(node.status(groupOf(groupId)), statusMessage),
    configuration: ({ groupId }) =>
      mapped(node.members(groupOf(groupId)), (members) => ({ servers: members.map(memberMessage) })),
    addVoter: (request) => add(node, request, true),
    addLearner: (request) => add(node, request, false),
    promoteLearner: ({ groupId, id, previousIndex, minAppliedIndex, skipMinAppliedCheck }) =>
      changeOf(id, (learner) => {
        const promotion = { id: learner, previousIndex, minAppliedIndex, isUnchecked: skipMinAppliedCheck };
        return node.promote(groupOf(groupId), promotion);
      }),
    removeServer: ({ groupId, id, previousIndex }) =>
      changeOf(id, (member) => node.remove(groupOf(groupId), { id: member, previousIndex })),
    transferLeadership: (request) => transfer(node, request),
  };
}

function add(
  node: RaftAdministration,
  { groupId, id, address, previousIndex }: AddRequest,
  isVoter: boolean,
): Promise<Answer<{ index: number }>> {
  return changeOf(id, async (member) => {
    if (!isAddress(address)) {
      return refused("INVALID_ARGUMENT", `The address must look like host:7379, not \`${address}\`.`);
    }
    return node.add(groupOf(groupId), { id: member, address, isVoter, previousIndex });
  });
}

async function transfer(node: RaftAdministration, request: TransferRequest): Promise<Answer<object>> {
  const { groupId, gated, maxLag, targetCandidates } = request;
  const target = targetOf(request);
  const candidates = targetCandidates.map(targetOf);
  for (const each of [target, ...candidates]) {
    if (typeof each === "string") return refused("INVALID_ARGUMENT", each);
  }
  const named = (each: TransferTarget | string | undefined): each is TransferTarget =>
    typeof each === "object";
  const answer = await node.transfer(groupOf(groupId), {
    target: named(target) ? target : undefined,
    candidates: candidates.filter(named),
    maxLag: gated ? maxLag : undefined,
  });
  return mapped(answer, () => ({}));
}

/** Returns undefined if the message names nobody, or a sentence if the id is no number. */
function targetOf({ targetId, targetAddress }: TransferTargetMessage): TransferTarget | string | undefined {
  if (targetId === "" && targetAddress === "") return undefined;
  const id = targetId === "" ? 0 : nodeIdOf(targetId);
  return id === undefined ? badId(targetId) : { id, address: targetAddress };
}

async function changeOf(
  idText: string,
  change: (id: number) => Promise<Answer<number>>,
): Promise<Answer<{ index: number }>> {
  const id = nodeIdOf(idText);
  if (id === undefined) return refused("INVALID_ARGUMENT", badId(idText));
  return mapped(await change(id), (index) => ({ index }));
}

function mapped<From, To>(answer: Answer<From>, map: (value: From) => To): Answer<To> {
  return "value" in answer ? { value: map(answer.value) } : answer;
}

function refused(status: Refusal["status"], reason: string): { readonly refusal: Refusal } {
  return { refusal: { status, reason } };
}

function groupOf(groupId: number): number {
  return groupId === 0 ? FIRST_GROUP : groupId;
}

function nodeIdOf(text: string): number | undefined {
  const id = /^[1-9][0-9]*$/.test(text) ? Number(text) : 0;
  return id > 0 && Number.isSafeInteger(id) ? id : undefined;
}

function badId(text: string): string {
  return `The id must be the number of a node, such as 4, not \`${text}\`.`;
}

function isAddress(text: string): boolean {
  const port = /^\S+:([0-9]{1,5})$/.exec(text)?.[1];
  return port !== undefined && Number(port) > 0 && Number(port) < 65_536;
}

function memberMessage({ id, address, isVoter }: GroupMember): MemberMessage {
  return { id: String(id), address, suffrage: isVoter ? "voter" : "learner" };
}

function statusMessage(status: GroupStatus): StatusResponse {
  const { role, leader, lastContactMs, commitIndex, appliedIndex } = status;
  return {
    state: STATES[role],
    leaderId: leader === 0 ? "" : String(leader),
    leaderAddress: status.leaderAddress,
    term: status.term,
    commitIndex,
    appliedIndex,
    lastLogIndex: status.lastIndex,
    lastSnapshotIndex: status.compactedIndex,
    fsmPending: commitIndex - appliedIndex,
    numPeers: status.otherVoters,
    lastContactNanos: lastContactMs === undefined ? -1 : Math.round(lastContactMs * 1e6),
    configurationIndex: status.configurationIndex,
    pendingConfChange: status.isChanging,
  };
}

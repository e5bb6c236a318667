// Translates the messages of raft-admin.proto for `GroupAdministration`, and back. The schema explains the fields.
import { FIRST_GROUP } from "../../routing/index";
import type { Answer } from "../../peers/index";
import type { TransferTarget } from "../membership/leader-choice";
import type { GroupAdministration } from "./raft-administration";
import { mapped, refused } from "./refusals";

export interface InGroup {
  readonly groupId: number;
}

export interface MemberRequest extends InGroup {
  readonly id: string;
  readonly previousIndex: number;
}

export interface AddRequest extends MemberRequest {
  readonly address: string;
}

export interface PromoteRequest extends MemberRequest {
  readonly minAppliedIndex: number;
  readonly skipMinAppliedCheck: boolean;
}

interface TransferTargetMessage {
  readonly targetId: string;
  readonly targetAddress: string;
}

export interface TransferRequest extends InGroup, TransferTargetMessage {
  readonly gated: boolean;
  readonly maxLag: number;
  readonly targetCandidates: readonly TransferTargetMessage[];
}

export function add(
  node: GroupAdministration,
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

export async function transfer(node: GroupAdministration, request: TransferRequest): Promise<Answer<object>> {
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

export async function changeOf(
  idText: string,
  change: (id: number) => Promise<Answer<number>>,
): Promise<Answer<{ index: number }>> {
  const id = nodeIdOf(idText);
  if (id === undefined) return refused("INVALID_ARGUMENT", badId(idText));
  return mapped(await change(id), (index) => ({ index }));
}

export function groupOf(groupId: number): number {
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

// Translates the messages of raft-admin.proto for `GroupAdministration`, and back. The schema explains the fields.
import { FIRST_GROUP } from "../../../database/routing/index";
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

type TransferTargetMessage = Readonly<Record<"targetId" | "targetAddress", string>>;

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
  const bad = [request, ...targetCandidates].find(
    ({ targetId }) => targetId !== "" && nodeIdOf(targetId) === undefined,
  );
  if (bad !== undefined) return refused("INVALID_ARGUMENT", badId(bad.targetId));
  const [target] = targetsOf(request);
  const wanted = {
    target,
    candidates: targetCandidates.flatMap(targetsOf),
    maxLag: gated ? maxLag : undefined,
  };
  const answer = await node.transfer(groupOf(groupId), wanted);
  return mapped(answer, () => ({}));
}

/** Empty if the message names nobody. */
function targetsOf({ targetId, targetAddress: address }: TransferTargetMessage): TransferTarget[] {
  return targetId === "" && address === "" ? [] : [{ id: nodeIdOf(targetId) ?? 0, address }];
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

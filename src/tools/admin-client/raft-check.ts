// `raft check`: compares the replicas of a group while it is in use.
import { BasaltError } from "../../base/primitives/index";
import { reasonOf } from "./raft-group";
import type { MemberStatus, RaftGroupClient } from "./raft-group";

/**
 * How far ahead of the log the replicas are compared. Every member must hear of the index before it gets there, so a busy
 * group needs a later one.
 */
const MARGINS = [100, 2000, 50_000];

interface Replica {
  readonly id: string;
  /** The result, as text for people. */
  readonly text: string;
  /** undefined if there is none to compare. */
  readonly digest?: string;
}

export interface Comparison {
  /** Every replica has answered, and all are the same. */
  readonly areSame: boolean;
  readonly index: number;
  readonly replicas: readonly Replica[];
}

/**
 * Prints the comparison. `wanted` are the nodes that should have a replica by the catalog. The groups of one command share
 * `silent`, by address, so that it waits only once for a node that does not answer.
 */
export async function checkReplicas(
  group: RaftGroupClient,
  wanted: readonly number[],
  print: (text: string) => void,
  silent: Map<string, BasaltError>,
): Promise<Comparison> {
  const answers = await group.askAll(async (address) => silent.get(address) ?? group.statusAt(address));
  const members = answers.map(([member, status]) => ({ member, status }));
  for (const { member, status } of members)
    if (status instanceof BasaltError && status.code === "DEADLINE_EXCEEDED")
      silent.set(member.address, status);
  const index = await mark(
    group,
    members.filter(({ status }) => !(status instanceof BasaltError)),
  );
  const replicas = await Promise.all(members.map((member) => replicaOf(group, member, index)));
  for (const id of wanted.map(String)) {
    if (!replicas.some((replica) => replica.id === id))
      replicas.push({ id, text: "should have a replica, but is no member yet" });
  }
  for (const { id, text } of replicas) print(`node ${id}: ${text}\n`);
  const digests = replicas.flatMap(({ digest }) => digest ?? []);
  const differ = new Set(digests).size > 1;
  if (differ) {
    print(`THE REPLICAS DIFFER at index ${index}. Keep all data directories, and report this as a bug.\n`);
  } else if (digests.length === replicas.length) print(`All replicas are the same at index ${index}.\n`);
  else print(`Only ${digests.length} of ${replicas.length} replicas could be compared.\n`);
  return { areSame: !differ && digests.length === replicas.length, index, replicas };
}

async function replicaOf(
  group: RaftGroupClient,
  { member: { id, address }, status }: MemberStatus,
  index: number,
): Promise<Replica> {
  const answer = status instanceof BasaltError ? status : await group.digest(address, index).catch(reasonOf);
  if (answer instanceof BasaltError) return { id, text: answer.message };
  const digest = Buffer.from(answer.digest).toString("hex");
  return { id, digest, text: `${answer.rows} rows, digest ${digest.slice(0, 16)}` };
}

/** Announces an index to all members and returns it. */
async function mark(group: RaftGroupClient, members: readonly MemberStatus[]): Promise<number> {
  for (const margin of MARGINS) {
    const { lastLogIndex } = await group.statusAt(await group.leader());
    const index = lastLogIndex + margin;
    const marks = members.map(({ member }) => group.mark(member.address, index));
    if (!(await Promise.all(marks)).includes(false)) return index;
  }
  throw new BasaltError(
    "TOO_BUSY",
    "The log grows faster than its members can be told to compare it. Try again.",
  );
}

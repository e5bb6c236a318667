// Finds the survivors of a cluster, and says what a recovery would do. Nothing is changed here.
import { BasaltError, nodeOfReplica } from "../../../base/primitives/index";
import { FIRST_GROUP } from "../../../database/routing/index";
import type { OperationMethods } from "../administration/operations";
import { isSameDirectory } from "./bans";
import type { Ban } from "./bans";
import { canElect, keptCopy } from "./copy-choice";
import type { Copy, ShardReplicas, Survey } from "./recovery-messages";

/** Calls an operation on a node. Rejects with a BasaltError whose code is the name of a gRPC status. */
export type AskNode = <Name extends keyof OperationMethods>(
  address: string,
  name: Name,
  request: OperationMethods[Name]["request"],
) => Promise<OperationMethods[Name]["response"]>;

export interface Surveyed extends Survey {
  readonly address: string;
}

export interface ShardState {
  readonly place: ShardReplicas;
  readonly copies: readonly Copy[];
  /** The leader, or else the copy that is kept. */
  readonly kept: Copy | undefined;
  /**
   * - `whole`: it has a majority, and keeps its whole log.
   * - `rewound`: it goes back to the end of its kept copy.
   * - `empty`: no survivor has any of its data.
   */
  readonly fate: "whole" | "rewound" | "empty";
}

export interface RecoveryPlan {
  readonly survivors: readonly Surveyed[];
  readonly lost: readonly (Ban & { readonly address: string })[];
  readonly shards: readonly ShardState[];
  readonly isNeeded: boolean;
}

const SILENCES = ["UNAVAILABLE", "DEADLINE_EXCEEDED"];

/** Throws a BasaltError if a recovery would not be safe. */
export async function planRecovery(ask: AskNode, entrance: string): Promise<RecoveryPlan> {
  const answers = await surveyAll(ask, entrance);
  const first = answers[0]!;
  const banning = answers.find(({ bans }) => bans.some((ban) => isSameDirectory(ban, first)));
  if (banning !== undefined)
    throw refusedRecovery(
      `A recovery has given up node ${first.node}. Stop that node, and give --address ${banning.address}.`,
    );
  const bans = answers.flatMap((survey) => survey.bans);
  const isBanned = (directory: Ban): boolean => bans.some((ban) => isSameDirectory(ban, directory));
  const members = membersOf(answers.filter((survey) => !isBanned(survey)));
  const survivors = answers
    .filter((survey) => !isBanned(survey) && members.some((member) => isSameDirectory(member, survey)))
    .sort((one, other) => one.node - other.node);
  if (survivors.length === 0) throw refusedRecovery(`Node ${first.node} is no member of its cluster.`);
  const lost = members.filter((member) => !survivors.some((survey) => isSameDirectory(member, survey)));
  const shards = shardsOf(survivors);
  const isNeeded = shards.some(({ fate }) => fate !== "whole") || survivors.some((each) => each.isUnfinished);
  checkLinks(
    survivors,
    lost.filter((member) => !isBanned(member)),
    isNeeded,
  );
  if (shards[0]!.fate === "empty")
    throw refusedRecovery(
      "No survivor has the data of shard 1, which describes the cluster. Restore a backup into a new cluster.",
    );
  return { survivors, lost, shards, isNeeded };
}

/** Asks each node that any other one names. The first survey is that of the entrance. */
async function surveyAll(ask: AskNode, entrance: string): Promise<readonly Surveyed[]> {
  const first = { ...(await ask(entrance, "surveyNode", {})), address: entrance };
  if (first.cluster === "") throw refusedRecovery(`Node ${first.node} belongs to no cluster yet.`);
  const answers = [first];
  const asked = new Set([entrance, ""]);
  const hasAnswered = (directory: Ban): boolean => answers.some((each) => isSameDirectory(each, directory));
  const survey = async (address: string): Promise<void> => {
    asked.add(address);
    try {
      const answer = await ask(address, "surveyNode", {});
      if (answer.cluster === first.cluster && !hasAnswered(answer)) answers.push({ ...answer, address });
    } catch (error) {
      if (!(error instanceof BasaltError) || !SILENCES.includes(error.code)) throw error;
    }
  };
  for (;;) {
    const named = answers
      .flatMap(({ members }) => members)
      .filter((each) => !each.isRemoved && !hasAnswered(each));
    const addresses = new Set(named.map(({ address }) => address).filter((address) => !asked.has(address)));
    if (addresses.size === 0) return answers;
    await Promise.all([...addresses].map(survey));
  }
}

/** Where survivors differ, the one that knows most of group 1 is right. */
export function membersOf(surveys: readonly Survey[]): Survey["members"] {
  const known = ({ copies }: Survey): number => copies[0]!.commitIndex;
  const rows = surveys.toSorted((one, other) => known(one) - known(other)).flatMap(({ members }) => members);
  const latest = [...new Map(rows.map((row) => [row.node, row])).values()];
  return latest.filter(({ isRemoved }) => !isRemoved).sort((one, other) => one.node - other.node);
}

function checkLinks(survivors: readonly Survey[], silent: RecoveryPlan["lost"], isNeeded: boolean): void {
  for (const { node, members } of survivors) {
    const reaches = (other: Ban): boolean =>
      members.some((each) => each.node === other.node && each.isConnected);
    const alive = silent.find(reaches);
    if (alive !== undefined)
      throw refusedRecovery(
        `Node ${alive.node} is not lost: it is connected to node ${node}, but this command cannot reach it at ${alive.address}. ` +
          "Run the command where it reaches all nodes, or stop that node for good.",
      );
    const apart = survivors.find((other) => other.node !== node && !reaches(other));
    if (apart !== undefined && isNeeded)
      throw refusedRecovery(
        `Nodes ${node} and ${apart.node} both answer, but are not connected. Their logs say why. Repair that, or stop one of them for good.`,
      );
  }
}

/** The shards by the newest catalog. Shard 1 comes first. */
export function shardsOf(surveys: readonly Survey[]): ShardState[] {
  const { places } = surveys.reduce((one, other) =>
    other.catalogVersion > one.catalogVersion ? other : one,
  );
  const byShard = new Map<number, Copy[]>();
  for (const copy of surveys.flatMap(({ copies }) => copies))
    byShard.set(copy.shard, [...(byShard.get(copy.shard) ?? []), copy]);
  return places.map((place) => {
    // Retired copies count, too. Their nodes keep them while the shard is out of reach (replicas/retirement.ts).
    const copies = byShard.get(place.shard) ?? [];
    if (canElect(copies))
      return {
        place,
        copies,
        kept: copies.find(({ isLeader }) => isLeader) ?? keptCopy(copies),
        fate: "whole",
      };
    const kept = keptCopy(copies);
    const hasData =
      kept !== undefined && (kept.lastMs > 0 || (place.shard === FIRST_GROUP && kept.commitIndex > 0));
    return { place, copies, kept, fate: hasData ? "rewound" : "empty" };
  });
}

/**
 * The acknowledged writes that a shard may lose. One with a majority loses a transaction whose record another shard has lost. After an
 * interrupted run, the shards that it has taken back look whole, too.
 */
export function lossOf({ survivors }: RecoveryPlan, { fate }: ShardState): string {
  if (fate === "empty") return "ALL ITS KEYS";
  if (fate === "rewound") return "later writes";
  return survivors.some(({ isUnfinished }) => isUnfinished)
    ? "the writes that the first plan has named"
    : "its last transactions with the shards that lose data";
}

export function nodeOfCopy({ replica }: Copy): number {
  return nodeOfReplica(replica);
}

export function refusedRecovery(sentence: string): BasaltError {
  return new BasaltError("RECOVERY_REFUSED", `${sentence} Nothing was changed.`);
}

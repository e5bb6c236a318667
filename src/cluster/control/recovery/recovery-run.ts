// Carries out a plan. Each round surveys the survivors, and takes the next step that follows from their state. So a run has no state of
// its own, and another run can go on at any point. README.md lists the steps.
import {
  BasaltError,
  generationOfReplica,
  nodeOfReplica,
  reached,
  replicaIdOf,
} from "../../../base/primitives/index";
import type { Clock, SeededRandom } from "../../../base/primitives/index";
import { isRetired } from "../../../database/routing/index";
import { isSameDirectory } from "./bans";
import { endOf } from "./copy-choice";
import type { Copy, ShardReplicas } from "./recovery-messages";
import { membersOf, nodeOfCopy, shardsOf } from "./recovery-plan";
import type { AskNode, RecoveryPlan, ShardState, Surveyed } from "./recovery-plan";

export interface RecoveryRunOptions {
  readonly ask: AskNode;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly random: SeededRandom;
  readonly sleep: (ms: number) => Promise<void>;
}

const ROUND_MS = 100;
/** A run that another one has overtaken leaves it this much time, and up to twice as much. */
const YIELD_MS = 2000;
/** For one step. */
const TIMEOUT_MS = 120_000;
const NO_SHARED_ROWS = { copiesFirst: false, tables: new Uint8Array() };
const REPEAT = "The recovery is not finished. Run `basalt recover` again.";

export class RecoveryRun {
  private readonly attempt: string;
  private hasBegun = false;

  constructor(
    private readonly plan: RecoveryPlan,
    private readonly options: RecoveryRunOptions,
  ) {
    this.attempt = String(options.random.between(1, 2 ** 31)) + String(options.random.between(1, 2 ** 31));
  }

  /** Resolves when every shard serves, and the lost nodes are leaving. Rejects with a BasaltError. */
  async run(): Promise<void> {
    const { clock, sleep } = this.options;
    let waiting = { purpose: "", sinceMs: 0 };
    try {
      for (;;) {
        const purpose = await this.round().catch((error: unknown) => {
          if (error instanceof BasaltError && error.code === "ABORTED")
            return waiting.purpose || "the survivors";
          throw error;
        });
        if (purpose === undefined) return;
        if (purpose !== waiting.purpose) waiting = { purpose, sinceMs: clock.monotonicMs() };
        if (clock.monotonicMs() - waiting.sinceMs > TIMEOUT_MS)
          throw stopped(`The command has waited in vain for ${purpose}. The logs of the nodes may say why.`);
        await sleep(ROUND_MS);
      }
    } catch (error) {
      if (!(error instanceof BasaltError)) throw error;
      throw new BasaltError(error.code, `${error.message} ${REPEAT}`, { cause: error });
    }
  }

  /** Returns what the recovery waits for, or undefined at its end. */
  private async round(): Promise<string | undefined> {
    const surveys = await this.survey();
    // Two runs that give each other's survivors up must not both go on.
    const given = surveys.find((survey) =>
      surveys.some(({ bans }) => bans.some((ban) => isSameDirectory(ban, survey))),
    );
    if (given !== undefined) throw stopped(`Another recovery has given up node ${given.node}.`);
    const shards = shardsOf(surveys);
    if (surveys.some(({ attempt }) => attempt !== this.attempt)) return this.begin(surveys, shards);
    this.checkAgainstPlan(surveys, shards);
    const leader = surveys.find(({ hasNewestCatalog }) => hasNewestCatalog);
    if (leader === undefined || shards[0]!.fate !== "whole") {
      await this.force(shards[0]!);
      return "a leader of shard 1";
    }
    // The newest catalog may give a survivor a copy, which then has a vote.
    if (surveys.some(({ catalogVersion }) => catalogVersion !== leader.catalogVersion)) return "the catalog";
    // Shard 1 may serve only when another shard has answered about a round.
    if (leader.copies[0]!.isServing && (await this.mendPlaces(leader, shards)))
      return "the places of the shards";
    // A leader that has just lost its majority serves until it steps down.
    const closed = shards.filter(({ fate, kept }) => fate !== "whole" || kept?.isServing !== true);
    await Promise.all(closed.map((shard) => this.force(shard)));
    if (closed.length > 0) return `a leader of shard ${closed[0]!.place.shard}`;
    const leaders = shards.map(({ kept }) => kept!);
    if (!(await this.mendOwners(leader, leaders))) return "the owners of moved keys";
    if (await this.mendSharedRows(leaders)) return "equal definitions in all shards";
    const { ask } = this.options;
    for (const { address } of [leader, ...surveys.filter((each) => each !== leader)])
      await ask(address, "finishRecovery", { attempt: this.attempt, dismisses: address === leader.address });
    return undefined;
  }

  private survey(): Promise<Surveyed[]> {
    return Promise.all(
      this.plan.survivors.map(async (planned) => {
        const survey = await this.options.ask(planned.address, "surveyNode", {});
        if (!isSameDirectory(survey, planned)) throw stopped(`Another node answers at ${planned.address}.`);
        return { ...survey, address: planned.address };
      }),
    );
  }

  private async begin(
    surveys: readonly Surveyed[],
    shards: readonly ShardState[],
  ): Promise<string | undefined> {
    const { ask, sleep, random } = this.options;
    const { attempt, plan } = this;
    const hasBans = surveys.every(({ bans }) =>
      plan.lost.every((each) => bans.some((ban) => isSameDirectory(ban, each))),
    );
    const isOver =
      hasBans && !surveys.some((each) => each.isUnfinished) && shards.every(({ fate }) => fate === "whole");
    if (isOver) return undefined;
    if (this.hasBegun) {
      reached("a recovery yields to another one");
      this.hasBegun = false;
      await sleep(YIELD_MS * (1 + random.fraction()));
      return "another run of this command";
    }
    const emptyShards = plan.shards.filter(({ fate }) => fate === "empty").map(({ place }) => place.shard);
    for (const { address, cluster } of surveys)
      await ask(address, "beginRecovery", { attempt, cluster, lost: plan.lost, emptyShards });
    this.hasBegun = true;
    return "the survivors";
  }

  /** The operator has agreed to the plan, and to nothing worse. */
  private checkAgainstPlan(surveys: readonly Surveyed[], shards: readonly ShardState[]): void {
    const { survivors, lost } = this.plan;
    const further = membersOf(surveys).find(
      (member) => ![...survivors, ...lost].some((each) => isSameDirectory(each, member)),
    );
    if (further !== undefined && shards.some(({ fate }) => fate !== "whole"))
      throw stopped(`The plan did not know of node ${further.node}.`);
    const planned = new Map(this.plan.shards.map(({ place, fate }) => [place.shard, fate]));
    const empty = shards.find(({ place, fate }) => fate === "empty" && planned.get(place.shard) !== "empty");
    if (
      empty !== undefined &&
      surveys.every(({ catalogVersion }) => catalogVersion === surveys[0]!.catalogVersion)
    )
      throw stopped(`Shard ${empty.place.shard} has no copy left, which the plan did not show.`);
  }

  /** The logs of a shard stand still only when its last leader has stepped down. */
  private async force({ place: { shard }, copies, kept, fate }: ShardState): Promise<void> {
    if (fate === "whole" || kept === undefined || copies.some(({ isLeader }) => isLeader)) return;
    const { lastIndex, term: lastTerm } = endOf(kept);
    const term = Math.max(...copies.map((copy) => copy.term)) + 1;
    const surviving = copies.map(({ replica }) => replica);
    const request = { attempt: this.attempt, shard, lastIndex, lastTerm, term, surviving };
    await this.options.ask(this.addressOf(kept), "forceShard", request);
  }

  /** Returns true if the catalog had to change. */
  private async mendPlaces(leader: Surveyed, shards: readonly ShardState[]): Promise<boolean> {
    const nodes = this.plan.survivors.map(({ node }) => node);
    const places = shards.flatMap((shard) => mendedPlace(shard, nodes) ?? []);
    const highestPartner = Math.max(...shards.map(({ kept }) => kept?.highestPartner ?? 0));
    if (places.length === 0 && highestPartner < leader.nextShard) return false;
    const { address, catalogVersion } = leader;
    await this.options.ask(address, "mendPlaces", {
      attempt: this.attempt,
      catalogVersion,
      places,
      highestPartner,
    });
    return true;
  }

  /** Returns true if the copies have differed (`shared-copies.ts`). Each shard is asked in any case, because its feeds need a gap. */
  private async mendSharedRows(leaders: readonly Copy[]): Promise<boolean> {
    const { ask } = this.options;
    const { attempt } = this;
    // A release of level 9 tells no digests.
    const differ = (digest: "tablesDigest" | "sharedDigest"): boolean =>
      leaders.every((each) => each[digest] !== "") &&
      leaders.some((each) => each[digest] !== leaders[0]![digest]);
    const copiesFirst = differ("sharedDigest");
    const byAge = leaders
      .filter((each) => each.tablesRevision > 0)
      .sort((one, other) => one.tablesRevision - other.tablesRevision);
    const newest = differ("tablesDigest") ? byAge.at(-1) : undefined;
    const { tables } =
      newest === undefined
        ? NO_SHARED_ROWS
        : await ask(this.addressOf(newest), "surveyTables", {
            attempt,
            shard: newest.shard,
            oldestRevision: byAge[0]!.tablesRevision,
          });
    const mend = (leader: Copy): Promise<unknown> => {
      const { shard, ownership: before } = leader;
      return ask(this.addressOf(leader), "mendShard", {
        attempt,
        shard,
        before,
        after: "",
        copiesFirst,
        tables,
      });
    };
    await Promise.all(leaders.map(mend));
    return copiesFirst || newest !== undefined;
  }

  /** Returns true if each key has one owner. */
  private async mendOwners(first: Surveyed, leaders: readonly Copy[]): Promise<boolean> {
    const { ask } = this.options;
    const { attempt } = this;
    const { changes, isSettled } = await ask(first.address, "mendOwners", { attempt, shards: leaders });
    const mend = async (leader: Copy): Promise<unknown> => {
      const { shard, ownership: before } = leader;
      const after = changes.find((each) => each.shard === shard)?.ownership ?? "";
      return (
        after !== "" &&
        ask(this.addressOf(leader), "mendShard", { attempt, shard, before, after, ...NO_SHARED_ROWS })
      );
    };
    await Promise.all(leaders.map(mend));
    return isSettled;
  }

  private addressOf(copy: Copy): string {
    return this.plan.survivors.find(({ node }) => node === nodeOfCopy(copy))!.address;
  }
}

/**
 * A replica set on which the shard can act, or undefined if it has one. A shard without a copy gets an empty one. A retired copy may be the
 * best one, so it is listed again. It replaces any later replica on its node, which cannot have been opened.
 */
export function mendedPlace(
  { place, copies, kept }: ShardState,
  survivors: readonly number[],
): ShardReplicas | undefined {
  const { shard, settledEpoch } = place;
  const held = copies.map(({ replica }) => replica);
  const retired = held.filter((id) => isRetired(place, id));
  const isOpenable = (id: number): boolean => !sharesNode(id, retired);
  const voters = place.voters.filter(isOpenable);
  const learners = place.learners.filter(isOpenable);
  const leaving = [...place.leaving.filter(isOpenable), ...retired];
  const actedOn = kept?.epoch ?? 0;
  const staying = voters.filter((id) => survivors.includes(nodeOfReplica(id)));
  const isUsable = place.epoch === 0 || (kept !== undefined && staying.length > 0);
  if (isUsable && actedOn <= place.epoch && retired.length === 0) return undefined;
  const epoch = Math.max(place.epoch, actedOn, ...held.map(generationOfReplica)) + 1;
  const fresh = replicaIdOf(survivors[shard % survivors.length]!, epoch);
  const wanted = kept === undefined ? [fresh] : staying.length > 0 ? staying : held;
  const isOther = (id: number): boolean => !sharesNode(id, wanted);
  return {
    shard,
    epoch,
    settledEpoch,
    voters: wanted,
    learners: learners.filter(isOther),
    leaving: [...voters, ...leaving].filter(isOther),
  };
}

function sharesNode(id: number, others: readonly number[]): boolean {
  return others.some((each) => nodeOfReplica(each) === nodeOfReplica(id));
}

function stopped(sentence: string): BasaltError {
  return new BasaltError("RECOVERY_STOPPED", sentence);
}

// The steps of a restore that concern all groups, on the leader of group 1. Each can be repeated after any failure.
import type { HlcTime } from "../../../database/kv/index";
import type { Answer } from "../../peers/index";
import { KeySet, presentGroups } from "../../../database/routing/index";
import { refused } from "../administration/refusals";
import type { Refused } from "../administration/refusals";
import type { ClusterScope } from "../cluster-scope";
import { isFinished } from "../jobs/job";
import type { Jobs } from "../jobs/jobs";
import type { Chunk } from "../moves/chunk";
import { Tenure } from "../moves/tenure";
import type { OfAttempt } from "./backup-calls";
import { RESTORE_ROW, encodeRestore, isUnderWay, storedRestore } from "./restore-row";
import type { RestoreRow } from "./restore-row";

export interface RestoreOptions extends ClusterScope {
  readonly jobs: Pick<Jobs, "list" | "reserveMove">;
  /** Resolves when all connected nodes have taken the users and settings up to this entry of group 1. */
  readonly spread: (index: number) => Promise<void>;
}

export interface BegunRestore extends OfAttempt {
  /** An earlier run has loaded this backup. Only `finish` is left. */
  readonly isLoaded: boolean;
  readonly groups: ReadonlyMap<number, KeySet>;
}

const SILENCE_MS = 10_000;

const NOT_EMPTY = refused(
  "ALREADY_EXISTS",
  "The cluster has keys or tables, or has had tables. A backup is restored into a new, empty cluster. Nothing was changed.",
);
const OTHER_BACKUP = refused(
  "ALREADY_EXISTS",
  "The restore of another backup is almost finished. Run that one again.",
);
const MOVING = refused("ABORTED", "A job is moving keys between shards. `basalt reshard status` shows it.");
const SUPERSEDED = refused("NOT_FOUND", "Another run of `basalt restore` has taken over.");

/** A group has not answered for ten seconds. */
class Silent extends Error {}

export class RestoreSteps {
  /** That of the step under way. */
  private tenure: Tenure | undefined;

  constructor(private readonly options: RestoreOptions) {}

  stop(): void {
    this.tenure?.end();
  }

  /** Closes an empty cluster, and lets all groups receive. */
  begin(backup: string): Promise<Answer<BegunRestore>> {
    return this.step<BegunRestore>(async (tenure, stored) => {
      const isBound =
        stored?.phase === "opening" || (stored?.phase === "loading" && stored.isShared === true);
      if (isBound && stored.backup !== backup) return OTHER_BACKUP;
      if (stored?.phase === "opening") return { value: { ...stored, isLoaded: true, groups: this.groups } };
      const closed = await this.closeAll(tenure, stored, backup);
      if ("refusal" in closed) return closed;
      const row = await this.write(tenure, {
        ...closed,
        attempt: closed.attempt + 1,
        phase: "loading",
        backup,
      });
      const { move, attempt } = row;
      await this.inAllGroups(tenure, (group, keys) =>
        this.options.ask(group, "begin", { move, attempt, keys, targetKeys: KeySet.EMPTY }),
      );
      this.options.logger.info({ backup }, "a restore has begun: the cluster serves no keys until it ends");
      return { value: { move, attempt, isLoaded: false, groups: this.groups } };
    });
  }

  share(restore: OfAttempt, { operations, count, checksum }: Chunk): Promise<Answer<object>> {
    return this.step(async (tenure, stored) => {
      if (!isSame(stored, restore) || stored.phase !== "loading") return SUPERSEDED;
      if (stored.isShared !== true) await this.write(tenure, { ...stored, isShared: true });
      await this.inAllGroups(tenure, (group) =>
        this.options.ask(group, "share", { ...restore, count, checksum }, operations),
      );
      return { value: {} };
    });
  }

  finish(
    restore: OfAttempt,
    clock: HlcTime,
    facts: readonly string[],
    tables: Chunk,
  ): Promise<Answer<object>> {
    const { ask, logger } = this.options;
    return this.step(async (tenure, stored) => {
      if (!isSame(stored, restore) || stored.phase === "closing" || stored.phase === "refused")
        return SUPERSEDED;
      if (stored.phase === "done") return { value: {} };
      await this.write(tenure, { ...stored, phase: "opening" });
      // The restored passwords must apply before the keys can be read.
      await this.options.spread(tenure.evaluator.committedIndex);
      const request = { ...restore, clock, facts, count: tables.count, checksum: tables.checksum };
      await this.inAllGroups(tenure, (group) => ask(group, "open", request, tables.operations));
      await this.write(tenure, { ...stored, phase: "done" });
      logger.info({ backup: stored.backup }, "a backup has been restored");
      return { value: {} };
    });
  }

  private async closeAll(
    tenure: Tenure,
    stored: RestoreRow | undefined,
    backup: string,
  ): Promise<RestoreRow | Refused> {
    const { ask } = this.options;
    const row = isUnderWay(stored) ? stored : await this.announce(tenure, backup);
    if ("refusal" in row || row.phase === "loading") return row;
    const { move } = row;
    // Since the row was applied, no job begins. One may have been submitted before, and may appear only in a later run.
    const isMoving = !this.options.jobs.list().every(isFinished);
    if (
      !isMoving &&
      !(await this.inAllGroups(tenure, (group, keys) => ask(group, "close", { move, keys }))).includes(false)
    )
      return row;
    // A job or a client's write has come since the first check. This run or an earlier one may have closed groups.
    // A job's moves have higher numbers, so a group that has joined one ignores this.
    await this.inAllGroups(tenure, (group, keys) => ask(group, "reopen", { move, keys }));
    await this.write(tenure, { ...row, phase: "refused" });
    return isMoving ? MOVING : NOT_EMPTY;
  }

  /** Writes the row, if the cluster looks empty and no keys move. */
  private async announce(tenure: Tenure, backup: string): Promise<RestoreRow | Refused> {
    const { jobs, ask, catalog, isSettled, notLeading } = this.options;
    if ((await this.inAllGroups(tenure, (group, keys) => ask(group, "isEmpty", { keys }))).includes(false))
      return NOT_EMPTY;
    if (!isSettled() || !catalog.isCurrent || !jobs.list().every(isFinished)) return MOVING;
    const move = await jobs.reserveMove();
    if (move === undefined) return notLeading();
    return this.write(tenure, { move, attempt: 0, phase: "closing", backup });
  }

  private get groups(): ReadonlyMap<number, KeySet> {
    const { catalog } = this.options.catalog.routes;
    return new Map(presentGroups(catalog).map((group) => [group, KeySet.ofGroup(catalog, group)]));
  }

  /** Asks each group until it answers. */
  private inAllGroups<T>(
    tenure: Tenure,
    ask: (group: number, keys: KeySet) => Promise<T | null>,
  ): Promise<T[]> {
    const { clock, untilAnswered } = this.options;
    const askOne = ([group, keys]: readonly [number, KeySet]): Promise<T> => {
      // Only the pauses count, because a step may take long.
      let endMs = clock.monotonicMs() + SILENCE_MS;
      const askOnce = async (): Promise<T | null> => {
        const leftMs = endMs - clock.monotonicMs();
        if (leftMs <= 0)
          throw new Silent(`Shard ${group} does not answer. \`basalt nodes health\` may show why.`);
        const answer = await ask(group, keys);
        endMs = clock.monotonicMs() + leftMs;
        return answer;
      };
      return untilAnswered(group, askOnce, tenure.check);
    };
    return Promise.all([...this.groups].map(askOne));
  }

  /** Resolves when storage shows the row. */
  private async write(tenure: Tenure, row: RestoreRow): Promise<RestoreRow> {
    await tenure.evaluate((session) => session.put(RESTORE_ROW.key, encodeRestore(row)));
    await tenure.viewing(() => Promise.resolve());
    return row;
  }

  private async step<T>(
    run: (tenure: Tenure, stored: RestoreRow | undefined) => Promise<Answer<T>>,
  ): Promise<Answer<T>> {
    const { evaluator, scheduler, storage, notLeading } = this.options;
    if (!evaluator.available) return notLeading();
    if (this.tenure?.isOver === false) return refused("ABORTED", "Another step of a restore is under way.");
    const tenure = new Tenure(evaluator, scheduler);
    this.tenure = tenure;
    const work = tenure
      .viewing(() => Promise.resolve())
      .then(() => run(tenure, storedRestore(storage)))
      .catch((error: unknown) =>
        error instanceof Silent ? refused("ABORTED", error.message) : Promise.reject(error as Error),
      );
    const answer = await tenure.settle(work);
    tenure.end();
    return answer ?? refused("ABORTED", "The leader of shard 1 has changed.");
  }
}

function isSame(stored: RestoreRow | undefined, { move, attempt }: OfAttempt): stored is RestoreRow {
  return stored?.move === move && stored.attempt === attempt;
}

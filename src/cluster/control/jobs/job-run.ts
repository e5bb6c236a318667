// Runs one job on the leader of group 1, one move after another. Every step follows from the job's row and can be repeated. So the next leader
// goes on where this one has stopped.
//
//   add the group ──▶ plan a move ──▶ its source drives it ──▶ switch the routes ──▶ tell the source ──▶ remove an empty group
//                          ▲──────────────────────────────────────────────────────────────┘
import type { Span, SpanFacts, Tracer } from "../../../base/primitives/index";
import { KeySet, moveRoutes, presentGroups } from "../../../database/routing/index";
import type { Catalog } from "../../../database/routing/index";
import type { ClusterScope } from "../cluster-scope";
import type { MoveStatus } from "../moves/move-messages";
import { addedGroups, removedGroups } from "./job";
import type { Job, Leg } from "./job";
import { withLeg } from "./job-plans";
import type { JobTable } from "./job-table";

/** Both may do nothing at the moment. They are called again until the catalog shows their effect. */
export interface JobGroups {
  /** Adds the group if `id` is the catalog's next one. */
  add(id: number, nodes?: readonly number[]): Promise<unknown>;
  remove(id: number): Promise<unknown>;
}

export interface JobRunScope extends ClusterScope {
  readonly shards: JobGroups;
  /** An estimate of a group's size on disk. */
  readonly bytesOf: (group: number) => number;
  /** Whether a node with a replica of the group is short of disk space. */
  readonly isShort: (group: number) => boolean;
  /** An estimate of the keys in these legs. */
  readonly keysIn: (legs: readonly Leg[]) => Promise<number>;
  readonly tracer?: Tracer | undefined;
  /** About this much goes in one move. */
  readonly moveBytes?: number | undefined;
}

/** Neither the progress of a move nor the catalog's is an event. */
const POLL_MS = 25;
/** A cancelled job tries for this long to remove an empty group. An archive or a feed can need it for ever. */
const CANCELLED_REMOVAL_MS = 10_000;
const MOVE_BYTES = 256 * 1024 * 1024;
/** Each move reads all global indexes and streams of its source. So a large group takes larger moves, and not ever more of them. */
const MAX_MOVES_PER_GROUP = 32;

export class JobRun {
  /** The source's last word about the current move. */
  status: MoveStatus | undefined;
  /** The target of the current move has no room, so the move is paused. */
  isShort = false;
  /** Every job is traced, on each leader that works on it. */
  private span: Span | undefined;
  private step: { readonly name: string; readonly span: Span } | undefined;

  constructor(
    private readonly scope: JobRunScope,
    private readonly table: JobTable,
    private readonly id: number,
  ) {}

  private get job(): Job {
    return this.table.jobs.get(this.id)!;
  }

  private get catalog(): Catalog {
    return this.scope.catalog.routes.catalog;
  }

  async run(): Promise<void> {
    this.span = this.scope.tracer?.begin(`job ${this.job.request.kind}`, { "basalt.job": this.id });
    let failure: string | undefined = "the leadership was lost";
    try {
      failure = await this.runSteps();
    } finally {
      this.step?.span.end(failure);
      this.span?.end(failure);
    }
  }

  /** Ends the span of the step before. */
  private enter(name: string, facts?: SpanFacts): void {
    if (this.span === undefined || name === this.step?.name) return;
    this.step?.span.end();
    this.step = { name, span: this.span.child(name, facts) };
  }

  /** Resolves with the job's failure. The table may have deleted the finished job by then. */
  private async runSteps(): Promise<string | undefined> {
    const { table, id, scope } = this;
    // After a failed handover, the table may show a step that is not committed yet, and may be lost.
    await table.tenure.evaluate(() => undefined);
    // A new leader's copy of the catalog may be old. A move would then tell its groups that they own other keys than they do.
    while (!scope.catalog.isCurrent) await table.tenure.sleep(POLL_MS);
    const { request, legs, moved } = this.job;
    const movesKeys = request.kind !== "remove" && !(request.kind === "add" && request.onlyEmpty === true);
    if (movesKeys && moved.length === 0 && this.job.totalKeys === undefined) {
      const totalKeys = await scope.keysIn(legs);
      await table.update(id, () => ({ totalKeys }));
    }
    for (const adds of addedGroups(this.job)) {
      this.enter("add shard", { "basalt.shard": adds });
      await this.until(
        () => this.catalog.nextGroup > adds,
        () => scope.shards.add(adds, "nodes" in request ? request.nodes : undefined),
      );
    }
    for (let { job } = this; job.current !== undefined || this.goesOn; { job } = this) {
      if (job.current !== undefined) await this.finishMove(job.current);
      else if (job.wish === "pause") await table.tenure.sleep(4 * POLL_MS);
      else await this.planMove(job.legs[0]!);
    }
    const isComplete = this.job.legs.length === 0;
    // A group that was added in vain goes, too.
    const unwanted = isComplete ? removedGroups(this.job) : addedGroups(this.job);
    const areRemoved = await this.remove(
      unwanted.filter((group) => KeySet.ofGroup(this.catalog, group).isEmpty),
    );
    const { state, failure, movedBytes } = await table.update(id, (job, { balancerGroups }) => ({
      state: isComplete && areRemoved ? "done" : job.failure === undefined ? "cancelled" : "failed",
      endedMs: scope.clock.wallMs(),
      head: { balancerGroups: balancerGroups.filter((group) => presentGroups(this.catalog).includes(group)) },
    }));
    scope.logger[state === "failed" ? "error" : "info"](
      { job: id, state, failure, movedBytes },
      "a resharding job has ended",
    );
    return failure;
  }

  /** Resolves with false if the job was cancelled, and one of the groups stays. */
  private async remove(groups: readonly number[]): Promise<boolean> {
    const { clock, shards } = this.scope;
    const isGone = (group: number): boolean => !presentGroups(this.catalog).includes(group);
    for (const group of groups) {
      this.enter("remove shard", { "basalt.shard": group });
      const attempt = (): Promise<unknown> => shards.remove(group);
      await this.until(() => isGone(group) || this.job.wish === "cancel", attempt);
      const endMs = clock.monotonicMs() + CANCELLED_REMOVAL_MS;
      await this.until(() => isGone(group) || clock.monotonicMs() >= endMs, attempt);
    }
    return groups.every(isGone);
  }

  private get goesOn(): boolean {
    const { legs, wish, failure } = this.job;
    return legs.length > 0 && wish !== "cancel" && failure === undefined;
  }

  /** Calls `attempt` until the current catalog shows its effect. */
  private async until(isDone: () => boolean, attempt: () => Promise<unknown>): Promise<void> {
    const { tenure } = this.table;
    // The leadership may have ended because the storage has failed.
    tenure.check();
    for (let tries = 0; !(this.scope.catalog.isCurrent && isDone()); tries++) {
      if (tries > 0) await tenure.sleep(POLL_MS);
      if (this.scope.catalog.isCurrent && !isDone() && !this.scope.isRecovering()) await attempt();
      tenure.check();
    }
  }

  private async planMove(leg: Leg): Promise<void> {
    const { table, scope, job } = this;
    const groups = presentGroups(this.catalog);
    if (!groups.includes(leg.target)) {
      return void (await table.update(job.id, () => ({ failure: `shard ${leg.target} was removed` })));
    }
    const onlyEmpty = job.request.kind === "add" && job.request.onlyEmpty === true;
    const keys = onlyEmpty ? await scope.ask(leg.source, "findEmpty", leg) : this.pieceOf(leg);
    if (keys === null) return this.beforeRetry(leg.source);
    const rest = onlyEmpty ? keys : leg.keys;
    await table.update(job.id, ({ legs }, { nextMove }) =>
      keys.isEmpty
        ? { legs: legs.slice(1) }
        : {
            legs: [{ ...leg, keys: rest }, ...legs.slice(1)],
            current: { ...leg, keys, move: nextMove },
            head: { nextMove: nextMove + 1 },
          },
    );
  }

  /** The keys of the next move. All slots of a group count as equally large. */
  private pieceOf({ source, keys }: Leg): KeySet {
    const { bytesOf, moveBytes = MOVE_BYTES } = this.scope;
    const share = Math.max(moveBytes / Math.max(1, bytesOf(source)), 1 / MAX_MOVES_PER_GROUP);
    const moved = this.job.moved.find((leg) => leg.source === source)?.keys.slotCount ?? 0;
    const slots = Math.ceil(share * (KeySet.ofGroup(this.catalog, source).slotCount + moved));
    return slots >= keys.slotCount ? keys : keys.firstSlots(slots);
  }

  private async finishMove(current: NonNullable<Job["current"]>): Promise<void> {
    const { table, scope, id } = this;
    const { move, source, target, keys } = current;
    if (current.outcome === undefined) {
      const status = await this.outcomeOf(current);
      if (status.kind === "moved") await this.switchRoutes(current);
      await table.update(id, ({ legs: [first, ...others], moved, movedBytes }) => {
        const ended = { current: { ...current, outcome: status.kind } };
        if (status.kind === "aborted") return { ...ended, failure: status.failure };
        const rest = first!.keys.without(keys);
        const legs = rest.isEmpty ? others : [{ source, target, keys: rest }, ...others];
        return { ...ended, legs, moved: withLeg(moved, current), movedBytes: movedBytes + status.bytes };
      });
      this.status = undefined;
    }
    // Neither group takes part in another move before the source has heard of this end.
    await scope.untilAnswered(source, () => scope.ask(source, "end", { move }), table.tenure.check);
    await table.update(id, () => ({ current: undefined }));
  }

  private async outcomeOf(
    current: NonNullable<Job["current"]>,
  ): Promise<Exclude<MoveStatus, { kind: "running" }>> {
    const { move, source, target, keys } = current;
    const { table, scope, catalog } = this;
    const plan = {
      move,
      keys,
      target,
      sourceKeys: KeySet.ofGroup(catalog, source),
      targetKeys: KeySet.ofGroup(catalog, target),
    };
    // A wish must be committed before a source acts on it.
    for (let job: Job | undefined; ;) {
      if (job !== this.job) job = await table.tenure.evaluate(() => this.job);
      const isShort = scope.isShort(target);
      if (isShort && !this.isShort)
        scope.logger.warn({ job: job.id, group: target }, "a job waits for disk space");
      this.isShort = isShort;
      const status = await scope.ask(source, "drive", {
        ...plan,
        wish: job.wish === "run" && this.isShort ? "pause" : job.wish,
        bytesPerSecond: job.bytesPerSecond,
      });
      if (status === null) {
        await this.beforeRetry(source);
        continue;
      }
      if (status.kind !== "running") return status;
      this.status = status;
      this.enter(status.phase, { "basalt.shard": source, "basalt.target": target });
      await table.tenure.sleep(POLL_MS);
    }
  }

  /** A group has not answered. The job may change meanwhile, so the question is not simply repeated. */
  private beforeRetry(group: number): Promise<void> {
    const { calls, sites } = this.scope;
    const site = sites.find((each) => each.group === group);
    return this.table.tenure.wait((resume) => calls.changes.beforeRetry(site, resume));
  }

  private switchRoutes({ keys, target }: Leg): Promise<void> {
    const { writer } = this.scope.catalog;
    this.enter("switch routes");
    return this.until(
      () => KeySet.ofGroup(this.catalog, target).covers(keys),
      () =>
        writer.change(this.catalog.version, (catalog, now) =>
          this.scope.isRecovering() ? "recovering" : moveRoutes(catalog, keys, target, now),
        ),
    );
  }
}

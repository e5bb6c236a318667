// Takes jobs and steers them, on the leader of group 1. They begin in their order, each as soon as no running job uses its groups.
import type { Answer } from "../../peers/index";
import { KeySet } from "../../../database/routing/index";
import { refused } from "../administration/refusals";
import type { Refused } from "../administration/refusals";
import { isRestoring } from "../backups/restore-row";
import type { MoveStatus, Wish } from "../moves/move-messages";
import { Tenure } from "../moves/tenure";
import { NEW_JOB, addedGroups, isFinished, readJobs, removedGroups } from "./job";
import type { Job, JobOrigin, JobPlan, JobRequest } from "./job";
import { groupsOf, planOf } from "./job-plans";
import { JobRun } from "./job-run";
import type { JobRunScope } from "./job-run";
import { JobTable } from "./job-table";

export const DEFAULT_BYTES_PER_SECOND = 32 * 1024 * 1024;
const NO_ANSWER = refused(
  "ABORTED",
  "The shard has no leader at the moment. Try again in a few seconds.",
  "NO_LEADER",
);
const POLL_MS = 100;
const MAX_UNFINISHED_JOBS = 1000;

interface Leading {
  readonly table: JobTable;
  readonly term: number;
  readonly runs: Map<number, JobRun>;
  isStarting: boolean;
}

export class Jobs {
  /** Groups that are becoming read-only. */
  readonly closing = new Set<number>();
  private leading: Leading | undefined;
  private isStarted = false;

  constructor(private readonly options: JobRunScope) {}

  start(): void {
    this.isStarted = true;
    this.elected();
  }

  stop(): void {
    this.isStarted = false;
    this.leading?.table.tenure.end();
  }

  /** This node has begun to lead some group. */
  elected(): void {
    const { evaluator, scheduler, storage } = this.options;
    if (!this.isStarted || !evaluator.available || this.current !== undefined) return;
    const term = evaluator.leadershipTerm;
    const earlier = this.leading?.term === term ? this.leading.table : undefined;
    const table = new JobTable(new Tenure(evaluator, scheduler), storage, earlier);
    const leading = { table, term, runs: new Map(), isStarting: false };
    this.leading = leading;
    scheduler.atTurnEnd("evaluate", () => this.startJobs(leading));
  }

  /** All jobs, oldest first. On other nodes than the leader of group 1, the list may be a little old. */
  list(): readonly Job[] {
    const jobs = this.current?.table.jobs.values() ?? readJobs(this.options.storage).jobs;
    return [...jobs];
  }

  /** Whether a running job still has to move keys from or to the group. */
  uses(group: number): boolean {
    return this.list().some(
      (job) =>
        job.state === "running" &&
        groupsOf({ ...job, legs: [...job.legs, job.current ?? []].flat() }).includes(group),
    );
  }

  /** The groups that jobs of the balancer have added. */
  get balancerGroups(): readonly number[] {
    return (this.current?.table ?? readJobs(this.options.storage)).head.balancerGroups;
  }

  /** How far the current move of a job is. Only the leader of group 1 knows. */
  statusOf(id: number): MoveStatus | undefined {
    return this.current?.runs.get(id)?.status;
  }

  waitsForSpace(id: number): boolean {
    return this.current?.runs.get(id)?.isShort === true;
  }

  /** What the job would do if it began now. */
  plan(request: JobRequest): Promise<Answer<JobPlan>> {
    return this.asLeader(async ({ table }) => {
      const plan = await this.planNow(table, request);
      return "refusal" in plan ? plan : { value: plan };
    });
  }

  submit(
    request: JobRequest,
    origin: JobOrigin,
    bytesPerSecond = DEFAULT_BYTES_PER_SECOND,
  ): Promise<Answer<Job>> {
    const { clock, logger } = this.options;
    return this.asLeader(async (leading) => {
      const { table } = leading;
      if (isRestoring(this.options.storage))
        return refused("FAILED_PRECONDITION", "No keys can move while a backup is being restored.");
      if (this.options.isRecovering())
        return refused(
          "FAILED_PRECONDITION",
          "No keys can move until the recovery is finished. Run: basalt recover",
        );
      const unfinished = [...table.jobs.values()].filter((job) => !isFinished(job));
      if (unfinished.length >= MAX_UNFINISHED_JOBS)
        return refused(
          "FAILED_PRECONDITION",
          `${MAX_UNFINISHED_JOBS} jobs are waiting already. Cancel some, or wait for them.`,
        );
      const plan = await this.planNow(table, request, request.kind === "split" ? "quickly" : "fully");
      if ("refusal" in plan) return plan;
      if (request.kind === "rollback")
        await table.update(request.job, (job) => (isFinished(job) ? {} : { wish: "cancel" }));
      const job = await table.add({ request, origin, bytesPerSecond, createdMs: clock.wallMs(), ...NEW_JOB });
      logger.info({ job: job.id, kind: request.kind, origin }, "a resharding job was submitted");
      this.startJobs(leading);
      return { value: job };
    });
  }

  /** A number that no move has had or will have. undefined without the leadership of group 1. */
  async reserveMove(): Promise<number | undefined> {
    const table = this.current?.table;
    return table?.tenure.settle(table.reserveMove());
  }

  /** Fails all unfinished jobs where they stand, for a recovery. Later moves get numbers above `lastMove`. Resolves with false without the leadership. */
  async abandon(failure: string, lastMove: number): Promise<boolean> {
    const { evaluator, scheduler, storage, clock } = this.options;
    const { current } = this;
    if (current === undefined) return false;
    const open = [...current.table.jobs.values()].filter((job) => !isFinished(job));
    const { tenure, head } = current.table;
    // The changes of an earlier call may not be committed yet.
    if (open.length === 0 && lastMove < head.nextMove)
      return (await tenure.settle(tenure.evaluate(() => true))) === true;
    // This interrupts the runs.
    tenure.end();
    const table = new JobTable(new Tenure(evaluator, scheduler), storage, current.table);
    this.leading = { table, term: current.term, runs: new Map(), isStarting: false };
    const failed = { state: "failed", failure, current: undefined, endedMs: clock.wallMs() } as const;
    const changes = [...open.map(({ id }) => table.update(id, () => failed)), table.reserveMove(lastMove)];
    return (await table.tenure.settle(Promise.all(changes))) !== undefined;
  }

  /** Pauses, resumes or cancels a job. Keys that have moved stay where they are. */
  steer(id: number, wish: Wish): Promise<Answer<Job>> {
    return this.asLeader(async ({ table }) => {
      const before = table.jobs.get(id);
      if (before === undefined)
        return refused("NOT_FOUND", `There is no job ${id}. \`basalt reshard status\` lists them.`);
      const mayChange = (job: Job): boolean =>
        !isFinished(job) && (job.wish !== "cancel" || wish === "cancel");
      const job = await table.update(id, (latest) => (mayChange(latest) ? { wish } : {}));
      if (mayChange(job)) return { value: job };
      return refused(
        "FAILED_PRECONDITION",
        `Job ${id} ${isFinished(job) ? "has ended" : "is being cancelled"}.`,
      );
    });
  }

  private get current(): Leading | undefined {
    return this.leading?.table.tenure.isOver === false ? this.leading : undefined;
  }

  private async asLeader<T>(act: (leading: Leading) => Promise<Answer<T>>): Promise<Answer<T>> {
    const { current } = this;
    if (current === undefined) return this.options.notLeading();
    const answer = await current.table.tenure.settle(act(current));
    return (
      answer ??
      refused(
        "UNKNOWN",
        "The leader has changed. The request may still take effect: `basalt reshard status` shows that.",
      )
    );
  }

  /** `quickly` does not read the ordered keys of a group, unless a split would be refused without them. */
  private async planNow(
    table: JobTable,
    request: JobRequest,
    how: "quickly" | "fully" = "fully",
  ): Promise<JobPlan | Refused> {
    const { catalog, ask, isSettled } = this.options;
    const { tenure, jobs } = table;
    const facts = async (): Promise<Parameters<typeof planOf>[1]> => {
      while (!catalog.isCurrent || !isSettled()) await tenure.sleep(POLL_MS / 4);
      return { catalog: catalog.routes.catalog, jobs };
    };
    const plan = this.unlessReadOnly(planOf(request, await facts()));
    if (request.kind !== "split" || request.at !== undefined || (how === "quickly" && !("refusal" in plan)))
      return plan;
    const keys = KeySet.ofGroup(catalog.routes.catalog, request.shard).onlyOrdered;
    if (keys.isEmpty) return plan;
    const middle = await ask(request.shard, "findMiddle", { keys });
    if (middle === null) return NO_ANSWER;
    return this.unlessReadOnly(planOf(request, { ...(await facts()), middle: middle.key }));
  }

  /** Keys that left a read-only group could be written, and those that came could not. */
  private unlessReadOnly(plan: JobPlan | Refused): JobPlan | Refused {
    const closed = "refusal" in plan ? undefined : groupsOf(plan).find((group) => this.isReadOnly(group));
    if (closed === undefined) return plan;
    return refused("FAILED_PRECONDITION", `Shard ${closed} is read-only, so no keys move from or to it.`);
  }

  isReadOnly(group: number): boolean {
    return this.closing.has(group) || this.options.readOnly.has(group);
  }

  private startJobs(leading: Leading): void {
    if (leading.isStarting) return;
    leading.isStarting = true;
    void leading.table.tenure.settle(this.startAll(leading));
  }

  private async startAll(leading: Leading): Promise<void> {
    const { table, runs } = leading;
    for (;;) {
      // The disk may have failed since the election, and would refuse the next read.
      table.tenure.check();
      for (const { id, state } of table.jobs.values()) {
        if (state !== "running" || runs.has(id)) continue;
        const run = new JobRun(this.options, table, id);
        runs.set(id, run);
        void table.tenure.settle(run.run()).then(() => runs.delete(id));
      }
      const pending = [...table.jobs.values()].filter(({ state }) => state === "pending");
      if (pending.length === 0) break;
      const next =
        pending.find(({ wish }) => wish === "cancel") ?? pending.find(({ wish }) => wish === "run");
      if (next === undefined || !(await this.begin(table, next))) await table.tenure.sleep(POLL_MS);
    }
    leading.isStarting = false;
  }

  /** Resolves with false if the job has to wait. */
  private async begin(table: JobTable, { id, request, origin, wish }: Job): Promise<boolean> {
    const { catalog, clock } = this.options;
    const end = async (changes: Partial<Job>): Promise<boolean> => {
      await table.update(id, () => ({ ...changes, endedMs: clock.wallMs() }));
      return true;
    };
    if (wish === "cancel") return end({ state: "cancelled" });
    if (isRestoring(this.options.storage)) return false;
    const others = [...table.jobs.values()].filter((job) => job.id !== id && !isFinished(job));
    const running = others.filter(({ state }) => state === "running");
    if (request.kind === "rollback" && others.some((job) => job.id === request.job)) return false;
    // The next id of a group must be free.
    if (running.flatMap(addedGroups).some((adds) => adds >= catalog.routes.catalog.nextGroup)) return false;
    // A running job changes only the groups that it has at this point. So a plan without these stays true.
    const busy = new Set(running.flatMap(busyGroupsOf));
    if ("shard" in request && busy.has(request.shard)) return false;
    const plan = await this.planNow(table, request);
    if (plan === NO_ANSWER) return false;
    if ("refusal" in plan)
      return running.length === 0 && end({ state: "failed", failure: plan.refusal.reason });
    if (groupsOf(plan).some((group) => busy.has(group))) return false;
    await table.update(id, (_, { balancerGroups }) => ({
      ...plan,
      state: "running",
      head: {
        balancerGroups:
          origin === "balancer" && plan.adds !== undefined ? [...balancerGroups, plan.adds] : balancerGroups,
      },
    }));
    return true;
  }
}

/** A job that only waits to remove a group needs no other. That may take a minute, because of receipts. */
function busyGroupsOf(job: Job): readonly number[] {
  if (job.current !== undefined || job.legs.length > 0)
    return groupsOf({ ...job, legs: [...job.legs, ...job.moved] });
  return removedGroups(job);
}

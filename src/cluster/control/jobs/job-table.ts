// The jobs as the leader of group 1 has last evaluated them. Each change resolves when it is committed.
import type { Session } from "../../../database/kv/index";
import type { Storage } from "../../../storage/engine/index";
import { factRow } from "../catalog/shard-facts";
import type { Tenure } from "../moves/tenure";
import { HEAD_KEY, addedGroups, encodeJobRow, isFinished, jobKey, readJobs } from "./job";
import type { Job, JobsHead } from "./job";

/** Jobs that have ended before these are deleted. */
const KEPT_JOBS = 100;

export class JobTable {
  head: JobsHead;
  /** Oldest first. */
  readonly jobs = new Map<number, Job>();

  /** Create it when a tenure begins: storage then shows all earlier changes. */
  constructor(
    readonly tenure: Tenure,
    storage: Pick<Storage, "scan">,
    earlier: JobTable | undefined,
  ) {
    // After a failed handover, changes of the earlier tenure may not be applied yet.
    const { head, jobs } =
      earlier === undefined ? readJobs(storage) : { head: earlier.head, jobs: earlier.jobs.values() };
    this.head = head;
    for (const job of jobs) this.jobs.set(job.id, job);
  }

  add(job: Omit<Job, "id">): Promise<Job> {
    return this.tenure.evaluate((session) => {
      const id = this.head.nextJob;
      const added = this.put(session, { id, ...job }, { nextJob: id + 1 });
      this.prune(session);
      return added;
    });
  }

  /** `change` sees the latest state of the job. */
  update(
    id: number,
    change: (job: Job, head: JobsHead) => Partial<Job> & { readonly head?: Partial<JobsHead> },
  ): Promise<Job> {
    const known = this.jobs.get(id)!;
    return this.tenure.evaluate((session) => {
      // A finished job may be deleted while this waits for a long write.
      const job = this.jobs.get(id);
      if (job === undefined) return known;
      const { head, ...changes } = change(job, this.head);
      // The plan says which groups get the names.
      const names = changes.adds !== undefined && "names" in job.request ? (job.request.names ?? []) : [];
      addedGroups({ legs: [], ...changes }).forEach((group, at) => {
        if (names[at]) session.put(...factRow(group, "name", names[at]));
      });
      return this.put(session, { ...job, ...changes }, head);
    });
  }

  reserveMove(above = 0): Promise<number> {
    return this.tenure.evaluate((session) => {
      const move = Math.max(this.head.nextMove, above + 1);
      this.head = { ...this.head, nextMove: move + 1 };
      session.put(HEAD_KEY, encodeJobRow(this.head));
      return move;
    });
  }

  private prune(session: Session): void {
    const all = [...this.jobs.values()];
    // A rollback makes its plan from the other job when it begins.
    const needed = all.flatMap((job) =>
      job.request.kind === "rollback" && !isFinished(job) ? job.request.job : [],
    );
    const finished = all.filter(isFinished).sort((one, other) => (one.endedMs ?? 0) - (other.endedMs ?? 0));
    for (const { id } of finished.slice(0, -KEPT_JOBS)) {
      if (needed.includes(id)) continue;
      this.jobs.delete(id);
      session.delete(jobKey(id));
    }
  }

  private put(session: Session, job: Job, head: Partial<JobsHead> | undefined): Job {
    if (head !== undefined) {
      this.head = { ...this.head, ...head };
      session.put(HEAD_KEY, encodeJobRow(this.head));
    }
    session.put(jobKey(job.id), encodeJobRow(job));
    this.jobs.set(job.id, job);
    return job;
  }
}

// Lets other threads read the rows that evaluations have deferred (misses.ts), while the JavaScript thread serves other clients.
//
// Jobs are shared as in loads.ts, and the same rule decides whether a row may be cached. But these are the loads that happen a
// hundred thousand times a second. So keys and values cross as bytes, and a header's key is not hashed again.
import { textOf } from "../../../base/primitives/index";
import { RowKeys, Space } from "../../../storage/engine/index";
import { MAX_SHARED, mayCache } from "./load-scope";
import type { LoadScope, LoadStart } from "./load-scope";

/** Enough for 64 pipelines. */
const MAX_SPARE_LISTS = 64;

interface Job extends LoadStart {
  readonly keys: RowKeys;
  readonly arrived: (() => void)[];
}

export class DeferredLoads {
  private open: Job | undefined;
  private readonly spare: RowKeys[] = [];

  constructor(private readonly scope: LoadScope) {}

  /** Takes the keys out of the list. Calls `arrived` once for each job that has some of them, and returns the number of these jobs. */
  add(keys: RowKeys, arrived: () => void): number {
    let jobs = 0;
    for (let next = 0; next < keys.count; jobs++) {
      const job = this.open ?? this.begin();
      const end = Math.min(keys.count, next + MAX_SHARED);
      while (next < end) job.keys.addFrom(keys, next++);
      job.arrived.push(arrived);
      if (job.keys.count >= MAX_SHARED && this.scope.available) this.submit(job);
    }
    keys.clear();
    return jobs;
  }

  private begin(): Job {
    const { overlay, scheduler, leadershipTerm: term } = this.scope;
    const keys = this.spare.pop() ?? new RowKeys();
    const job: Job = { begun: overlay.appliedSequence, term, keys, arrived: [] };
    scheduler.atTurnEnd("evaluate", () => this.submit(job));
    this.open = job;
    return this.open;
  }

  private submit(job: Job): void {
    if (job !== this.open) return;
    this.open = undefined;
    const { group, storage, available } = this.scope;
    // The storage may be closed. The commands run again and are told that this node does not lead.
    if (!available) return this.end(job);
    storage.loadBytes(
      group,
      job.keys,
      (index, bytes, start, end) => this.keep(job, index, bytes, start, end),
      () => this.end(job),
    );
  }

  private keep(job: Job, index: number, bytes: Buffer, start: number, end: number): void {
    if (!mayCache(this.scope, job)) return;
    const { keys } = job;
    const { overlay } = this.scope;
    const { elements, headers, misses } = overlay.cache;
    const isHeader = keys.bytes[keys.start(index)] === Space.header;
    if (start >= 0) misses.found();
    if (isHeader) {
      misses.headerLoaded();
      if (overlay.ranges.isEmpty || !overlay.knows(keys.text(index)))
        headers.keepLoaded(keys, index, bytes, start, end);
    } else {
      const key = keys.text(index);
      if (!overlay.knows(key)) elements.keep(key, start < 0 ? null : textOf(bytes, start, end));
    }
  }

  private end({ keys, arrived }: Job): void {
    keys.clear();
    if (this.spare.length < MAX_SPARE_LISTS) this.spare.push(keys);
    for (const call of arrived) call();
  }
}

// Loads the rows that evaluations did not find in memory.
//
// Each job costs a thread's wake-up and an event, so the rows of several evaluations share one. A job leaves when it is full, or at
// the end of the turn. The disk works on all its rows at once (native/src/reads/row-load.h).
// Deferred rows have jobs of their own (deferred-loads.ts).
import { assert } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { Space, databaseOfKey, userKeyOfHeader } from "../../../storage/engine/index";
import { DeferredLoads } from "./deferred-loads";
import { MAX_SHARED, mayCache } from "./load-scope";
import type { LoadScope, LoadStart } from "./load-scope";
import type { Overlay } from "./overlay";
import type { GroupSession } from "../session";

/** The number of loader threads. */
const PARALLEL_JOBS = 32;

/** The rows of one job. */
interface Job extends LoadStart {
  readonly keys: ByteString[];
  readonly arrived: (() => void)[];
}

export class Loads {
  private open: Job | undefined;
  private readonly deferred: DeferredLoads;

  constructor(private readonly scope: LoadScope) {
    this.deferred = new DeferredLoads(scope);
  }

  /** Starts the reads that the last evaluation of `session` missed. Calls `arrived` when all of them have finished. */
  load(session: GroupSession, arrived: () => void): void {
    assert(session.rows.hasMissed, "a command was not ready and nothing was missing");
    let waiting = 0;
    const oneArrived = (): void => {
      if (--waiting === 0) arrived();
    };
    waiting += this.deferred.add(session.rows.deferred, oneArrived);
    if (!session.rows.hasMissed) return;
    const { group, storage } = this.scope;
    const missing = session.rows.missing.splice(0);
    const parts = missing.length === 1 ? [missing] : jobsOf([...new Set(missing)], MAX_SHARED);
    waiting += session.rows.missingScans.length + parts.length;
    for (const request of session.rows.missingScans.splice(0)) storage.loadScan(group, request, oneArrived);
    for (const keys of parts) this.add(keys, oneArrived);
  }

  private add(keys: readonly ByteString[], arrived: () => void): void {
    const { overlay, scheduler, leadershipTerm: term } = this.scope;
    const isNew = this.open === undefined;
    this.open ??= { begun: overlay.appliedSequence, term, keys: [], arrived: [] };
    const job = this.open;
    job.keys.push(...keys);
    job.arrived.push(arrived);
    if (job.keys.length >= MAX_SHARED && this.scope.available) this.submit(job);
    else if (isNew) scheduler.atTurnEnd("evaluate", () => this.submit(job));
  }

  private submit(job: Job): void {
    if (job !== this.open) return;
    this.open = undefined;
    const { group, storage, available } = this.scope;
    // The storage may be closed. The commands run again and are told that this node does not lead.
    if (!available) return tellArrived(job);
    const loaded = (values: readonly (ByteString | null)[]): void => {
      this.keepAll(job, values);
      tellArrived(job);
    };
    // Each row was looked for in the page cache, so the disk is working on it.
    storage.loadMany(group, job.keys, loaded, undefined, true);
  }

  private keepAll(job: Job, values: readonly (ByteString | null)[]): void {
    if (!mayCache(this.scope, job)) return;
    const { overlay } = this.scope;
    job.keys.forEach((key, i) => {
      if (!overlay.knows(key)) keep(overlay, key, values[i]!);
    });
  }
}

function tellArrived({ arrived }: Job): void {
  for (const call of arrived) call();
}

function keep(overlay: Overlay, key: ByteString, value: ByteString | null): void {
  if (key.charCodeAt(0) !== Space.header) overlay.cache.elements.keep(key, value);
  else overlay.cache.headers.loaded(databaseOfKey(key), userKeyOfHeader(key), value);
}

/** Divides keys among jobs for the storage threads. By default, as many threads as possible take part. */
export function jobsOf(
  keys: readonly ByteString[],
  share = Math.min(MAX_SHARED, Math.ceil(keys.length / PARALLEL_JOBS)),
): (readonly ByteString[])[] {
  const jobs: (readonly ByteString[])[] = [];
  for (let at = 0; at < keys.length; at += share) jobs.push(keys.slice(at, at + share));
  return jobs;
}

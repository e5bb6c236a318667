// Loads the rows that evaluations did not find in memory.
//
// Each job costs a thread's wake-up and an event, so the rows of several evaluations share one. A job leaves when it is full, or at
// the end of the turn. The disk works on all its rows at once (native/src/reads/row-load.h).
//
// A write may overtake a load. Then the loaded value is stale and must not be cached. Example:
// 1. GET k finds nothing in memory. Batches up to 7 are applied. The load begins.
// 2. SET k is evaluated, committed and applied with batch 8.
// 3. The load returns the value from before. Memory has a row of k from batch 8, so the loaded value is dropped.
//
// If the row from batch 8 had been evicted by then, `forgottenSequence` would be at least 8. That is above 7, so the
// value would be dropped, too. In both cases GET k is then evaluated again.
import { assert } from "../../base/index";
import type { ByteString, Scheduler } from "../../base/index";
import { Space, databaseOfKey, userKeyOfHeader } from "../../storage/index";
import type { RowStorage } from "../../storage/index";
import type { Overlay } from "./overlay";
import type { GroupSession } from "../session";

/** The number of loader threads. */
const PARALLEL_JOBS = 32;
/** A job is full with this many rows. */
const MAX_SHARED = 16;

/** The parts of the evaluator that loading needs. */
export interface LoadScope {
  readonly group: number;
  readonly storage: RowStorage;
  readonly scheduler: Scheduler;
  readonly overlay: Overlay;
  readonly available: boolean;
  readonly leadershipTerm: number;
}

/** The rows of one job. */
interface Job {
  /** The last applied batch and the term at the first evaluation that missed them. They decide whether the rows may be cached. */
  readonly begun: number;
  readonly term: number;
  readonly keys: ByteString[];
  readonly arrived: (() => void)[];
  /** Each row was looked for in the page cache, so the disk is working on it. */
  areOnDisk: boolean;
}

export class Loads {
  private open: Job | undefined;

  constructor(private readonly scope: LoadScope) {}

  /** Starts the reads that the last evaluation of `session` missed. Calls `arrived` when all of them have finished. */
  load(session: GroupSession, arrived: () => void): void {
    const { group, storage } = this.scope;
    const missing = session.missing.splice(0);
    const parts = missing.length === 1 ? [missing] : jobsOf([...new Set(missing)], MAX_SHARED);
    let waiting = session.missingScans.length + parts.length;
    assert(waiting > 0, "a command was not ready and nothing was missing");
    const oneArrived = (): void => {
      if (--waiting === 0) arrived();
    };
    for (const request of session.missingScans.splice(0)) storage.loadScan(group, request, oneArrived);
    for (const keys of parts) this.add(keys, !session.defersHeaders, oneArrived);
  }

  private add(keys: readonly ByteString[], areOnDisk: boolean, arrived: () => void): void {
    const { overlay, scheduler, leadershipTerm: term } = this.scope;
    const isNew = this.open === undefined;
    const job = (this.open ??= { begun: overlay.appliedSequence, term, keys: [], arrived: [], areOnDisk });
    job.areOnDisk &&= areOnDisk;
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
    storage.loadMany(group, job.keys, loaded, undefined, job.areOnDisk);
  }

  private keepAll({ begun, term, keys }: Job, values: readonly (ByteString | null)[]): void {
    const { overlay, available, leadershipTerm } = this.scope;
    // First index all sealed batches: only then are `knows` and `forgottenSequence` up to date. A row that a newer
    // batch may have changed is not cached.
    overlay.indexAll();
    if (!available || leadershipTerm !== term || overlay.cache.forgottenSequence > begun) return;
    keys.forEach((key, i) => {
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

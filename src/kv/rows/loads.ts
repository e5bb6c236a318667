// Loads the rows that evaluations did not find in memory.
//
// All rows that a turn missed are requested together at its end. Each job costs a thread's wake-up and an event, so the rows share
// jobs. The disk still works on all of them at once, because the read that missed has asked it for the block
// (native/src/instances/table-file-system.h).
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
/** The most rows that share a job. */
const MAX_SHARED = 8;

/** The parts of the evaluator that loading needs. */
export interface LoadScope {
  readonly group: number;
  readonly storage: RowStorage;
  readonly scheduler: Scheduler;
  readonly overlay: Overlay;
  readonly available: boolean;
  readonly leadershipTerm: number;
}

/** The rows that the evaluations of a turn have missed. */
interface Missed {
  /** The last applied batch and the term at the first of these evaluations. They decide whether the rows may be cached. */
  readonly begun: number;
  readonly term: number;
  /** For each key, a call for each evaluation that waits for it. */
  readonly arrived: Map<ByteString, (() => void)[]>;
}

export class Loads {
  private missed: Missed | undefined;

  constructor(private readonly scope: LoadScope) {}

  /** Starts the reads that the last evaluation of `session` missed. Calls `arrived` when all of them have finished. */
  load(session: GroupSession, arrived: () => void): void {
    const { group, storage, scheduler, overlay, leadershipTerm: term } = this.scope;
    const scans = session.missingScans.splice(0);
    const keys = new Set(session.missing.splice(0));
    let waiting = scans.length + keys.size;
    assert(waiting > 0, "a command was not ready and nothing was missing");
    const oneArrived = (): void => {
      if (--waiting === 0) arrived();
    };
    for (const request of scans) storage.loadScan(group, request, oneArrived);
    if (keys.size === 0) return;
    if (this.missed === undefined) {
      this.missed = { begun: overlay.appliedSequence, term, arrived: new Map() };
      scheduler.atTurnEnd("evaluate", () => this.turnEnded());
    }
    const calls = this.missed.arrived;
    for (const key of keys) {
      const others = calls.get(key);
      if (others === undefined) calls.set(key, [oneArrived]);
      else others.push(oneArrived);
    }
  }

  private turnEnded(): void {
    const missed = this.missed!;
    this.missed = undefined;
    const keys = [...missed.arrived.keys()];
    // The storage may be closed. The commands run again and are told that this node does not lead.
    if (!this.scope.available) return tellArrived(missed, keys);
    for (const job of jobsOf(keys, MAX_SHARED)) this.read(missed, job);
  }

  private read(missed: Missed, keys: readonly ByteString[]): void {
    const { group, storage, overlay } = this.scope;
    storage.loadMany(group, keys, (values) => {
      // First index all sealed batches: only then are `knows` and `forgottenSequence` up to date. A row that a newer
      // batch may have changed is not cached.
      overlay.indexAll();
      const { scope } = this;
      if (
        scope.available &&
        scope.leadershipTerm === missed.term &&
        overlay.cache.forgottenSequence <= missed.begun
      ) {
        keys.forEach((key, i) => {
          if (!overlay.knows(key)) keep(overlay, key, values[i]!);
        });
      }
      tellArrived(missed, keys);
    });
  }
}

function tellArrived({ arrived }: Missed, keys: readonly ByteString[]): void {
  for (const key of keys) for (const call of arrived.get(key)!) call();
}

function keep(overlay: Overlay, key: ByteString, value: ByteString | null): void {
  if (key.charCodeAt(0) !== Space.header) overlay.cache.elements.keep(key, value);
  else if (value !== null) overlay.cache.headers.loaded(databaseOfKey(key), userKeyOfHeader(key), value);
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

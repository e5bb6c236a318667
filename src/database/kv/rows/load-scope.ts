// The rule by which a loaded row may be cached.
//
// A write may overtake a load. Then the loaded value is stale and must not be cached. Example:
// 1. GET k finds nothing in memory. Batches up to 7 are applied. The load begins.
// 2. SET k is evaluated, committed and applied with batch 8.
// 3. The load returns the value from before. Memory has a row of k from batch 8, so the loaded value is dropped.
//
// If the row from batch 8 had been evicted by then, `forgottenSequence` would be at least 8. That is above 7, so the
// value would be dropped, too. In both cases GET k is then evaluated again.
import type { Scheduler } from "../../../base/primitives/index";
import type { RowStorage } from "../../../storage/engine/index";
import type { Overlay } from "./overlay";

/** A job is full with this many rows. */
export const MAX_SHARED = 16;

/** The parts of the evaluator that loading needs. */
export interface LoadScope {
  readonly group: number;
  readonly storage: RowStorage;
  readonly scheduler: Scheduler;
  readonly overlay: Overlay;
  readonly available: boolean;
  readonly leadershipTerm: number;
}

/** The last applied batch and the term at the first evaluation that missed a job's rows. */
export interface LoadStart {
  readonly begun: number;
  readonly term: number;
}

/** Whether memory has every write since the start. Then a loaded row is current, unless the overlay knows its key. */
export function mayCache(
  { overlay, available, leadershipTerm }: LoadScope,
  { begun, term }: LoadStart,
): boolean {
  // First index all sealed batches: only then are the tables and `forgottenSequence` up to date.
  overlay.indexAll();
  return available && leadershipTerm === term && overlay.cache.forgottenSequence <= begun;
}

// Remembers one pass of the sweeper, so that an idle server does not repeat a pass that would find nothing.
//
// The candidates that storage finds depend on two things only:
// 1. the rows, which change only when an entry is applied,
// 2. the list of existing databases.
//
// If a whole pass found no candidate and neither has changed since it began, another pass would find none
// either. A new leader needs no special rule, because it has applied an entry of its own term.
//
// A pass that found any candidate has to be repeated, whether that candidate was deleted, was still alive or was
// skipped because the group was busy.
import type { Garbage } from "../../../storage/engine/index";

export class GarbagePass {
  private isOver = false;
  private hasCandidates = false;

  constructor(
    /**
     * Storage's applied index before the pass. Storage raises it after changing the rows, so the pass saw at least this
     * state.
     */
    private readonly appliedIndex: number,
    /** Compared by identity: each version of the map has a list of its own. */
    private readonly databases: readonly number[],
  ) {}

  /** Adds one answer of storage. The last answer of a pass has no `next`. */
  met(garbage: Garbage): void {
    if (hasCandidates(garbage)) this.hasCandidates = true;
    this.isOver = garbage.next === undefined;
  }

  /** Whether another pass would find nothing under the given conditions. */
  suffices(appliedIndex: number, databases: readonly number[]): boolean {
    if (!this.isOver || this.hasCandidates) return false;
    return appliedIndex === this.appliedIndex && databases === this.databases;
  }
}

export function hasCandidates({ orphans, databases }: Garbage): boolean {
  return orphans.length > 0 || databases.length > 0;
}

// Finds the points in a group's log at which everything before is applied. The raft host asks for this, because a
// large batch is split into fragments, and they are applied together with the last one.
//
//   index         5        6          7                8              9
//   entry         whole    fragment   configuration    last fragment  whole
//   last after    5        5          5                8              9
//
// If an entry of another term comes before the last fragment, the fragments are dropped and count as applied. The
// same rules are in test/sim/storage/entry-applier.ts and native/src/apply/group-applier.cc.
import { endsBatch } from "./payload";
import { EntryKind } from "./types";

export class BatchEnds {
  /** The term of an incomplete batch of fragments, or 0 if there is none. */
  private waitingTerm = 0;

  /** `last` is the applied index at the start. The next call of `add` gets the entry after it. */
  constructor(public last: number) {}

  add(index: number, term: number, type: number, payload: Uint8Array | null): void {
    if (term !== this.waitingTerm) this.waitingTerm = 0;
    const isBatch = type === EntryKind.normal && payload !== null && payload.length > 0;
    if (isBatch && !endsBatch(payload)) this.waitingTerm = term;
    else if (isBatch) this.waitingTerm = 0;
    if (this.waitingTerm === 0) this.last = index;
  }
}

// Bounds the memory that a group's entries take until their batch is applied. Each feed gets its own copy of a change, so a transaction
// of 20 MB makes 480 MB of entries for 24 feeds. The feeds that need least are served first, and those that find no room get a gap.
//
// Small evaluations are not counted: the limit for effects in flight slows their clients down instead.
import { RingQueue } from "../../../base/primitives/index";
import type { Allowance } from "./allowance";
import type { Change } from "./changes";
import type { Outbox } from "./outbox";

/** An evaluation with one change is small, too, because that has at most 64 KiB of value. */
const SMALL_BYTES = 1024 * 1024;
/** The estimate for the fields of an entry beside its key and value. */
const FIELDS_BYTES = 64;
const NONE: readonly Outbox[] = [];

export class EntryMemory {
  private readonly held = new RingQueue<{ readonly sequence: number; readonly bytes: number }>();

  /** All groups of the node share the allowance. */
  constructor(private readonly allowance: Allowance) {}

  /** Takes memory for the entries of these changes in the batch `sequence`. Returns the outboxes that get none. */
  take(changes: readonly Change[], outboxes: readonly Outbox[], sequence: number): readonly Outbox[] {
    if (changes.length <= 1 || bytesOf(changes) * outboxes.length <= SMALL_BYTES) return NONE;
    const needs = outboxes.map((outbox) => ({ outbox, bytes: bytesOf(changes, outbox) }));
    if (needs.reduce((sum, { bytes }) => sum + bytes, 0) <= SMALL_BYTES) return NONE;
    const refused: Outbox[] = [];
    for (const { outbox, bytes } of needs.sort((one, other) => one.bytes - other.bytes)) {
      if (this.allowance.take(bytes)) this.held.push({ sequence, bytes });
      else refused.push(outbox);
    }
    return refused;
  }

  /** The batches up to this one are applied, or lost. */
  free(sequence: number): void {
    const { held } = this;
    while (held.length > 0 && held.peek()!.sequence <= sequence) this.allowance.free(held.shift()!.bytes);
  }
}

/** The size of the entries for an outbox. Without one, the most that any feed can want. */
function bytesOf(changes: readonly Change[], outbox?: Outbox): number {
  if (outbox?.isOverflowing === true) return 0;
  const valueBytes = outbox?.feed.definition.valueBytes ?? Infinity;
  let bytes = 0;
  for (const change of changes) {
    if (change.kind !== "key" || outbox?.feed.matches(change.key) === false) continue;
    const length = change.value?.length ?? 0;
    bytes += FIELDS_BYTES + change.key.length + (length <= valueBytes ? length : 0);
  }
  return bytes;
}

// The rows that commands usually read without naming them. A queue's script reads the same lists and the same nodes of their trees in each run.
// Rows that several recent commands of a kind have used are read in the first round of the next one.
//
// A wrong habit costs only a needless read: these rows come from their leaders and are watched, like all others. If that read fails, the
// command runs again without them.
import { BusyMap } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";

/** A row gains two points if a command uses it, and loses one if not. So it is usual after two uses, until three commands have done without. */
const POINTS = { gain: 2, usual: 3, most: 5 } as const;
const MAX_KINDS = 128;
/** Of the keys of one command's rows. So all habits take 5 MiB at most. */
const MAX_BYTES = 8 * 1024;

export class Habits {
  /** The points of the rows. The kind that was seen last comes last. */
  private readonly habits = new BusyMap<string, ReadonlyMap<ByteString, number>>();

  usualRows(kind: string): readonly ByteString[] {
    const usual: ByteString[] = [];
    for (const [row, points] of this.habits.get(kind) ?? []) if (points >= POINTS.usual) usual.push(row);
    return usual;
  }

  forget(kind: string): void {
    this.habits.delete(kind);
  }

  /** `used` has each element behind its header. So no element becomes usual without its header, which is watched in its place. */
  note(kind: string, used: Iterable<ByteString>): void {
    const { habits } = this;
    const before = habits.get(kind);
    const now = new Map<ByteString, number>();
    let bytes = kind.length;
    for (const row of used) {
      bytes += row.length;
      if (bytes > MAX_BYTES) break;
      now.set(row, Math.min((before?.get(row) ?? 0) + POINTS.gain, POINTS.most));
    }
    for (const [row, points] of before ?? []) if (points > 1 && !now.has(row)) now.set(row, points - 1);
    habits.delete(kind);
    if (now.size > 0) habits.set(kind, now);
    if (habits.size > MAX_KINDS) habits.delete(habits.keys().next().value as string);
  }
}

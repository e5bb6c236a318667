// The keys that the feed has named and that the target does not have yet. A key is listed once, however often it has changed.
//
// Each copy of a key costs its whole value. So a large key rests after a copy, for a time in proportion to its size. Example: a
// sorted set of 5 MB that changes all the time is copied every five seconds. Other keys pass it meanwhile.
import type { ByteString } from "../../../base/primitives/index";

const MAX_KEYS = 100_000;
const MAX_NAME_BYTES = 16 * 1024 * 1024;
/** One key causes at most this much traffic. */
const KEY_BYTES_A_MS = 1000;
/** A shorter rest would be over before the next round. */
const MIN_REST_MS = 25;

interface Change {
  readonly database: number;
  readonly name: ByteString;
  /** The id of the entry before the first one that the target lacks. */
  readonly after: string;
}

export class ChangedKeys {
  /** In the order of the feed. */
  private readonly changes = new Map<string, Change>();
  private readonly restsUntilMs = new Map<string, number>();
  private nameBytes = 0;

  get isFull(): boolean {
    return this.changes.size >= MAX_KEYS || this.nameBytes >= MAX_NAME_BYTES;
  }

  /** The id of the last entry up to which no listed key has changed. Undefined if no key is listed. */
  get oldest(): string | undefined {
    return this.changes.values().next().value?.after;
  }

  /** `after` is the id of the entry before the one that names the key. */
  add(database: number, name: ByteString, after: string): void {
    const id = idOf(database, name);
    if (this.changes.has(id)) return;
    this.changes.set(id, { database, name, after });
    this.nameBytes += name.length;
  }

  /** Removes the keys that do not rest at that time, and returns their names for each database. */
  takeDue(nowMs: number): Map<number, ByteString[]> {
    for (const [id, untilMs] of this.restsUntilMs) if (untilMs <= nowMs) this.restsUntilMs.delete(id);
    const due = new Map<number, ByteString[]>();
    for (const [id, { database, name }] of this.changes) {
      if (this.restsUntilMs.has(id)) continue;
      this.changes.delete(id);
      this.nameBytes -= name.length;
      if (!due.has(database)) due.set(database, []);
      due.get(database)!.push(name);
    }
    return due;
  }

  noteCopy(database: number, name: ByteString, bytes: number, nowMs: number): void {
    const restMs = bytes / KEY_BYTES_A_MS;
    if (restMs >= MIN_REST_MS) this.restsUntilMs.set(idOf(database, name), nowMs + restMs);
  }
}

function idOf(database: number, name: ByteString): string {
  return `${database} ${name}`;
}

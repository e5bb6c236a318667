// Finds the subscribed patterns that match a channel, without trying all of them.
//
// A pattern only matches channels that begin with its literal prefix, the part before the first special character. So
// patterns are grouped by that prefix, and the index knows which prefix lengths exist:
//
//   prefix        patterns               length
//   ""            *                      0
//   "news."       news.*  news.?rt       5
//   "user:"       user:[0-9]             5
//
// A message to `news.art` looks up two prefixes, one for each length: "" and "news.". It then tries the three patterns
// found there. `user:[0-9]` is never looked at. So the number of lookups depends on the number of lengths, not of
// patterns. Pure.
import type { ByteString } from "../../../base/primitives/index";
import { Glob } from "../../../base/primitives/index";

interface Entry<Subscriber> {
  readonly pattern: ByteString;
  readonly glob: Glob;
  readonly subscribers: Set<Subscriber>;
}

/** A message reaches its subscribers in one turn, and each pattern with several stars may search its whole channel. */
export const MAX_SEARCHED_BYTES = 16 * 1024 * 1024;
const SPECIAL = /[*?[\\]/;

function literalBeginning(pattern: ByteString): ByteString {
  const at = pattern.search(SPECIAL);
  return at < 0 ? pattern : pattern.slice(0, at);
}

export class PatternIndex<Subscriber> {
  private readonly entries = new Map<ByteString, Entry<Subscriber>>();
  private readonly byBeginning = new Map<ByteString, Map<ByteString, Entry<Subscriber>>>();
  /** The number of different prefixes of each length. */
  private readonly lengths = new Map<number, number>();

  /** The number of patterns that may read a whole channel. */
  searching = 0;

  /** The number of different patterns. */
  get size(): number {
    return this.entries.size;
  }

  get patterns(): IterableIterator<ByteString> {
    return this.entries.keys();
  }

  subscribersOf(pattern: ByteString): number {
    return this.entries.get(pattern)?.subscribers.size ?? 0;
  }

  add(pattern: ByteString, subscriber: Subscriber): void {
    let entry = this.entries.get(pattern);
    if (entry === undefined) {
      entry = { pattern, glob: new Glob(pattern), subscribers: new Set() };
      this.entries.set(pattern, entry);
      if (entry.glob.searches) this.searching++;
      const beginning = literalBeginning(pattern);
      let same = this.byBeginning.get(beginning);
      if (same === undefined) {
        same = new Map<ByteString, Entry<Subscriber>>();
        this.byBeginning.set(beginning, same);
        this.lengths.set(beginning.length, (this.lengths.get(beginning.length) ?? 0) + 1);
      }
      same.set(pattern, entry);
    }
    entry.subscribers.add(subscriber);
  }

  remove(pattern: ByteString, subscriber: Subscriber): void {
    const entry = this.entries.get(pattern);
    if (entry?.subscribers.delete(subscriber) !== true || entry.subscribers.size > 0) return;
    this.entries.delete(pattern);
    if (entry.glob.searches) this.searching--;
    const beginning = literalBeginning(pattern);
    const same = this.byBeginning.get(beginning);
    if (same === undefined) return;
    same.delete(pattern);
    if (same.size > 0) return;
    this.byBeginning.delete(beginning);
    const left = (this.lengths.get(beginning.length) ?? 0) - 1;
    if (left > 0) this.lengths.set(beginning.length, left);
    else this.lengths.delete(beginning.length);
  }

  /** Calls `found` for every matching pattern, with its subscribers. */
  match(
    channel: ByteString,
    found: (pattern: ByteString, subscribers: ReadonlySet<Subscriber>) => void,
  ): void {
    // PUBLISH refuses such a channel, but the event of a key cannot be refused.
    const maySearch = this.searching * channel.length <= MAX_SEARCHED_BYTES;
    for (const length of this.lengths.keys()) {
      if (length > channel.length) continue;
      const same = this.byBeginning.get(channel.slice(0, length));
      if (same === undefined) continue;
      for (const { pattern, glob, subscribers } of same.values()) {
        if ((maySearch || !glob.searches) && glob.matches(channel)) found(pattern, subscribers);
      }
    }
  }
}

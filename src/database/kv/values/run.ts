// A run is a few KiB of adjacent fields of a hash, or members of a set, in the order of their rows. It never changes, and it has
// two strings, whatever the number of its elements:
//
//   packed    03 "age" 02 "36"  04 "name" 03 "ada"        as in a packed collection (storage/engine/packed-strings.ts)
//   hashes    1c0e92f1          b7d3a5c4                  those in the keys of the rows, u32 each
//
// So a reply copies from `packed`, and two sets are compared by their hashes. runs.ts keeps runs in memory.
import type { ByteString } from "../../../base/primitives/index";
import {
  PackedCursor,
  contentInRow,
  getU32String,
  nameInRow,
  packString,
} from "../../../storage/engine/index";
import type { Page } from "../steps";

const HASH_BYTES = 4;

/** The rows of a collection that are found by name (storage/engine/named-rows.ts). */
export interface NamedRows {
  /** Begins the key of each row. The sub-key follows. */
  readonly prefix: ByteString;
  /** False for a set, whose runs have only names. */
  readonly hasContents: boolean;
}

export class Run {
  constructor(
    readonly packed: ByteString,
    readonly hashes: ByteString,
    readonly hasContents: boolean,
    /** The run has all elements from this sub-key on, up to `next`. */
    readonly lower: ByteString,
    /** Undefined behind the last run. */
    readonly next: ByteString | undefined,
  ) {}

  /** The rows [from, to) of a page. */
  static of(
    { prefix, hasContents }: NamedRows,
    { keys, values }: Page,
    [from, to]: readonly [number, number],
    lower: ByteString,
    next: ByteString | undefined,
  ): Run {
    const at = prefix.length;
    const packed: ByteString[] = [];
    const hashes: ByteString[] = [];
    for (let row = from; row < to; row++) {
      const key = keys[row]!;
      hashes.push(key.slice(at, at + HASH_BYTES));
      packed.push(packString(nameInRow(key, at, values[row]!)));
      if (hasContents) packed.push(packString(contentInRow(key, at, values[row]!)));
    }
    return new Run(packed.join(""), hashes.join(""), hasContents, lower, next);
  }

  get count(): number {
    return this.hashes.length / HASH_BYTES;
  }

  hashAt(rank: number): number {
    return getU32String(this.hashes, rank * HASH_BYTES);
  }

  /** The number of elements with a lower hash. */
  countBelow(hash: number): number {
    let low = 0;
    for (let high = this.count; low < high;) {
      const middle = (low + high) >> 1;
      if (this.hashAt(middle) < hash) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The sub-key of an element with a short name. */
  subKeyAt(rank: number): ByteString {
    const cursor = this.cursorBefore(rank);
    cursor.next();
    return this.hashes.slice(rank * HASH_BYTES, (rank + 1) * HASH_BYTES) + cursor.text;
  }

  /** A cursor whose next string is the name of the element with this rank. */
  private cursorBefore(rank: number): PackedCursor {
    const cursor = new PackedCursor(this.packed);
    cursor.skip(this.hasContents ? 2 * rank : rank);
    return cursor;
  }

  /** The part of the run from a sub-key on. Like `with`, this is only for short names. */
  from(subKey: ByteString): Run {
    if (subKey <= this.lower) return this;
    const { rank, start } = this.placeOf(subKey);
    const hashes = this.hashes.slice(rank * HASH_BYTES);
    return new Run(this.packed.slice(start), hashes, this.hasContents, subKey, this.next);
  }

  /** The run with another row under a sub-key. A content of null deletes the row. */
  with(subKey: ByteString, content: ByteString | null): Run {
    const { packed, hashes, hasContents } = this;
    const { rank, start, end } = this.placeOf(subKey);
    const name = packString(subKey.slice(HASH_BYTES));
    const text = content === null ? "" : hasContents ? name + packString(content) : name;
    const hash = content === null ? "" : subKey.slice(0, HASH_BYTES);
    const behind = hashes.slice((end > start ? rank + 1 : rank) * HASH_BYTES);
    // `join` makes one flat string. Pieces would keep the old run in memory.
    return new Run(
      [packed.slice(0, start), text, packed.slice(end)].join(""),
      [hashes.slice(0, rank * HASH_BYTES), hash, behind].join(""),
      hasContents,
      this.lower,
      this.next,
    );
  }

  /** Two runs with half of the elements each. */
  halves(): readonly [Run, Run] {
    const rank = this.count >> 1;
    const border = this.subKeyAt(rank);
    const packed = this.packed.slice(0, this.cursorBefore(rank).end);
    const first = new Run(
      packed,
      this.hashes.slice(0, rank * HASH_BYTES),
      this.hasContents,
      this.lower,
      border,
    );
    return [first, this.from(border)];
  }

  /** The element with this sub-key lies in the bytes [start, end). If there is none, it belongs there, and both are equal. */
  private placeOf(subKey: ByteString): { rank: number; start: number; end: number } {
    const hash = getU32String(subKey, 0);
    const name = subKey.slice(HASH_BYTES);
    let rank = this.countBelow(hash);
    const cursor = this.cursorBefore(rank);
    for (; rank < this.count && this.hashAt(rank) === hash; rank++) {
      cursor.next();
      const { at: start, text } = cursor;
      if (text > name) return { rank, start, end: start };
      if (this.hasContents) cursor.next();
      if (text === name) return { rank, start, end: cursor.end };
    }
    return { rank, start: cursor.end, end: cursor.end };
  }
}

/** A part of a collection that is not in memory as a run. It has to be scanned. */
export interface Gap {
  /** The sub-key at which it ends. Undefined at the end of the collection. */
  readonly next: ByteString | undefined;
}

export const WHOLE_GAP: Gap = { next: undefined };

// The collections of a group that have runs in memory.
//
// A collection is admitted when a read begins at the same place for the second time. So an export, or one HSCAN through a huge hash,
// pushes nothing out.
import { getU32, keyHashOfString, textOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { Space, elementPrefixLength, getU32String } from "../../../storage/engine/index";
import { Ghosts } from "../rows/ghosts";
import { AgingMap } from "./aging-map";
import { CollectionRuns } from "./collection-runs";
import type { NamedRows } from "./run";

/** Where the physical database and the hash of the user key lie in the key of an element. */
const DATABASE_AT = 1;
const KEY_HASH_AT = 7;
const GHOSTS = 4096;

/** A write finds its collection by these two numbers, without a string. So a new incarnation of a key replaces the old one. */
export class RunTable extends AgingMap<number, CollectionRuns> {
  private readonly ghosts = new Ghosts();

  find(prefix: ByteString): CollectionRuns | undefined {
    const collection = this.use(idOf(prefix));
    return collection?.prefix === prefix ? collection : undefined;
  }

  /** A read of a collection that `find` has not found begins at `from`. `sequence` is the newest batch. */
  admit(rows: NamedRows, from: ByteString, sequence: number): CollectionRuns | undefined {
    if (this.isFull) return undefined;
    this.ghosts.resize(GHOSTS);
    if (!this.ghosts.recalls(keyHashOfString(rows.prefix + from) | 0)) return undefined;
    const collection = new CollectionRuns(rows, sequence);
    this.set(idOf(rows.prefix), collection);
    return collection;
  }

  /** A batch changes the row whose key is [start, end) of `source`. */
  changed(source: Buffer, start: number, end: number, sequence: number): void {
    if (this.heldBytes === 0 || source[start] !== Space.element) return;
    const id = getU32(source, start + KEY_HASH_AT) ^ getU32(source, start + DATABASE_AT);
    const collection = this.peek(id);
    if (collection === undefined) return;
    const key = textOf(source, start, end);
    if (!key.startsWith(collection.prefix)) return;
    if (collection.isOnlyWritten) return this.delete(id);
    const { bytes } = collection;
    collection.mark(key, sequence);
    this.grown(collection.bytes - bytes, id);
  }

  /** A batch deletes the rows in [lower, upper). `isWithinOne`: they belong to one incarnation. */
  deleted(lower: ByteString, upper: ByteString, isWithinOne: boolean): void {
    if (this.heldBytes === 0 || lower.charCodeAt(0) !== Space.element) return;
    for (const id of isWithinOne ? [idOf(lower)] : this.keys()) {
      const collection = this.peek(id);
      if (collection !== undefined && overlaps(collection.prefix, lower, upper)) this.delete(id);
    }
  }
}

function idOf(key: ByteString): number {
  return getU32String(key, KEY_HASH_AT) ^ getU32String(key, DATABASE_AT);
}

/** Whether [lower, upper) may have rows of the incarnation to which `prefix` belongs. */
export function overlaps(prefix: ByteString, lower: ByteString, upper: ByteString): boolean {
  const incarnation = prefix.slice(0, elementPrefixLength(prefix));
  return upper > incarnation && (lower <= incarnation || lower.startsWith(incarnation));
}

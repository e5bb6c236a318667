// Leaves out the documents that a query must not see, although the index has them.

import { Glob, SLOT_COUNT, prefixEnd } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { IndexReader, SlotRange } from "../store/index-reader";
import { distinct, filtered, partsOf } from "./matches";
import type { Matches } from "./matches";

export interface Visibility {
  /** They are on their way to this shard, or have left it. */
  readonly hiddenSlots: readonly SlotRange[];
  /** The user may read only the keys that match one of these globs. undefined: all keys. */
  readonly readable: readonly ByteString[] | undefined;
}

/** Keys are texts, which SQLite sorts before every blob. */
const AFTER_ALL_KEYS = "iif(?2 = '', x'00', ?2)";

/** The start of the keys that a glob matches, if it matches all of them. */
function prefixOfGlob(glob: ByteString): ByteString | undefined {
  return /^([^*?[\\]*)\*$/.exec(glob)?.[1];
}

/** Whether the globs certainly match all keys that begin with one of the prefixes. */
export function coversPrefixes(globs: readonly ByteString[], prefixes: readonly ByteString[]): boolean {
  const starts = globs.flatMap((glob) => prefixOfGlob(glob) ?? []);
  return prefixes.every((prefix) => starts.some((start) => prefix.startsWith(start)));
}

/** Whether each key of the index has one of the prefixes. It takes one lookup for each of these. */
function coversAllKeys({ database }: IndexReader, prefixes: readonly ByteString[]): boolean {
  for (let from: ByteString | undefined = ""; from !== undefined;) {
    const [key] = database.rows("SELECT key FROM docs WHERE key >= ? ORDER BY key LIMIT 1", [
      from,
    ]) as ByteString[];
    if (key === undefined) return true;
    const prefix = prefixes.find((each) => key.startsWith(each));
    if (prefix === undefined) return false;
    from = prefixEnd(prefix);
  }
  return true;
}

export class VisibleDocuments {
  readonly areAll: boolean;
  private readonly readable: readonly ByteString[] | undefined;
  private readonly isHidden: Uint8Array | undefined;

  constructor(
    private readonly store: IndexReader,
    { hiddenSlots, readable }: Visibility,
    private readonly check: () => void,
  ) {
    const prefixes = readable?.flatMap((glob) => prefixOfGlob(glob) ?? []);
    this.readable = prefixes === undefined || coversAllKeys(store, prefixes) ? undefined : readable;
    this.isHidden = hiddenSlots.length === 0 ? undefined : new Uint8Array(SLOT_COUNT);
    for (const [from, to] of hiddenSlots) this.isHidden!.fill(1, from, to);
    this.areAll = this.readable === undefined && this.isHidden === undefined;
  }

  /** The documents whose keys begin like one of the globs, if these are fewer than `most`. */
  candidates(most: number): Float64Array | undefined {
    if (this.readable === undefined) return undefined;
    const starts = new Set(this.readable.map((glob) => /^[^*?[\\]*/.exec(glob)![0]));
    const ranges = [...starts].flatMap((start) => [start, prefixEnd(start) ?? "", most]);
    const ids = this.store.database.numbers(
      `SELECT id FROM docs WHERE key >= ?1 AND key < ${AFTER_ALL_KEYS} LIMIT ?3`,
      ranges,
    );
    return ids.length < most ? distinct(ids).ids : undefined;
  }

  among(matches: Matches): Matches {
    const { isHidden, store } = this;
    if (this.areAll) return matches;
    const slots = isHidden && store.columnOf("slot", matches.ids);
    const owned = slots === undefined ? matches : filtered(matches, (_, at) => isHidden![slots[at]!] === 0);
    const globs = this.readable?.map((pattern) => new Glob(pattern));
    if (globs === undefined) return owned;
    const isReadable = new Uint8Array(owned.ids.length);
    let at = 0;
    for (const ids of partsOf(owned.ids, this.check))
      for (const key of store.keysOf(ids)) isReadable[at++] = Number(globs.some((glob) => glob.matches(key)));
    return filtered(owned, (_, each) => isReadable[each] === 1);
  }
}

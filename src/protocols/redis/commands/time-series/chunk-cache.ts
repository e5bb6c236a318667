// Remembers the chunks of buckets that rules have computed, and what each adds to its bucket.
//
// A late sample changes one chunk, but its rule computes the whole bucket again. With this cache, only the changed chunk is decoded.
// An entry counts only for a row with the same bytes. So no write, rollback or change of leaders can make it wrong.
import { bytesOf, textOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { Bucket } from "./buckets";
import { chunkOfRow } from "./chunk";
import type { Chunk } from "./chunk";

/** Enough for a month of one sample a second. */
const MAX_BYTES = 16 * 1024 * 1024;
/** The memory of an entry beside its row. */
const ENTRY_BYTES = 1000;

interface Entry {
  readonly chunk: Chunk;
  bucket: Bucket | undefined;
}

export class ChunkCache {
  private readonly entries = new Map<ByteString, Entry>();
  /** Replaced entries count, too. */
  private bytes = 0;

  /** A faster `chunkOfRow`. */
  readonly chunkOf = (key: ByteString, value: ByteString): Chunk => {
    const chunk = this.entries.get(key)?.chunk;
    return chunk?.row!.value === value ? chunk : chunkOfRow(key, value);
  };

  /** Keeps a chunk that `chunkOf` has returned. The caller may store the bucket of its samples in the result. */
  keep(chunk: Chunk): Entry {
    const { key, value } = chunk.row!;
    const known = this.entries.get(key);
    if (known?.chunk === chunk) return known;
    const bytes = key.length + value.length + ENTRY_BYTES;
    if (this.bytes + bytes > MAX_BYTES) {
      this.entries.clear();
      this.bytes = 0;
    }
    this.bytes += bytes;
    const entry = { chunk: chunkOfRow(copyOf(key), copyOf(value)), bucket: undefined };
    this.entries.set(entry.chunk.row!.key, entry);
    return entry;
  }
}

/** A row may be a slice that keeps its whole page in memory. */
function copyOf(text: ByteString): ByteString {
  return textOf(bytesOf(text), 0, text.length);
}

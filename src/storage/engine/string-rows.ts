// The rows of a string that does not lie in its header. README.md, "Strings", has the format.
//
// A chunk may be short or absent. The missing bytes are zeros, so padding costs nothing. A small change leaves its chunk alone, and
// is added to the chunk's *patches*. Example: a string of 150,000 bytes after SETRANGE key 400000 "x":
//
//   header          length 400,001
//   chunks 0, 1     65,536 bytes each
//   chunk 2         18,928 bytes; the others are zeros
//   chunks 3–6      absent: all zeros
//   patches of 6    at 6,784: "x"
import { kernels } from "../addon/index";
import type { ByteString } from "../../base/primitives/index";
import { u32String } from "./keys";
import { ValueEncoding, corruptRow } from "./value-header";
import type { ValueHeader } from "./value-header";

/** **Never change this.** With another size, the strings that are already stored would become unreadable. */
export const CHUNK_BYTES = 64 * 1024;

const PATCH_HEAD_BYTES = 3;
const PATCH_MAX_BYTES = 256;

/** `prefix` begins the keys of all rows of the string. */
export function chunkKey(prefix: ByteString, number: number): ByteString {
  return prefix + u32String(number);
}

export function patchesKey(prefix: ByteString, number: number): ByteString {
  return prefix + u32String(number) + "\0";
}

/** The keys of all rows that a string in chunks may have. */
export function stringRowKeys(prefix: ByteString, { encoding, length }: ValueHeader): ByteString[] {
  const keys: ByteString[] = [];
  for (let number = 0; number * CHUNK_BYTES < length; number++) {
    keys.push(chunkKey(prefix, number));
    if (encoding === ValueEncoding.patched) keys.push(patchesKey(prefix, number));
  }
  return keys;
}

/** The size of the patches that change this many adjacent bytes. */
export function patchBytes(length: number): number {
  return length + PATCH_HEAD_BYTES * Math.ceil(length / PATCH_MAX_BYTES);
}

/** Encodes the patches that put `bytes` at `offset` of their chunk. Returns the position after them. */
export function putPatches(target: Uint8Array, at: number, offset: number, bytes: Uint8Array): number {
  for (let from = 0; from < bytes.length; from += PATCH_MAX_BYTES) {
    const length = Math.min(PATCH_MAX_BYTES, bytes.length - from);
    target[at++] = (offset + from) >>> 8;
    target[at++] = (offset + from) & 0xff;
    target[at++] = length - 1;
    for (let i = 0; i < length; i++) target[at++] = bytes[from + i]!;
  }
  return at;
}

export interface ChunkRows {
  /** Each is empty if its row is absent. */
  readonly chunk: Buffer;
  readonly patches: Buffer;
}

/** Copies the bytes [from, to) of a chunk to `target`. Throws BasaltError CORRUPT_ROW. */
export function copyPatched(
  { chunk, patches }: ChunkRows,
  from: number,
  to: number,
  target: Uint8Array,
  at: number,
): void {
  if (!kernels().readPatched(chunk, patches, from, to, target, at))
    throw corruptRow("a patch of a string is cut short");
}

// The longest common subsequence of two strings, and the ranges that Redis's LCS reports. Several subsequences may have
// the greatest length. The result is the one that Redis finds on its way back through its table of lengths.
//
// Cells next to each other in a row of that table differ by 0 or 1. So a row is kept as one bit for each cell, and the
// next row follows by additions of whole words (Crochemore, Iliopoulos, Pinzon and Reid, "A fast and practical
// bit-vector algorithm for the longest common subsequence problem", 2001). This takes a 32nd of the time and memory. A
// bit is clear where the cell is one more than the cell to its left. Example for a = "BCB" and b = "ABCB":
//
//             A B C B     bits
//     B       0 1 1 1     1 0 1 1
//     C       0 1 2 2     1 0 0 1
//     B       0 1 2 3     1 0 0 0     three clear bits: the length is 3
//
// The way back needs only these bits. Where two bytes differ, it goes up if the cell exceeds its left neighbour, and
// left otherwise.
import type { ByteString } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";

export interface CommonRange {
  readonly aStart: number;
  readonly bStart: number;
  readonly length: number;
}

export interface CommonSubsequence {
  readonly length: number;
  readonly text: ByteString;
  /** Ordered from the ends of the strings to their beginnings. */
  readonly ranges: readonly CommonRange[];
}

const TABLE_CELL_BYTES = 4;
/** Words of the table, or bytes of the strings, that are processed between two pauses. */
const WORDS_A_STEP = 256 * 1024;
const WORD_BITS = 32;
/**
 * Shorter rows are copied byte by byte. A call of `copy` takes longer, and a string of 40 MB has 40 million rows.
 */
const COPIED_BY_BYTE = 32;

/** Whether Redis refuses strings of these lengths, because its table would exceed `maxBytes` (proto-max-bulk-len). */
export function isTooLarge(aLength: number, bLength: number, maxBytes: number): boolean {
  return (aLength + 1) * (bLength + 1) * TABLE_CELL_BYTES > maxBytes;
}

/** Yields after about a millisecond of work. Without `withText`, only the length is found. */
export function* commonSubsequence(a: Buffer, b: Buffer, withText: boolean): Steps<CommonSubsequence> {
  if (a.length === 0 || b.length === 0) return { length: 0, text: "", ranges: [] };
  const masks = yield* masksOf(a, b);
  const words = Math.ceil(b.length / WORD_BITS);
  const rowBytes = Math.ceil(b.length / 8);
  const rows = withText ? Buffer.alloc(a.length * rowBytes) : undefined;
  // A clear bit means that the cell is one more than the cell to its left.
  const row = new Int32Array(words).fill(-1);
  const rowInBytes = Buffer.from(row.buffer);
  let work = 0;
  for (let i = 0; i < a.length; i++) {
    const mask = masks[a[i]!];
    if (mask !== undefined) advance(row, mask);
    if (rows !== undefined) keep(rowInBytes, rows, i * rowBytes, rowBytes);
    work += words + 1;
    if (work < WORDS_A_STEP) continue;
    work = 0;
    yield "pause";
  }
  if (rows !== undefined) return yield* walkBack(a, b, rows, rowBytes);
  let length = 0;
  for (let j = 0; j < b.length; j++) if ((row[j >> 5]! & (1 << (j & 31))) === 0) length++;
  return { length, text: "", ranges: [] };
}

/** For each byte that occurs in both strings, its positions in the second one, as bits. */
function* masksOf(a: Buffer, b: Buffer): Steps<(Int32Array | undefined)[]> {
  const isWanted = new Uint8Array(256);
  for (let i = 0; i < a.length; i++) {
    isWanted[a[i]!] = 1;
    if (i % WORDS_A_STEP === WORDS_A_STEP - 1) yield "pause";
  }
  const masks = new Array<Int32Array | undefined>(256).fill(undefined);
  const words = Math.ceil(b.length / WORD_BITS);
  for (let j = 0; j < b.length; j++) {
    const byte = b[j]!;
    if (isWanted[byte] === 1) {
      masks[byte] ??= new Int32Array(words);
      const mask = masks[byte];
      mask[j >> 5]! |= 1 << (j & 31);
    }
    if (j % WORDS_A_STEP === WORDS_A_STEP - 1) yield "pause";
  }
  return masks;
}

/** Computes the next row: row = (row + (row & mask)) | (row & ~mask), over all words. */
function advance(row: Int32Array, mask: Int32Array): void {
  let carry = 0;
  for (let word = 0; word < row.length; word++) {
    const bits = row[word]!;
    const matching = bits & mask[word]!;
    const sum = (bits >>> 0) + (matching >>> 0) + carry;
    carry = sum > 0xffff_ffff ? 1 : 0;
    row[word] = sum | (bits & ~matching);
  }
}

/** Copies a row into the table. */
function keep(row: Buffer, rows: Buffer, at: number, rowBytes: number): void {
  if (rowBytes > COPIED_BY_BYTE) row.copy(rows, at, 0, rowBytes);
  else for (let i = 0; i < rowBytes; i++) rows[at + i] = row[i]!;
}

function* walkBack(a: Buffer, b: Buffer, rows: Buffer, rowBytes: number): Steps<CommonSubsequence> {
  const matched: number[] = [];
  const ranges: CommonRange[] = [];
  let length = 0;
  let i = a.length;
  let j = b.length;
  for (let work = 1; i > 0 && j > 0; work++) {
    if (a[i - 1] === b[j - 1]) {
      matched.push(a[--i]!);
      j--;
      length++;
    } else {
      if (length > 0) ranges.push({ aStart: i, bStart: j, length });
      length = 0;
      const byte = rows[(i - 1) * rowBytes + ((j - 1) >> 3)]!;
      if ((byte & (1 << ((j - 1) & 7))) === 0) i--;
      else j--;
    }
    if (work % WORDS_A_STEP === 0) yield "pause";
  }
  if (length > 0) ranges.push({ aStart: i, bStart: j, length });
  return { length: matched.length, text: Buffer.from(matched.reverse()).toString("latin1"), ranges };
}

// The hashes that appear in stored data, so their results must never change:
//
// - the slot of a key, as in Redis Cluster: CRC16 with hash tags;
// - the 32-bit hash of a key: MurmurHash3 x86_32 by Austin Appleby (public domain) with Basalt's own seed;
// - the checksum of a log entry: CRC32C (Castagnoli).
//
// Test vectors are in test/unit/base/primitives/hashes.test.ts and test/vectors/formats.json. Slot and key hash exist twice,
// over bytes and over ByteStrings, because commands hold keys in both forms.
import type { ByteString } from "./bytes";

export const SLOT_COUNT = 16384;
/** "bslt" in ASCII. */
export const KEY_HASH_SEED = 0x62736c74;

const crc16Table = /* @__PURE__ */ makeCrc16Table();
const crc32cTable = /* @__PURE__ */ makeCrc32cTable();

function makeCrc16Table(): Uint16Array {
  const table = new Uint16Array(256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte << 8;
    for (let bit = 0; bit < 8; bit++) crc = crc & 0x8000 ? (crc << 1) ^ 0x1021 : crc << 1;
    table[byte] = crc;
  }
  return table;
}

/** 16 parts of 256 entries. Part n has the checksum of a byte that n zeros follow, so one step can take 16 bytes. */
function makeCrc32cTable(): Int32Array {
  const table = new Int32Array(16 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
    table[byte] = crc;
  }
  for (let at = 256; at < table.length; at++)
    table[at] = (table[at - 256]! >>> 8) ^ table[table[at - 256]! & 0xff]!;
  return table;
}

/** CRC-16/XMODEM, as Redis Cluster uses it. */
function crc16(source: Uint8Array, start: number, end: number): number {
  let crc = 0;
  for (let at = start; at < end; at++) {
    crc = ((crc << 8) & 0xffff) ^ crc16Table[(crc >>> 8) ^ source[at]!]!;
  }
  return crc;
}

/**
 * The Redis Cluster slot of the key [start, end). If the key has a hash tag, only the tag counts: `{user1}.name` and
 * `{user1}.age` have the same slot. An empty tag (`{}`) is ignored.
 */
export function slotOf(source: Uint8Array, start: number, end: number): number {
  let crc = 0;
  for (let at = start; at < end; at++) {
    const byte = source[at]!;
    if (byte === 0x7b) return slotWithBrace(source, start, end, at);
    crc = ((crc << 8) & 0xffff) ^ crc16Table[(crc >>> 8) ^ byte]!;
  }
  return crc & (SLOT_COUNT - 1);
}

function slotWithBrace(source: Uint8Array, start: number, end: number, open: number): number {
  for (let close = open + 1; close < end; close++) {
    if (source[close] !== 0x7d) continue;
    if (close === open + 1) break;
    return crc16(source, open + 1, close) & (SLOT_COUNT - 1);
  }
  return crc16(source, start, end) & (SLOT_COUNT - 1);
}

export function slotOfString(key: ByteString): number {
  let start = 0;
  let end = key.length;
  const open = key.indexOf("{");
  if (open >= 0) {
    const close = key.indexOf("}", open + 1);
    if (close > open + 1) {
      start = open + 1;
      end = close;
    }
  }
  let crc = 0;
  for (let at = start; at < end; at++) {
    crc = ((crc << 8) & 0xffff) ^ crc16Table[(crc >>> 8) ^ key.charCodeAt(at)]!;
  }
  return crc & (SLOT_COUNT - 1);
}

function mixBlock(hash: number, block: number): number {
  block = Math.imul(block, 0xcc9e2d51);
  block = (block << 15) | (block >>> 17);
  hash ^= Math.imul(block, 0x1b873593);
  hash = (hash << 13) | (hash >>> 19);
  return (Math.imul(hash, 5) + 0xe6546b64) | 0;
}

function finish(hash: number, tail: number, length: number): number {
  tail = Math.imul(tail, 0xcc9e2d51);
  tail = (tail << 15) | (tail >>> 17);
  hash ^= Math.imul(tail, 0x1b873593);
  hash ^= length;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

/** MurmurHash3_x86_32 of [start, end). */
export function murmur3(source: Uint8Array, start: number, end: number, seed: number): number {
  let hash = seed | 0;
  let at = start;
  for (; at + 4 <= end; at += 4) {
    const block = source[at]! | (source[at + 1]! << 8) | (source[at + 2]! << 16) | (source[at + 3]! << 24);
    hash = mixBlock(hash, block);
  }
  let tail = 0;
  for (let last = end - 1; last >= at; last--) tail = (tail << 8) | source[last]!;
  return finish(hash, tail, end - start);
}

/** The hash that precedes a user key, hash field or set member in stored keys. */
export function keyHash(source: Uint8Array, start: number, end: number): number {
  return murmur3(source, start, end, KEY_HASH_SEED);
}

export function keyHashOfString(key: ByteString): number {
  const length = key.length;
  let hash: number = KEY_HASH_SEED;
  let at = 0;
  for (; at + 4 <= length; at += 4) {
    const block =
      key.charCodeAt(at) |
      (key.charCodeAt(at + 1) << 8) |
      (key.charCodeAt(at + 2) << 16) |
      (key.charCodeAt(at + 3) << 24);
    hash = mixBlock(hash, block);
  }
  let tail = 0;
  for (let last = length - 1; last >= at; last--) tail = (tail << 8) | key.charCodeAt(last);
  return finish(hash, tail, length);
}

/** The CRC32C register after the four bytes of `word` and `zeros` zero bytes. */
function crcOfWord(table: Int32Array, word: number, zeros: number): number {
  const part = zeros * 256;
  return (
    table[part + 768 + (word & 0xff)]! ^
    table[part + 512 + ((word >>> 8) & 0xff)]! ^
    table[part + 256 + ((word >>> 16) & 0xff)]! ^
    table[part + (word >>> 24)]!
  );
}

/** CRC32C of [start, end). To continue an earlier checksum, pass it as `crc`. */
export function crc32c(source: Uint8Array, start = 0, end = source.length, crc = 0): number {
  const table = crc32cTable;
  crc = ~crc;
  let at = start;
  // For a few bytes, the view would cost more than it saves.
  if (end - start >= 256) {
    const words = new DataView(source.buffer, source.byteOffset, source.length);
    for (; at + 16 <= end; at += 16) {
      crc =
        crcOfWord(table, words.getInt32(at + 4, true), 8) ^
        crcOfWord(table, words.getInt32(at + 8, true), 4) ^
        crcOfWord(table, words.getInt32(at + 12, true), 0) ^
        crcOfWord(table, words.getInt32(at, true) ^ crc, 12);
    }
  }
  for (; at + 4 <= end; at += 4) {
    const word = source[at]! | (source[at + 1]! << 8) | (source[at + 2]! << 16) | (source[at + 3]! << 24);
    crc = crcOfWord(table, word ^ crc, 0);
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ table[(crc ^ source[at]!) & 0xff]!;
  return ~crc >>> 0;
}

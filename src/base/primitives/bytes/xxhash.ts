// xxHash by Yann Collet, the 32-bit variant. Its results place shards on the ring, so they must never change. Test vectors
// are in test/unit/base/primitives/xxhash.test.ts.

const PRIME_1 = 0x9e3779b1;
const PRIME_2 = 0x85ebca77;
const PRIME_3 = 0xc2b2ae3d;
const PRIME_4 = 0x27d4eb2f;
const PRIME_5 = 0x165667b1;
const STRIPE_BYTES = 16;

export function xxhash32(source: Uint8Array, seed: number): number {
  const end = source.length;
  let at = 0;
  let hash: number;
  if (end >= STRIPE_BYTES) {
    let one = (seed + PRIME_1 + PRIME_2) | 0;
    let two = (seed + PRIME_2) | 0;
    let three = seed | 0;
    let four = (seed - PRIME_1) | 0;
    for (; at + STRIPE_BYTES <= end; at += STRIPE_BYTES) {
      one = round(one, word(source, at));
      two = round(two, word(source, at + 4));
      three = round(three, word(source, at + 8));
      four = round(four, word(source, at + 12));
    }
    hash = rotated(one, 1) + rotated(two, 7) + rotated(three, 12) + rotated(four, 18);
  } else {
    hash = seed + PRIME_5;
  }
  hash = (hash + end) | 0;
  for (; at + 4 <= end; at += 4) {
    hash = Math.imul(rotated(hash + Math.imul(word(source, at), PRIME_3), 17), PRIME_4);
  }
  for (; at < end; at++) {
    hash = Math.imul(rotated(hash + Math.imul(source[at]!, PRIME_5), 11), PRIME_1);
  }
  hash = Math.imul(hash ^ (hash >>> 15), PRIME_2);
  hash = Math.imul(hash ^ (hash >>> 13), PRIME_3);
  return (hash ^ (hash >>> 16)) >>> 0;
}

function round(sum: number, input: number): number {
  return Math.imul(rotated(sum + Math.imul(input, PRIME_2), 13), PRIME_1);
}

function rotated(value: number, bits: number): number {
  return (value << bits) | (value >>> (32 - bits));
}

/** Four bytes as a little-endian integer. */
function word(source: Uint8Array, at: number): number {
  return source[at]! | (source[at + 1]! << 8) | (source[at + 2]! << 16) | (source[at + 3]! << 24);
}

// Derives any number of independent 32-bit hashes from an item. They decide which bits and counters it has, so they are part of the format.
//
//   hash(n) = mix(mix(a + n × 0x9e3779b9) xor b)        a: MurmurHash3 and b: xxHash32 of the item, both with the seed 0
import { murmur3, xxhash32 } from "../../../../base/primitives/index";

export class ItemHash {
  private readonly a: number;
  private readonly b: number;

  constructor(item: Uint8Array) {
    this.a = murmur3(item, 0, item.length, 0);
    this.b = xxhash32(item, 0);
  }

  at(n: number): number {
    return mix(mix(this.a + Math.imul(n, 0x9e3779b9)) ^ this.b);
  }

  /** Hash n, scaled to a whole number below `bound`. */
  below(n: number, bound: number): number {
    return Math.floor((this.at(n) / 2 ** 32) * bound);
  }
}

/** The last step of MurmurHash3: every bit of the result depends on every bit of the input. */
export function mix(word: number): number {
  word = Math.imul(word ^ (word >>> 16), 0x85ebca6b);
  word = Math.imul(word ^ (word >>> 13), 0xc2b2ae35);
  return (word ^ (word >>> 16)) >>> 0;
}

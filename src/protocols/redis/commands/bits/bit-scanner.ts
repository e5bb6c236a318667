// Counts and finds bits in a part of a string. Bit 0 is the highest bit of the first byte. The range [from, to) is not empty, and
// leaves out at most seven bits at each end of the part.
import { kernels } from "../../../../storage/addon/index";

export function countBits(part: Buffer, from: number, to: number): number {
  let outside = ((part[0]! >> (8 - from)) << 8) | (part[part.length - 1]! & (0xff >> (to % 8 || 8)));
  let count = kernels().countBits(part, 0, part.length);
  for (; outside !== 0; outside &= outside - 1) count--;
  return count;
}

/** The first bit with the value `bit`, or -1 if there is none. */
export function findBit(part: Buffer, bit: 0 | 1, from: number, to: number): number {
  const other = bit === 1 ? 0 : 0xff;
  let at = 0;
  let sought = (part[0]! ^ other) & (0xff >> from);
  if (sought === 0) {
    at = kernels().findOtherByte(part, 1, part.length, other);
    if (at === part.length) return -1;
    sought = part[at]! ^ other;
  }
  const found = at * 8 + Math.clz32(sought) - 24;
  return found < to ? found : -1;
}

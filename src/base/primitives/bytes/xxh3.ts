// XXH3 by Yann Collet, with 64 bits, the default secret and no seed. DIGEST shows its results.
//
// Inputs of up to 240 bytes have formulas of their own. Longer ones are added to eight accumulators, in stripes of 64 bytes.

const SECRET = Buffer.from(
  "b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671fcb79e64eccc0e578825ad07dccff7221" +
    "b8084674f743248ee03590e6813a264c3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8" +
    "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364eac5ac8334d3ebc3c581a0fffa1363eb" +
    "170ddd51b7f0da49d316552629d4689e2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e",
  "hex",
);
const SECRET_VIEW = viewOf(SECRET);
const PRIME_32 = 0x9e3779b1;
const PRIME_1 = 0x9e3779b185ebca87n;
const PRIME_2 = 0xc2b2ae3d27d4eb4fn;
const PRIME_3 = 0x165667b19e3779f9n;
const FIRST_SUMS = [
  0xc2b2ae3dn,
  PRIME_1,
  PRIME_2,
  PRIME_3,
  0x85ebca77c2b2ae63n,
  0x85ebca77n,
  0x27d4eb2f165667c5n,
  BigInt(PRIME_32),
];
const SHORT_MAX_BYTES = 240;
const STRIPE_BYTES = 64;
const BLOCK_STRIPES = 16;
const U32_RANGE = 2 ** 32;

/** Hashes an input that comes in parts. Its length must be known beforehand. */
export class Xxh3 {
  /** The low and the high half of each accumulator. Carries wait until the end of a block. */
  private readonly sums: number[] = [];
  private readonly wholeStripes: number;
  private stripes = 0;
  /** The last stripe that was added, and from `keptAt` on the bytes after it. */
  private kept: Buffer = Buffer.alloc(0);
  private keptAt = 0;

  constructor(private readonly length: number) {
    this.wholeStripes = length <= SHORT_MAX_BYTES ? 0 : Math.floor((length - 1) / STRIPE_BYTES);
    if (this.wholeStripes > 0)
      for (const sum of FIRST_SUMS) this.sums.push(Number(sum & 0xffffffffn), Number(sum >> 32n));
  }

  add(part: Uint8Array): void {
    const bytes = Buffer.concat([this.kept, part]);
    const view = viewOf(bytes);
    let at = this.keptAt;
    for (; this.stripes < this.wholeStripes && at + STRIPE_BYTES <= bytes.length; at += STRIPE_BYTES) {
      this.addStripe(view, at, 8 * (this.stripes++ % BLOCK_STRIPES));
      if (this.stripes % BLOCK_STRIPES === 0) this.scramble();
    }
    this.keptAt = Math.min(at, STRIPE_BYTES);
    this.kept = bytes.subarray(at - this.keptAt);
  }

  /** 16 hexadecimal digits. Call it once, after the last part. */
  finish(): string {
    const { kept, length } = this;
    const hash = length <= 16 ? ofTiny(kept) : length <= SHORT_MAX_BYTES ? ofShort(kept) : this.merged();
    return hash.toString(16).padStart(16, "0");
  }

  private addStripe(input: DataView, at: number, secretAt: number): void {
    const { sums } = this;
    for (let half = 0; half < 16; half += 2) {
      const low = input.getUint32(at + 4 * half, true);
      const high = input.getUint32(at + 4 * half + 4, true);
      const one = (low ^ SECRET_VIEW.getUint32(secretAt + 4 * half, true)) >>> 0;
      const other = (high ^ SECRET_VIEW.getUint32(secretAt + 4 * half + 4, true)) >>> 0;
      sums[half ^ 2]! += low;
      sums[(half ^ 2) + 1]! += high;
      sums[half]! += Math.imul(one, other) >>> 0;
      sums[half + 1]! += highOfProduct(one, other);
    }
  }

  private scramble(): void {
    const { sums } = this;
    for (let half = 0; half < 16; half += 2) {
      const secretAt = SECRET.length - STRIPE_BYTES + 4 * half;
      const high = (sums[half + 1]! + Math.floor(sums[half]! / U32_RANGE)) >>> 0;
      const low = (sums[half]! ^ (high >>> 15) ^ SECRET_VIEW.getUint32(secretAt, true)) >>> 0;
      const mixedHigh = high ^ SECRET_VIEW.getUint32(secretAt + 4, true);
      sums[half] = Math.imul(low, PRIME_32) >>> 0;
      sums[half + 1] = (highOfProduct(low, PRIME_32) + Math.imul(mixedHigh, PRIME_32)) >>> 0;
    }
  }

  private merged(): bigint {
    const { kept, sums } = this;
    this.addStripe(viewOf(kept), kept.length - STRIPE_BYTES, SECRET.length - STRIPE_BYTES - 7);
    const lane = (at: number): bigint =>
      u64(BigInt(sums[2 * at]!) + (BigInt(sums[2 * at + 1]!) << 32n)) ^ secret(11 + 8 * at);
    let hash = BigInt(this.length) * PRIME_1;
    for (let at = 0; at < 8; at += 2) hash += folded(lane(at), lane(at + 1));
    return avalanche(hash);
  }
}

/** Up to 16 bytes. */
function ofTiny(input: Buffer): bigint {
  const { length } = input;
  if (length > 8) {
    const low = input.readBigUInt64LE(0) ^ secret(24) ^ secret(32);
    const high = input.readBigUInt64LE(length - 8) ^ secret(40) ^ secret(48);
    const swapped = input.readBigUInt64BE(0) ^ SECRET.readBigUInt64BE(24) ^ SECRET.readBigUInt64BE(32);
    return avalanche(BigInt(length) + swapped + high + folded(low, high));
  }
  if (length > 3) {
    const word = BigInt(input.readUInt32LE(length - 4)) + (BigInt(input.readUInt32LE(0)) << 32n);
    let hash = word ^ secret(8) ^ secret(16);
    hash = u64((hash ^ rotated(hash, 49n) ^ rotated(hash, 24n)) * 0x9fb21c651e98df25n);
    hash = u64((hash ^ ((hash >> 35n) + BigInt(length))) * 0x9fb21c651e98df25n);
    return hash ^ (hash >> 28n);
  }
  let hash = secret(56) ^ secret(64);
  if (length > 0) {
    const word = input[length - 1]! | (length << 8) | (input[0]! << 16) | (input[length >> 1]! << 24);
    hash = BigInt((word ^ SECRET.readUInt32LE(0) ^ SECRET.readUInt32LE(4)) >>> 0);
  }
  hash = u64((hash ^ (hash >> 33n)) * PRIME_2);
  hash = u64((hash ^ (hash >> 29n)) * PRIME_3);
  return hash ^ (hash >> 32n);
}

/** 17 to 240 bytes. */
function ofShort(input: Buffer): bigint {
  const { length } = input;
  const mixed = (at: number, secretAt: number): bigint =>
    folded(
      input.readBigUInt64LE(at) ^ secret(secretAt),
      input.readBigUInt64LE(at + 8) ^ secret(secretAt + 8),
    );
  let hash = BigInt(length) * PRIME_1;
  if (length <= 128) {
    for (let at = 0; 2 * at < length; at += 16)
      hash += mixed(at, 2 * at) + mixed(length - 16 - at, 2 * at + 16);
    return avalanche(hash);
  }
  for (let at = 0; at < 128; at += 16) hash += mixed(at, at);
  hash = avalanche(hash);
  for (let at = 128; at + 16 <= length; at += 16) hash += mixed(at, at - 128 + 3);
  return avalanche(hash + mixed(length - 16, 119));
}

/** The upper 32 bits of a product. The double is off by 2^11 at most, which the rounding removes. */
function highOfProduct(one: number, other: number): number {
  return Math.floor((one * other - (Math.imul(one, other) >>> 0)) / U32_RANGE + 0.5);
}

function avalanche(sum: bigint): bigint {
  const hash = u64((u64(sum) ^ (u64(sum) >> 37n)) * 0x165667919e3779f9n);
  return hash ^ (hash >> 32n);
}

function folded(one: bigint, other: bigint): bigint {
  const product = one * other;
  return u64(product) ^ (product >> 64n);
}

function rotated(value: bigint, bits: bigint): bigint {
  return u64(value << bits) | (value >> (64n - bits));
}

function secret(at: number): bigint {
  return SECRET.readBigUInt64LE(at);
}

function u64(value: bigint): bigint {
  return BigInt.asUintN(64, value);
}

function viewOf(bytes: Buffer): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

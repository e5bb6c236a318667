// Compares the counting, finding and changing of bits with simple models that work on strings of 0 and 1.
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import { fitted, readField, writeField } from "../../../../../../src/protocols/redis/commands/bits/bit-field";
import type { Overflow } from "../../../../../../src/protocols/redis/commands/bits/bit-field";
import { countBits, findBit } from "../../../../../../src/protocols/redis/commands/bits/bit-scanner";

const seed = Number(process.env["BASALT_TEST_SEED"] ?? Date.now() % 1_000_000);
process.stdout.write(`bits: seed ${seed} (BASALT_TEST_SEED)\n`);

function bitsOf(bytes: Buffer): string {
  return [...bytes].map((byte) => byte.toString(2).padStart(8, "0")).join("");
}

/** Random bytes that consist mostly of long runs, so that a search has some distance to cover. */
function someBytes(random: SeededRandom): Buffer {
  const parts = Array.from({ length: random.between(1, 4) }, () =>
    random.chance(0.3)
      ? random.bytes(random.below(10))
      : Buffer.alloc(random.below(700), random.pick([0, 0xff, 0x10])),
  );
  return Buffer.concat(parts);
}

test("bits are counted and found correctly in any range", () => {
  const random = new SeededRandom(seed);
  for (let round = 0; round < 2000; round++) {
    const bytes = Buffer.concat([someBytes(random), random.bytes(1)]);
    const bits = bitsOf(bytes);
    const from = random.below(8);
    const to = Math.max(from + 1, bits.length - random.below(8));
    const wanted = bits.slice(from, to);
    expect(countBits(bytes, from, to)).toBe(wanted.replaceAll("0", "").length);
    for (const bit of [0, 1] as const) {
      const at = wanted.indexOf(String(bit));
      expect(findBit(bytes, bit, from, to)).toBe(at < 0 ? -1 : from + at);
    }
  }
});

test("integers of any width are read and written at any offset", () => {
  const random = new SeededRandom(seed + 2);
  for (let round = 0; round < 5000; round++) {
    const bytes = random.bytes(20);
    const before = bitsOf(bytes);
    const isSigned = random.chance(0.5);
    const bits = random.between(1, isSigned ? 64 : 63);
    const offset = random.below(160 - bits + 1);
    const access = {
      get: (at: number) => bytes[at]!,
      set: (at: number, byte: number) => {
        bytes[at] = byte;
      },
    };
    const raw = BigInt(`0b${before.slice(offset, offset + bits)}`);
    const value = isSigned ? BigInt.asIntN(bits, raw) : raw;
    expect(BigInt(readField(access, { isSigned, bits }, offset))).toBe(value);

    const next = BigInt(`0b${bitsOf(random.bytes(8)).slice(0, bits)}`);
    const written = isSigned ? BigInt.asIntN(bits, next) : next;
    const argument = bits <= 32 ? Number(written) : written;
    writeField(access, { isSigned, bits }, offset, argument);
    const after =
      before.slice(0, offset) + next.toString(2).padStart(bits, "0") + before.slice(offset + bits);
    expect(bitsOf(bytes)).toBe(after);
  }
});

test("an integer that overflows wraps around, stops at its limit, or is refused", () => {
  const random = new SeededRandom(seed + 3);
  for (let round = 0; round < 5000; round++) {
    const isSigned = random.chance(0.5);
    const bits = random.between(1, isSigned ? 64 : 63);
    const [min, max] = isSigned
      ? [-(2n ** BigInt(bits - 1)), 2n ** BigInt(bits - 1) - 1n]
      : [0n, 2n ** BigInt(bits) - 1n];
    const any = BigInt.asIntN(64, BigInt(`0x${random.bytes(8).toString("hex")}`));
    const value = isSigned ? BigInt.asIntN(bits, any) : BigInt.asUintN(bits, any);
    const increment = random.chance(0.5) ? BigInt(random.below(1000) - 500) : BigInt.asIntN(64, any * 7n);
    const sum = value + increment;
    const asArgument = (big: bigint): number | bigint =>
      Number.isSafeInteger(Number(big)) ? Number(big) : big;
    const outcome = (overflow: Overflow): bigint | undefined => {
      const result = fitted({ isSigned, bits }, asArgument(value), asArgument(increment), overflow);
      return result === undefined ? undefined : BigInt(result);
    };
    const fits = sum >= min && sum <= max;
    expect(outcome("wrap")).toBe(isSigned ? BigInt.asIntN(bits, sum) : BigInt.asUintN(bits, sum));
    expect(outcome("saturate")).toBe(fits ? sum : sum > max ? max : min);
    expect(outcome("fail")).toBe(fits ? sum : undefined);
  }
  // An unsigned field treats a negative number as a very large one.
  expect(fitted({ isSigned: false, bits: 8 }, -1, 0, "saturate")).toBe(255n);
  expect(fitted({ isSigned: false, bits: 8 }, -1, 0, "wrap")).toBe(255n);
});

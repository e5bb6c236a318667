// Tests the strings of packed collections: golden vectors, round trips, and refusal of damaged rows.
import fc from "fast-check";
import { bytesOf } from "../../../../src/base/primitives/index";
import {
  PackedCursor,
  packString,
  packStrings,
  unpackStrings,
} from "../../../../src/storage/engine/packed-strings";

const hex = (text: string): string => bytesOf(text).toString("hex");

test("packed strings have the frozen format", () => {
  expect(hex(packStrings(["name", "ada", "age", "36"]))).toBe("046e616d65036164610361676502" + "3336");
  expect(hex(packStrings(["", "\xff"]))).toBe("0001ff");
  expect(hex(packString("a".repeat(300)).slice(0, 3))).toBe("ac0261");
  expect(hex(packString("a".repeat(20_000)).slice(0, 4))).toBe("a09c0161");
});

test("strings of every length survive packing", async () => {
  const lengths = fc.oneof(fc.nat(200), fc.constantFrom(127, 128, 16_383, 16_384, 70_000));
  const texts = fc.array(
    fc.tuple(lengths, fc.nat(255)).map(([length, byte]) => String.fromCharCode(byte).repeat(length)),
  );
  await fc.assert(fc.property(texts, (all) => expect(unpackStrings(packStrings(all))).toEqual(all)));
});

test("a cursor gives the places between strings, for insertions and removals", () => {
  const cursor = new PackedCursor(packStrings(["a", "bc", "d"]));
  cursor.next();
  cursor.next();
  expect([cursor.is("bc"), cursor.is("b"), cursor.is("bcd"), cursor.text]).toEqual([
    true,
    false,
    false,
    "bc",
  ]);
  const { packed, at, end } = cursor;
  expect(unpackStrings(packed.slice(0, at) + packString("x") + packed.slice(end))).toEqual(["a", "x", "d"]);
});

test("a damaged row is refused, not misread", () => {
  for (const damaged of ["\x05abc", "\x80", "\x01a\x02b", "\xff\xff"]) {
    expect(() => unpackStrings(damaged)).toThrow("cannot be decoded");
  }
});

// The quick paths for common values give the results of the general ones.
import fc from "fast-check";
import { checkedItem } from "../../../../src/protocols/dynamodb/requests/items";
import { itemSize } from "../../../../src/protocols/dynamodb/store/values/attribute-values";
import { itemJson } from "../../../../src/protocols/dynamodb/store/values/item-json";
import {
  canonicalNumber,
  numberSize,
  sortableNumber,
} from "../../../../src/protocols/dynamodb/store/values/numbers";

const RUNS = { seed: 1, numRuns: 500 };
/** Any code point but a surrogate. The unit "binary" has the same ones, but first builds a map of all of them. */
const codePoint = fc
  .integer({ min: 0, max: 0x10ffff - 0x800 })
  .map((number) => String.fromCodePoint(number < 0xd800 ? number : number + 0x800));
const text = fc.oneof(
  fc.string(),
  fc.string({ unit: codePoint, maxLength: 40 }),
  fc.constantFrom("__proto__", "\ud800", "a\n", "\x7f", "7"),
);
const number = fc.stringMatching(/^-?[0-9]{1,19}(\.[0-9]{1,19})?$/);
const binary = fc.uint8Array().map((bytes) => Buffer.from(bytes).toString("base64"));
const setOf = (member: fc.Arbitrary<string>) => fc.uniqueArray(member, { minLength: 1, maxLength: 3 });
const { item } = fc.letrec<{ item: Record<string, unknown>; value: unknown }>((tie) => ({
  item: fc.dictionary(
    text.filter((name) => name !== ""),
    tie("value"),
    { maxKeys: 4 },
  ),
  value: fc.oneof(
    { maxDepth: 3 },
    fc.record({ S: text }),
    fc.record({ N: number }),
    fc.record({ B: binary }),
    fc.record({ BOOL: fc.boolean() }),
    fc.constant({ NULL: true }),
    fc.record({ SS: setOf(text) }),
    fc.record({ NS: setOf(number.map(canonicalNumber)) }),
    fc.record({ BS: setOf(binary) }),
    fc.record({ L: fc.array(tie("value"), { maxLength: 3 }) }),
    fc.record({ M: tie("item") }),
  ),
}));

test("an item has the JSON that JSON.stringify writes", async () => {
  const agrees = fc.property(
    item.map((each) => checkedItem(each)),
    (checked) => {
      expect(itemJson("", checked)).toBe(Buffer.from(JSON.stringify(checked)).toString("latin1"));
    },
  );
  await fc.assert(agrees, RUNS);
});

test("so has an item that just fits the buffer, or just does not", () => {
  for (let bytes = 65_500; bytes < 65_540; bytes++) {
    const large = { a: { S: "x".repeat(bytes) }, b: { L: [{ N: "1" }] } };
    expect(itemJson("!", large) === `!${JSON.stringify(large)}`).toBe(true);
  }
});

test("names and strings count the bytes of their UTF-8", async () => {
  const agrees = fc.property(text, (S) => {
    expect(itemSize({ [S]: { S } })).toBe(2 * Buffer.byteLength(S));
  });
  await fc.assert(agrees, RUNS);
});

test("a number has the same text, size and key with an exponent", async () => {
  const agrees = fc.property(number, (plain) => {
    for (const each of [canonicalNumber, numberSize, sortableNumber])
      expect(each(plain)).toBe(each(`${plain}e0`));
  });
  await fc.assert(agrees, RUNS);
});

// Tests the layout of keys: golden vectors, round trips, and equal results for bytes and strings.
import fc from "fast-check";
import { bytesOf, prefixEnd } from "../../../../src/base/primitives/index";
import {
  MAX_KEY_BYTES,
  TombstoneKind,
  collectionTombstoneKey,
  databaseOfKey,
  databaseRange,
  databaseTombstoneKey,
  elementPrefix,
  elementPrefixLength,
  getU32String,
  hashedSubKey,
  headerKey,
  headerKeyOfElement,
  parseElementKey,
  putHeaderKey,
  u16String,
  u32String,
  userKeyOfHeader,
} from "../../../../src/storage/engine/keys";
import { MetaField, Space, metaKey } from "../../../../src/storage/engine/row-kinds";
import { versionBytes } from "../../../../src/storage/engine/value-header";
import { readVectors, textOf } from "../../vectors";

const vectors = readVectors();
const byteString = fc.uint8Array({ maxLength: 80 }).map((bytes) => Buffer.from(bytes).toString("latin1"));
const database = fc.oneof(
  fc.constantFrom(0, 1, 15, 16, 0xffff_fffe, 0xffff_ffff),
  fc.integer({ min: 0, max: 0xffff_ffff }),
);

describe("golden vectors", () => {
  test("header keys have the frozen format", () => {
    for (const { db, userKey, key } of vectors.headerKeys)
      expect(headerKey(db, textOf(userKey))).toBe(textOf(key));
  });

  test("element keys have the frozen format", () => {
    for (const { db, userKey, versionMs, versionCounter, key } of vectors.elementPrefixes) {
      expect(elementPrefix(db, textOf(userKey), versionBytes(versionMs, versionCounter))).toBe(textOf(key));
    }
    for (const { member, subKey } of vectors.subKeys)
      expect(hashedSubKey(textOf(member))).toBe(textOf(subKey));
  });

  test("meta keys have the frozen format", () => {
    expect(vectors.metaKeys.map(({ field }) => field)).toEqual(Object.values(MetaField));
    for (const { field, key } of vectors.metaKeys) expect(metaKey(field)).toBe(textOf(key));
  });

  test("tombstone keys have the frozen format", () => {
    for (const { kind, db, userKey, versionMs, versionCounter, key } of vectors.tombstones) {
      const made =
        kind === TombstoneKind.collection
          ? collectionTombstoneKey(
              elementPrefix(db, textOf(userKey), versionBytes(versionMs, versionCounter)),
            )
          : kind === TombstoneKind.database
            ? databaseTombstoneKey(db)
            : `\x40${String.fromCharCode(TombstoneKind.key)}${headerKey(db, textOf(userKey)).slice(1)}`;
      expect(made).toBe(textOf(key));
    }
  });
});

test("a header key is the same when it is written as bytes, and yields its database and user key again", async () => {
  await fc.assert(
    fc.property(database, byteString, (db, userKey) => {
      const key = headerKey(db, userKey);
      const source = bytesOf(`?${userKey}?`);
      const target = Buffer.alloc(key.length + 4);
      const end = putHeaderKey(target, 2, db, source, 1, source.length - 1);
      expect(target.toString("latin1", 2, end)).toBe(key);
      expect([databaseOfKey(key), userKeyOfHeader(key)]).toEqual([db, userKey]);
    }),
  );
});

test("an element key yields its parts again and leads to its header", async () => {
  await fc.assert(
    fc.property(
      database,
      byteString,
      fc.nat(2 ** 31 - 1),
      fc.nat(0xffff),
      byteString,
      (db, userKey, ms, counter, subKey) => {
        const version = versionBytes(ms, counter);
        const prefix = elementPrefix(db, userKey, version);
        expect(parseElementKey(prefix + subKey)).toEqual({ db, userKey, version, subKey });
        expect(elementPrefixLength(prefix + subKey)).toBe(prefix.length);
        expect(headerKeyOfElement(prefix + subKey)).toBe(headerKey(db, userKey));
        // A key that is shorter than the prefix or lies in another key space is no element key.
        expect(parseElementKey(prefix.slice(0, -1))).toBe(undefined);
        expect(elementPrefixLength(prefix.slice(0, -1))).toBe(0);
        expect(parseElementKey(headerKey(db, userKey))).toBe(undefined);
        expect(elementPrefixLength(headerKey(db, userKey))).toBe(0);
      },
    ),
  );
});

test("the elements of one key never lie in the range of another key", async () => {
  await fc.assert(
    fc.property(byteString, byteString, byteString, (left, right, subKey) => {
      fc.pre(left !== right);
      const version = versionBytes(1, 1);
      const prefix = elementPrefix(0, left, version);
      const other = elementPrefix(0, right, version) + subKey;
      expect(other >= prefix && other < prefixEnd(prefix)!).toBe(false);
    }),
  );
});

test("the range of a database holds exactly its own rows", async () => {
  await fc.assert(
    fc.property(database, database, byteString, (db, other, userKey) => {
      for (const space of [Space.header, Space.element]) {
        const { lower, upper } = databaseRange(space, db);
        const key =
          space === Space.header
            ? headerKey(other, userKey)
            : elementPrefix(other, userKey, versionBytes(1, 2));
        expect(key >= lower && key < upper).toBe(db === other);
      }
    }),
  );
});

test("integers survive the way into a string and back", async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 0, max: 0xffff_ffff }), (value) => {
      expect(getU32String("?" + u32String(value), 1)).toBe(value);
      expect(u16String(value & 0xffff)).toBe(u32String(value & 0xffff).slice(2));
    }),
  );
  expect(MAX_KEY_BYTES).toBe(65536);
});

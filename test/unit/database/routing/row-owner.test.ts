// The owner of a row, in every space.
import { slotOfString } from "../../../../src/base/primitives/index";
import { ownerOfRow } from "../../../../src/database/routing/index";
import {
  MetaField,
  collectionTombstoneKey,
  elementPrefix,
  groupRowKey,
  headerKey,
  metaKey,
} from "../../../../src/storage/engine/index";

const TIME = "\0\x01\0\xff\0\0\0\x01";
const ORDERED_KEY = "k\0\x01\xff\0";
const ESCAPED = "k\0\xff\x01\xff\0\xff\0\x01";
const SLOT = slotOfString("foo");
const BY_SLOT = 7;
const BY_KEY = 8;
const routes = {
  siteOf: (slot: number) => ({ group: slot === SLOT ? BY_SLOT : 0 }),
  groupOfOrderedKey: (key: string) => (key === ORDERED_KEY ? BY_KEY : 0),
};

test.each([
  ["a header", headerKey(3, "foo"), BY_SLOT],
  ["an element", `${elementPrefix(3, "foo", TIME)}field`, BY_SLOT],
  ["a tombstone", collectionTombstoneKey(elementPrefix(3, "foo", TIME)), BY_SLOT],
  ["an item", "\x12\0\0\0\x05\x2f\x96hashkey", BY_SLOT],
  ["an entry of a global index", "\x13\0\0\0\x05keys\x2f\x96", BY_SLOT],
  ["a stream record", `\x14\0\0\0\x05\x02${TIME}\x2f\x96`, BY_SLOT],
  ["a head", `\x20${ORDERED_KEY}`, BY_KEY],
  ["an older version", `\x21${ESCAPED}${TIME}`, BY_KEY],
  ["an intent", `\x22${ORDERED_KEY}`, BY_KEY],
  ["the state of a client's transaction", `\x23\x2f\x96${TIME}`, BY_SLOT],
  ["a row of a group", groupRowKey(300, "horizon"), 300],
  ["a long value", `\x25${ESCAPED}${TIME}`, BY_KEY],
  ["a user", metaKey(MetaField.user), 1],
])("%s", (_name, row, group) => {
  expect(ownerOfRow(row, routes)).toBe(group);
});

test("a row of an unknown space has no owner", () => {
  expect(() => ownerOfRow("\x2fkey", routes)).toThrow(/has an owner/);
});

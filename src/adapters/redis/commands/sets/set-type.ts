// The facts about sets that commands for all types (RENAME, COPY, OBJECT …) need.
import { bytesOf } from "../../../../base/index";
import type { ByteString } from "../../../../base/index";
import { notReady } from "../../../../kv/index";
import { bigIntegerOf } from "../../../../resp/index";
import type { CollectionType } from "../collections/collection-type";
import { eachNamedElement, smallElements } from "../collections/named-elements";

/** The length of the longest 64-bit integer. */
const INTEGER_MAX_BYTES = 20;

function isInteger(member: ByteString): boolean {
  return bigIntegerOf(bytesOf(member), 0, member.length) !== undefined;
}

export const SET_TYPE: CollectionType = {
  isOrdered: false,

  rowKinds: (_, { header }) => [{ prefix: "", count: header.length }],
  eachElement: eachNamedElement,

  encodingName(reader, value, { setMaxIntsetEntries, setMaxListpackEntries, setMaxListpackValue }) {
    const short = smallElements(reader, value, setMaxIntsetEntries, INTEGER_MAX_BYTES);
    if (short === notReady) return notReady;
    if (short?.every(([member]) => isInteger(member)) === true) return "intset";
    const small = smallElements(reader, value, setMaxListpackEntries, setMaxListpackValue);
    if (small === notReady) return notReady;
    return small === undefined ? "hashtable" : "listpack";
  },
};

// The facts about hashes that commands for all types (RENAME, COPY, OBJECT …) need.
import { notReady } from "../../../../kv/index";
import { hasFieldTimes, withoutFieldTimes } from "../../../../storage/index";
import type { CollectionType } from "../collections/collection-type";
import { eachNamedElement, smallElements } from "../collections/named-elements";

export const HASH_TYPE: CollectionType = {
  isOrdered: false,

  rowKinds: (_, { header }) => [{ prefix: "", count: header.length }],
  eachElement: eachNamedElement,

  encodingName(reader, value, { hashMaxListpackEntries, hashMaxListpackValue }) {
    const elements = smallElements(
      reader,
      { ...value, header: withoutFieldTimes(value.header) },
      hashMaxListpackEntries,
      hashMaxListpackValue,
    );
    if (elements === notReady) return notReady;
    if (elements === undefined) return "hashtable";
    return hasFieldTimes(value.header) ? "listpackex" : "listpack";
  },
};

// Finds the description of a collection's type.
import { assert } from "../../../../base/index";
import { ValueType } from "../../../../storage/index";
import { HASH_TYPE } from "../hashes/hash-type";
import { SORTED_SET_TYPE } from "../sorted-sets/sorted-set-type";
import { SET_TYPE } from "../sets/set-type";
import { LIST_TYPE } from "../lists/list-type";
import { STREAM_TYPE } from "../streams/stream-type";
import type { CollectionType } from "./collection-type";

const COLLECTION_TYPES: ReadonlyMap<number, CollectionType> = new Map([
  [ValueType.hash, HASH_TYPE],
  [ValueType.sortedSet, SORTED_SET_TYPE],
  [ValueType.set, SET_TYPE],
  [ValueType.list, LIST_TYPE],
  [ValueType.stream, STREAM_TYPE],
]);

/** `type` is the type in a value header, and not that of a string. */
export function collectionTypeOf(type: number): CollectionType {
  const found = COLLECTION_TYPES.get(type);
  assert(found !== undefined, "every stored type of collection is known");
  return found;
}

// Reads the elements that SORT sorts: those of a list, a set or a sorted set.
import type { ByteString } from "../../../../base/index";
import type { Reader, Steps } from "../../../../kv/index";
import { ValueType } from "../../../../storage/index";
import type { StoredValue } from "../collections/collection-type";
import { eachPageOfNames } from "../collections/named-elements";
import { viewOf as viewOfList } from "../lists/list-view";
import { memberOf } from "../sorted-sets/scores";
import { viewOf as viewOfSortedSet } from "../sorted-sets/sorted-set-view";

export function isSortable(type: number): boolean {
  return type === ValueType.list || type === ValueType.set || type === ValueType.sortedSet;
}

/**
 * Visits the elements with the indexes [from, to) in their own order. If `isReversed`, the indexes count from the end. The
 * order of a set has no meaning. `visit` returns false to end early.
 */
export function* eachElementBetween(
  reader: Reader,
  value: StoredValue,
  from: number,
  to: number,
  isReversed: boolean,
  visit: (elements: readonly ByteString[]) => boolean | void,
): Steps {
  const { length, type } = value.header;
  if (from >= to) return;
  if (type === ValueType.set) {
    let at = 0;
    return yield* eachPageOfNames(reader, value, function* (names) {
      const goesOn = visit(names.slice(Math.max(0, from - at), Math.max(0, to - at)));
      at += names.length;
      return goesOn !== false && at < to;
    });
  }
  const [first, end] = isReversed ? [length - to, length - from] : [from, to];
  if (type === ValueType.list) {
    return yield* viewOfList(reader, value).eachPage(first, end, isReversed, visit);
  }
  yield* viewOfSortedSet(reader, value).eachPage(first, end, isReversed, (elements) =>
    visit(elements.map(memberOf)),
  );
}

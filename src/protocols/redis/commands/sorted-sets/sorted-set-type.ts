// The definition of sorted sets, for the commands that work on all types.
import type { ByteString } from "../../../../base/primitives/index";
import { notReady } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { formatSeventeenDigits } from "../../../../formats/resp/index";
import { MEMBER_ROWS, ValueEncoding, ValueType, unpackStrings } from "../../../../storage/engine/index";
import { RdbType, elementPages, kindOf } from "../../../../formats/rdb/index";
import type { RdbInput } from "../../../../formats/rdb/index";
import { ERR_BAD_DATA, resultTooLarge } from "../../errors";
import { decodeRoot } from "../collections/counted-tree/tree-nodes";
import { quoted } from "../types/feed-texts";
import type { RestoreTarget, RestoredValue, TypeDefinition } from "../types/type-definition";
import { isValidCollection } from "../collections/packed-elements";
import { scoreRows, treeRows } from "../types/row-kinds";
import { DistinctNames } from "../collections/restored-names";
import { SCORE_BYTES, memberOf, scoreOf, storedScore } from "./scores";
import { TREE_ROWS, viewOf } from "./sorted-set-view";
import { SORTED_SET_COMMANDS } from "./table";
import { SORTED_SET_DOCUMENTATION } from "./documentation";
import type { ScoredMember } from "./member-source";
import { ResultSize } from "./result-size";
import { SortedSetBuilder, staged } from "./sorted-set-builder";
import { convertSortedSet } from "./sorted-set-editor";
import { eachSorted } from "./result-order";
import { nameRefusal } from "../collections/long-names";

/** Few, because each may have 16 MiB. */
const ELEMENTS_A_SLICE = 16;

export const SORTED_SET_TYPE: TypeDefinition = {
  name: "zset",
  feedText: scoresAsObject,
  convertToRows: convertSortedSet,
  commands: SORTED_SET_COMMANDS,
  documentation: SORTED_SET_DOCUMENTATION,
  rdbType: () => RdbType.sortedSet,
  canRestore: (rdbType) => kindOf(rdbType) === "zset",
  restore: restoredSortedSet,
  isValidHeader(header) {
    if (header.length > 0 && header.encoding === ValueEncoding.elements) decodeRoot(header.rest);
    return isValidCollection(header);
  },

  rowKinds(reader, value) {
    const set = viewOf(reader, value);
    return [
      scoreRows(value, MEMBER_ROWS, set),
      treeRows(value, TREE_ROWS, decodeRoot(value.header.rest).nextNode, set),
    ];
  },

  digest: (reader, value, digest) =>
    viewOf(reader, value).eachPage(0, value.header.length, false, (elements) => {
      for (const element of elements)
        digest.addUnordered(memberOf(element), formatSeventeenDigits(scoreOf(element)));
    }),
  serialize(value, output, flush) {
    output.length(value.header.length);
    return viewOf(value.reader, value).eachPage(0, value.header.length, false, (elements) => {
      for (const element of elements) {
        output.string(memberOf(element));
        output.double(scoreOf(element));
      }
      flush();
    });
  },
  eachElement(reader, value, { from, to, isReversed }, visit) {
    const { length } = value.header;
    const [first, end] = isReversed ? [length - to, length - from] : [from, to];
    return viewOf(reader, value).eachPage(first, end, isReversed, (elements) =>
      visit(elements.map(memberOf)),
    );
  },

  encodingName(reader, value, { zsetMaxListpackEntries, zsetMaxListpackValue }) {
    const set = viewOf(reader, value);
    if (set.length > zsetMaxListpackEntries) return "skiplist";
    for (let from = 0; from < set.length; from += ELEMENTS_A_SLICE) {
      const elements = set.slice(from, Math.min(set.length, from + ELEMENTS_A_SLICE));
      if (elements === notReady) return notReady;
      if (elements.some(({ length }) => length - SCORE_BYTES > zsetMaxListpackValue)) return "skiplist";
    }
    return "listpack";
  },
};

function* restoredSortedSet(
  target: RestoreTarget,
  input: RdbInput,
  rdbType: number,
): Steps<RestoredValue | string> {
  const { session, prefix, maxResultBytes } = target;
  const members: ScoredMember[] = [];
  const names = new DistinctNames(maxResultBytes);
  const size = new ResultSize(maxResultBytes);
  for (const { strings, scores } of elementPages(input, rdbType)) {
    if (members.length > 0) yield "pause";
    for (let at = 0; at < strings.length; at++) {
      const member = strings[at]!;
      const refusal = nameRefusal(member.length);
      if (refusal !== undefined) return refusal;
      if (!size.add(member)) return resultTooLarge(maxResultBytes);
      if (!names.add(member)) return ERR_BAD_DATA;
      members.push({ member, score: scores[at]! });
    }
  }
  const builder = new SortedSetBuilder(session, prefix);
  yield* staged(eachSorted(members, storedScore, (element) => builder.add(element)));
  const { length } = builder;
  if (length === 0 || !(yield* names.areAllDistinct(session, prefix + MEMBER_ROWS))) return ERR_BAD_DATA;
  return { type: ValueType.sortedSet, length, ...builder.finish() };
}

function scoresAsObject(packed: ByteString): ByteString {
  const members = unpackStrings(packed).map(
    (each) => `${quoted(memberOf(each))}:${jsonOfScore(scoreOf(each))}`,
  );
  return `{${members.join()}}`;
}

/** JSON has no infinite numbers. */
function jsonOfScore(score: number): ByteString {
  return Number.isFinite(score) ? String(score) : score > 0 ? '"inf"' : '"-inf"';
}

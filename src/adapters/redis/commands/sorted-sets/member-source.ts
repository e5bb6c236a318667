// The inputs of ZUNION, ZINTER and ZDIFF: sorted sets, and sets whose members count as having the score 1.
import type { ByteString } from "../../../../base/index";
import { notReady } from "../../../../kv/index";
import type { NotReady, Reader, Steps } from "../../../../kv/index";
import { PackedCursor, ValueEncoding, ValueType, nameSubKey } from "../../../../storage/index";
import { eachSlice } from "../collections/counted-tree/counted-tree";
import { eachPageOfNames } from "../collections/named-elements";
import { elementsOf } from "../strings/string-values";
import type { StoredValue } from "../types/stored-value";
import { memberOf, scoreOf } from "./scores";
import { viewOf } from "./sorted-set-view";

export interface ScoredMember {
  readonly member: ByteString;
  readonly score: number;
}

/** Returns false to end the visit. */
export type MemberVisitor = (members: readonly ScoredMember[]) => Steps<boolean>;

export interface MemberSource {
  readonly length: number;
  /** null if the member is not in the set. */
  scoreOf(member: ByteString): number | null | NotReady;
  eachPage(visit: MemberVisitor): Steps;
}

export const NO_MEMBERS: MemberSource = {
  length: 0,
  scoreOf: () => null,
  *eachPage() {},
};

/** `value` is a sorted set or a set. */
export function sourceOf(reader: Reader, value: StoredValue): MemberSource {
  return value.header.type === ValueType.set ? setSource(reader, value) : sortedSetSource(reader, value);
}

function sortedSetSource(reader: Reader, value: StoredValue): MemberSource {
  const set = viewOf(reader, value);
  const { length } = set;
  return {
    length,
    scoreOf(member) {
      const score = set.scoreOf(member);
      return score === notReady || score === null ? score : scoreOf(score);
    },
    eachPage: (visit) =>
      eachSlice(set, 0, length, false, (elements) =>
        visit(elements.map((element) => ({ member: memberOf(element), score: scoreOf(element) }))),
      ),
  };
}

function setSource(reader: Reader, value: StoredValue): MemberSource {
  const { database, key, header } = value;
  const { encoding, length, rest } = header;
  const isPacked = encoding === ValueEncoding.packed;
  const prefix = isPacked ? "" : elementsOf(database, key, header);
  return {
    length,
    scoreOf(member) {
      if (isPacked) return packedHas(rest, member) ? 1 : null;
      const row = reader.get(prefix + nameSubKey(member));
      return row === notReady || row === null ? row : 1;
    },
    eachPage: (visit) =>
      eachPageOfNames(reader, value, (names) => visit(names.map((member) => ({ member, score: 1 })))),
  };
}

function packedHas(packed: ByteString, member: ByteString): boolean {
  const cursor = new PackedCursor(packed);
  while (cursor.next()) if (cursor.is(member)) return true;
  return false;
}

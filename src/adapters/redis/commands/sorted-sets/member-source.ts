// The inputs of ZUNION, ZINTER and ZDIFF: sorted sets, and sets whose members count as having the score 1.
import type { ByteString } from "../../../../base/index";
import { notReady } from "../../../../kv/index";
import type { NotReady, Reader, Steps } from "../../../../kv/index";
import { ValueType } from "../../../../storage/index";
import { eachSlice } from "../collections/counted-tree/leaf-parts";
import { contentOf } from "../collections/named-elements";
import { eachPageOfNames } from "../collections/named-runs";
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
  return {
    length: value.header.length,
    scoreOf(member) {
      const content = contentOf(reader, value, member);
      return content === notReady || content === null ? content : 1;
    },
    eachPage: (visit) =>
      eachPageOfNames(reader, value, (names) => visit(names.map((member) => ({ member, score: 1 })))),
  };
}

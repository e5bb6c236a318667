// Computes intersections, unions and differences of sets without holding a large set in memory.
//
// Each operation visits the members of some sets page by page, and keeps those that the other sets have, or do not have:
//
//   intersection of A, B, C    the members of the smallest set that both others have
//   difference A - B - C       the members of A that neither B nor C has
//   union of A, B, C           the members of A, then those of B that A does not have, then those of C that are new
//
// Small sets are unpacked once. In large ones, the members of a page are looked up together.
import type { ByteString } from "../../../../base/index";
import { loaded } from "../../../../kv/index";
import type { Reader, Steps } from "../../../../kv/index";
import { hasElementRows } from "../../../../storage/index";
import { contentsOf, eachPageOfNames } from "../collections/named-elements";
import { unpackElements } from "../collections/packed-elements";
import { eachInSteps, isPauseDue } from "../many-arguments";
import type { StoredValue } from "../types/stored-value";

/** `visit` receives different members with each call. It returns false to end early. */
export type SetOperation = (
  reader: Reader,
  sets: readonly (StoredValue | undefined)[],
  visit: (members: readonly ByteString[]) => Steps<boolean | void>,
) => Steps;

/** A set with rows, or the members of small sets. */
type Members = StoredValue | ReadonlySet<ByteString>;

function* membersOf(sets: readonly StoredValue[]): Steps<Members[]> {
  const all: Members[] = [];
  yield* eachInSteps(sets, (set) => {
    const { header } = set;
    all.push(hasElementRows(header) ? set : new Set(unpackElements(header.type, header.rest).keys()));
  });
  return all;
}

/** Those of the names that all `others` have, or that none of them has. */
function* selected(
  reader: Reader,
  names: readonly ByteString[],
  others: readonly Members[],
  isWanted: boolean,
): Steps<readonly ByteString[]> {
  let left = names;
  for (const [at, other] of others.entries()) {
    if (left.length === 0) break;
    if (isPauseDue(at)) yield "pause";
    if (other instanceof Set) left = left.filter((name) => other.has(name) === isWanted);
    else {
      const asked = left;
      const contents = yield* loaded(() => contentsOf(reader, other as StoredValue, asked));
      left = asked.filter((_, i) => (contents[i] !== null) === isWanted);
      yield "pause";
    }
  }
  return left;
}

export const intersection: SetOperation = function* (reader, sets, visit) {
  const present = sets.filter((set) => set !== undefined);
  if (present.length < sets.length) return;
  const [smallest, ...others] = present.sort((a, b) => a.header.length - b.header.length);
  const members = yield* membersOf(others);
  yield* eachPageOfNames(reader, smallest!, function* (names) {
    return yield* visit(yield* selected(reader, names, members, true));
  });
};

export const difference: SetOperation = function* (reader, [first, ...others], visit) {
  if (first === undefined) return;
  const members = yield* membersOf(others.filter((set) => set !== undefined));
  yield* eachPageOfNames(reader, first, function* (names) {
    return yield* visit(yield* selected(reader, names, members, false));
  });
};

export const union: SetOperation = function* (reader, sets, visit) {
  const present = sets.filter((set) => set !== undefined);
  const small = new Set<ByteString>();
  for (const [at, { header }] of present.entries()) {
    if (hasElementRows(header)) continue;
    const fresh = [...unpackElements(header.type, header.rest).keys()].filter((name) => !small.has(name));
    for (const name of fresh) small.add(name);
    if (fresh.length > 0) yield* visit(fresh);
    if (isPauseDue(at)) yield "pause";
  }
  const visited: Members[] = [small];
  for (const set of present) {
    if (!hasElementRows(set.header)) continue;
    yield* eachPageOfNames(reader, set, function* (names) {
      return yield* visit(yield* selected(reader, names, visited, false));
    });
    visited.push(set);
  }
};

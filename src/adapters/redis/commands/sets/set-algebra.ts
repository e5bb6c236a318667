// Computes intersections, unions and differences of sets without holding a large set in memory.
//
// Each operation visits the members of some sets page by page, and keeps those that the other sets have, or do not have:
//
//   intersection of A, B, C    the members of the smallest set that both others have
//   difference A - B - C       the members of A that neither B nor C has
//   union of A, B, C           the members of A, then those of B that A does not have, then those of C that are new
//
// Small sets are unpacked once. Large ones all have the same order of hashes, so they are merged. If one is far larger, the members of a
// page are looked up in it together.
import type { ByteString } from "../../../../base/index";
import { loaded } from "../../../../kv/index";
import type { Reader, Run, Steps } from "../../../../kv/index";
import { PackedCursor, hasElementRows, u32String } from "../../../../storage/index";
import type { ValueHeader } from "../../../../storage/index";
import { contentsOf } from "../collections/named-elements";
import { eachPageOfNames, eachRun, namedRowsOf } from "../collections/named-runs";
import { unpackElements } from "../collections/packed-elements";
import { eachInSteps, isPauseDue } from "../many-arguments";
import { Pace } from "../pace";
import type { StoredValue } from "../types/stored-value";

/** `visit` receives different members with each call. It returns false to end early. */
export type SetOperation = (
  reader: Reader,
  sets: readonly (StoredValue | undefined)[],
  visit: (members: readonly ByteString[]) => Steps<boolean | void>,
) => Steps;

/** In a set that is more than this many times as large, lookups are faster than a merge. */
const MAX_MERGED_RATIO = 8;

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

/** Those of the names that all `others` have, or that none of them has. `run` has the names, unless their set is packed. */
function* selected(
  reader: Reader,
  { length }: ValueHeader,
  names: readonly ByteString[],
  run: Run | undefined,
  others: readonly Members[],
  isWanted: boolean,
): Steps<readonly ByteString[]> {
  // The ranks of the names that are left.
  let left = names.map((_, rank) => rank);
  const pace = new Pace();
  for (const other of others) {
    if (left.length === 0) break;
    if (pace.isSpentByItem(0, left.length)) yield "pause";
    if (!("header" in other)) {
      left = left.filter((rank) => other.has(names[rank]!) === isWanted);
    } else if (run !== undefined && isWorthMerging(run, length, other.header.length)) {
      const found = yield* merged(reader, run, names, other);
      left = left.filter((rank) => found[rank] === isWanted);
    } else {
      const asked = left.map((rank) => names[rank]!);
      const contents = yield* loaded(() => contentsOf(reader, other, asked));
      left = left.filter((_, at) => (contents[at] !== null) === isWanted);
    }
  }
  return left.map((rank) => names[rank]!);
}

/** Members with equal hashes are all compared with one another. So a run that has nothing else is not merged. */
function isWorthMerging(run: Run, length: number, otherLength: number): boolean {
  return otherLength <= MAX_MERGED_RATIO * length && run.hashAt(0) !== run.hashAt(run.count - 1);
}

/** For each name of a run, whether a set has it. Passes once through the same hashes of that set. */
function* merged(reader: Reader, run: Run, names: readonly ByteString[], set: StoredValue): Steps<boolean[]> {
  const found = names.map(() => false);
  const { count } = run;
  const highest = run.hashAt(count - 1);
  let first = 0;
  yield* eachRun(reader, namedRowsOf(set), u32String(run.hashAt(0)), (other) => {
    const cursor = new PackedCursor(other.packed);
    let hash = run.hashAt(first);
    for (let rank = 0, passed = 0; rank < other.count; rank++) {
      const otherHash = other.hashAt(rank);
      if (otherHash > highest) return false;
      while (hash < otherHash) hash = run.hashAt(++first);
      if (hash > otherHash) continue;
      cursor.skip(rank - passed);
      cursor.next();
      passed = rank + 1;
      for (let own = first; own < count && run.hashAt(own) === hash; own++)
        found[own] ||= cursor.is(names[own]!);
    }
    return true;
  });
  return found;
}

export const intersection: SetOperation = function* (reader, sets, visit) {
  const present = sets.filter((set) => set !== undefined);
  if (present.length < sets.length) return;
  const [smallest, ...others] = present.sort((a, b) => a.header.length - b.header.length);
  const members = yield* membersOf(others);
  yield* eachPageOfNames(reader, smallest!, function* (names, run) {
    return yield* visit(yield* selected(reader, smallest!.header, names, run, members, true));
  });
};

export const difference: SetOperation = function* (reader, [first, ...others], visit) {
  if (first === undefined) return;
  const members = yield* membersOf(others.filter((set) => set !== undefined));
  yield* eachPageOfNames(reader, first, function* (names, run) {
    return yield* visit(yield* selected(reader, first.header, names, run, members, false));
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
    yield* eachPageOfNames(reader, set, function* (names, run) {
      return yield* visit(yield* selected(reader, set.header, names, run, visited, false));
    });
    visited.push(set);
  }
};

// Computes intersections, unions and differences of sets without holding a large set in memory.
//
// Each operation visits the members of some sets page by page, and keeps those that the other sets have, or do not have:
//
//   intersection of A, B, C    the members of the smallest set that both others have
//   difference A - B - C       the members of A that neither B nor C has
//   union of A, B, C           the members of A, then those of B that A does not have, then those of C that are new
//
// collections/member-lookup.ts finds the members of a page in another set.
import type { ByteString } from "../../../../base/primitives/index";
import type { Reader, Steps } from "../../../../database/kv/index";
import { hasElementRows, unpackStrings } from "../../../../storage/engine/index";
import { matchesAmong, unmatched } from "../collections/member-lookup";
import type { Matches, Members } from "../collections/member-lookup";
import { eachMemberPage, namedRowsOf, ranksOf } from "../collections/named-runs";
import type { MemberPage } from "../collections/named-runs";
import { unpackElements } from "../collections/packed-elements";
import { Pace } from "../pace";
import type { StoredValue } from "../types/stored-value";

/** Receives different members with each call. Returns false to end early, or "stage" if the rows that it has written should be staged. */
type Visitor = (members: readonly ByteString[]) => boolean | "stage" | void;

export type SetOperation = (
  reader: Reader,
  sets: readonly (StoredValue | undefined)[],
  visit: Visitor,
) => Steps;

function* membersOf(sets: readonly StoredValue[]): Steps<Members[]> {
  const all: Members[] = [];
  const pace = new Pace();
  for (const set of sets) {
    const { header } = set;
    const isPacked = !hasElementRows(header);
    all.push(
      isPacked ? unpackElements(header.type, header.rest) : { rows: namedRowsOf(set), length: header.length },
    );
    if (pace.isSpentByItem(0, isPacked ? header.length : 1)) yield "pause";
  }
  return all;
}

/** Visits those of the names that all `others` have, or that none of them has. */
function* visitSelected(
  reader: Reader,
  page: MemberPage,
  others: readonly Members[],
  isWanted: boolean,
  visit: Visitor,
): Steps<boolean> {
  // The ranks of the names that are left. At first, all are.
  let left: readonly number[] | undefined;
  const pace = new Pace();
  for (const other of others) {
    if (left?.length === 0) break;
    if (pace.isSpentByItem(0, left?.length ?? page.count)) yield "pause";
    const matches: Matches = yield* matchesAmong(reader, page, left, other);
    left = isWanted ? matches.ranks : unmatched(page, left, matches);
  }
  const answer = visit(page.namesAt(left ?? ranksOf(page)));
  if (answer === "stage") yield answer;
  return answer !== false;
}

export const intersection: SetOperation = function* (reader, sets, visit) {
  const present = sets.filter((set) => set !== undefined);
  if (present.length < sets.length) return;
  const [smallest, ...others] = present.sort((a, b) => a.header.length - b.header.length);
  const members = yield* membersOf(others);
  yield* eachMemberPage(reader, smallest!, (page) => visitSelected(reader, page, members, true, visit));
};

export const difference: SetOperation = function* (reader, [first, ...others], visit) {
  if (first === undefined) return;
  const members = yield* membersOf(others.filter((set) => set !== undefined));
  yield* eachMemberPage(reader, first, (page) => visitSelected(reader, page, members, false, visit));
};

export const union: SetOperation = function* (reader, sets, visit) {
  const present = sets.filter((set) => set !== undefined);
  const small = new Map<ByteString, ByteString>();
  const pace = new Pace();
  for (const { header } of present) {
    if (hasElementRows(header)) continue;
    const fresh = unpackStrings(header.rest).filter((name) => !small.has(name));
    for (const name of fresh) small.set(name, "");
    if (fresh.length > 0 && visit(fresh) === "stage") yield "stage";
    if (pace.isSpentByItem(0, header.length)) yield "pause";
  }
  const visited: Members[] = small.size === 0 ? [] : [small];
  for (const set of present) {
    if (!hasElementRows(set.header)) continue;
    yield* eachMemberPage(reader, set, (page) => visitSelected(reader, page, visited, false, visit));
    visited.push({ rows: namedRowsOf(set), length: set.header.length });
  }
};

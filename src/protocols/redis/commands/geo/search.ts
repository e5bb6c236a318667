// GEOSEARCH, GEOSEARCHSTORE, GEORADIUS and GEORADIUSBYMEMBER. A search reads the places of up to nine cells of the grid, and
// keeps those inside its area.
import type { ByteString } from "../../../../base/primitives/index";
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import { PackedCursor } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { eachParts } from "../collections/counted-tree/leaf-parts";
import type { LeafPart } from "../collections/counted-tree/leaf-parts";
import { withResultSize } from "../sorted-sets/result-size";
import type { ResultSize } from "../sorted-sets/result-size";
import { eachSorted, sorted } from "../sorted-sets/result-order";
import { SCORE_BYTES, scoreFrom, storedScore } from "../sorted-sets/scores";
import { storeSortedSet } from "../sorted-sets/sorted-set-builder";
import { readSortedSet } from "../sorted-sets/sorted-set-view";
import type { SortedSetView } from "../sorted-sets/sorted-set-view";
import { COPIED_A_TURN, ELEMENTS_A_TURN } from "../pace";
import type { Position } from "./distances";
import { positionOf, scoresOf } from "./grid";
import type { Cell } from "./grid";
import { replyDistance, replyPosition } from "./places";
import { coveringCells, distanceInside, roughTestOf } from "./search-area";
import type { SearchArea } from "./search-area";
import { SearchParser } from "./search-options";
import type { Search, SearchForm } from "./search-options";

interface FoundPlace {
  readonly member: ByteString;
  readonly score: number;
  readonly position: Position;
  readonly distanceM: number;
}

export function search(form: SearchForm, event = "georadiusstore"): (context: DataContext) => Steps {
  return function* (context) {
    const { args, reply, server } = context;
    const set = yield* loaded(() => readSortedSet(context, form.keyAt));
    if (set === undefined) return;
    const options = yield* loaded(() => new SearchParser(args, form, set).parse());
    if (typeof options === "string") return reply.error(options);
    yield* withResultSize(server, (size) => searchIn(context, set, options, event, size));
  };
}

function* searchIn(
  context: DataContext,
  set: SortedSetView | null,
  options: Search,
  event: string,
  size: ResultSize,
): Steps {
  const { args, reply } = context;
  const found = set === null ? [] : yield* placesInside(set, options.area!, options, size);
  if (found === undefined) return reply.error(size.error);
  const places = (yield* inOrder(found, options.order)).slice(0, options.count);
  if (options.targetAt === undefined) yield* replyPlaces(reply, places, options);
  else yield* storePlaces(context, args.string(options.targetAt), event, places, options);
}

/** Returns undefined if the result is too large. */
function* placesInside(
  set: SortedSetView,
  area: SearchArea,
  { any, count }: Search,
  size: ResultSize,
): Steps<FoundPlace[] | undefined> {
  const ranges = yield* loaded(() => ranksOf(set, coveringCells(area)));
  if (ranges.reduce((sum, [from, to]) => sum + to - from, 0) > COPIED_A_TURN) yield "long";
  const found: FoundPlace[] = [];
  const wanted = any ? count : Infinity;
  let isTooLarge = false;
  const mayBeInside = roughTestOf(area);
  const visit = (parts: readonly LeafPart[]): boolean => {
    for (const { packed, skipped, taken } of parts) {
      const cursor = new PackedCursor(packed);
      cursor.skip(skipped);
      for (let left = taken; left > 0 && cursor.next(); left--) {
        const score = scoreFrom(packed, cursor.start);
        const position = positionOf(score);
        const distanceM = mayBeInside(position) ? distanceInside(area, position) : undefined;
        if (distanceM === undefined) continue;
        const member = packed.slice(cursor.start + SCORE_BYTES, cursor.end);
        found.push({ member, score, position, distanceM });
        isTooLarge = !size.add(member);
        if (isTooLarge || found.length >= wanted) return false;
      }
    }
    return true;
  };
  for (const [from, to] of ranges) {
    if (isTooLarge || found.length >= wanted) break;
    yield* eachParts(set, from, to, false, visit);
  }
  return isTooLarge ? undefined : found;
}

/** The ranks [from, to) of the cells that have places. Asks for all rows first, so that missing ones are loaded together. */
function ranksOf(set: SortedSetView, cells: readonly Cell[]): (readonly [number, number])[] | NotReady {
  // Many cells begin where another one ends.
  const borders: number[] = [];
  const ranks: (number | NotReady)[] = [];
  const rankOf = (score: number): number | NotReady => {
    const known = borders.indexOf(score);
    if (known >= 0) return ranks[known]!;
    borders.push(score);
    ranks.push(set.countBefore(storedScore(score)));
    return ranks.at(-1)!;
  };
  const ranges: (readonly [number, number])[] = [];
  for (const cell of cells) {
    const scores = scoresOf(cell);
    const from = rankOf(scores.from);
    const to = rankOf(scores.to);
    if (from !== notReady && to !== notReady && from < to) ranges.push([from, to]);
  }
  return ranks.includes(notReady) ? notReady : ranges;
}

function* inOrder(places: readonly FoundPlace[], order: Search["order"]): Steps<readonly FoundPlace[]> {
  if (order === undefined || places.length < 2) return places;
  const sign = order === "asc" ? 1 : -1;
  return yield* sorted(places, (a, b) => sign * (a.distanceM - b.distanceM));
}

function* replyPlaces(reply: ReplyWriter, places: readonly FoundPlace[], options: Search): Steps {
  const { metersPerUnit, withPosition, withDistance, withHash } = options;
  const fields = [withPosition, withDistance, withHash].filter(Boolean).length;
  reply.array(places.length);
  for (let i = 0; i < places.length; i++) {
    const { member, score, position, distanceM } = places[i]!;
    if (fields > 0) reply.array(1 + fields);
    reply.bulk(member);
    if (withDistance) replyDistance(reply, distanceM / metersPerUnit);
    if (withHash) reply.integer(BigInt(Math.trunc(score)));
    if (withPosition) replyPosition(reply, position);
    if ((i + 1) % ELEMENTS_A_TURN === 0) yield "pause";
  }
}

/** Stores the places, or their distances instead of their scores. */
function* storePlaces(
  context: DataContext,
  target: ByteString,
  event: string,
  places: readonly FoundPlace[],
  { metersPerUnit, storesDistances }: Search,
): Steps {
  const members = places.map(({ member, score, distanceM }) => ({
    member,
    score: storesDistances ? distanceM / metersPerUnit : score,
  }));
  yield* storeSortedSet(context, target, event, (builder) =>
    eachSorted(members, storedScore, (element) => builder.add(element)),
  );
}

// GEOSEARCH, GEOSEARCHSTORE, GEORADIUS and GEORADIUSBYMEMBER. A search reads the places of up to nine cells of the grid, and
// keeps those inside its area.
import type { ByteString } from "../../../../base/index";
import { loaded, notReady } from "../../../../kv/index";
import type { Steps } from "../../../../kv/index";
import type { ReplyWriter } from "../../../../resp/index";
import type { DataContext, DataFunction } from "../../table/data-context";
import { withResultSize } from "../sorted-sets/result-size";
import type { ResultSize } from "../sorted-sets/result-size";
import { eachSorted, sorted } from "../sorted-sets/result-order";
import { memberOf, scoreOf, storedScore } from "../sorted-sets/scores";
import { storeSortedSet } from "../sorted-sets/sorted-set-builder";
import { readSortedSet } from "../sorted-sets/sorted-set-view";
import type { SortedSetView } from "../sorted-sets/sorted-set-view";
import { ELEMENTS_A_TURN } from "../pace";
import type { Position } from "./distances";
import { positionOf, scoresOf } from "./grid";
import { replyDistance, replyPosition } from "./places";
import { coveringCells, distanceInside } from "./search-area";
import type { SearchArea } from "./search-area";
import { SearchParser } from "./search-options";
import type { Search, SearchForm } from "./search-options";

interface FoundPlace {
  readonly member: ByteString;
  readonly score: number;
  readonly position: Position;
  readonly distanceM: number;
}

export function search(form: SearchForm, event = "georadiusstore"): DataFunction {
  return function* (context) {
    const { args, reply, server } = context;
    const set = yield* loaded(() => readSortedSet(context, form.keyAt));
    if (set === undefined) return;
    const options = yield* loaded(() => new SearchParser(args, form, set).parse());
    if (typeof options === "string") return reply.error(options);
    yield* withResultSize(server, function* (size) {
      const found = set === null ? [] : yield* placesInside(set, options.area!, options, size);
      if (found === undefined) return reply.error(size.error);
      const places = (yield* inOrder(found, options.order)).slice(0, options.count);
      if (options.targetAt === undefined) yield* replyPlaces(reply, places, options);
      else yield* storePlaces(context, args.string(options.targetAt), event, places, options);
    });
  };
}

/** Returns undefined if the result is too large. */
function* placesInside(
  set: SortedSetView,
  area: SearchArea,
  { any, count }: Search,
  size: ResultSize,
): Steps<FoundPlace[] | undefined> {
  const ranges = yield* loaded(() => {
    const ranks = coveringCells(area).map((cell) => {
      const { from, to } = scoresOf(cell);
      return [set.countBefore(storedScore(from)), set.countBefore(storedScore(to))] as const;
    });
    return ranks.some((pair) => pair.includes(notReady)) ? notReady : (ranks as [number, number][]);
  });
  if (ranges.reduce((sum, [from, to]) => sum + to - from, 0) > ELEMENTS_A_TURN) yield "long";
  const found: FoundPlace[] = [];
  const wanted = any ? count : Infinity;
  let isTooLarge = false;
  const visit = (elements: readonly ByteString[]): boolean => {
    for (const element of elements) {
      const score = scoreOf(element);
      const position = positionOf(score);
      const distanceM = distanceInside(area, position);
      if (distanceM === undefined) continue;
      const member = memberOf(element);
      found.push({ member, score, position, distanceM });
      isTooLarge = !size.add(member);
      if (isTooLarge || found.length >= wanted) return false;
    }
    return true;
  };
  for (const [from, to] of ranges) {
    if (isTooLarge || found.length >= wanted) break;
    yield* set.eachPage(from, to, false, visit);
  }
  return isTooLarge ? undefined : found;
}

function* inOrder(places: readonly FoundPlace[], order: Search["order"]): Steps<readonly FoundPlace[]> {
  if (order === undefined) return places;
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

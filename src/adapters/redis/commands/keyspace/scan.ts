// SCAN: a page of a database's keys, in the order of slot and hash. A cursor is a place in that order, and needs no
// state on the server. So a scan survives restarts and failovers, and returns each key that exists throughout exactly
// once.
//
// Keys in several groups have the same order, so a cursor names no group, and stays valid when slots move to others. Each round
// reads on in all groups at once, and ends at the place that all of them have reached:
//
//   group 1   ▪ ▪  ▪▪ ▪ ▪            reads 6 keys, up to place 15
//   group 2      ▪       ▪ ▪  ▪  ▪▪  reads 6 keys, up to place 29
//                        └ the last two thirds of group 2's keys are read again in the next round, which begins at place 16
import { eachPage } from "../../../../kv/index";
import type { Page, ScanLimits, Steps } from "../../../../kv/index";
import { ERR_CURSOR } from "../../errors";
import type { GroupView } from "../../keyspace/group-view";
import type { DataContext } from "../../table/data-context";
import { partsOf, scanParts } from "./database-parts";
import type { DatabasePart } from "./database-parts";
import { FOUND_MAX_BYTES, FoundItems } from "./found-items";
import { HEADER_PAGE, keysOf, pagesFor } from "./header-page";
import { CURSOR_END, cursorBehind, cursorOf, keyAtCursor } from "./scan-cursor";
import { scanOptionsOf } from "./scan-options";

export function* scan({ args, connection, reply }: DataContext, views: readonly GroupView[]): Steps {
  const cursor = cursorOf(args.string(1), CURSOR_END);
  if (cursor === undefined) return reply.error(ERR_CURSOR);
  const options = scanOptionsOf(args, 2, "TYPE");
  if (typeof options === "string") return reply.error(options);

  const { count, glob, type } = options;
  const parts = partsOf(views, connection.database);
  const found = new FoundItems();
  let from = cursor;
  const limits = pagesFor(glob);
  for (let rowsLeft = count; from < CURSOR_END && rowsLeft > 0;) {
    const maxRows = Math.min(HEADER_PAGE.maxRows, Math.ceil(rowsLeft / parts.length));
    let rows = 0;
    from = yield* nextRound(parts, from, { ...limits, maxRows }, ({ reader }, page) => {
      rows += page.keys.length;
      found.add(keysOf(reader, page, glob, type));
    });
    // A page for a pattern does not show all rows that were read.
    rowsLeft -= limits === HEADER_PAGE ? rows : maxRows * parts.length;
    if (found.bytes >= FOUND_MAX_BYTES) break;
    yield "pause";
  }
  reply.array(2);
  reply.bulk(from >= CURSOR_END ? "0" : String(from));
  yield* found.replyWith(reply);
}

/** Visits all rows from one place up to another, which it returns. */
function* nextRound(
  parts: readonly DatabasePart[],
  from: number,
  limits: ScanLimits,
  visit: (part: DatabasePart, page: Page) => void,
): Steps<number> {
  const pages = yield* scanParts(parts, from, CURSOR_END, limits);
  // Keys of one place are always returned together, so that the next page can begin behind that place.
  const reached = pages.map(({ next }) => (next === undefined ? CURSOR_END : cursorBehind(next)));
  const end = Math.min(...reached);
  for (const [at, part] of parts.entries()) {
    const page = pages[at]!;
    visit(part, reached[at] === end ? page : pageBefore(page, end));
    if (page.next === undefined || reached[at]! > end) continue;
    yield* eachPage(part.reader, page.next, keyAtCursor(part.database, end), HEADER_PAGE, (rest) =>
      visit(part, rest),
    );
  }
  return end;
}

/** The rows of a page whose places are before `end`. */
function pageBefore({ keys, values }: Page, end: number): Page {
  const behind = keys.findIndex((key) => cursorBehind(key) > end);
  const length = behind < 0 ? keys.length : behind;
  return { keys: keys.slice(0, length), values: values.slice(0, length), next: undefined };
}

// SCAN: a page of a database's keys, in the order of slot and hash. A cursor is a place in that order, and needs no
// state on the server. So a scan survives restarts and failovers, and returns each key that exists throughout exactly
// once.
//
// Keys in several groups have the same order, so a cursor names no group, and stays valid when slots move to others. Each round
// reads on in all groups at once, and ends at the place that all of them have reached:
//
//   group 1   ▪ ▪  ▪▪ ▪ ▪            reads 6 keys, up to place 15
//   group 2      ▪       ▪ ▪  ▪  ▪▪  reads 6 keys, up to place 29
//                        └ the last two thirds of group 2's keys are read again in the next round, which begins at place 15
import { eachPage, notReady } from "../../../../database/kv/index";
import type { Page, ScanLimits, Steps } from "../../../../database/kv/index";
import { ERR_CURSOR } from "../../errors";
import type { GroupView } from "../../keyspace/group-view";
import { useSteps } from "../../table/command";
import type { UseSteps } from "../../table/command";
import type { DataContext } from "../../table/data-context";
import { partsOf, scanParts } from "./database-parts";
import type { DatabasePart } from "./database-parts";
import { FOUND_MAX_BYTES, FoundItems } from "./found-items";
import { HEADER_PAGE, keysIfAllLive, keysOf, pagesFor } from "./header-page";
import { mayScanSession } from "./keyspace";
import type { KeyspaceContext } from "./keyspace";
import { CURSOR_END, cursorBehind, cursorOf, keyAtCursor } from "./scan-cursor";
import { scanOptionsOf } from "./scan-options";

/** A SCAN of one page, on a server with one group, if the rows are in memory. */
export function scanShort(context: KeyspaceContext): void | UseSteps {
  const { args, connection, reply, session } = context;
  if (!mayScanSession(context)) return useSteps;
  const cursor = cursorOf(args.string(1), CURSOR_END);
  const options = scanOptionsOf(args, 2, "TYPE");
  if (cursor === undefined || typeof options === "string" || options.count > HEADER_PAGE.maxRows)
    return useSteps;
  const database = session.database(connection.database);
  const limits = { ...pagesFor(options.glob), maxRows: options.count + 1 };
  const page = session.scan(keyAtCursor(database, cursor), keyAtCursor(database, CURSOR_END), limits);
  if (page === notReady) return useSteps;
  const end = placeReached(page, limits);
  const keys = keysIfAllLive(session, pageBefore(page, end), options.glob, options.type);
  if (end <= cursor || keys === undefined) return useSteps;
  reply.array(2);
  reply.bulk(end >= CURSOR_END ? "0" : String(end));
  reply.array(keys.length);
  for (const key of keys) reply.bulk(key);
}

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
  for (let rowsLeft = count; from < CURSOR_END;) {
    const maxRows = Math.min(HEADER_PAGE.maxRows, Math.ceil(rowsLeft / parts.length));
    let rows = 0;
    from = yield* nextRound(
      parts,
      from,
      rowsLeft,
      { ...limits, maxRows: maxRows + 1 },
      ({ reader }, page) => {
        rows += page.keys.length;
        found.add(keysOf(reader, page, glob, type));
      },
    );
    // A page for a pattern does not show all rows that were read.
    rowsLeft -= limits === HEADER_PAGE ? rows : maxRows * parts.length;
    if (rowsLeft <= 0 || found.bytes >= FOUND_MAX_BYTES) break;
    yield "pause";
  }
  reply.array(2);
  reply.bulk(from >= CURSOR_END ? "0" : String(from));
  yield* found.replyWith(reply);
}

/** Visits all rows from one place up to another, which it returns. They exceed `mostRows` only if they share one place. */
function* nextRound(
  parts: readonly DatabasePart[],
  from: number,
  mostRows: number,
  limits: ScanLimits,
  visit: (part: DatabasePart, page: Page) => void,
): Steps<number> {
  const pages = yield* scanParts(parts, from, CURSOR_END, limits);
  const reached = pages.map((page) => placeReached(page, limits));
  const end = Math.max(from + 1, Math.min(...reached, placeOfRow(pages, mostRows)));
  for (const [at, part] of parts.entries()) {
    const page = pages[at]!;
    visit(part, pageBefore(page, end));
    if (page.next === undefined || reached[at]! >= end) continue;
    // The whole page has one place.
    yield* eachPage(part.reader, page.next, keyAtCursor(part.database, end), HEADER_PAGE, (rest) =>
      visit(part, rest),
    );
  }
  return end;
}

/** Keys of one place are always returned together. A full page may lack some at its last place, so the next one begins there. */
function placeReached({ keys, next }: Page, { maxRows }: ScanLimits): number {
  const last = next ?? keys[maxRows - 1];
  return last === undefined ? CURSOR_END : cursorBehind(last) - 1;
}

/** The place of the row with this index among the rows of all pages. */
function placeOfRow(pages: readonly Page[], index: number): number {
  if (pages.reduce((rows, { keys }) => rows + keys.length, 0) <= index) return CURSOR_END;
  const places = pages.flatMap(({ keys }) => keys.map((key) => cursorBehind(key) - 1));
  return places.sort((one, other) => one - other)[index]!;
}

/** The rows of a page whose places are before `end`. */
function pageBefore({ keys, values }: Page, end: number): Page {
  let { length } = keys;
  while (length > 0 && cursorBehind(keys[length - 1]!) > end) length--;
  return { keys: keys.slice(0, length), values: values.slice(0, length), next: undefined };
}

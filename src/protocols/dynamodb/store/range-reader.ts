// Reads a range of a table or an index in order, from one group or from all of them.
//
// Each group has a page in memory. The next row is the first among their first rows, so a group whose page is used up is asked again
// before any further row is taken.
import type { ByteString } from "../../../base/primitives/index";
import { STALE } from "./operations/definitions";
import type { Stale } from "./operations/definitions";
import type { ItemPage, PageRequest, Range } from "./operations/read-page";
import { Image } from "./rows/item-rows";
import type { Flow, Task } from "./task";

export interface RangeRequest extends Range {
  /** The range lies in one partition of the table, so one group has all of it. */
  readonly isInOneGroup: boolean;
  /** Reading ends with the item that reaches one of these. Bytes count by DynamoDB's rules. */
  readonly maxItems: number;
  readonly maxBytes: number;
}

export interface RangeItems {
  readonly images: readonly Image[];
  readonly bytes: number;
  /** Reading has ended at a limit. The range may have more items. */
  readonly isCut: boolean;
}

interface Cursor {
  request: PageRequest;
  page: ItemPage | undefined;
  at: number;
}

const MAX_PAGE_ROWS = 1000;
/** Items whose JSON is even longer end the reading early. */
const MAX_JSON_PER_BYTE = 8;
const MIN_PAGE_BYTES = 64 * 1024;

export function* readRange(task: Task, request: RangeRequest): Flow<RangeItems | Stale> {
  for (;;) {
    const items = yield* readByCurrentRoutes(task, request);
    if (items !== undefined) return items;
    yield* task.pauseBeforeRetry("The nodes do not agree on the shards.");
  }
}

/** undefined if a group has other routes than this node. Then the answers might not cover each slot exactly once. */
function* readByCurrentRoutes(task: Task, request: RangeRequest): Flow<RangeItems | Stale | undefined> {
  const { isInOneGroup, maxItems, maxBytes, ...range } = request;
  const owners = isInOneGroup ? undefined : task.scope.owners();
  const groups = owners?.groups ?? [null];
  // Twice a group's share usually suffices for one round.
  const share = Math.min(1, 2 / groups.length);
  const limits = {
    maxRows: Math.min(maxItems, MAX_PAGE_ROWS, Math.ceil(maxItems * share) + 8),
    maxBytes: Math.max(MIN_PAGE_BYTES, Math.ceil(maxBytes * share)),
  };
  let cursors = groups.map((group): Cursor => ({
    request: { ...range, ...limits, group },
    page: undefined,
    at: 0,
  }));
  const images: Image[] = [];
  let [bytes, jsonBytes] = [0, 0];
  for (let round = 0; cursors.length > 0; round++) {
    const empty = cursors.filter(({ page }) => page === undefined);
    if (round > 0 && empty.length > 0) yield* task.pause(0);
    const requests = empty.map((cursor) => cursor.request);
    const pages = yield* task.runInGroups(owners, task.operations.readPage, requests);
    if (pages === undefined) return undefined;
    for (const [at, page] of pages.entries()) {
      if (page === STALE) return STALE;
      if (owners !== undefined && page.routesVersion !== owners.version) return undefined;
      empty[at]!.page = page;
    }
    while (cursors.every(hasRow)) {
      const first = firstOf(cursors, range.isReversed);
      const image = Image.decode(first.page!.values[first.at++]!);
      bytes += image.size;
      jsonBytes += image.value.length;
      if (images.push(image) >= maxItems || bytes >= maxBytes || jsonBytes >= MAX_JSON_PER_BYTE * maxBytes)
        return { images, bytes, isCut: true };
    }
    cursors = cursors.filter((cursor) => hasRow(cursor) || turnPage(cursor));
  }
  return { images, bytes, isCut: false };
}

function hasRow({ page, at }: Cursor): boolean {
  return page !== undefined && at < page.keys.length;
}

function firstOf(cursors: readonly Cursor[], isReversed: boolean): Cursor {
  const keyOf = ({ page, at }: Cursor): ByteString => page!.keys[at]!;
  return cursors.reduce((first, each) => (keyOf(each) < keyOf(first) !== isReversed ? each : first));
}

/** Returns false at the end of the group's rows. */
function turnPage(cursor: Cursor): boolean {
  const { request, page } = cursor;
  const next = page?.next ?? null;
  if (next === null) return false;
  cursor.request = request.isReversed ? { ...request, upper: next } : { ...request, lower: next };
  cursor.page = undefined;
  cursor.at = 0;
  return cursor.request.lower < cursor.request.upper;
}

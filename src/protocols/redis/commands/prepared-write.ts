// For commands with `preparesWrite` or `sharesGroup` (path/execution/prepared-writes.ts).

import type { Steps } from "../../../database/kv/index";
import { BEFORE_WRITING } from "../table/command";
import type { DataContext } from "../table/data-context";

/** A changed row costs as much as this many bytes, besides its own. */
const ROW_BYTES = 512;
/** Storing this much takes about 100 ms. */
const MAX_BYTES_IN_PLACE = 12 * 1024 * 1024;
/** A copy may be this many times as large as the changes. */
const MAX_COPY_FACTOR = 16;
/** A rebuilt collection may have this many times as many elements as are removed. */
const MAX_REBUILD_FACTOR = 32;

/** After this, `context.session` may be used, and it is also the reader. */
export function* beforeWriting(context: DataContext): Steps {
  if (context.reader !== context.session) yield BEFORE_WRITING;
}

/**
 * Changes in place become visible together, so they hold the group until all are stored. Many are better staged as a new incarnation, with a
 * copy of the other rows. Ask this before `beforeWriting`.
 */
export function isWorthCopying(
  context: DataContext,
  changedRows: number,
  changedBytes: number,
  valueBytes: number,
): boolean {
  const bytes = changedBytes + ROW_BYTES * changedRows;
  return (
    context.reader !== context.session && bytes > Math.max(MAX_BYTES_IN_PLACE, valueBytes / MAX_COPY_FACTOR)
  );
}

/** The same for a command with `sharesGroup` that removes some elements of a collection. */
export function isWorthRebuilding({ connection }: DataContext, removed: number, length: number): boolean {
  const most = Math.max(MAX_BYTES_IN_PLACE / ROW_BYTES, length / MAX_REBUILD_FACTOR);
  return removed > most && removed < length && !connection.transaction.isRunning;
}

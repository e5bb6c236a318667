// Finds the chunks of a series by time. A sealed chunk lies under its last time, so the first row from a time on is the chunk for that time.
import type { ByteString } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { Page, Steps } from "../../../../database/kv/index";
import { u32String } from "../../../../storage/engine/index";
import { ROW_PAGE } from "../pages";
import { chunkOfRow, chunkOfTail } from "./chunk";
import type { Chunk } from "./chunk";
import type { Series } from "./series";

export const MAX_TIME_MS = Number.MAX_SAFE_INTEGER;
export const CHUNKS_SUB_KEY = "\x01";
const OPEN_SUB_KEY = CHUNKS_SUB_KEY + "\xff".repeat(8);
const END_SUB_KEY = "\x02";
const ONE_ROW = { maxRows: 1, maxBytes: 1 } as const;
/** Most reads end within the first chunks. Each further page is this many times as long. */
const PAGE_GROWTH = 4;

export function sealedKey(prefix: ByteString, lastMs: number): ByteString {
  return prefix + CHUNKS_SUB_KEY + u32String(Math.floor(lastMs / 2 ** 32)) + u32String(lastMs % 2 ** 32);
}

export function openKey(prefix: ByteString): ByteString {
  return prefix + OPEN_SUB_KEY;
}

/** The row that has this time, or would get it. Undefined if that is the open chunk, and it does not exist. */
export function* chunkFor({ prefix, reader }: Series, timeMs: number): Steps<Chunk | undefined> {
  // A page may be empty, because its rows are deleted.
  for (let from: ByteString | undefined = sealedKey(prefix, timeMs); from !== undefined;) {
    const lower: ByteString = from;
    const { keys, values, next }: Page = yield* loaded(() =>
      reader.scan(lower, prefix + END_SUB_KEY, ONE_ROW),
    );
    if (keys.length > 0) return chunkOfRow(keys[0]!, values[0]!);
    from = next;
  }
  return undefined;
}

/** Visits the chunks that overlap [fromMs, toMs], and the tail. The caller may change the row that it has just received. */
export class ChunkCursor {
  private page: Page = { keys: [], values: [], next: undefined };
  private at = 0;
  private pageRows = 1;
  private hasBegun = false;
  private isTailDue: boolean;
  private areRowsDue: boolean;

  constructor(
    private readonly series: Series,
    private readonly fromMs: number,
    private readonly toMs: number,
    private readonly isReversed = false,
    private readonly chunkOf = chunkOfRow,
  ) {
    const { firstMs, newest } = series.tail;
    const hasSamples = fromMs <= toMs && newest !== undefined;
    this.isTailDue = hasSamples && firstMs <= toMs && newest.timeMs >= fromMs;
    this.areRowsDue = hasSamples && series.chunkCount > 0 && fromMs < firstMs;
  }

  /** Asks for the rows that `next` would read first, and returns false if they must be loaded. The cursor is useless afterwards. */
  hasFirstPage(): boolean {
    return !this.areRowsDue || this.turnPage().next().value !== "load";
  }

  *next(): Steps<Chunk | undefined> {
    while (this.areRowsDue && !(this.isReversed && this.isTailDue)) {
      const { keys, values } = this.page;
      if (this.at === keys.length) {
        this.areRowsDue = yield* this.turnPage();
        continue;
      }
      const chunk = this.chunkOf(keys[this.at]!, values[this.at++]!);
      if (this.isReversed ? chunk.firstMs <= this.fromMs : chunk.lastMs >= this.toMs) this.areRowsDue = false;
      if (chunk.firstMs <= this.toMs && chunk.lastMs >= this.fromMs) return chunk;
    }
    if (!this.isTailDue) return undefined;
    this.isTailDue = false;
    return chunkOfTail(this.series.tail.decode());
  }

  /** Returns false after the last page. */
  private *turnPage(): Steps<boolean> {
    const { fromMs, hasBegun, isReversed, series, toMs } = this;
    const { prefix, reader } = series;
    const { next } = this.page;
    if (hasBegun && next === undefined) return false;
    if (hasBegun) yield "pause";
    this.hasBegun = true;
    let [lower, upper] = [sealedKey(prefix, fromMs), prefix + END_SUB_KEY];
    if (!isReversed) lower = next ?? lower;
    else if (next !== undefined) upper = next;
    else if (toMs < series.tail.firstMs) {
      const newest = yield* chunkFor(series, toMs);
      if (newest !== undefined) upper = `${newest.row!.key}\0`;
    }
    this.pageRows = Math.min(ROW_PAGE.maxRows, this.pageRows * PAGE_GROWTH);
    const limits = { maxRows: this.pageRows, maxBytes: ROW_PAGE.maxBytes, reverse: isReversed };
    this.page = yield* loaded(() => reader.scan(lower, upper, limits));
    this.at = 0;
    return true;
  }
}

// Follows the log of one shard as its archive grows, and hands out whole batches.
import { endsBatch } from "../engine/index";
import type { StoredEntry } from "../engine/index";
import { ChainReader } from "./chain-reader";
import type { Destination } from "./chain-reader";
import { momentOf } from "./segments";
import type { Moment } from "./segments";
import type { LogPoint } from "./window";

/** The effects of a batch. They take effect at the timestamp of its last entry. */
export interface ArchivedBatch {
  readonly index: number;
  readonly moment: Moment;
  /** The payloads of its entries: one, unless the batch was logged in fragments. */
  readonly payloads: readonly Buffer[];
}

export class ShardTail {
  private pages: AsyncGenerator<readonly StoredEntry[], void, void> | undefined;
  private entries: Iterator<StoredEntry, undefined> = [].values();
  private fragments: StoredEntry[] = [];

  /** `read` is the end of a batch. */
  constructor(
    private readonly shard: number,
    private read: LogPoint,
  ) {}

  /** undefined if the next batch needs another page. */
  take(): ArchivedBatch | undefined {
    for (let entry = this.entries.next().value; entry !== undefined; entry = this.entries.next().value) {
      const moment = momentOf(entry);
      this.read = { index: entry.index, ms: moment?.ms ?? this.read.ms };
      // As on a replica, another term drops the fragments of an incomplete batch.
      if (entry.term !== this.fragments[0]?.term) this.fragments = [];
      if (moment === undefined) continue;
      this.fragments.push(entry);
      if (!endsBatch(entry.payload)) continue;
      const payloads = this.fragments
        .splice(0)
        .map(({ payload }) => Buffer.from(payload.buffer, payload.byteOffset, payload.length));
      return { index: entry.index, moment, payloads };
    }
    return undefined;
  }

  /**
   * Loads the next page, after `take` has returned undefined. Resolves with false if the span has no further entries.
   */
  async load(source: Omit<Destination, "moment">, aheadBytes: number): Promise<boolean> {
    // A new shard may have no end yet.
    const lastIndex = source.span.shards[this.shard]?.lastIndex ?? (this.read.index === 0 ? 0 : Infinity);
    while (this.pages !== undefined || this.read.index < lastIndex) {
      const pages = this.pages ?? (await ChainReader.after(source, this.shard, this.read, aheadBytes));
      this.pages = undefined;
      const page = await pages.next();
      if (page.done === true) continue;
      this.pages = pages;
      this.entries = page.value.values();
      return true;
    }
    return false;
  }

  close(): void {
    // Nothing more is needed from the files, so a failure to close them loses nothing.
    void this.pages?.return().catch(() => undefined);
  }
}

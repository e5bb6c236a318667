// Reads the base and the entries that lead to one moment of a shard, or the entries after a known one.
import { BasaltError } from "../../base/primitives/index";
import type { StoredEntry } from "../engine/index";
import type { ArchiveFiles } from "./archive-files";
import { baseBefore, chainOf, holeError, holesIn } from "./chains";
import type { Chain } from "./chains";
import { filesFrom, listingOf } from "./file-names";
import type { ShardFile } from "./file-names";
import { readAhead } from "./read-ahead";
import { momentOf, pagesOf } from "./segments";
import type { Moment } from "./segments";
import type { ArchiveWindow, LogPoint, Span } from "./window";

export interface Destination {
  readonly files: ArchiveFiles;
  readonly window: ArchiveWindow;
  /** The span of the window that has the moment. */
  readonly span: Span;
  readonly moment: Moment;
}

/** Small pages are put together, because each costs its reader a sync. */
const MIN_PAGE_BYTES = 256 * 1024;
const BYTES_PER_ENTRY = 100;

/** Its methods reject with a BasaltError that names a file if that is missing or damaged. */
export class ChainReader {
  private constructor(
    private readonly destination: Destination,
    private chain: Chain,
    private readonly findChain: () => Promise<Chain>,
    private readonly aheadBytes?: number,
    private readonly point?: LogPoint,
  ) {}

  static async open(destination: Destination, shard: number): Promise<ChainReader> {
    const find = (): Promise<Chain> => wholeChain(destination, shard);
    return new ChainReader(destination, await find(), find);
  }

  /** The entries that continue a log from `point`, at least up to the end of the span. It lists no older file. */
  static async after(
    source: Omit<Destination, "moment">,
    shard: number,
    point: LogPoint,
    aheadBytes: number,
  ): Promise<AsyncGenerator<readonly StoredEntry[], void, void>> {
    const destination = { ...source, moment: { ms: Infinity, counter: 0 } };
    const find = (): Promise<Chain> => wholeChain(destination, shard, point);
    return new ChainReader(destination, await find(), find, aheadBytes, point).entriesAfter(point.index);
  }

  get base(): ShardFile | undefined {
    return baseBefore(this.chain, this.destination.moment.ms);
  }

  /** The entries after the base, up to the moment. */
  async *pages(): AsyncGenerator<readonly StoredEntry[], void, void> {
    let page: StoredEntry[] = [];
    let bytes = 0;
    for await (const entries of this.entriesAfter(this.base?.last ?? 0)) {
      for (const entry of entries) {
        if (isAfter(momentOf(entry), this.destination.moment)) return yield page;
        page.push(entry);
        bytes += entry.payload.length + BYTES_PER_ENTRY;
      }
      if (bytes < MIN_PAGE_BYTES) continue;
      yield page;
      [page, bytes] = [[], 0];
    }
    yield page;
  }

  private async *entriesAfter(after: number): AsyncGenerator<readonly StoredEntry[], void, void> {
    const { files, span, moment } = this.destination;
    const { shard } = this.chain;
    let reached = after;
    for (let failedAt = -1; ; failedAt = reached) {
      const { segments, times } = this.chain;
      const rest = segments.filter(
        ({ first, last }) => last > reached && first <= span.shards[shard]!.lastIndex,
      );
      const end = rest.findIndex(({ lastMs }) => lastMs > moment.ms);
      const wanted = end < 0 ? rest : rest.slice(0, end + 1);
      try {
        const opened = readAhead(wanted, (each) => pagesOf(files, each, times, this.point), this.aheadBytes);
        for await (const [file, pages] of opened) {
          if (file.first > reached + 1)
            throw holeError(files, shard, { first: reached + 1, last: file.first - 1, fromMs: 0 });
          for await (const page of pages) {
            yield page.filter(({ index }) => index > reached);
            reached = Math.max(reached, page.at(-1)!.index);
          }
        }
        return;
      } catch (error) {
        // The cluster may have joined the file with others since it was listed.
        if (!(error instanceof BasaltError) || error.code !== "ARCHIVE_MISSING" || failedAt === reached)
          throw error;
        this.chain = await this.findChain();
        if ((this.base?.last ?? 0) > reached) throw error;
      }
    }
  }
}

/** With `after`, the chain begins there, and has no base. */
async function wholeChain(
  { files, window, span, moment }: Destination,
  shard: number,
  after?: LogPoint,
): Promise<Chain> {
  const end = span.shards[shard];
  if (end === undefined)
    throw new BasaltError("ARCHIVE_MISSING", `The archive in ${files.target} lacks shard ${shard}.`);
  const { history = 0, lastIndex } = end;
  // A listing can miss segments that are being joined. So only the second one proves a hole.
  for (let isProof = false; ; isProof = true) {
    const listing =
      after === undefined
        ? await listingOf(files, shard)
        : {
            bases: [],
            segments: await filesFrom(files, shard, "segments", { history, index: after.index + 1 }),
          };
    const chain = chainOf(listing, window, shard, history);
    const [hole] =
      after === undefined
        ? holesIn(chain, { ...span, fromMs: moment.ms, toMs: moment.ms })
        : chain.holes.filter(({ first, last }) => last > after.index && first <= lastIndex);
    if (hole === undefined) return chain;
    if (isProof)
      throw holeError(files, shard, { ...hole, first: Math.max(hole.first, (after?.index ?? 0) + 1) });
  }
}

function isAfter(time: Moment | undefined, { ms, counter }: Moment): boolean {
  return time !== undefined && (time.ms > ms || (time.ms === ms && time.counter > counter));
}

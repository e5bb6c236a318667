// Reads all files of an archive, and checks that they cover its window.
import { BasaltError } from "../../base/primitives/index";
import type { ArchiveFiles } from "./archive-files";
import { chainOf, historiesOf, holeError, holesIn, shardsOf, spansOf } from "./chains";
import type { Chain } from "./chains";
import { listingOf } from "./file-names";
import type { Listing, ShardFile } from "./file-names";
import { readAhead } from "./read-ahead";
import { pagesOf } from "./segments";
import { existingWindow } from "./window";
import type { ArchiveWindow, Loss } from "./window";

export interface Verified {
  readonly window: ArchiveWindow;
  readonly files: number;
  readonly bytes: number;
  /** A sentence for each file that is damaged or missing, unless the window has given up its moments already. */
  readonly problems: readonly string[];
  /** The names of all damaged files. */
  readonly damaged: readonly string[];
}

/** The findings of a listing for one shard. */
export interface Audit {
  readonly listing: Listing;
  readonly chains: readonly Chain[];
  readonly losses: readonly Loss[];
}

/** Compares the names of a shard's files with the window. `first` is a listing that began after the window was written. */
export async function audit(
  files: ArchiveFiles,
  window: ArchiveWindow,
  shard: number,
  first?: Listing,
): Promise<Audit> {
  // A listing can miss segments that are being joined. So only the second one proves a new loss.
  for (let isProof = false; ; isProof = true) {
    const listing = first === undefined || isProof ? await listingOf(files, shard) : first;
    const chains = historiesOf(window.spans, shard).map((history) =>
      chainOf(listing, window, shard, history),
    );
    const losses = chains.flatMap((chain) => {
      const holes = new Set(spansOf(window.spans, chain).flatMap((span) => holesIn(chain, span)));
      return Array.from(holes, (hole) => ({ shard, history: chain.history, ...hole }));
    });
    if (isProof || losses.every((loss) => isKnown(loss, window))) return { listing, chains, losses };
  }
}

/** Whether the window has given up these moments already. */
export function isKnown(loss: Loss, { losses = [] }: ArchiveWindow): boolean {
  return losses.some(
    ({ shard, history, fromMs, toMs = Infinity, last }) =>
      shard === loss.shard &&
      history === loss.history &&
      // Pruning deletes the files before a hole at last.
      (fromMs <= loss.fromMs || (loss.first === 1 && last === loss.last)) &&
      toMs >= (loss.toMs ?? Infinity),
  );
}

/** `read` hears the number of bytes so far. Rejects if neither the window nor its copy can be read, or if the store fails. */
export async function verify(files: ArchiveFiles, read: (bytes: number) => void): Promise<Verified> {
  const damage = new Map<string, string>();
  const seen = new Set<string>();
  const total = { files: 0, bytes: 0 };
  const readAll = async (all: readonly ShardFile[], sizesOf: (file: ShardFile) => Sizes): Promise<void> => {
    const fresh = all.filter(({ name }) => !seen.has(name));
    for await (const [{ name }, sizes] of readAhead(fresh, sizesOf)) {
      try {
        for await (const bytes of sizes) {
          total.bytes += bytes;
          read(total.bytes);
        }
        total.files++;
      } catch (error) {
        if (!(error instanceof BasaltError) || error.code === "ARCHIVE_STORE") throw error;
        // A file that was listed a moment ago has been pruned or joined. If the window needs it, its chain has a hole.
        if (error.code !== "ARCHIVE_MISSING") damage.set(name, error.message);
      }
      seen.add(name);
    }
  };

  // The second pass reads the files that the cluster has added or joined during the first.
  for (let pass = 0; pass < 2; pass++) {
    const { window } = await existingWindow(files);
    for (const shard of shardsOf(window.spans)) {
      for (const chain of (await audit(files, { ...window, damaged: [] }, shard)).chains) {
        await readAll(chain.bases, (base) => frameSizes(files, base));
        await readAll(chain.segments, (segment) => entrySizes(files, segment, chain));
      }
    }
  }
  const { window, problems } = await missingFiles(files);
  const unknown = [...damage].flatMap(([name, text]) => (window.damaged?.includes(name) ? [] : text));
  return { window, ...total, problems: [...unknown, ...problems], damaged: [...damage.keys()] };
}

/** The cluster may prune while a listing runs. So a loss counts if the window still has its moments afterwards. */
async function missingFiles(files: ArchiveFiles): Promise<Pick<Verified, "window" | "problems">> {
  const before = (await existingWindow(files)).window;
  const losses: Loss[] = [];
  for (const shard of shardsOf(before.spans)) losses.push(...(await audit(files, before, shard)).losses);
  const { window, problem } = await existingWindow(files);
  const counts = (loss: Loss): boolean =>
    !isKnown(loss, window) &&
    spansOf(window.spans, loss).some((span) => holesIn({ ...loss, holes: [loss] }, span).length > 0);
  const missing = losses.filter(counts).map((loss) => holeError(files, loss.shard, loss));
  return { window, problems: [problem ?? [], missing].flat().map(({ message }) => message) };
}

type Sizes = AsyncGenerator<number, void, void>;

async function* frameSizes(files: ArchiveFiles, { name }: ShardFile): Sizes {
  for await (const frame of files.read(name)) yield frame.length;
}

async function* entrySizes(files: ArchiveFiles, segment: ShardFile, { times }: Chain): Sizes {
  for await (const page of pagesOf(files, segment, times))
    yield page.reduce((sum, each) => sum + each.payload.length, 0);
}

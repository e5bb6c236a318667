// Reads all files of an archive, and checks that they cover its window.
import { BasaltError } from "../base/index";
import type { ArchiveFiles } from "./archive-files";
import { baseBefore, filesOf } from "./file-names";
import type { ShardFile } from "./file-names";
import { chainOf, pagesOf } from "./segments";
import { existingWindow } from "./window";
import type { ArchiveWindow } from "./window";

export interface Verified {
  readonly window: ArchiveWindow;
  readonly files: number;
  readonly bytes: number;
  /** A sentence for each file that is damaged or missing. */
  readonly problems: readonly string[];
}

/** `read` hears the number of bytes so far. Rejects if the window cannot be read, or if the store fails. */
export async function verify(files: ArchiveFiles, read: (bytes: number) => void): Promise<Verified> {
  const problems = new Set<string>();
  const total = { files: 0, bytes: 0 };
  const check = async (codes: readonly string[], work: () => Promise<void>): Promise<void> => {
    await work().catch((error: unknown) => {
      if (!(error instanceof BasaltError) || error.code === "ARCHIVE_STORE") throw error;
      if (!codes.includes(error.code)) problems.add(error.message);
    });
  };
  const readAll = (sizes: AsyncIterable<number>): Promise<void> =>
    // A file that was listed a moment ago has been pruned. If the window needs it, its chain has a hole.
    check(["ARCHIVE_MISSING"], async () => {
      for await (const bytes of sizes) read((total.bytes += bytes));
      total.files++;
    });

  const first = await existingWindow(files);
  for (const shard of new Set(first.spans.flatMap(({ shards }) => Object.keys(shards).map(Number)))) {
    for await (const base of filesOf(files, shard, "bases")) await readAll(frameSizes(files, base));
    for await (const segment of filesOf(files, shard, "segments")) await readAll(entrySizes(files, segment));
  }

  // The cluster may have pruned files meanwhile.
  const window = await existingWindow(files);
  for (const { fromMs, shards } of window.spans) {
    for (const [shard, { lastIndex }] of Object.entries(shards)) {
      await check([], async () => {
        const base = await baseBefore(files, Number(shard), fromMs);
        const chain = chainOf(files, Number(shard), base?.last ?? 0, lastIndex);
        while ((await chain.next()).done !== true);
      });
    }
  }
  return { window, ...total, problems: [...problems] };
}

async function* frameSizes(files: ArchiveFiles, { name }: ShardFile): AsyncGenerator<number> {
  for await (const frame of files.read(name)) yield frame.length;
}

async function* entrySizes(files: ArchiveFiles, segment: ShardFile): AsyncGenerator<number> {
  for await (const page of pagesOf(files, segment))
    yield page.reduce((sum, each) => sum + each.payload.length, 0);
}

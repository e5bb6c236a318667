// Joins small segments. A shard with any writes makes 57,600 of them a day, and each costs a restore a request. Pruning deletes the originals.
import type { StoredEntry } from "../engine/index";
import type { ArchiveFiles } from "./archive-files";
import type { Chain } from "./chains";
import type { ShardFile } from "./file-names";
import { readAhead } from "./read-ahead";
import { Segment, pagesOf } from "./segments";

const SMALL_BYTES = 1024 * 1024;
const JOINED_BYTES = 16 * 1024 * 1024;
const PAGE_BYTES = 1024 * 1024;

/** The runs of small segments that are complete: they have `maxFiles` or enough bytes, or a large one or a hole follows. */
export function joinableRuns({ segments }: Chain, maxFiles: number): readonly (readonly ShardFile[])[] {
  const runs: ShardFile[][] = [];
  let [run, bytes]: [ShardFile[], number] = [[], 0];
  for (const file of segments) {
    const { isJoined = false, bytes: size = 0 } = file.link ?? {};
    const isSmall = !isJoined && size < SMALL_BYTES;
    const follows = file.first <= (run.at(-1)?.last ?? Infinity) + 1;
    if (!isSmall || !follows || run.length >= maxFiles || bytes >= JOINED_BYTES) {
      if (run.length > 1) runs.push(run);
      [run, bytes] = [[], 0];
    }
    if (!isSmall) continue;
    run.push(file);
    bytes += size;
  }
  return runs;
}

/** Segments of cluster level 5 do not name their size. If they turn out to be large, only the first ones are joined. */
export async function join(files: ArchiveFiles, chain: Chain, run: readonly ShardFile[]): Promise<void> {
  const { first, link } = run[0]!;
  const segment = new Segment({ history: chain.history, first, previousMs: link?.previousMs ?? 0 });
  let page: StoredEntry[] = [];
  let bytes = 0;
  for await (const [, pages] of readAhead(run, (file) => pagesOf(files, file, chain.times))) {
    for await (const entries of pages) {
      for (const entry of entries.filter(({ index }) => index > segment.last + page.length)) {
        if (bytes >= PAGE_BYTES) {
          segment.add(page);
          [page, bytes] = [[], 0];
        }
        page.push(entry);
        bytes += entry.payload.length;
      }
    }
    if (segment.bytes >= JOINED_BYTES) break;
  }
  segment.add(page);
  await segment.write(files, chain.shard, true);
}

// Deletes the files that a window no longer needs. That window must be in the store already, so that no reader expects them.
import type { ArchiveFiles } from "./archive-files";
import { baseBefore, uploadsOf } from "./file-names";
import type { FileKind } from "./file-names";
import type { Span } from "./window";

const PARALLEL_DELETIONS = 16;

/** `shards` has all that the cluster has ever had. Returns the number of deleted files. */
export async function prune(
  files: ArchiveFiles,
  spans: readonly Span[],
  shards: readonly { readonly id: number; readonly isRemoved: boolean }[],
): Promise<number> {
  let deleted = 0;
  for (const { id, isRemoved } of spans.length === 0 ? [] : shards) {
    const isGone = isRemoved && !spans.some((span) => id in span.shards);
    const firstKept = isGone ? Infinity : (await baseBefore(files, id, spans[0]!.fromMs))?.last;
    if (firstKept === undefined) continue;
    deleted += await deleteUpTo(files, id, "bases", firstKept - 1);
    deleted += await deleteUpTo(files, id, "segments", firstKept);
  }
  return deleted;
}

async function deleteUpTo(files: ArchiveFiles, shard: number, kind: FileKind, last: number): Promise<number> {
  const names: string[] = [];
  const deleteNames = (): Promise<unknown> => Promise.all(names.splice(0).map((name) => files.delete(name)));
  let count = 0;
  for await (const file of uploadsOf(files, shard, kind)) {
    if (file.last > last) break;
    count++;
    if (names.push(file.name) === PARALLEL_DELETIONS) await deleteNames();
  }
  await deleteNames();
  return count;
}

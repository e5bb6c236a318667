// Segments are pieces of a shard's committed log. After a change of leaders they may overlap, which does no harm: a committed entry is the
// same everywhere.
import { BasaltError, ByteReader, putU32, putU64 } from "../base/index";
import { EntryKind, readPayloadHeader } from "../storage/index";
import type { StoredEntry } from "../storage/index";
import type { ArchiveFiles } from "./archive-files";
import { fileName, filesOf, folderOf } from "./file-names";
import type { ShardFile } from "./file-names";

/** A timestamp of a hybrid clock. A restore keeps the entries up to such a moment. */
export interface Moment {
  readonly ms: number;
  readonly counter: number;
}

/** term u64 ‖ type u8 ‖ length u32 */
const ENTRY_HEAD_BYTES = 13;

/** undefined for an entry that is no batch. */
export function momentOf({ type, payload }: StoredEntry): Moment | undefined {
  if (type !== EntryKind.normal || payload.length === 0) return undefined;
  const { hlcMs, hlcCounter } = readPayloadHeader(payload);
  return { ms: hlcMs, counter: hlcCounter };
}

/** Collects entries that follow one another. Each page becomes a frame. */
export class Segment {
  private readonly frames: Buffer[] = [];
  last: number;
  /** The milliseconds of the last timestamp; 0 if there is none. */
  lastMs = 0;
  bytes = 0;

  constructor(readonly first: number) {
    this.last = first - 1;
  }

  add(page: readonly StoredEntry[]): void {
    const frame = Buffer.allocUnsafe(
      page.reduce((sum, each) => sum + ENTRY_HEAD_BYTES + each.payload.length, 0),
    );
    let at = 0;
    for (const { term, type, payload } of page) {
      putU64(frame, at, term);
      frame[at + 8] = type;
      putU32(frame, at + 9, payload.length);
      frame.set(payload, at + ENTRY_HEAD_BYTES);
      at += ENTRY_HEAD_BYTES + payload.length;
    }
    this.frames.push(frame);
    this.last += page.length;
    this.bytes += frame.length;
    const lastBatch = page.findLast((entry) => momentOf(entry) !== undefined);
    if (lastBatch !== undefined) this.lastMs = momentOf(lastBatch)!.ms;
  }

  write(files: ArchiveFiles, shard: number): Promise<void> {
    return files.write(fileName(shard, "segments", this), this.frames, this.bytes);
  }
}

/** The entries of one segment, in pages. */
export async function* pagesOf(
  files: ArchiveFiles,
  file: ShardFile,
): AsyncGenerator<StoredEntry[], void, void> {
  let index = file.first;
  for await (const frame of files.read(file.name)) {
    const reader = new ByteReader(frame);
    const page: StoredEntry[] = [];
    while (reader.remaining > 0 && !reader.failed) {
      const [term, type, length] = [reader.u64(), reader.u8(), reader.u32()];
      const start = reader.skip(length);
      page.push({ index: index++, term, type, payload: frame.subarray(start, start + length) });
    }
    if (reader.failed) throw files.damaged(file.name, "an entry is cut short");
    yield page;
  }
  if (index !== file.last + 1) throw files.damaged(file.name, "it has other entries than its name says");
}

/**
 * The segments that lead from the entry after `after` to the entry `last`, without a hole. Throws BasaltError ARCHIVE_MISSING when it
 * comes to one.
 */
export async function* chainOf(
  files: ArchiveFiles,
  shard: number,
  after: number,
  last: number,
): AsyncGenerator<ShardFile, void, void> {
  if (after >= last) return;
  let reached = after;
  let resumed = last + 1;
  for await (const file of filesOf(files, shard, "segments", after)) {
    // A longer segment of another leader may still close the hole.
    if (file.first > reached + 1) resumed = Math.min(resumed, file.first);
    if (file.first > reached + 1 || file.last <= reached) continue;
    yield file;
    if ((reached = file.last) >= last) return;
    resumed = last + 1;
  }
  const base =
    reached === after ? `, or a file in ${files.pathOf(folderOf(shard, "bases"))} that replaces them` : "";
  throw new BasaltError(
    "ARCHIVE_MISSING",
    `${files.pathOf(folderOf(shard, "segments"))} lacks the file with the entries ${reached + 1} to ${resumed - 1}${base}.`,
  );
}

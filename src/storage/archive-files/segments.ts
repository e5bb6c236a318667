// Segments are pieces of a shard's committed log. After a change of leaders they may overlap, which does no harm: within a history, a
// committed entry is the same everywhere.
import { BasaltError, ByteReader, putU32, putU64 } from "../../base/primitives/index";
import { EntryKind, readPayloadHeader } from "../engine/index";
import type { StoredEntry } from "../engine/index";
import type { ArchiveFiles } from "./archive-files";
import { areSameTime } from "./chains";
import { fileName } from "./file-names";
import type { ShardFile } from "./file-names";
import type { LogPoint } from "./window";

/** A timestamp of a hybrid clock. A restore keeps the entries up to such a moment. */
export interface Moment {
  readonly ms: number;
  readonly counter: number;
}

export interface SegmentStart {
  readonly history: number;
  readonly first: number;
  /** The `lastMs` of the segment before it; 0 if that is not known. */
  readonly previousMs: number;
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
  /** The milliseconds of the last timestamp so far; 0 if none is known. */
  lastMs: number;
  bytes = 0;

  constructor(private readonly start: SegmentStart) {
    this.last = start.first - 1;
    this.lastMs = start.previousMs;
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

  write(files: ArchiveFiles, shard: number, isJoined = false): Promise<void> {
    const { start, last, lastMs, bytes } = this;
    const link = { previousMs: start.previousMs, bytes, isJoined };
    return files.write(fileName(shard, "segments", { ...start, last, lastMs, link }), this.frames, bytes);
  }
}

/** The entries of one segment, in pages. `times` are those of its chain. If the file contradicts a reader's own `point`, the error is ARCHIVE_FORKED. */
export async function* pagesOf(
  files: ArchiveFiles,
  file: ShardFile,
  times: ReadonlyMap<number, number> = new Map(),
  point?: LogPoint,
): AsyncGenerator<StoredEntry[], void, void> {
  let index = file.first;
  let lastMs = file.link?.previousMs ?? 0;
  const checkTime = (): void => {
    if (!areSameTime(lastMs, times.get(index - 1) ?? 0))
      throw files.damaged(
        file.name,
        `it is from another history than the file beside it, at entry ${index - 1}`,
      );
    if (point?.index === index - 1 && !areSameTime(lastMs, point.ms))
      throw new BasaltError(
        "ARCHIVE_FORKED",
        `${files.pathOf(file.name)} continues another log than the one that was read.`,
      );
  };
  checkTime();
  for await (const frame of files.read(file.name)) {
    const reader = new ByteReader(frame);
    const page: StoredEntry[] = [];
    while (reader.remaining > 0) {
      const [term, type, length] = [reader.u64(), reader.u8(), reader.u32()];
      const start = reader.skip(length);
      if (reader.failed) throw files.damaged(file.name, "an entry is cut short");
      page.push({ index: index++, term, type, payload: frame.subarray(start, start + length) });
      lastMs = momentOf(page.at(-1)!)?.ms ?? lastMs;
      checkTime();
    }
    yield page;
  }
  if (index !== file.last + 1 || lastMs !== file.lastMs)
    throw files.damaged(file.name, "it has other entries than its name says");
}

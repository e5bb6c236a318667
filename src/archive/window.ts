// The file `window` says which moments an archive can restore. It is written after the files that it rests on, so a reader can tell a
// missing file from the end of the log. All its times are the milliseconds of timestamps, which include their era.
import { BasaltError, HIGHEST_LEVEL, eraOf, timeInEra } from "../base/index";
import type { ArchiveFiles } from "./archive-files";

export interface ShardEnd {
  /** The segments reach this entry. Later entries of the span change no data. */
  readonly lastIndex: number;
  /** From this time on, the shard is certainly removed. */
  readonly removedMs?: number;
}

/** Every moment from `fromMs` to `toMs` can be restored. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
  readonly shards: Readonly<Record<string, ShardEnd>>;
}

export interface ArchiveWindow {
  readonly cluster: string;
  /** The level that the rows need. */
  readonly level: number;
  /** Oldest first. Between two of them is a gap. */
  readonly spans: readonly Span[];
}

/** How far the leader of a shard has brought its archive. */
export interface ShardProgress {
  /** The unbroken chain of a base and segments serves the moments from here on. */
  readonly fromMs: number;
  /** The archive has every change up to here. */
  readonly toMs: number;
  readonly lastIndex: number;
}

const NAME = "window";

/** undefined if there is no archive. */
export async function readWindow(files: ArchiveFiles): Promise<ArchiveWindow | undefined> {
  const frames: Buffer[] = [];
  try {
    for await (const frame of files.read(NAME)) frames.push(frame);
  } catch (error) {
    if (error instanceof BasaltError && error.code === "ARCHIVE_MISSING") return undefined;
    throw error;
  }
  const window = JSON.parse(Buffer.concat(frames).toString()) as ArchiveWindow;
  if (window.level <= HIGHEST_LEVEL) return window;
  throw new BasaltError("ARCHIVE_LEVEL", `The archive in ${files.target} is from a later release.`);
}

export async function existingWindow(files: ArchiveFiles): Promise<ArchiveWindow> {
  const window = await readWindow(files);
  if (window !== undefined) return window;
  throw new BasaltError(
    "ARCHIVE_MISSING",
    `${files.target} has no archive: ${files.pathOf(NAME)} is missing.`,
  );
}

export function writeWindow(files: ArchiveFiles, window: ArchiveWindow): Promise<void> {
  const json = Buffer.from(JSON.stringify(window));
  return files.write(NAME, [json], json.length);
}

/** `progress` has all shards that exist at `nowMs`. Nothing before `startedMs` is added. */
export function extendedSpans(
  spans: readonly Span[],
  progress: ReadonlyMap<number, ShardProgress>,
  { startedMs, nowMs }: { readonly startedMs: number; readonly nowMs: number },
): readonly Span[] {
  const all = [...progress.values()];
  const fromMs = Math.max(startedMs, ...all.map((each) => each.fromMs));
  const toMs = Math.min(...all.map((each) => each.toMs));
  const last = spans.at(-1);
  if (toMs < fromMs || toMs <= (last?.toMs ?? 0)) return spans;
  const shards = Object.fromEntries(Array.from(progress, ([shard, { lastIndex }]) => [shard, { lastIndex }]));
  // A time can occur in two eras, so a span stays within one.
  if (last === undefined || fromMs > last.toMs + 1 || eraOf(toMs) !== eraOf(last.toMs))
    return [...spans, { fromMs: eraOf(fromMs) === eraOf(toMs) ? fromMs : toMs, toMs, shards }];
  const removed = Object.entries(last.shards).map(
    ([shard, end]) => [shard, { removedMs: nowMs, ...end }] as const,
  );
  return [...spans.slice(0, -1), { ...last, toMs, shards: { ...Object.fromEntries(removed), ...shards } }];
}

/** Drops the moments before `horizonMs`, except the very last one. */
export function trimmedSpans(spans: readonly Span[], horizonMs: number): readonly Span[] {
  return spans
    .filter((span) => span.toMs >= horizonMs || span === spans.at(-1))
    .map(({ fromMs: before, toMs, shards }) => {
      const fromMs = Math.max(before, Math.min(horizonMs, toMs));
      const kept = Object.entries(shards).filter(([, { removedMs = fromMs }]) => removedMs >= fromMs);
      return { fromMs, toMs, shards: Object.fromEntries(kept) };
    });
}

/** The spans in milliseconds since 1970. */
export function timesOf(spans: readonly Span[]): { readonly fromMs: number; readonly toMs: number }[] {
  return spans.map(({ fromMs, toMs }) => ({ fromMs: timeInEra(fromMs), toMs: timeInEra(toMs) }));
}

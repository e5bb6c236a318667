// Compares the reports of the shards with the end of the window: whether nothing has changed, or whether the archive has a break.
import { goesBack } from "../../../storage/archive-files/index";
import type { ArchiveWindow, Incident, Span } from "../../../storage/archive-files/index";
import { eraOf, timeInEra } from "../../../base/primitives/index";
import type { ArchiverState } from "./shard-archiver";

type Reports = ReadonlyMap<number, ArchiverState>;

/** Writes that follow one another within this time keep the archive and its standbys at their full pace. */
const IDLE_AFTER_MS = 5000;

/** Whether the window has all changes, and the last one is some seconds old. `reports` has the progress of all shards. */
export function isIdle({ spans, losses = [] }: ArchiveWindow, reports: Reports): boolean {
  const last = spans.at(-1);
  if (last === undefined || losses.some(({ toMs }) => toMs === undefined)) return false;
  const present = Object.entries(last.shards).filter(([, { removedMs }]) => removedMs === undefined);
  return (
    present.length === reports.size &&
    present.every(([shard, { history = 0, lastIndex }]) => {
      const { progress, changedMs, problem } = reports.get(Number(shard)) ?? {};
      if (progress === undefined || problem !== "" || (progress.history ?? 0) !== history) return false;
      const lastMs = changedMs ?? progress.lastMs ?? 0;
      if (lastMs === 0 && progress.lastIndex !== lastIndex) return false;
      return Math.max(lastMs, progress.fromMs) + IDLE_AFTER_MS <= last.toMs;
    })
  );
}

/** The breaks before the newest of two or more spans. A new era also begins a span, but loses nothing. */
export function newestBreaks(spans: readonly Span[], reports: Reports): readonly Omit<Incident, "atMs">[] {
  const last = spans.at(-2)!;
  const incidents: Omit<Incident, "atMs">[] = [];
  if (goesBack(spans, spans.at(-1)!)) {
    const text = `The cluster's time has gone back from ${timeText(timeInEra(last.toMs))}. Check its clock. Later moments are kept, but not shown.`;
    incidents.push({ cause: "clock", text });
  }
  const broken = [...reports].filter(([shard, { progress }]) => {
    const { history = 0, fromMs } = progress!;
    return (
      shard in last.shards &&
      ((last.shards[shard]!.history ?? 0) !== history ||
        (fromMs > last.toMs + 1 && eraOf(fromMs) === eraOf(last.toMs)))
    );
  });
  const [[shard, { reason = "" } = {}] = [], ...more] = broken;
  if (shard === undefined) return incidents;
  const others = more.length === 0 ? "" : `${broken.length} shards have a new history. `;
  const text = `${others}Shard ${shard} has begun a new history. ${reason}`.trimEnd();
  return [...incidents, { cause: "history", text }];
}

export function timeText(ms: number): string {
  return new Date(ms).toISOString().replace(/T(.{8}).*/, " $1Z");
}

// Finds out whether a shard's log continues the one in the store. It does not after a data directory was put back from an older copy: the
// same indexes, and even the same terms, then come again with other entries. Their timestamps tell them apart.
import { areSameTime, lastFileOf, momentOf, spansOf } from "../../../storage/archive-files/index";
import type { ArchiveFiles, ArchiveWindow, LogPoint } from "../../../storage/archive-files/index";
import type { Storage } from "../../../storage/engine/index";
import type { Replica } from "../shards/shard-groups";
import type { Chain } from "./archive-rows";

/** Only elections and changes of members log entries without a timestamp. */
const MAX_ENTRIES_WITHOUT_TIME = 100;

/** The furthest entries of this history that the window, the segments and the bases rest on. */
export async function storedPoints(
  files: ArchiveFiles,
  { spans }: ArchiveWindow,
  shard: number,
  { history, lastIndex: index }: Chain,
): Promise<readonly LogPoint[]> {
  const end = spansOf(spans, { shard, history }).at(-1)?.shards[shard];
  const points = end === undefined ? [] : [end.idle ?? { index: end.lastIndex, ms: end.lastMs ?? 0 }];
  for (const kind of ["segments", "bases"] as const) {
    const file = await lastFileOf(files, shard, kind, { history, index });
    if (file !== undefined) points.push({ index: file.last, ms: file.lastMs });
  }
  return points;
}

/** A leader has all committed entries up to `applied`. An entry that it has compacted counts as the same. */
export function hasPoint(
  storage: Pick<Storage, "readEntries">,
  { group, raft }: Replica,
  chain: Chain,
  applied: number,
  point: LogPoint,
): boolean {
  if (point.index > applied) return false;
  for (let index = point.index; index > point.index - MAX_ENTRIES_WITHOUT_TIME; index--) {
    if (index === chain.lastIndex && chain.lastMs !== 0) return areSameTime(chain.lastMs, point.ms);
    if (index < raft.log.firstIndex()) break;
    const moment = momentOf(storage.readEntries(group, index, index + 1, 1)[0]!);
    if (moment !== undefined) return areSameTime(moment.ms, point.ms);
  }
  return true;
}

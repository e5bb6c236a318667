// Reads a shard of a stream. Every group has a part of it, in the order of its own commit times, so the parts are merged.
//
// A record is returned only if its time is closed in all groups. Example without that rule: a consumer passes B's record at 105. Then A,
// whose clock is slow, writes one at 103, and the consumer never sees it.
//
//   1. Ask every group for its last record. If none is new, that is all, and nothing is logged.
//   2. Close the latest of these times in every group, and read up to it.
import { countWithin } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { isLater } from "../../../database/kv/index";
import type { HlcTime } from "../../../database/kv/index";
import { notFound } from "./errors";
import type { RecordPage, ShardEnd, ShardPart } from "./operations/streams";
import { positionAfter, timeOfPosition } from "./rows/stream-rows";
import type { Flow, SlotOwners, Task } from "./task";

export type StreamShard = Omit<ShardPart, "group">;

export interface ShardRecords extends Pick<RecordPage, "records"> {
  /** Where the next read begins. null if the stream has ended, and all its records were read. */
  readonly next: ByteString | null;
  /** The shard has no record at or after the position that was asked for. */
  readonly isIdle: boolean;
}

const MAX_BYTES = 1024 * 1024;

/** The answers of all groups, by one version of the routes. A new group is asked before it gets slots, so its clock keeps up. */
function* fromAllGroups<Answer extends { readonly routesVersion: number }>(
  task: Task,
  ask: (owners: SlotOwners) => Flow<readonly Answer[] | undefined>,
): Flow<readonly Answer[]> {
  for (;;) {
    const owners = task.scope.owners();
    const answers = yield* ask(owners);
    if (answers?.every(({ routesVersion }) => routesVersion === owners.version) === true) return answers;
    yield* task.pauseBeforeRetry("The nodes do not agree on the shards.");
  }
}

function endsOf(task: Task, shard: StreamShard): Flow<readonly ShardEnd[]> {
  return fromAllGroups(task, (owners) =>
    task.runInGroups(
      owners,
      task.operations.readShardEnd,
      owners.allGroups.map((group) => ({ ...shard, group })),
    ),
  );
}

function newestOf(ends: readonly ShardEnd[]): ByteString | undefined {
  return ends
    .flatMap(({ newest }) => newest ?? [])
    .sort()
    .at(-1);
}

function* pagesOf(
  task: Task,
  shard: StreamShard,
  from: ByteString,
  until: HlcTime,
  limit: number,
): Flow<readonly RecordPage[]> {
  return yield* fromAllGroups(task, function* (owners) {
    const { groups, allGroups } = owners;
    // Twice a group's share usually fills the reply.
    const share = Math.min(1, 2 / groups.length);
    const limits = { maxRows: Math.ceil(limit * share), maxBytes: Math.ceil(MAX_BYTES * share) };
    const requests = allGroups.map((group) => ({ ...shard, group, from, until, ...limits }));
    const pages = yield* task.runInGroups(owners, task.operations.readRecords, requests);
    if (pages?.some(({ isKnown }, at) => !isKnown && groups.includes(allGroups[at]!)) === true)
      throw notFound("Stream not found");
    return pages;
  });
}

/** The position of the shard's last record. */
export function* newestPosition(task: Task, shard: StreamShard): Flow<ByteString | undefined> {
  return newestOf(yield* endsOf(task, shard));
}

/** A position after every acknowledged change, and before every change that begins later. */
export function* currentPosition(task: Task, shard: StreamShard): Flow<ByteString> {
  const clocks = (yield* endsOf(task, shard)).map(({ clock }) => clock);
  const time = clocks.reduce((latest, each) => (isLater(each, latest) ? each : latest));
  yield* pagesOf(task, shard, positionAfter(time), time, 1);
  return positionAfter(time);
}

/** At most `limit` records and 1 MB, at or after the position `from`. */
export function* readShard(
  task: Task,
  shard: StreamShard,
  from: ByteString,
  limit: number,
): Flow<ShardRecords> {
  const ends = yield* endsOf(task, shard);
  const newest = newestOf(ends);
  const hasEnded = ends.every((end) => end.hasEnded);
  if (newest === undefined || newest < from)
    return { records: [], next: hasEnded ? null : from, isIdle: true };
  const until = timeOfPosition(newest);
  const pages = yield* pagesOf(task, shard, from, until, limit);
  // Beyond the first page that was cut, records may be missing.
  const [cut] = pages.flatMap(({ next }) => next ?? []).sort();
  const merged = pages
    .flatMap(({ records }) => records)
    .filter(([position]) => cut === undefined || position < cut)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  const fitting = countWithin(merged, MAX_BYTES, ([, value]) => value.length);
  const records = merged.slice(0, Math.min(Math.max(fitting, 1), limit));
  const next = merged[records.length]?.[0] ?? cut ?? (hasEnded ? null : positionAfter(until));
  return { records, next, isIdle: false };
}

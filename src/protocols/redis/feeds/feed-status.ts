// How the feeds are doing. Each leader knows its outboxes, and one of them the stream.
import { bytesOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { FeedCondition, FeedReport } from "../../../database/facade/index";
import { jsonCodec } from "../../../database/dispatch/index";
import type { Operation } from "../../../database/dispatch/index";
import { FEED_LIST_ROW, FeedList, loaded } from "../../../database/kv/index";
import type { BarrierFinding, Evaluator, Feed, OutboxRange, Placement } from "../../../database/kv/index";
import { bytesOfRuns, stateKey, stateOf } from "./feed-state";
import type { FeedState } from "./feed-state";
import { isUsable } from "./feed-stream";

/** A feed whose oldest undelivered change is older counts as behind. */
const BEHIND_MS = 5000;

/** One group's part of a feed. That of an outbox has the first three figures, and that of the stream the others. */
export interface GroupPart {
  readonly id: ByteString;
  readonly backlogBytes?: number;
  readonly lagMs?: number;
  readonly isOverflowing?: boolean;
  readonly entries?: number;
  readonly bytes?: number;
  readonly gaps?: number;
  readonly lastGapMs?: number;
  readonly isBlocked?: boolean;
}

export interface GroupStatus {
  readonly list: ByteString | null;
  readonly parts: readonly GroupPart[];
  /** All groups that the leader knows. Older releases do not tell them. */
  readonly groups?: readonly number[];
  /** The answer to a search. Older releases give none. */
  readonly finding?: BarrierFinding | undefined;
}

interface BarrierSearch {
  readonly feed: ByteString;
  readonly barrier: ByteString;
  readonly rest: OutboxRange | undefined;
}

export interface StatusRequest {
  readonly group: number;
  readonly search?: BarrierSearch;
}

export type StatusOperation = Operation<StatusRequest, GroupStatus>;

export function outboxParts({ feeds, hlc }: Evaluator): GroupPart[] {
  return feeds.outboxes.map(({ feed, bytes, oldestMs, isOverflowing }) => ({
    id: feed.id,
    backlogBytes: bytes,
    lagMs: bytes === 0 ? 0 : Math.max(0, hlc.nowMs() - oldestMs),
    isOverflowing,
  }));
}

export function streamPart(
  { feed: id, entries, runs, gaps, lastGapMs }: FeedState,
  isBlocked: boolean,
): GroupPart {
  return { id, entries, bytes: bytesOfRuns(runs), gaps, lastGapMs, isBlocked };
}

export function statusOperation(placement: Pick<Placement, "all">): StatusOperation {
  return {
    name: "feed.status",
    kind: "read",
    codec: jsonCodec(),
    targets: ({ group }) => [{ group }],
    *run(rows, { group, search }) {
      const evaluator = rows.withKeys();
      // This waits for a prepared transaction that locks all keys, and so for its barriers.
      const list = yield* loaded(() => evaluator.session.get(FEED_LIST_ROW));
      const parts = outboxParts(evaluator);
      for (const feed of FeedList.decode(list).feeds) {
        if (rows.groupOf(stateKey(feed)) !== group) continue;
        const state = stateOf(feed, yield* loaded(() => rows.get(stateKey(feed))));
        parts.push(streamPart(state, !isUsable(storedStream(evaluator, feed))));
      }
      const finding = search && findBarrier(evaluator, search);
      return { list, parts, groups: placement.all.map((site) => site.group), finding };
    },
  };
}

function findBarrier({ feeds }: Evaluator, { feed, barrier, rest }: BarrierSearch): BarrierFinding {
  const outbox = feeds.outboxes.find((each) => each.feed.id === feed);
  return outbox?.findBarrier(barrier, (key) => feeds.stored(key), rest) ?? "absent";
}

/** The header of a feed's stream, whether or not it is locked or has expired. */
export function storedStream(
  { databases, feeds }: Evaluator,
  { stream }: Feed,
): ReturnType<typeof feeds.headerOf> {
  return feeds.headerOf(databases.physical(0, undefined), stream);
}

/** `isComplete`: all groups have told their parts. */
export function reportOf(
  { id, definition, stream }: Feed,
  all: readonly GroupPart[],
  isComplete: boolean,
): FeedReport {
  const parts = all.filter((part) => part.id === id);
  const sum = (field: "backlogBytes" | "entries" | "bytes" | "gaps" | "lastGapMs"): number =>
    parts.reduce((total, part) => total + (part[field] ?? 0), 0);
  const lagMs = Math.max(0, ...parts.map((part) => part.lagMs ?? 0));
  let state: FeedCondition = isComplete ? "current" : "unknown";
  if (lagMs > BEHIND_MS) state = "behind";
  if (parts.some(({ isOverflowing }) => isOverflowing === true)) state = "overflowing";
  if (parts.some(({ isBlocked }) => isBlocked === true)) state = "blocked";
  const { name, match, valueBytes, keepMs, maxBytes } = definition;
  return {
    name,
    match: bytesOf(match).toString(),
    stream,
    valueBytes,
    keepMs,
    maxBytes,
    state,
    lagMs,
    backlogBytes: sum("backlogBytes"),
    entries: sum("entries"),
    bytes: sum("bytes"),
    gaps: sum("gaps"),
    lastGapMs: sum("lastGapMs"),
  };
}

/** `statuses` are those of the groups `asked`, group 1 first. undefined stands for a missing answer. A standby does not know the outboxes. */
export function reportsOf(
  asked: readonly number[],
  statuses: readonly (GroupStatus | undefined)[],
  isStandby: boolean,
): readonly FeedReport[] | undefined {
  const answered = statuses.filter((status) => status !== undefined);
  if (answered.length === 0) return undefined;
  const parts = answered.flatMap((status) => status.parts);
  // This node's catalog may be late.
  const areAll = answered.every(({ groups = [] }) => groups.every((group) => asked.includes(group)));
  return FeedList.decode(answered[0]!.list).feeds.map((feed) =>
    reportOf(feed, parts, !isStandby && areAll && answered.length === statuses.length),
  );
}

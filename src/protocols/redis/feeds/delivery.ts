// The operation that adds records of a group's outbox to a feed's stream. It may be repeated at will: the group's cursor changes in the
// same batch as the stream, and records before the cursor are skipped.
//
// Two kinds of records make a group wait for others. Example with a flush F, and a key that moves from group 1 to group 2:
//
//   outbox of group 1    a1  F  a2                 stream    a1 b1 F a2 b2 a3
//   outbox of group 2    b1  F  b2  after(1)  a3
import { BasaltError, Layout, timeInEra } from "../../../base/primitives/index";
import type { ByteString, LaidOut } from "../../../base/primitives/index";
import type { Operation, Rows } from "../../../database/dispatch/index";
import { FEED_ID, decodeRecord, loaded } from "../../../database/kv/index";
import type { Feed, FeedList, OutboxRecord, Steps } from "../../../database/kv/index";
import { FEED_STATE, stateKey, stateOf } from "./feed-state";
import type { Source, StreamLimits } from "./feed-state";
import { FeedStream, breakOf, isUsable } from "./feed-stream";

/** A restore to a moment needs a clock in every message between groups. While one cannot follow the other's clock, the records wait. */
const CLOCK = Layout.of({ ms: Layout.u48, counter: Layout.u16 });

const DELIVERY = Layout.of({
  feed: FEED_ID,
  stream: Layout.text(Layout.varint),
  clock: CLOCK,
  /** 0 if there are no records. The stream is then only repaired and trimmed. */
  group: Layout.u32,
  /** The position of the first record. */
  start: Layout.u48,
  records: Layout.text(Layout.varint).list(Layout.varint),
}).format(1);

/** The stream has the group's records before `cursor`. 0 if it cannot take any now. */
const RECEIPT = Layout.of({ clock: CLOCK, cursor: Layout.u48 }).format(1);

export type Delivery = LaidOut<typeof DELIVERY>;
export type Receipt = LaidOut<typeof RECEIPT>;

function decoded<T>(layout: Layout<T>, bytes: Buffer): T {
  const message = layout.ofMessage(bytes);
  if (message === undefined)
    throw new BasaltError("CORRUPT_MESSAGE", "A message about a feed cannot be decoded.");
  return message;
}

export interface DeliveryScope {
  /** A group is removed only when it has delivered its changes. */
  readonly isRemoved: (group: number) => boolean;
  /** When the last recovery has ended. The partner of an older record may be lost. */
  readonly recoveredMs: () => number;
  /** The group is known never to arrive at this barrier (torn-barriers.ts). */
  readonly lacks: (feed: ByteString, barrier: ByteString, group: number) => boolean;
  readonly limitsOf: (feed: Feed, list: FeedList) => StreamLimits;
}

export function deliveryOperation(scope: DeliveryScope): Operation<Delivery, Receipt> {
  return {
    name: "feed.deliver",
    // It moves bytes that are on disk already, and consumers must hear of the deletions that make room.
    kind: "remove",
    isIdempotent: true,
    codec: {
      encodeInput: (delivery) => DELIVERY.toMessage(delivery),
      decodeInput: (bytes) => decoded(DELIVERY, bytes),
      encodeOutput: (receipt) => RECEIPT.toMessage(receipt),
      decodeOutput: (bytes) => decoded(RECEIPT, bytes),
    },
    targets: (delivery) => [{ row: stateKey(delivery) }],
    *run(rows, delivery) {
      const cursor = scope.isRemoved(delivery.group) ? 0 : yield* deliver(rows, delivery, scope);
      // The clock is read after the commit. The batch gets its timestamp only when it is sealed, and the sender's deletion must follow that.
      return {
        cursor,
        get clock(): Receipt["clock"] {
          return rows.clock;
        },
      };
    },
  };
}

function* deliver(rows: Rows, delivery: Delivery, scope: DeliveryScope): Steps<number> {
  const { feeds, hlc, session } = rows.withKeys();
  const key = stateKey(delivery);
  const stored = yield* loaded(() => rows.get(key));
  const header = yield* loaded(() => session.header(session.database(0), delivery.stream));
  const feed = feeds.list.withId(delivery.feed);
  if (feed === undefined || !isUsable(header) || hlc.wouldLeap(delivery.clock.ms)) return 0;
  hlc.follow(delivery.clock);
  const state = stateOf(feed, stored);
  const stream = new FeedStream(session, feed, scope.limitsOf(feed, feeds.list), state, header);
  const broken = breakOf(feed, state, header);
  if (broken !== undefined) yield* stream.addGap(broken, session.nowMs);
  // The outboxes of a restored cluster begin empty, and those of a recovered one anywhere.
  const sources = new Sources(broken === "restored" ? [] : state.sources, stream, feed.id, scope);
  if (delivery.group !== 0) yield* sources.take(delivery);
  const row = FEED_STATE.encode({ ...(yield* stream.save()), sources: sources.all });
  if (row !== stored) rows.put(key, row);
  return sources.of(delivery.group).cursor;
}

/** How far the stream has the records of each group. */
class Sources {
  private readonly byGroup: Map<number, Source>;

  constructor(
    sources: readonly Source[],
    private readonly stream: FeedStream,
    private readonly feed: ByteString,
    private readonly scope: DeliveryScope,
  ) {
    this.byGroup = new Map(sources.map((source) => [source.group, source]));
  }

  get all(): readonly Source[] {
    return [...this.byGroup.values()];
  }

  of(group: number): Source {
    return this.byGroup.get(group) ?? { group, cursor: 0, barrier: "", barrierEnd: 0 };
  }

  *take({ group, start, records }: Delivery): Steps {
    const recoveredMs = this.scope.recoveredMs();
    let position = start;
    for (const row of records) {
      const from = position;
      const end = from + row.length;
      position = end;
      const { cursor } = this.of(group);
      if (end <= cursor) continue;
      const record = decodeRecord(row);
      if (from !== cursor) {
        // Groups have been restored to moments that do not agree. A recovery has dropped all cursors, and has given its own gap.
        if (cursor !== 0 || recoveredMs === 0) yield* this.stream.addGap("restored", record.timeMs);
        this.advance(group, from);
      }
      if (!(yield* this.passes(group, record, end))) {
        if (timeInEra(record.timeMs) > recoveredMs) return;
        yield* this.stream.addGap("restored", record.timeMs);
      }
      this.advance(group, end);
    }
  }

  private advance(group: number, cursor: number): void {
    this.byGroup.set(group, { group, cursor, barrier: "", barrierEnd: 0 });
  }

  /** Adds the entries of a record. Returns false if it has to wait for another group. */
  private *passes(group: number, record: OutboxRecord, end: number): Steps<boolean> {
    const { stream } = this;
    if (record.kind === "after")
      return this.of(record.group).cursor >= record.position || this.scope.isRemoved(record.group);
    if (record.kind === "entries") yield* stream.addAll(record.entries, record.timeMs);
    else if (record.kind === "gap") yield* stream.addGap("overflow", record.timeMs);
    else return yield* this.arrive(group, record, end);
    return true;
  }

  /**
   * A group has delivered everything before a barrier. Returns true if it is the last one. Then all pass the barrier.
   * If some groups lack it, its entry would not be true for their keys, so a gap takes its place.
   */
  private *arrive(
    group: number,
    { name: barrier, groups, fields, timeMs }: Extract<OutboxRecord, { kind: "barrier" }>,
    barrierEnd: number,
  ): Steps<boolean> {
    const { feed, scope, stream } = this;
    this.byGroup.set(group, { ...this.of(group), barrier, barrierEnd });
    const arrived = groups.filter((each) => this.of(each).barrier === barrier);
    const missing = groups.filter((each) => !arrived.includes(each) && !scope.isRemoved(each));
    if (!missing.every((each) => scope.lacks(feed, barrier, each))) return false;
    for (const each of arrived) this.advance(each, this.of(each).barrierEnd);
    yield* missing.length === 0 ? stream.add(fields, timeMs) : stream.addGap("restored", timeMs);
    return true;
  }
}

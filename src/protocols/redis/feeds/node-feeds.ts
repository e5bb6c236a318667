// The feeds on one node: a carrier for each outbox of the groups that it leads, and the upkeep of the streams that lie in these groups.
import type { User } from "../../../database/access/index";
import { assert, bytesOf, isIdle } from "../../../base/primitives/index";
import type { ByteString, Clock, Scheduler } from "../../../base/primitives/index";
import type { Database, FeedFailure, FeedReport, Feeds } from "../../../database/facade/index";
import type { LeaderChanges, Operation, OperationRunner, Operations } from "../../../database/dispatch/index";
import { Allowance } from "../../../database/kv/index";
import type { Evaluator, Feed, FeedList, Outbox } from "../../../database/kv/index";
import type { SearchLog } from "../../../database/search/index";
import { slotOfRow } from "../../../storage/engine/index";
import type { RequestOutcome } from "../requests/request-outcome";
import { Carrier, DELIVERY_TIMEOUT_MS } from "./carrier";
import type { CarrierScope } from "./carrier";
import { deliveryOperation } from "./delivery";
import type { Delivery, Receipt } from "./delivery";
import { exceedsLimits, stateKey, stateOf } from "./feed-state";
import type { FeedState, StreamLimits } from "./feed-state";
import { outboxParts, reportOf, reportsOf, statusOperation, storedStream, streamPart } from "./feed-status";
import type { GroupPart, GroupStatus, StatusOperation, StatusRequest } from "./feed-status";
import { breakOf, isUsable } from "./feed-stream";
import { TornBarriers } from "./torn-barriers";

/** Every feed is looked at once a second. */
const TICKS_A_CHECK = 10;
const STATUS_TIMEOUT_MS = 3000;
/** The pages that all carriers of a node have under way. */
const MAX_PAGES_BYTES = 4 * 1024 * 1024;
/** The newest records of all outboxes. */
const MAX_KEPT_BYTES = 4 * 1024 * 1024;
/** All streams together take at most this part of `maxmemory`. */
const PART_OF_DATA_LIMIT = 1 / 4;
const LEAST_STREAM_BYTES = 64 * 1024;

export interface FeedServices {
  /** Absent on a server that is no part of a node. It has no feeds. */
  readonly operations?: Operations;
  readonly isRemoved?: (group: number) => boolean;
  readonly recoveredMs?: () => number;
  readonly log?: SearchLog;
}

interface RequestRunner {
  runRequest(
    commands: readonly (readonly ByteString[])[],
    user: User,
    address: string,
    done: (outcome: RequestOutcome) => void,
  ): void;
}

export class NodeFeeds implements CarrierScope, Feeds {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly changes: LeaderChanges;
  readonly delivery: Operation<Delivery, Receipt>;
  /** As the groups see them that this node leads, at the last check. */
  led: readonly FeedReport[] = [];
  readonly pages = new Allowance(MAX_PAGES_BYTES);
  readonly kept = new Allowance(MAX_KEPT_BYTES);
  private readonly status: StatusOperation;
  private readonly torn: TornBarriers;
  private readonly carriers = new Map<Outbox, Carrier>();
  /** The ids of the feeds whose streams are being repaired or trimmed. */
  private readonly inUpkeep = new Set<ByteString>();
  private ticks = 0;

  constructor(
    private readonly database: Database,
    private readonly services: FeedServices,
    private readonly server: RequestRunner,
  ) {
    const { clock, scheduler, leaderWaits } = database.options;
    const { operations, isRemoved = () => false, recoveredMs = () => 0 } = services;
    this.clock = clock;
    this.scheduler = scheduler;
    this.changes = leaderWaits.changes;
    this.torn = new TornBarriers(scheduler, (request, done) =>
      this.isHeld ? done(undefined) : this.askStatus(request, done),
    );
    this.delivery = deliveryOperation({
      isRemoved,
      recoveredMs,
      lacks: (feed, barrier, group) => this.torn.lacks(feed, barrier, group),
      limitsOf: (feed, list) => this.limitsOf(feed, list),
    });
    this.status = statusOperation(database.options.placement);
    operations?.register(this.delivery);
    operations?.register(this.status);
    database.feeds = this;
  }

  get runner(): OperationRunner {
    assert(this.services.operations !== undefined, "a server with feeds is part of a node");
    return this.services.operations;
  }

  /** CLIENT PAUSE does not count: writers are paused so that consumers can catch up. */
  get isHeld(): boolean {
    return this.database.isStopped || this.database.options.placement.standby !== undefined;
  }

  get memoryBytes(): number {
    return (
      this.pages.usedBytes +
      this.kept.usedBytes +
      this.database.options.evaluator.options.memory.feeds.usedBytes
    );
  }

  serve(evaluator: Evaluator): void {
    const carrierOf = (outbox: Outbox): Carrier => {
      let carrier = this.carriers.get(outbox);
      if (carrier === undefined) {
        carrier = new Carrier(this, evaluator, outbox);
        this.carriers.set(outbox, carrier);
      }
      return carrier;
    };
    evaluator.feeds.onRecord = (outbox, position, record) => carrierOf(outbox).logged(position, record);
    evaluator.feeds.onBacklog = (outbox) => {
      if (!this.isHeld) evaluator.streamRescue.resume();
      carrierOf(outbox).wake();
    };
  }

  /** Starts the work that no write starts: that of a new leader, and that which was held or found no memory. */
  tick(): void {
    for (const [outbox, carrier] of this.carriers) {
      if (!outbox.isOver) continue;
      carrier.forget();
      this.carriers.delete(outbox);
    }
    const { placement } = this.database.options;
    const parts: GroupPart[] = [];
    const states: FeedState[] = [];
    const feeds = new Map<ByteString, Feed>();
    const isCheck = this.ticks++ % TICKS_A_CHECK === 0 || isIdle(this.database.options.scheduler);
    for (const { evaluator } of placement.all) {
      if (evaluator?.available !== true || evaluator.feeds.list.isEmpty) continue;
      if (!this.isHeld) evaluator.streamRescue.resume();
      evaluator.feeds.applied();
      if (!isCheck) continue;
      parts.push(...outboxParts(evaluator));
      for (const feed of evaluator.feeds.list.feeds) {
        feeds.set(feed.id, feed);
        const key = stateKey(feed);
        if (placement.siteOf(slotOfRow(key)!).evaluator !== evaluator) continue;
        const state = stateOf(feed, evaluator.feeds.stored(key));
        states.push(state);
        parts.push(this.checkStream(evaluator, feed, state));
      }
    }
    if (!isCheck) return;
    const groups = placement.all.map(({ group }) => group);
    this.torn.check(states, groups);
    this.note([...feeds.values()].map((feed) => reportOf(feed, parts, true)));
  }

  /** Streams are not evicted. They must not push all other keys out, whose evictions would fill them further. */
  private limitsOf({ definition: { keepMs, maxBytes } }: Feed, { feeds }: FeedList): StreamLimits {
    const { maxDataBytes } = this.database.options.settings;
    const share = Math.max(LEAST_STREAM_BYTES, (maxDataBytes * PART_OF_DATA_LIMIT) / feeds.length);
    return { keepMs, maxBytes: maxDataBytes === 0 ? maxBytes : Math.min(maxBytes, share) };
  }

  private checkStream(evaluator: Evaluator, feed: Feed, state: FeedState): GroupPart {
    const header = storedStream(evaluator, feed);
    if (!isUsable(header)) return streamPart(state, true);
    if (
      breakOf(feed, state, header) !== undefined ||
      exceedsLimits(this.limitsOf(feed, evaluator.feeds.list), state, evaluator.hlc.nowMs())
    )
      this.keepUp(evaluator, feed);
    return streamPart(state, false);
  }

  /** A delivery without records. If it fails, the next check begins another one. */
  private keepUp({ hlc }: Evaluator, { id: feed, stream }: Feed): void {
    if (this.isHeld || this.inUpkeep.has(feed)) return;
    this.inUpkeep.add(feed);
    this.runner.run(
      this.delivery,
      { feed, stream, clock: hlc.read(), group: 0, start: 0, records: [] },
      { consistency: "strong", deadlineMs: this.clock.monotonicMs() + DELIVERY_TIMEOUT_MS },
      () => void this.inUpkeep.delete(feed),
    );
  }

  private note(reports: readonly FeedReport[]): void {
    const { log } = this.services;
    for (const { name: feed, state, lagMs, backlogBytes, entries, gaps } of reports) {
      const before = this.led.find(({ name }) => name === feed);
      if (state !== "current" && state !== before?.state)
        log?.warn(
          { feed, state, lagMs, backlogBytes },
          "a feed cannot deliver its changes. See: basalt feed list",
        );
      // A node that has just got the stream cannot tell how old its gaps are.
      if (before !== undefined && gaps > before.gaps && (before.entries > 0 || entries === gaps))
        log?.warn({ feed, gaps }, "a feed has a gap, so its consumers have missed changes");
    }
    this.led = reports;
  }

  change(words: readonly string[], done: (failure: FeedFailure | undefined) => void): void {
    const command = ["FEED", ...words.map((word) => Buffer.from(word).toString("latin1"))];
    this.server.runRequest(
      [command],
      this.database.access.userOfOtherNode(undefined),
      "127.0.0.1:0",
      (outcome) => {
        if (outcome.kind === "done") return done(undefined);
        const text = bytesOf(outcome.error)
          .toString()
          .replace(/^[A-Z]+ /, "");
        done({
          mayHaveRun: outcome.reason === "unknown",
          reason: `${text.charAt(0).toUpperCase()}${text.slice(1).replace(/\.$/, "")}.`,
        });
      },
    );
  }

  private askStatus(request: StatusRequest, done: (status: GroupStatus | undefined) => void): void {
    const deadlineMs = this.clock.monotonicMs() + STATUS_TIMEOUT_MS;
    this.runner.run(this.status, request, { consistency: "strong", deadlineMs }, (outcome) =>
      done(outcome.kind === "done" ? outcome.value : undefined),
    );
  }

  list(done: (reports: readonly FeedReport[] | undefined) => void): void {
    const { all, standby } = this.database.options.placement;
    const statuses: (GroupStatus | undefined)[] = all.map(() => undefined);
    let open = all.length;
    const asked = all.map(({ group }) => group);
    asked.forEach((group, at) =>
      this.askStatus({ group }, (status) => {
        statuses[at] = status;
        if (--open === 0) done(reportsOf(asked, statuses, standby !== undefined));
      }),
    );
  }
}

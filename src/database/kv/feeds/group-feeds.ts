// A leader's part in all feeds: it knows their definitions, and puts the changes of each evaluation into their outboxes.
// The evaluator of a transaction has no outboxes. It passes the changes to the groups, as notes among the effects.
import { assert, bytesOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { decodeValueHeader, headerKey, notInMemory } from "../../../storage/engine/index";
import type { RowStorage, ValueHeader } from "../../../storage/engine/index";
import type { Batch } from "../batches/batch";
import type { Databases } from "../databases";
import type { HybridClock } from "../hybrid-clock";
import type { NodeMemory } from "../node-memory";
import type { Overlay } from "../rows/overlay";
import type { CaptureScope, CapturedChanges, EndingTransaction, ValueTexts } from "./captured-changes";
import { NOTES, NOTES_ROW } from "./changes";
import type { Change } from "./changes";
import { EntryEncoder } from "./entry-encoder";
import { EntryMemory } from "./entry-memory";
import { FEED_LIST_ROW, FeedList } from "./feed-list";
import { Outbox } from "./outbox";
import type { OutboxScope } from "./outbox";
import { headKey, recordRange } from "./outbox-rows";

/** However much memory the node has. */
const MAX_CAPTURED_BYTES = 128 * 1024 * 1024;

export interface FeedsScope {
  readonly group: number;
  readonly storage: RowStorage;
  readonly overlay: Overlay;
  readonly hlc: HybridClock;
  readonly databases: Databases;
  readonly events: { readonly texts?: ValueTexts } | undefined;
  /** Only the evaluator of a transaction has `knownFeeds`. */
  readonly options: { readonly knownFeeds?: () => FeedList; readonly memory: NodeMemory };
}

/** For each feed, by its id in hexadecimal, the position up to which a group has yet to deliver. */
export type Backlogs = Readonly<Record<string, number>>;

export class GroupFeeds implements CaptureScope, OutboxScope {
  /** Empty while this node does not lead. */
  list = FeedList.EMPTY;
  outboxes: readonly Outbox[] = [];
  onRecord: OutboxScope["onRecord"];
  /** Called when storage shows further batches, for each outbox that has records. */
  onBacklog: ((outbox: Outbox) => void) | undefined;
  /** Called when a flush or a swap has replaced database 0, which had this physical id. */
  onStranded: ((database: number) => void) | undefined;
  private readonly encoder = new EntryEncoder();
  private notes: Change[] = [];
  /** The evaluator of a transaction has none. */
  private memory: EntryMemory | undefined;

  constructor(private readonly scope: FeedsScope) {}

  get texts(): ValueTexts | undefined {
    return this.scope.events?.texts;
  }

  get maxCapturedBytes(): number {
    return Math.min(MAX_CAPTURED_BYTES, this.scope.options.memory.feeds.maxBytes);
  }

  get rows(): Batch {
    return this.scope.overlay.open;
  }

  get nowMs(): number {
    return this.scope.hlc.lastReadMs();
  }

  logical(physical: number): number {
    return this.scope.databases.logical(physical);
  }

  /** The latest header of a key, expired or not. It is in memory if a command has just read it. */
  headerOf(physical: number, key: ByteString): ValueHeader | null {
    const { overlay, storage, group } = this.scope;
    const row = overlay.header(physical, key, false);
    if (row !== undefined) return row.type === 0 ? null : row;
    const stored = storage.get(group, headerKey(physical, key), "anywhere");
    // A transaction that changes a key which it has not read runs again.
    return stored === null || stored === notInMemory ? null : decodeValueHeader(stored);
  }

  elementOf(key: ByteString): ByteString {
    const { overlay, storage, group } = this.scope;
    const row = overlay.element(key, false);
    const value = row === undefined ? storage.get(group, key, "anywhere") : overlay.valueOf(row);
    // A transaction has read the old rows of a string that it changes. The others do not exist.
    return value === notInMemory ? "" : (value ?? "");
  }

  // ── Leadership ────────────────────────────────────────────────────────────────────────────────────────────────────

  leading(): void {
    const { knownFeeds } = this.scope.options;
    if (knownFeeds !== undefined) {
      this.list = knownFeeds();
      return;
    }
    this.memory ??= new EntryMemory(this.scope.options.memory.feeds);
    this.list = FeedList.decode(this.stored(FEED_LIST_ROW));
    this.outboxes = this.list.feeds.map((feed) => new Outbox(feed, this, this.stored(headKey(feed.id))));
  }

  following(): void {
    for (const outbox of this.outboxes) outbox.isOver = true;
    this.list = FeedList.EMPTY;
    this.outboxes = [];
    this.memory?.free(Infinity);
    this.notes = [];
  }

  stored(key: ByteString): ByteString | null {
    const row = this.scope.storage.get(this.scope.group, key, "anywhere");
    assert(row !== notInMemory, "a read that may block is answered");
    return row;
  }

  // ── Batches ───────────────────────────────────────────────────────────────────────────────────────────────────────

  /** The effects of an evaluation stay in the open batch. */
  keep(captured: CapturedChanges): void {
    if (captured.isEmpty) return;
    const { changes, newList, transaction, firstDatabase } = captured;
    if (this.scope.options.knownFeeds !== undefined) {
      for (const change of changes) this.notes.push(change);
    } else {
      this.post(changes, transaction);
      if (newList !== undefined) this.define(FeedList.decode(newList));
      if (firstDatabase !== undefined && this.logical(firstDatabase) !== 0) this.onStranded?.(firstDatabase);
    }
    captured.rollback(0);
  }

  private post(changes: readonly Change[], transaction: EndingTransaction | undefined): void {
    const { encoder, outboxes } = this;
    // Changes are captured only if some feed wants them.
    const wantsAll = outboxes.length === 1;
    const refused = this.memory!.take(changes, outboxes, this.rows.sequence);
    const served = refused.length === 0 ? outboxes : outboxes.filter((outbox) => !refused.includes(outbox));
    let barriers = 0;
    for (const change of changes) {
      if (change.kind === "key") {
        for (const outbox of served)
          if (wantsAll || outbox.feed.matches(change.key)) outbox.add(change, encoder);
      } else if (change.kind === "gap") {
        for (const outbox of outboxes) outbox.addRecord(change);
      } else {
        const { feed, fields } = change;
        const name = `${transaction?.name ?? ""}${barriers++}`;
        const groups = transaction?.groups ?? [this.scope.group];
        for (const outbox of outboxes)
          if (feed === "" || feed === outbox.feed.id)
            outbox.addRecord({ kind: "barrier", name, groups, fields });
      }
    }
    for (const outbox of refused) outbox.addRecord({ kind: "gap" });
  }

  private define(list: FeedList): void {
    const { outboxes, rows } = this;
    for (const outbox of outboxes) {
      const { id } = outbox.feed;
      const feed = list.withId(id);
      if (feed !== undefined) outbox.feed = feed;
      else {
        outbox.isOver = true;
        const { lower, upper } = recordRange(id);
        if (outbox.bytes > 0) rows.deleteRange(lower, upper);
        rows.delete(headKey(id));
      }
    }
    this.list = list;
    this.outboxes = list.feeds.map(
      (feed) => outboxes.find((outbox) => outbox.feed === feed) ?? new Outbox(feed, this, null),
    );
  }

  /** The open batch is about to be sealed. */
  seal(): void {
    for (const outbox of this.outboxes) outbox.seal();
    if (this.notes.length === 0) return;
    this.rows.put(NOTES_ROW, NOTES.encode({ version: this.list.version, changes: this.notes }));
    this.notes = [];
  }

  applied(): void {
    this.memory?.free(this.scope.overlay.appliedSequence);
    for (const outbox of this.outboxes) if (outbox.bytes > 0) this.onBacklog?.(outbox);
  }

  // ── Moves ─────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** The group has released keys. undefined if all their changes are delivered. */
  get backlogs(): Backlogs | undefined {
    const behind = this.outboxes.filter(({ bytes }) => bytes > 0);
    if (behind.length === 0) return undefined;
    return Object.fromEntries(behind.map(({ feed, end }) => [bytesOf(feed.id).toString("hex"), end]));
  }

  /** Call this in the evaluation with which the group takes these keys. Their next changes must not overtake the earlier ones. */
  follow(source: number, backlogs: Backlogs): void {
    for (const [id, position] of Object.entries(backlogs)) {
      const feed = this.list.withId(Buffer.from(id, "hex").toString("latin1"));
      this.outboxes.find((each) => each.feed === feed)?.addRecord({ kind: "after", group: source, position });
    }
  }
}

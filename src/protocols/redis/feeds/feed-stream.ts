// A feed's stream within one evaluation: it numbers the new entries, and trims the oldest ones.
import type { ByteString } from "../../../base/primitives/index";
import { loaded, notReady } from "../../../database/kv/index";
import type { Feed, Session, Steps } from "../../../database/kv/index";
import { PackedCursor, ValueType, getU32String, packStrings } from "../../../storage/engine/index";
import type { ValueHeader } from "../../../storage/engine/index";
import { decodeFacts } from "../commands/streams/stream-facts";
import { StreamEditor } from "../commands/streams/stream-editor";
import { ID_BYTES, idAfter, idAt, u64String } from "../commands/streams/stream-ids";
import type { StreamId } from "../commands/streams/stream-ids";
import { bytesOfRuns, exceedsLimits } from "./feed-state";
import type { FeedState, Run, StreamLimits } from "./feed-state";

export type GapReason = "overflow" | "deleted" | "restored";

/** The limit in bytes is kept in steps of this part of it. */
const RUNS = 32;
/** One evaluation trims this many entries more than it adds. */
const TRIMMED_ENTRIES = 20_000;
/** A client may have added an entry with any id. Beyond this one, the feed cannot go on. */
const HIGHEST_USABLE_ID = idAt(2 ** 47);

/** Whether the key can take the entries of a feed. A client may have replaced the stream. */
export function isUsable(header: ValueHeader | null): boolean {
  return (
    header === null ||
    (header.type === ValueType.stream && decodeFacts(header.rest).lastId < HIGHEST_USABLE_ID)
  );
}

/** Why the stream lacks entries that it has had, or changes before the backup from which it comes. */
export function breakOf(feed: Feed, state: FeedState, header: ValueHeader | null): GapReason | undefined {
  if (state.restores !== feed.definition.restores) return "restored";
  return header === null || decodeFacts(header.rest).lastId < state.lastId ? "deleted" : undefined;
}

function millisecondsOf(id: StreamId): number {
  return getU32String(id, 0) * 2 ** 32 + getU32String(id, 4);
}

export class FeedStream {
  private readonly editor: StreamEditor;
  private readonly runs: Run[];
  private readonly counts: { entries: number; firstMs: number; gaps: number; lastGapMs: number };
  /** The id of the last entry, and the one for the next. */
  private lastId: StreamId;
  private nextId: StreamId;
  /** The bytes of the last run, which is not among `runs`. */
  private runBytes = 0;
  private isChanged = false;

  /** The header must be usable. */
  constructor(
    private readonly session: Session,
    private readonly feed: Feed,
    private readonly limits: StreamLimits,
    private readonly state: FeedState,
    header: ValueHeader | null,
  ) {
    const { entries, firstMs, gaps, lastGapMs, runs, lastId } = state;
    this.editor = new StreamEditor(session, session.database(0), feed.stream, header);
    this.counts = { entries, firstMs, gaps, lastGapMs };
    this.runs = [...runs];
    if ((runs.at(-1)?.bytes ?? Infinity) < this.maxRunBytes) this.runBytes = this.runs.pop()!.bytes;
    this.lastId = lastId;
    const newest = this.editor.lastId > lastId ? this.editor.lastId : lastId;
    const ms = Math.max(session.nowMs, millisecondsOf(newest));
    const next = u64String(ms) + u64String(entries + 1);
    this.nextId = next > newest ? next : u64String(ms + 1) + u64String(entries + 1);
  }

  private get maxRunBytes(): number {
    return this.limits.maxBytes / RUNS;
  }

  /** `entries` has a packed string for each entry, with its fields. */
  *addAll(entries: ByteString, timeMs: number): Steps {
    const time = packStrings(["time", String(timeMs)]);
    for (const cursor = new PackedCursor(entries); cursor.next();) {
      const fields = cursor.text + time;
      while (this.editor.append(this.nextId, fields) === notReady) yield "load";
      this.added(ID_BYTES + fields.length);
    }
  }

  add(fields: ByteString, timeMs: number): Steps {
    return this.addAll(packStrings([fields]), timeMs);
  }

  addGap(reason: GapReason, timeMs: number): Steps {
    this.counts.gaps++;
    this.counts.lastGapMs = this.session.nowMs;
    return this.add(packStrings(["event", "gap", "reason", reason]), timeMs);
  }

  private added(bytes: number): void {
    const { counts } = this;
    this.isChanged = true;
    this.lastId = this.nextId;
    this.nextId = idAfter(this.nextId);
    counts.entries++;
    counts.firstMs ||= millisecondsOf(this.lastId);
    this.runBytes += bytes;
    if (this.runBytes >= this.maxRunBytes) this.closeRun();
  }

  private closeRun(): void {
    if (this.runBytes > 0) this.runs.push({ lastId: this.lastId, bytes: this.runBytes });
    this.runBytes = 0;
  }

  /** Trims the stream and writes it. Returns the new state, without a change of its sources. */
  *save(): Steps<FeedState> {
    const { counts, feed, runs, session, state } = this;
    this.closeRun();
    if (exceedsLimits(this.limits, { firstMs: counts.firstMs, runs }, session.nowMs)) yield* this.trim();
    if (this.isChanged) this.editor.save();
    return { ...state, ...counts, runs, lastId: this.lastId, restores: feed.definition.restores };
  }

  private *trim(): Steps {
    const { counts, editor, runs } = this;
    const { keepMs, maxBytes } = this.limits;
    let floor = idAt(Math.max(0, this.session.nowMs - keepMs));
    for (let at = 0, bytes = bytesOfRuns(runs); bytes > maxBytes; bytes -= runs[at++]!.bytes)
      if (runs[at]!.lastId >= floor) floor = idAfter(runs[at]!.lastId);
    const due = yield* loaded(() => editor.rankOf(floor));
    const count = Math.min(due, counts.entries - this.state.entries + TRIMMED_ENTRIES);
    yield* editor.removeRange(0, count);
    this.isChanged ||= count > 0;
    const first = editor.length === 0 ? undefined : (yield* loaded(() => editor.at(0))).slice(0, ID_BYTES);
    counts.firstMs = first === undefined ? 0 : millisecondsOf(first);
    while (runs.length > 0 && (first === undefined || runs[0]!.lastId < first)) runs.shift();
  }
}

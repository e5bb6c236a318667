// The row that says how far a feed's stream has each group's changes. It lies in the slot of the stream, so both change in one batch and move
// together. README.md has the layout.
import { Layout, StoredFormat, slotOfString } from "../../../base/primitives/index";
import type { ByteString, LaidOut } from "../../../base/primitives/index";
import { FEED_ID } from "../../../database/kv/index";
import type { Feed } from "../../../database/kv/index";
import { Space, u16String } from "../../../storage/engine/index";
import { ID_BYTES, LOWEST_ID } from "../commands/streams/stream-ids";

const ID = Layout.bytes(ID_BYTES);

const SOURCE = Layout.of({
  group: Layout.u32,
  /** The stream has the group's records before this position. */
  cursor: Layout.u48,
  /** The name of the barrier at the cursor, or "" if the group has not arrived at one. */
  barrier: Layout.text(Layout.u8),
  /** The position after that barrier. */
  barrierEnd: Layout.u48,
});

/** A run of entries, up to and with `lastId`. The limit in bytes trims whole runs. */
const RUN = Layout.of({ lastId: ID, bytes: Layout.u48 });

const STATE = Layout.of({
  feed: FEED_ID,
  /** The count of the definition when the stream was last written. */
  restores: Layout.u32,
  /** The number of the last entry, and its id. */
  entries: Layout.u48,
  lastId: ID,
  /** The milliseconds in the id of the first entry, or fewer. 0 if there is none. */
  firstMs: Layout.u48,
  gaps: Layout.u32,
  lastGapMs: Layout.u48,
  sources: SOURCE.list(Layout.u16),
  runs: RUN.list(Layout.u16),
}).format(1);

export type Source = LaidOut<typeof SOURCE>;
export type Run = LaidOut<typeof RUN>;
export type FeedState = LaidOut<typeof STATE>;

export const FEED_STATE = new StoredFormat(STATE, "The state of a feed");

export function stateKey({ stream }: Pick<Feed, "stream">): ByteString {
  return String.fromCharCode(Space.feedState) + u16String(slotOfString(stream)) + stream;
}

/** A feed gets its row with its first entry. */
export function stateOf({ id }: Feed, row: ByteString | null): FeedState {
  const stored = row === null ? undefined : FEED_STATE.decode(row);
  if (stored?.feed === id) return stored;
  return {
    feed: id,
    restores: 0,
    entries: 0,
    lastId: LOWEST_ID,
    firstMs: 0,
    gaps: 0,
    lastGapMs: 0,
    sources: [],
    runs: [],
  };
}

export function bytesOfRuns(runs: readonly Run[]): number {
  return runs.reduce((sum, { bytes }) => sum + bytes, 0);
}

/** Entries are trimmed up to this long after their time, so that not every delivery has to look for them. */
const TRIM_SLACK_MS = 1000;

export interface StreamLimits {
  readonly keepMs: number;
  readonly maxBytes: number;
}

export function exceedsLimits(
  { keepMs, maxBytes }: StreamLimits,
  state: Pick<FeedState, "firstMs" | "runs">,
  nowMs: number,
): boolean {
  const isTooOld = state.firstMs !== 0 && state.firstMs < nowMs - keepMs - TRIM_SLACK_MS;
  return isTooOld || bytesOfRuns(state.runs) > maxBytes;
}

// Counts the keys of a database within a transaction or a script. Storage's tallies lack the effects that are not applied, so the
// keys that these change are read twice:
//
//   keys = those in a snapshot − the changed ones as the snapshot has them + the changed ones as the session sees them
import type { ByteString } from "../../../base/primitives/index";
import { KeySet } from "../../routing/index";
import {
  Space,
  VALUE_HEADER_MAX_BYTES,
  databaseRange,
  decodeValueHeader,
} from "../../../storage/engine/index";
import type { RowStorage } from "../../../storage/engine/index";
import type { Ownership } from "../ownership/ownership";
import { hiddenKeysOf } from "../ownership/ownership-row";
import { eachPage } from "../reader";
import type { Reader } from "../reader";
import type { Overlay } from "../rows/overlay";
import { changedRows } from "../rows/overlay/changed-rows";
import { answerOf, loaded } from "../steps";
import type { Steps } from "../steps";

const PAGE = { maxRows: 1000, maxBytes: 256 * 1024, valuePrefixBytes: VALUE_HEADER_MAX_BYTES } as const;

type Which = "live" | "lasting";

interface CountScope {
  readonly group: number;
  readonly storage: RowStorage;
  readonly overlay: Overlay;
  readonly ownership: Ownership;
}

function countAmong(headers: readonly (ByteString | null)[], which: Which, nowMs: number): number {
  return headers.filter((header) => {
    if (header === null) return false;
    const { expiryMs } = decodeValueHeader(header);
    return expiryMs === 0 || (which === "live" && expiryMs > nowMs);
  }).length;
}

/** Reads all headers. */
export function* countByPages(reader: Reader, logical: number, which: Which): Steps<number> {
  const { lower, upper } = databaseRange(Space.header, reader.database(logical));
  let count = 0;
  yield* eachPage(reader, lower, upper, PAGE, ({ values }) => {
    count += countAmong(values, which, reader.nowMs);
  });
  return count;
}

/** For the latest view of one group. */
export function* countByTallies(
  reader: Reader,
  scope: CountScope,
  logical: number,
  which: Which,
): Steps<number> {
  const { group, storage, overlay, ownership } = scope;
  const { nowMs } = reader;
  const id = reader.database(logical);
  const { lower, upper } = databaseRange(Space.header, id);
  // This waits for the locks in the whole database. A small one needs no further turn.
  const first = yield* loaded(() => reader.scan(lower, upper, PAGE));
  if (first.next === undefined) return countAmong(first.values, which, nowMs);
  const changed = changedRows(overlay, lower, upper, false).filter(({ key }) => !ownership.hides(key));
  const { row } = ownership;
  // A range deletion may be wiping keys that the ownership row no longer lists.
  const hidden =
    row !== undefined && !overlay.ranges.isEmpty ? KeySet.ALL.without(row.owned) : hiddenKeysOf(row);
  const keys = changed.map(({ key }) => key);
  const unchanged = yield* answerOf<number>((done) => {
    let [sum, open] = [0, 2];
    const add = (count: number): void => {
      sum += count;
      if (--open === 0) done(sum);
    };
    const snapshot = storage.pinSnapshot();
    const request = { space: Space.header, id, hiddenSlots: hidden.slots, nowMs, snapshot };
    storage.countRows(group, request, ({ rows, expiring }) => add(which === "live" ? rows : rows - expiring));
    if (keys.length === 0) add(0);
    else storage.loadMany(group, keys, (stored) => add(-countAmong(stored, which, nowMs)), snapshot);
    snapshot.release();
  });
  const latest = changed.map(({ value }) => value);
  return unchanged + countAmong(latest, which, nowMs);
}

// Finds the garbage in one page of a group's rows, and deletes it. collector.ts runs these operations. README.md, "Garbage", has the
// rules.
//
// Finding only reads, and passes all locks. A scan that waited for them would never run while clients keep committing. So what it
// finds is a hint, and deleting checks each row again.
import { Layout } from "../../../../base/primitives/index";
import type { ByteString, LaidOut } from "../../../../base/primitives/index";
import type { Operation, Rows } from "../../../../database/dispatch/index";
import { allReady, loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { Space, spaceRange } from "../../../../storage/engine/index";
import type { Lifetimes } from "../limits";
import {
  DELETED,
  HORIZON,
  ROW_PREFIX_BYTES,
  decodeTimed,
  headKey,
  horizonKey,
  keyOfVersion,
  phaseOf,
  startOfTransaction,
  valueBytesOf,
} from "../row-formats";
import { ZERO_TIME, clockValueOf, later, timestampAt } from "../timestamps";
import type { Timestamp } from "../timestamps";
import { codecOf, integer, nullable, oneOf, text } from "./payloads";
import { dropValue, headOf } from "./versions";

const PAGE = { maxRows: 500, maxBytes: 1024 * 1024, valuePrefixBytes: ROW_PREFIX_BYTES } as const;
const RANGES = {
  versions: spaceRange(Space.orderedVersion),
  transactions: spaceRange(Space.clientTransaction),
};

/** One kind of rows in one group. */
const PLACE = Layout.of({ group: integer, kind: oneOf("versions", "transactions") });
export type GarbagePlace = LaidOut<typeof PLACE>;
/** `from` is the row at which to go on; null at the beginning. */
const FIND = PLACE.and({ from: nullable(text) });
const DELETE = PLACE.and({ garbage: text.list(integer) });

const FOUND = Layout.of({
  /** null at the end. */
  next: nullable(text),
  keptRows: integer,
  /** Keys of rows. */
  garbage: text.list(integer),
  /** The starts of open transactions whose life is over. */
  abandoned: text.list(integer),
});
export type FoundGarbage = LaidOut<typeof FOUND>;

/** Judges rows at one time. */
class Ages {
  readonly horizon: Timestamp;
  private readonly lifeBegins: Timestamp;
  /** Deleted heads and the states of transactions are needed as long as a transaction from before them may live. */
  private readonly transactionHorizon: Timestamp;

  constructor({ stampMs }: Rows, { retentionMs, transactionLifeMs }: Lifetimes) {
    this.horizon = timestampAt(stampMs - retentionMs);
    this.lifeBegins = timestampAt(stampMs - transactionLifeMs);
    this.transactionHorizon = timestampAt(stampMs - Math.max(retentionMs, transactionLifeMs));
  }

  isGarbage(kind: GarbagePlace["kind"], row: ByteString, value: ByteString): boolean {
    if (kind === "transactions")
      return phaseOf(value) !== "open" && startOfTransaction(row) < this.transactionHorizon;
    const { time, content } = decodeTimed(value);
    return time < (content === DELETED ? this.transactionHorizon : this.horizon);
  }

  isAbandoned(row: ByteString, value: ByteString): boolean {
    return phaseOf(value) === "open" && startOfTransaction(row) < this.lifeBegins;
  }
}

export function findGarbageOperation(lifetimes: Lifetimes): Operation<LaidOut<typeof FIND>, FoundGarbage> {
  return {
    name: "ordered.findGarbage",
    kind: "read",
    codec: codecOf(FIND, FOUND),
    targets: ({ group }) => [{ group }],
    *run(rows, { kind, from }) {
      // Every transaction commits after this time, so the scan waits for none.
      yield* rows.closeTime(clockValueOf(ZERO_TIME));
      const { lower, upper } = RANGES[kind];
      const { keys, values, next = null } = yield* loaded(() => rows.scan(from ?? lower, upper, PAGE));
      const ages = new Ages(rows, lifetimes);
      const garbage = keys.filter((row, index) => ages.isGarbage(kind, row, values[index]!));
      const open =
        kind === "versions" ? [] : keys.filter((row, index) => ages.isAbandoned(row, values[index]!));
      const keptRows = keys.length - garbage.length;
      return { next, keptRows, garbage, abandoned: open.map(startOfTransaction) };
    },
  };
}

/** Returns how many of the rows it has deleted. */
export function deleteGarbageOperation(lifetimes: Lifetimes): Operation<LaidOut<typeof DELETE>, number> {
  return {
    name: "ordered.deleteGarbage",
    kind: "remove",
    codec: codecOf(DELETE, integer),
    targets: ({ group }) => [{ group }],
    *run(rows, { group, kind, garbage }) {
      const owned = garbage.filter((row) => rows.groupOf(row) === group);
      const values = yield* loaded(() => allReady(owned.map((row) => rows.get(row))));
      const ages = new Ages(rows, lifetimes);
      const dead = owned.flatMap((row, index) => {
        const value = values[index] ?? null;
        return value !== null && ages.isGarbage(kind, row, value) ? [{ row, value }] : [];
      });
      if (kind === "versions" && dead.length > 0) yield* releaseVersions(rows, group, dead, ages.horizon);
      for (const { row } of dead) rows.delete(row);
      return dead.length;
    },
  };
}

/** Deletes the long values and the deleted heads that these versions name, and raises the horizon. */
function* releaseVersions(
  rows: Rows,
  group: number,
  dead: readonly { readonly row: ByteString; readonly value: ByteString }[],
  horizon: Timestamp,
): Steps {
  const versions = dead.map(({ row, value }) => ({
    row,
    key: keyOfVersion(row),
    content: decodeTimed(value).content,
  }));
  const markers = versions.filter(({ content }) => content === DELETED);
  const heads = yield* loaded(() => allReady(markers.map(({ key }) => headOf(rows, key))));
  const stored = yield* loaded(() => rows.get(horizonKey(group)));
  const before = stored === null ? { time: ZERO_TIME, collectedBytes: 0 } : HORIZON.decode(stored);
  let { collectedBytes } = before;
  for (const { row, key, content } of versions) {
    dropValue(rows, key, content);
    collectedBytes += row.length + valueBytesOf(content);
  }
  // Each deletion writes the marker again. So if the head is a deletion, it is as old as the marker.
  markers.forEach(({ key }, index) => {
    if (heads[index]?.content === DELETED) rows.delete(headKey(key));
  });
  rows.put(horizonKey(group), HORIZON.encode({ time: later(before.time, horizon), collectedBytes }));
}

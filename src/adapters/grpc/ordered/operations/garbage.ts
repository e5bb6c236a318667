// Finds the garbage in one page of a group's rows, and deletes it. collector.ts runs these operations. README.md, "Garbage", has the
// rules.
//
// Finding only reads, and passes all locks. A scan that waited for them would never run while clients keep committing. So what it
// finds is a hint, and deleting checks each row again.
import type { ByteString } from "../../../../base/index";
import type { Operation, Rows } from "../../../../dispatch/index";
import { allReady, loaded } from "../../../../kv/index";
import type { Steps } from "../../../../kv/index";
import type { Lifetimes } from "../limits";
import {
  ALL_TRANSACTIONS,
  ALL_VERSIONS,
  DELETED,
  ROW_PREFIX_BYTES,
  decodeHorizon,
  decodeTimed,
  encodeHorizon,
  headKey,
  horizonKey,
  keyOfVersion,
  phaseOf,
  startOfTransaction,
  valueBytesOf,
} from "../row-formats";
import { ZERO_TIME, clockValueOf, later, timestampAt } from "../timestamps";
import type { Timestamp } from "../timestamps";
import { codecOf, integer, list, nullable, oneOf, record, text } from "./payloads";
import { dropValue, headOf } from "./versions";

const PAGE = { maxRows: 500, maxBytes: 1024 * 1024, valuePrefixBytes: ROW_PREFIX_BYTES } as const;
const RANGES = { versions: ALL_VERSIONS, transactions: ALL_TRANSACTIONS } as const;

/** One kind of rows in one group. */
export interface GarbagePlace {
  readonly group: number;
  readonly kind: keyof typeof RANGES;
}

const PLACE = { group: integer, kind: oneOf("versions", "transactions") } as const;

export interface FindInput extends GarbagePlace {
  /** The row at which to go on; null at the beginning. */
  readonly from: ByteString | null;
}

export interface FoundGarbage {
  /** null at the end. */
  readonly next: ByteString | null;
  readonly keptRows: number;
  /** Keys of rows. */
  readonly garbage: readonly ByteString[];
  /** Open transactions whose life is over. */
  readonly abandoned: readonly Timestamp[];
}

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

export function findGarbageOperation(lifetimes: Lifetimes): Operation<FindInput, FoundGarbage> {
  return {
    name: "ordered.findGarbage",
    kind: "read",
    codec: codecOf(
      record<FindInput>({ ...PLACE, from: nullable(text) }),
      record<FoundGarbage>({
        next: nullable(text),
        keptRows: integer,
        garbage: list(text),
        abandoned: list(text),
      }),
    ),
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
      return {
        next,
        keptRows: keys.length - garbage.length,
        garbage,
        abandoned: open.map(startOfTransaction),
      };
    },
  };
}

export interface DeleteInput extends GarbagePlace {
  readonly garbage: readonly ByteString[];
}

/** Returns how many of the rows it has deleted. */
export function deleteGarbageOperation(lifetimes: Lifetimes): Operation<DeleteInput, number> {
  return {
    name: "ordered.deleteGarbage",
    kind: "remove",
    codec: codecOf(record<DeleteInput>({ ...PLACE, garbage: list(text) }), integer),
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
  const before = stored === null ? { time: ZERO_TIME, collectedBytes: 0 } : decodeHorizon(stored);
  let { collectedBytes } = before;
  for (const { row, key, content } of versions) {
    dropValue(rows, key, content);
    collectedBytes += row.length + valueBytesOf(content);
  }
  // Each deletion writes the marker again. So if the head is a deletion, it is as old as the marker.
  markers.forEach(({ key }, index) => {
    if (heads[index]?.content === DELETED) rows.delete(headKey(key));
  });
  rows.put(horizonKey(group), encodeHorizon({ time: later(before.time, horizon), collectedBytes }));
}

// Operations that delete the garbage in one page of a group's rows. collector.ts runs them. README.md, "Garbage", has the rules.
import type { ByteString } from "../../../../base/index";
import type { Operation, Rows } from "../../../../dispatch/index";
import { allReady, loaded } from "../../../../kv/index";
import type { Page, Steps } from "../../../../kv/index";
import type { Lifetimes } from "../limits";
import {
  ALL_TRANSACTIONS,
  ALL_VERSIONS,
  DELETED,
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
import type { RowRange } from "../row-formats";
import { ZERO_TIME, later, timestampAt } from "../timestamps";
import type { Timestamp } from "../timestamps";
import { codecOf, integer, list, nullable, record, text } from "./payloads";
import { dropValue, headOf } from "./versions";

const PAGE = { maxRows: 500, maxBytes: 1024 * 1024 } as const;

export interface CollectInput {
  readonly group: number;
  /** The row at which to go on; null at the beginning of a pass. */
  readonly from: ByteString | null;
}

export interface Collected {
  /** null at the end of a pass. */
  readonly next: ByteString | null;
  readonly keptRows: number;
  readonly deletedRows: number;
  /** Open transactions whose life is over. */
  readonly abandoned: readonly Timestamp[];
}

export type CollectOperation = Operation<CollectInput, Collected>;

const CODEC = codecOf(
  record<CollectInput>({ group: integer, from: nullable(text) }),
  record<Collected>({ next: nullable(text), keptRows: integer, deletedRows: integer, abandoned: list(text) }),
);

function pageOf(rows: Rows, range: RowRange, from: ByteString | null, limits: object = {}): Steps<Page> {
  return loaded(() => rows.scan(from ?? range.lower, range.upper, { ...PAGE, ...limits }));
}

/** Deleted heads and the states of transactions are needed as long as a transaction from before them may live. */
function transactionHorizon({ nowMs }: Rows, { retentionMs, transactionLifeMs }: Lifetimes): Timestamp {
  return timestampAt(nowMs - Math.max(retentionMs, transactionLifeMs));
}

export function collectVersionsOperation(lifetimes: Lifetimes): CollectOperation {
  return {
    name: "ordered.collectVersions",
    kind: "remove",
    codec: CODEC,
    targets: ({ group }) => [{ group }],
    *run(rows, { group, from }) {
      const page = yield* pageOf(rows, ALL_VERSIONS, from);
      const horizon = timestampAt(rows.nowMs - lifetimes.retentionMs);
      const deletionHorizon = transactionHorizon(rows, lifetimes);
      const garbage = page.keys
        .map((row, index) => ({ row, key: keyOfVersion(row), ...decodeTimed(page.values[index]!) }))
        .filter(({ time, content }) => time < (content === DELETED ? deletionHorizon : horizon));
      const collected = {
        next: page.next ?? null,
        keptRows: page.keys.length - garbage.length,
        deletedRows: garbage.length,
        abandoned: [],
      };
      if (garbage.length === 0) return collected;

      const markers = garbage.filter(({ content }) => content === DELETED);
      const heads = yield* loaded(() => allReady(markers.map(({ key }) => headOf(rows, key))));
      const stored = yield* loaded(() => rows.get(horizonKey(group)));
      const before = stored === null ? { time: ZERO_TIME, collectedBytes: 0 } : decodeHorizon(stored);
      let { collectedBytes } = before;
      for (const { row, key, content } of garbage) {
        rows.delete(row);
        dropValue(rows, key, content);
        collectedBytes += row.length + valueBytesOf(content);
      }
      // Each deletion writes the marker again. So if the head is a deletion, it is as old as the marker.
      markers.forEach(({ key }, index) => {
        if (heads[index]?.content === DELETED) rows.delete(headKey(key));
      });
      rows.put(horizonKey(group), encodeHorizon({ time: later(before.time, horizon), collectedBytes }));
      return collected;
    },
  };
}

export function collectTransactionsOperation(lifetimes: Lifetimes): CollectOperation {
  return {
    name: "ordered.collectTransactions",
    kind: "remove",
    codec: CODEC,
    targets: ({ group }) => [{ group }],
    *run(rows, { from }) {
      const page = yield* pageOf(rows, ALL_TRANSACTIONS, from, { valuePrefixBytes: 2 });
      const lifeBegins = timestampAt(rows.nowMs - lifetimes.transactionLifeMs);
      const horizon = transactionHorizon(rows, lifetimes);
      const abandoned: Timestamp[] = [];
      let deletedRows = 0;
      page.keys.forEach((row, index) => {
        const start = startOfTransaction(row);
        if (phaseOf(page.values[index]!) === "open") {
          if (start < lifeBegins) abandoned.push(start);
        } else if (start < horizon) {
          rows.delete(row);
          deletedRows++;
        }
      });
      return { next: page.next ?? null, keptRows: page.keys.length - deletedRows, deletedRows, abandoned };
    },
  };
}

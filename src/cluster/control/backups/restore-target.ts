// A leader's part in a restore, around that of a move's target (moves/move-target.ts), which takes the rows:
//
//   serving ──close──▶ owns nothing ──begin, chunks──▶ receiving ──sum, share, open──▶ serving
//      ▲───────reopen───────┘
import { prefixEnd } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { notReady } from "../../../database/kv/index";
import type { NotReady, GroupSession } from "../../../database/kv/index";
import { FIRST_GROUP, KeySet } from "../../../database/routing/index";
import { chunkOfRows } from "../moves/chunk";
import type { Chunk } from "../moves/chunk";
import { pagesOf } from "../moves/key-rows";
import type { RequestOf } from "../moves/move-messages";
import { pageLimits, rowsOfView } from "../moves/move-scope";
import type { MoveScope } from "../moves/move-scope";
import { firstRow } from "../moves/move-source";
import { incomingOf } from "../moves/move-target";
import type { OfAttempt, RowSum } from "./backup-calls";
import { NO_ROWS, ROWS_OF_EVERY_GROUP, TABLE_ROWS, addRows, hasPrefix, rowsOf } from "./backup-rows";

/** Nodes take stored users and settings only if their version is new. So these rows get a new one. Others stay as they are. */
export type RenewRow = (session: GroupSession, key: ByteString, value: ByteString) => ByteString | NotReady;

const ONE_ROW = { maxRows: 1, maxBytes: 1 } as const;

export class RestoreTarget {
  constructor(
    private readonly scope: MoveScope,
    private readonly renew: RenewRow,
  ) {}

  /** A table that was deleted counts, because the tables of the backup bring their own ids. */
  isEmpty({ keys }: RequestOf<"isEmpty">): Promise<boolean> {
    return this.scope.tenure.viewing(async (view) => {
      const source = rowsOfView(this.scope, view);
      for await (const page of pagesOf(keys, source, ONE_ROW)) if (page.keys.length > 0) return false;
      return (await source.scan(TABLE_ROWS, prefixEnd(TABLE_ROWS)!, ONE_ROW)).keys.length === 0;
    });
  }

  async close({ move, keys }: RequestOf<"close">): Promise<boolean | null> {
    const { tenure } = this.scope;
    const { ownership, locks } = tenure.evaluator;
    const isClosed = await tenure.evaluate((session) => {
      const row = ownership.row ?? firstRow(keys);
      if (row.lastMove >= move) return false;
      // A prepared transaction would still write its rows.
      if (locks.count > 0 || row.move !== undefined) return null;
      ownership.write(session, { ...row, owned: KeySet.EMPTY });
      return true;
    });
    return isClosed === true ? this.isEmpty({ keys }) : isClosed;
  }

  reopen({ move, keys }: RequestOf<"reopen">): Promise<true> {
    const { tenure } = this.scope;
    const { ownership } = tenure.evaluator;
    return tenure.evaluate((session) => {
      const row = ownership.row ?? firstRow(keys);
      // With this number in the row, a late `close` does nothing.
      if (row.lastMove < move) ownership.write(session, { ...row, owned: keys, lastMove: move });
      return true;
    });
  }

  sum(request: OfAttempt): Promise<RowSum | null> {
    const { scope } = this;
    return scope.tenure.viewing(async (view) => {
      const incoming = incomingOf(view.readOwnership(), request);
      if (incoming === undefined) return null;
      let sum = NO_ROWS;
      for await (const page of pagesOf(incoming.keys, rowsOfView(scope, view), pageLimits(scope))) {
        sum = addRows(sum, chunkOfRows(page));
      }
      return sum;
    });
  }

  share(request: RequestOf<"share">, operations: Buffer): Promise<true | null> {
    const { tenure, group } = this.scope;
    const rows = valuesOf({ ...request, operations }).filter(
      ([key]) => group === FIRST_GROUP || hasPrefix(key, ROWS_OF_EVERY_GROUP),
    );
    return tenure.evaluate((session) => {
      if (session.bulk.beforeChange() === notReady) return notReady;
      if (incomingOf(tenure.evaluator.ownership.row, request) === undefined) return null;
      for (const [key, value] of rows) {
        const renewed = this.renew(session, key, value);
        if (renewed === notReady) return notReady;
        session.put(key, renewed);
      }
      return true;
    });
  }

  /** Tables and keys appear in one batch. Earlier, an index would be built of no items. Later, the items would count as garbage. */
  open(request: RequestOf<"open">, operations: Buffer): Promise<true | null> {
    const { tenure, state, group } = this.scope;
    const { ownership, hlc } = tenure.evaluator;
    return tenure.evaluate((session) => {
      const { row } = ownership;
      const incoming = incomingOf(row, request);
      if (row === undefined || incoming === undefined)
        return row !== undefined && row.lastMove >= request.move && row.move === undefined ? true : null;
      if (session.bulk.beforeChange() === notReady) return notReady;
      for (const facts of incoming.keys.ordered.length === 0 ? [] : request.facts) {
        if (state.adopt(session, group, facts) === notReady) return notReady;
      }
      for (const [key, value] of valuesOf({ ...request, operations })) session.put(key, value);
      hlc.observe(request.clock.ms, request.clock.counter);
      ownership.write(session, { ...row, owned: incoming.keys, move: undefined });
      return true;
    });
  }
}

function valuesOf(chunk: Chunk): (readonly [key: ByteString, value: ByteString])[] {
  return rowsOf(chunk).map(({ key, valueStart, end }) => [
    key,
    chunk.operations.toString("latin1", valueStart, end),
  ]);
}

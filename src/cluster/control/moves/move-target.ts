// The target's leader takes the rows of a move, and then the keys. Until then, its sessions do not see these rows.
//
//   idle ──begin──▶ receiving ──own──────▶ idle, with the keys
//                     │  ↺ chunk, begin of a higher attempt
//                     └──────────discard──▶ idle
//
// Every answer waits until all that it rests on is committed.
import { IMPORT_MARK, notReady } from "../../../database/kv/index";
import type { Incoming, OwnershipRow } from "../../../database/kv/index";
import type { OfAttempt } from "../backups/backup-calls";
import { isIntact, writeChunk } from "./chunk";
import { PENDING } from "./move-messages";
import type { AnswerOf, RequestOf } from "./move-messages";
import { digestOf } from "./move-scope";
import type { MoveScope } from "./move-scope";
import { firstRow } from "./move-source";
import { Interrupted } from "./tenure";
import type { Wiper } from "./wiper";

interface Validation {
  readonly name: string;
  readonly pinned: Promise<boolean>;
  digest: string;
}

export class MoveTarget {
  private validation: Validation | undefined;

  /** `hasSharedRows`: a new group needs its copy of the libraries, scripts and tables before it gets keys. */
  constructor(
    private readonly scope: MoveScope,
    private readonly wiper: Wiper,
    private readonly hasSharedRows: () => boolean,
  ) {}

  async begin(request: RequestOf<"begin">): Promise<AnswerOf<"begin">> {
    const { tenure } = this.scope;
    const { move, attempt, keys } = request;
    if (this.incoming(request) === undefined) {
      await tenure.evaluate((session) => {
        const row = this.rowOrFirst(request);
        const isNew = row?.move === undefined && move > (row?.lastMove ?? move);
        const isAgain =
          row?.lastMove === move && row.move?.phase === "receiving" && attempt > row.move.attempt;
        if (row === undefined || !(isNew || isAgain)) return;
        const incoming: Incoming = { phase: "receiving", keys, attempt, chunks: 0 };
        // An earlier attempt, or an earlier stay of these keys, may have left rows.
        tenure.evaluator.ownership.write(session, {
          ...row,
          garbage: row.garbage.union(keys),
          lastMove: move,
          move: incoming,
        });
      });
    }
    return this.incoming(request) !== undefined && this.wiper.isClean(request, keys) ? true : null;
  }

  chunk(request: RequestOf<"chunk">, operations: Buffer): Promise<AnswerOf<"chunk">> {
    const { tenure } = this.scope;
    const { ownership } = tenure.evaluator;
    const chunk = { ...request, operations };
    // It waits for a lock of all keys, because FLUSHALL may be about to replace the databases.
    return tenure.evaluateRows((session) => {
      const incoming = this.incoming(request);
      if (incoming === undefined) return null;
      if (
        request.number !== incoming.chunks ||
        !this.wiper.isClean(request, incoming.keys) ||
        !isIntact(chunk)
      )
        return incoming.chunks;
      writeChunk(session, chunk, tenure.evaluator.databases.all(), request.isBulk);
      session.sign(IMPORT_MARK);
      ownership.write(session, { ...ownership.row!, move: { ...incoming, chunks: incoming.chunks + 1 } });
      return incoming.chunks + 1;
    });
  }

  async validate(request: RequestOf<"validate">): Promise<AnswerOf<"validate">> {
    const name = `${request.move} ${request.attempt} ${request.chunks}`;
    if (this.validation?.name !== name) {
      if (this.incoming(request)?.chunks !== request.chunks) return null;
      const pinned = new Promise<boolean>((resolve) => {
        void this.scope.tenure
          .settle(this.hash(name, request, () => resolve(true)))
          .then(() => resolve(false));
      });
      this.validation = { name, pinned, digest: PENDING };
    }
    const { validation } = this;
    if (await validation.pinned) return validation.digest;
    if (this.validation === validation) this.validation = undefined;
    return null;
  }

  own({ move, clock, facts, feeds }: RequestOf<"own">): Promise<AnswerOf<"own">> {
    const { tenure, state, group } = this.scope;
    const { ownership, hlc } = tenure.evaluator;
    return tenure.evaluate((session) => {
      const { row } = ownership;
      if (row === undefined || row.lastMove < move) return null;
      if (row.lastMove > move || row.move === undefined) return true;
      // A deposed leader may still be wiping for an earlier attempt.
      if (!row.garbage.intersect(row.move.keys).isEmpty) return null;
      // A flush that the source has ended must come first here, too.
      if (feeds !== undefined && session.bulk.beforeChange() === notReady) return notReady;
      if (state.adopt(session, group, facts) === notReady) return notReady;
      hlc.observe(clock.ms, clock.counter);
      if (feeds !== undefined) tenure.evaluator.feeds.follow(feeds.source, feeds.backlogs);
      ownership.write(session, { ...row, owned: row.owned.union(row.move.keys), move: undefined });
      return true;
    });
  }

  discard(request: RequestOf<"discard">): Promise<AnswerOf<"discard">> {
    const { tenure } = this.scope;
    const { move } = request;
    return tenure.evaluate((session) => {
      const row = this.rowOrFirst(request);
      if (row === undefined || (row.lastMove < move && row.move !== undefined)) return null;
      if (row.lastMove > move || (row.lastMove === move && row.move === undefined)) return true;
      // It is logged even without a begin, which may still be on its way.
      const garbage = row.move === undefined ? row.garbage : row.garbage.union(row.move.keys);
      tenure.evaluator.ownership.write(session, { ...row, garbage, lastMove: move, move: undefined });
      return true;
    });
  }

  private rowOrFirst({ targetKeys }: Pick<RequestOf<"begin">, "targetKeys">): OwnershipRow | undefined {
    return (
      this.scope.tenure.evaluator.ownership.row ?? (this.hasSharedRows() ? firstRow(targetKeys) : undefined)
    );
  }

  /** The state of this very attempt. */
  private incoming(request: OfAttempt): Incoming | undefined {
    return incomingOf(this.scope.tenure.evaluator.ownership.row, request);
  }

  private hash(name: string, request: RequestOf<"validate">, pinned: () => void): Promise<void> {
    const { scope } = this;
    return scope.tenure.viewing(async (view) => {
      const incoming = view.readOwnership()?.move;
      const check = (): void => {
        if (this.validation?.name !== name || this.incoming(request) === undefined) throw new Interrupted();
      };
      check();
      // A late request finds more chunks.
      if (incoming?.phase !== "receiving" || incoming.chunks !== request.chunks) return;
      pinned();
      const digest = await digestOf(scope, view, incoming.keys, { ...request, check });
      check();
      this.validation!.digest = digest;
    });
  }
}

/** The state of this very attempt. */
export function incomingOf(
  row: OwnershipRow | undefined,
  { move, attempt }: OfAttempt,
): Incoming | undefined {
  return row?.lastMove === move && row.move?.phase === "receiving" && row.move.attempt === attempt
    ? row.move
    : undefined;
}

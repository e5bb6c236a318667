// The source's leader drives a move. It repeats the work of its committed phase until that has had its effect. So its successor needs nothing
// but the ownership row.
//
//   idle ──Begin──▶ sending ──Release──▶ released ──end──▶ idle, without the keys
//                     │  ↺ new attempt
//                     └────────Abort────▶ aborted ───end──▶ idle
import type { ByteString } from "../../../base/primitives/index";
import type { Backlogs, Outgoing, OwnershipRow, Session } from "../../../database/kv/index";
import { KeySet } from "../../../database/routing/index";
import { CopyAttempt } from "./copy-attempt";
import type { Steering } from "./copy-attempt";
import type { AnswerOf, MoveStatus, RequestOf } from "./move-messages";
import type { MoveScope } from "./move-scope";

const NEW_ATTEMPT_MS = 100;
/** Nodes forget an announcement that is not repeated (catalog/known-owners.ts). */
const ANNOUNCE_MS = 500;
/** Background work of the target can cause one difference. Several in a row mean that something is broken. */
const MAX_MISMATCHES = 3;
/** Until the job has spoken to this leader. */
const CAUTIOUS_BYTES_PER_SECOND = 8 * 1024 * 1024;

export class MoveSource {
  private driver: Driver | undefined;

  constructor(private readonly scope: MoveScope) {}

  /** Goes on with the move of an earlier leader. */
  start(): void {
    const { row } = this.scope.tenure.evaluator.ownership;
    if (row !== undefined && outgoingOf(row) !== undefined) this.driverOf(row.lastMove);
  }

  async drive(request: RequestOf<"drive">): Promise<AnswerOf<"drive">> {
    const { tenure } = this.scope;
    const { ownership } = tenure.evaluator;
    const { move, keys, target, targetKeys, wish, bytesPerSecond } = request;
    const driver =
      this.driver?.move === move
        ? this.driver
        : await tenure.evaluate((session) => {
            const row = ownership.row ?? firstRow(request.sourceKeys);
            // A deposed leader may have missed the move that brought these keys.
            if (row.move !== undefined || move <= row.lastMove || !row.owned.covers(keys)) return undefined;
            ownership.write(session, {
              ...row,
              lastMove: move,
              move: { phase: "sending", keys, attempt: 0, target, targetKeys },
            });
            return this.driverOf(move);
          });
    if (driver === undefined) return null;
    Object.assign(driver.steering, { wish, bytesPerSecond });
    if (wish === "cancel") await driver.abort(undefined);
    return driver.status;
  }

  end({ move }: RequestOf<"end">): Promise<AnswerOf<"end">> {
    const { tenure } = this.scope;
    const { ownership } = tenure.evaluator;
    return tenure.evaluate((session) => {
      const { row } = ownership;
      if (row === undefined || row.lastMove < move) return null;
      const outgoing = row.lastMove === move ? outgoingOf(row) : undefined;
      if (outgoing === undefined) return true;
      // Only a deposed leader can be that far behind.
      if (outgoing.phase === "sending") return null;
      const garbage = outgoing.phase === "released" ? row.garbage.union(outgoing.keys) : row.garbage;
      ownership.write(session, { ...row, garbage, move: undefined });
      return true;
    });
  }

  private driverOf(move: number): Driver {
    const driver = new Driver(this.scope, move);
    this.driver = driver;
    // The caller may be within an evaluation.
    this.scope.tenure.scheduler.atTurnEnd("evaluate", () => void this.scope.tenure.settle(driver.run()));
    return driver;
  }
}

export function firstRow(owned: KeySet): OwnershipRow {
  return { owned, garbage: KeySet.EMPTY, lastMove: 0 };
}

function outgoingOf({ move }: OwnershipRow): Outgoing | undefined {
  return move?.phase === "receiving" ? undefined : move;
}

class Driver {
  readonly steering: Steering = { wish: "run", bytesPerSecond: CAUTIOUS_BYTES_PER_SECOND };
  private attempt: CopyAttempt | undefined;
  private outcome: MoveStatus | undefined;

  constructor(
    private readonly scope: MoveScope,
    readonly move: number,
  ) {}

  get status(): MoveStatus {
    const phase = this.outgoing?.phase === "released" ? "cutover" : (this.attempt?.phase ?? "precopy");
    return this.outcome ?? { kind: "running", phase, bytes: this.attempt?.bytes ?? 0 };
  }

  /** undefined when the move has ended. */
  private get outgoing(): Outgoing | undefined {
    const { row } = this.scope.tenure.evaluator.ownership;
    return row?.lastMove === this.move ? outgoingOf(row) : undefined;
  }

  private get isSending(): boolean {
    return this.outgoing?.phase === "sending";
  }

  async run(): Promise<void> {
    const { tenure, logger, group, statistics } = this.scope;
    // The target would have to take this time, and would lose its keys that expire.
    if (tenure.evaluator.hlc.isFarAhead)
      await this.abort(`the time of shard ${group} is far ahead. See: basalt help time`);
    for (let mismatches = 0; this.isSending;) {
      if ((await tenure.settle(this.copy())) === false) {
        statistics.mismatchesTotal++;
        logger.warn({ group, move: this.move }, "the copy of moving keys differs from its source");
        if (++mismatches === MAX_MISMATCHES)
          await this.abort("the copy has differed from its source three times");
      }
      tenure.check();
      if (this.isSending) await tenure.sleep(NEW_ATTEMPT_MS);
    }
    // No message leaves before the entry that it rests on is committed. An attempt that has released has waited for that.
    const facts = this.attempt?.facts;
    const outgoing = facts === undefined ? await tenure.evaluate(() => this.outgoing) : this.outgoing;
    if (outgoing?.phase === "released") await this.handOver(outgoing, facts);
    else if (outgoing?.phase === "aborted") await this.discard(outgoing);
  }

  /** Does nothing once the keys are released. */
  async abort(failure: string | undefined): Promise<void> {
    if (!this.isSending) return;
    await this.scope.tenure.evaluate((session) => this.whileSending(session, { phase: "aborted", failure }));
  }

  private whileSending(session: Session, changes: Partial<Outgoing>): Outgoing | undefined {
    const { ownership } = this.scope.tenure.evaluator;
    const { outgoing } = this;
    if (outgoing?.phase !== "sending") return undefined;
    const move = { ...outgoing, ...changes };
    ownership.write(session, { ...ownership.row!, move });
    return move;
  }

  private async copy(): Promise<boolean | undefined> {
    const { scope } = this;
    try {
      const attempt = await scope.tenure.evaluate((session) => {
        const outgoing = this.whileSending(session, { attempt: (this.outgoing?.attempt ?? 0) + 1 });
        this.attempt = outgoing && new CopyAttempt(scope, this.move, outgoing, this.steering);
        return this.attempt;
      });
      scope.statistics.attemptsTotal++;
      return await attempt?.run();
    } finally {
      this.attempt?.close();
    }
  }

  private async handOver({ keys, target }: Outgoing, known: ByteString | undefined): Promise<void> {
    const { tenure, ask, announce, state, group } = this.scope;
    const { move } = this;
    const backlogs = tenure.evaluator.feeds.list.isEmpty ? undefined : await this.committedBacklogs();
    const facts = known ?? (await tenure.evaluate((session) => state.factsOf(session, group, keys)));
    // The clock is not below that of Release. So the target neither reuses a version nor shows a key that has expired here.
    const clock = tenure.evaluator.hlc.read();
    const feeds = backlogs && { source: group, backlogs };
    await this.scope.untilAnswered(
      target,
      () => ask(target, "own", { move, clock, facts, feeds }),
      tenure.check,
    );
    const bytes = this.attempt?.bytes ?? 0;
    const cutoverMs =
      this.attempt && Math.round(tenure.evaluator.clock.monotonicMs() - this.attempt.frozenMs);
    this.scope.statistics.cutoverMsTotal += cutoverMs ?? 0;
    this.scope.logger.info(
      { move, from: group, to: target, slots: keys.slotCount, bytes, cutoverMs },
      "keys have moved",
    );
    this.outcome = { kind: "moved", bytes };
    do {
      announce({ move, keys, group: target });
      await tenure.sleep(ANNOUNCE_MS);
    } while (this.outgoing !== undefined);
  }

  /** A position in a batch that is lost might never be reached, and the target's changes would wait for ever. */
  private committedBacklogs(): Promise<Backlogs | undefined> {
    const { tenure } = this.scope;
    return tenure.evaluate(() => tenure.evaluator.feeds.backlogs);
  }

  private async discard({ target, targetKeys, failure }: Outgoing): Promise<void> {
    const { ask, tenure, untilAnswered } = this.scope;
    await untilAnswered(target, () => ask(target, "discard", { move: this.move, targetKeys }), tenure.check);
    this.outcome = { kind: "aborted", failure };
  }
}

// Notes when each command was evaluated, in which view, and at which time expiry was judged. The linearizability
// checker uses these notes as hints: with them it usually finds a valid order without searching.
//
// The class wraps methods of the evaluator and the functions of the command table. Commands behave as they do in
// production, with one exception: some short EXECs run as long writes.
import type { SeededRandom } from "../../../src/base/primitives/index";
import { notReady } from "../../../src/database/kv/index";
import type { Evaluator, GroupSession, Steps } from "../../../src/database/kv/index";
import type { CommandSpec } from "../../../src/protocols/redis/index";
import type { CommandContext, EvaluatedFunction } from "../../../src/protocols/redis/table/context";
import type { KeyLock } from "../../../src/database/kv/locks/key-locks";
import type { ClientLoop } from "../../../src/protocols/redis/path/client-loop";
import { around } from "../hooks";
import { compareOrder } from "./history";
import type { Operation, Order } from "./history";

export interface NotedProcess {
  /** The operation that this connection is running. For a stand-in, the operation of the client that it represents. */
  operationOf(connection: ClientLoop): Operation;
  /** The connection on which the client of a forwarded operation waits for it. */
  originOf?(operation: Operation): ClientLoop | undefined;
  readonly epoch: number;
  /** The last batch that storage has applied. */
  readonly appliedSequence: number;
  /** Chance that a short EXEC runs as a long write. */
  readonly longExecs: number;
  /** The current evaluation found this key expired and deletes it before it does anything else. */
  expiredAhead(database: number, userKey: string, nowMs: number, order: Order): void;
}

/** Numbers the evaluations of a group. Several groups may share the numbers. */
export interface EvaluationNumbers {
  readonly group: number;
  readonly next: () => number;
}

function numbersOfOneGroup(): EvaluationNumbers {
  let last = 0;
  return { group: 1, next: () => ++last };
}

export class EvaluationNotes {
  private committedView = false;
  /** The long read that is about to pin its view. A late copy of a forwarded one may do so after its client has the reply. */
  private pinning: Operation | undefined;
  private readonly lastOrders = new Map<number, Order>();
  /** The epoch in which a blocking command has found nothing. */
  private readonly waitingIn = new WeakMap<Operation, number>();
  /** Forgets the effects and the position of the evaluation that is about to finish. */
  private takeBack: (() => void) | undefined;
  /** The keys that the current long write found expired and therefore deletes. */
  private readonly expired: { readonly database: number; readonly userKey: string }[] = [];

  constructor(
    private readonly process: NotedProcess,
    private readonly evaluator: Evaluator,
    private readonly random: SeededRandom,
    private readonly numbers = numbersOfOneGroup(),
  ) {
    around(evaluator, "begin", (begin, committed, attempt, _, holding) => {
      this.committedView = committed;
      return begin(committed, attempt, false, holding);
    });
    const finished = (sequence: number): number => {
      // A negative sequence: the evaluator kept nothing of this evaluation.
      if (sequence < 0) this.takeBack?.();
      this.takeBack = undefined;
      return sequence;
    };
    around(evaluator.endings, "finish", (finish, session) => finished(finish(session)));
    around(evaluator, "finish", (finish) => (evaluator["span"] ? finished(finish()) : finish()));
    const { locks, longReads, longWrites, views } = evaluator;
    const endSequences = new WeakMap<KeyLock, number>();
    around(locks, "end", (end, lock, sequence = 0) => {
      endSequences.set(lock, sequence);
      end(lock, sequence);
    });
    around(views, "pin", (pin, ready) => {
      // The view judges expiry by the time of this call, so views of one state have the order of their calls.
      const [operation, count] = [this.pinning, this.numbers.next()];
      const overtaking: { readonly lock: KeyLock; readonly before: Order; readonly committed: number }[] = [];
      const locked = (lock: KeyLock): void => {
        if (operation === undefined || !changesKeyOf(lock, operation)) return;
        const before = this.order(evaluator.releasedSequence, false);
        overtaking.push({ lock, before, committed: evaluator.overlay.committedSequence });
      };
      locks.listeners.add(locked);
      pin((view) => {
        locks.listeners.delete(locked);
        if (view !== undefined && operation !== undefined && operation.reply === undefined) {
          operation.nowMs = view.nowMs;
          // The view may lack a transaction that was decided meanwhile. Then the read comes before that one.
          const { appliedSequence } = this.process;
          const missed = overtaking.find(
            ({ lock }) => (endSequences.get(lock) ?? Infinity) > appliedSequence,
          );
          const isLater = missed !== undefined && missed.before.sequence <= appliedSequence;
          operation.order = isLater ? missed.before : { ...this.order(appliedSequence, true), count };
          // It also comes before the batches that it lacks, although they were committed before that transaction's lock.
          if (isLater && missed.committed > appliedSequence)
            operation.order = { ...missed.before, sequence: appliedSequence, committed: true };
        }
        ready(view);
      });
    });
    around(longReads, "run", (run, client, start, done) => {
      this.pinning = this.process.operationOf(client as ClientLoop);
      const read = run(client, start, done);
      this.pinning = undefined;
      return read;
    });
    const { session } = longWrites;
    around(session.lifecycle, "meetExpired", (meetExpired, database, userKey, row) => {
      this.expired.push({ database, userKey });
      return meetExpired(database, userKey, row);
    });
  }

  /** Reports the keys that a long write found expired. Their deletion is logged with the next stage. */
  private noteExpired(): void {
    const { session } = this.evaluator.longWrites;
    const order = this.openOrder;
    for (const { database, userKey } of this.expired.splice(0)) {
      this.process.expiredAhead(database, userKey, session.nowMs, order);
    }
  }

  /** The position of a write that is being evaluated now. */
  get openOrder(): Order {
    return { ...this.order(this.evaluator.overlay.open.sequence, false), wrote: true };
  }

  /** The connection's next command comes from another client. */
  forgetOrderOf({ id }: ClientLoop): void {
    this.lastOrders.delete(id);
  }

  /** The same command, wrapped so that its evaluation is noted. Subcommands are wrapped, too. */
  observed(spec: CommandSpec): CommandSpec {
    const { function: definition, subcommands } = spec;
    if (subcommands !== undefined)
      return { ...spec, subcommands: subcommands.map((each) => this.observed(each)) };
    if (definition.kind === "local") return spec;
    const { run, short } = definition;
    const noted: EvaluatedFunction = {
      ...definition,
      run: (context) => {
        const outcome = run(context);
        if (outcome === notReady) return notReady;
        if (outcome !== undefined) return this.steps(spec, context, outcome);
        this.ended(spec, context);
        return undefined;
      },
    };
    if (short === undefined) return { ...spec, function: noted };
    const notedShort: EvaluatedFunction["short"] = (context) => {
      const outcome = short(context);
      if (outcome === undefined) this.ended(spec, context);
      return outcome;
    };
    return { ...spec, function: { ...noted, short: notedShort } };
  }

  private *steps(spec: CommandSpec, context: CommandContext, steps: Steps): Steps {
    const isLong = context.reader === this.evaluator.longWrites.session;
    const isWhole = !isNested(spec, context);
    if (isLong && isWhole) {
      this.process.operationOf(context.connection as ClientLoop).isUnderWay = true;
      this.expired.length = 0;
    } else if (spec.name === "exec" && context.reader === context.session && this.goesLong(context)) {
      yield "long";
    }
    for (const step of steps) {
      if (step === "stage" && isLong && isWhole) this.noteExpired();
      yield step;
    }
    this.ended(spec, context);
  }

  private ended(spec: CommandSpec, context: CommandContext): void {
    // A long read was noted when its view was pinned. A write may begin on such a view, but it ends in a session.
    if (context.reader !== context.session) return;
    // A command that reaches for another group is taken back, and a transaction runs it again.
    if (isNested(spec, context) || context.connection.needsOtherGroups || this.goesOnWaiting(context)) return;
    const isLong = context.session === this.evaluator.longWrites.session;
    const { awaited, isClosed, caller } = context.connection as ClientLoop;
    // A stand-in that was closed takes its long write back.
    if (isLong && isClosed && caller.receipts?.hasTicket === true) return;
    const operation = this.process.operationOf(context.connection as ClientLoop);
    // A paused leader may evaluate a forwarded write after its successor has.
    const { wrote = false, group, epoch = 0 } = operation.order ?? {};
    if (wrote && group === this.numbers.group && epoch > this.process.epoch) return;
    this.evaluated(context, operation, !isLong && this.committedView);
    // Reads and waits may delete expired keys, however often they run.
    if (!context.session.hasWritten || awaited !== undefined || spec.flags.includes("readonly")) return;
    if (context.session.fits) operation.writes = [...(operation.writes ?? []), operation.order!];
  }

  /**
   * Whether a blocking command has found nothing once more. It then keeps its position, unless that is of a pop which was lost.
   * Its timeout does not wait for the batch of this evaluation, so the client's next read may come before that batch.
   */
  private goesOnWaiting({ connection, session }: CommandContext): boolean {
    if (connection.awaited === undefined) return false;
    const operation = this.process.operationOf(connection as ClientLoop);
    // What was certain under an earlier leader stays so.
    const origin = this.process.originOf?.(operation) ?? (connection as ClientLoop);
    const isCertain = origin.router.waits.blocked?.["hasFoundNothing"] === true;
    const wasWaiting = isCertain || this.waitingIn.get(operation) === this.process.epoch;
    this.waitingIn.set(operation, this.process.epoch);
    return wasWaiting && !session.hasWritten && operation.writes?.includes(operation.order!) !== true;
  }

  private goesLong({ connection }: CommandContext): boolean {
    const { isOpen, isAborted } = connection.transaction;
    return isOpen && !isAborted && this.random.chance(this.process.longExecs);
  }

  private order(sequence: number, committed: boolean): Order {
    const { epoch } = this.process;
    const { group, next } = this.numbers;
    return { group, epoch, sequence, committed, count: next(), wrote: false, survived: false };
  }

  /**
   * Notes the position of an evaluation in the order of batches. A write belongs to the open batch. A read comes after
   * the last batch that it depends on.
   */
  private evaluated(context: CommandContext, operation: Operation, inCommittedView: boolean): void {
    const { session, connection } = context;
    const { open, committedSequence } = this.evaluator.overlay;
    const groups = this.evaluator["span"]?.groups ?? [];
    const joins = groups.some((group) => group.session.view.observedSequence > group.releasedSequence);
    const { observedSequence } = (groups[0]?.session ?? (session as GroupSession)).view;
    const writes = session.hasWritten || joins || observedSequence === open.sequence;
    const seen = inCommittedView ? committedSequence : Math.max(observedSequence, committedSequence);
    let order = writes ? this.order(open.sequence, false) : this.order(seen, true);
    // An earlier command of the same connection comes first.
    const before = this.lastOrders.get(connection.id);
    if (before !== undefined && before.epoch === order.epoch && compareOrder(before, order) > 0) {
      order = this.order(before.sequence, before.committed || before.sequence !== open.sequence);
    }
    this.lastOrders.set(connection.id, order);
    // A forwarded read may run again after its client has the reply.
    if (operation.reply !== undefined && !session.hasWritten) return;
    operation.nowMs = session.nowMs;
    operation.readyKey = connection.readyKey;
    operation.order = { ...order, wrote: session.hasWritten };
    this.takeBack = (): void => {
      if (before === undefined) this.lastOrders.delete(connection.id);
      else this.lastOrders.set(connection.id, before);
      // Its effects may have been too large. Then others in the same batch survive, but not this one.
      operation.order = { ...order, wrote: false };
    };
  }
}

function changesKeyOf({ request }: KeyLock, { words }: Operation): boolean {
  return (
    request.locksAll === "writing" ||
    request.keys.some(({ isWritten, userKey }) => isWritten && words.includes(userKey))
  );
}

const RUN_OTHERS: ReadonlySet<string | undefined> = new Set([
  "exec",
  "eval",
  "evalsha",
  "evalsha_ro",
  "fcall",
  "fcall_ro",
]);

/** Whether EXEC or a script is running this command. Then it is a part of their operation. */
export function isNested(spec: CommandSpec, { connection }: CommandContext): boolean {
  const { lastCommand } = connection as ClientLoop;
  return RUN_OTHERS.has(lastCommand) && spec.name !== lastCommand;
}

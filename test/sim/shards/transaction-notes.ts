// Notes the evaluations of commands over several groups, and the moment at which each transaction is decided: when its coordinator
// knows that all groups have prepared, or when its home finds out.
import { assert, eraOf, timeInEra } from "../../../src/base/primitives/index";
import { AllKeysLock } from "../../../src/database/transactions/index";
import { SpanningRun } from "../../../src/database/dispatch/operations/spanning-run";
import { notReady } from "../../../src/database/kv/index";
import type { Steps } from "../../../src/database/kv/index";
import { Participant } from "../../../src/database/transactions/group/participant";
import type { Attempt } from "../../../src/database/transactions/protocol";
import { nameOf } from "../../../src/database/transactions/group/records";
import type { TransactionCommand } from "../../../src/database/transactions/coordinator/transaction-command";
import type { Division } from "../../../src/protocols/redis/path/spanning/division";
import type { WatchedKeys } from "../../../src/database/transactions/coordinator/watched-keys";
import { headerKey } from "../../../src/storage/engine/index";
import type { ClientLoop } from "../../../src/protocols/redis/path/client-loop";
import { SpanningCommand } from "../../../src/protocols/redis/path/spanning/spanning-command";
import type { CommandSpec } from "../../../src/protocols/redis/index";
import type { CommandContext } from "../../../src/protocols/redis/table/context";
import { SEVERAL_GROUPS } from "../cluster/clients/cluster-history";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import { isNested } from "../checks/evaluation-notes";
import type { Operation, Order } from "../checks/history";
import { around, before } from "../hooks";
import { watchSharers } from "./followers";
import type { GlobalOrder } from "./global-order";

/** More commands than ever share a transaction. */
const MAX_SHARING = 1024;

interface OptimisticRead {
  readonly place: number;
  /** The latest timestamp that a group has told. In a new era, its time may be earlier than that of another group. */
  stampMs: number;
  /** The number of its commands that have no reply yet. */
  left: number;
  isQueuing?: boolean;
}

type NoteTimes = (times: ReadonlyMap<number, number>) => void;

export class TransactionNotes {
  /** The number of transactions that were decided. */
  decided = 0;
  /** By the name of the attempt. */
  private readonly operations = new Map<string, Operation>();
  /** For attempts that the coordinator does not evaluate, until their second round: the time of each group's evaluation. */
  private readonly clocks = new Map<string, { times: Map<number, number>; noteTimes: NoteTimes }>();
  /** By the names of an attempt and of a key: the time of the key's group when a WATCH read it. */
  private readonly watchedAt = new Map<string, number>();
  private readonly abortedAttempts = new Set<string>();
  private readonly committed = new WeakSet<Operation>();
  private readonly firstWaits = new WeakMap<Operation, Pick<Operation, "nowMs" | "order">>();
  private readonly running = new WeakMap<ClusterProcess, Set<TransactionCommand>>();
  /** The read that is being answered. */
  private answering: OptimisticRead | undefined;

  constructor(
    private readonly order: GlobalOrder,
    private readonly processes: () => readonly ClusterProcess[],
  ) {}

  /**
   * No group has a record or a lock of a transaction any more, and no node tries one. After a leap of the clocks, a shared transaction
   * may be put off for seconds, and take effect when all its clients have left.
   */
  get haveEnded(): boolean {
    return this.processes().every(
      (process) =>
        this.running.get(process)!.size === 0 &&
        process.replicas.every(
          ({ group, evaluator }) =>
            participantOf(process, group.id).records.isEmpty && evaluator.locks.count === 0,
        ),
    );
  }

  /** Follows the transactions of a process's clients, and those that end in its groups. */
  watch(process: ClusterProcess): void {
    this.watchCoordinator(process);
    this.watchOptimisticReads(process);
    const { router } = process.transactions;
    around(router, "request", (request, node, group, message, done) => {
      if (!("attempt" in message)) return request(node, group, message, done);
      const name = nameOf(message.attempt);
      const clock = this.clocks.get(name);
      if ((message.kind === "prepare" || message.kind === "confirm") && this.clocks.delete(name)) {
        this.operations.get(name)!.order = { ...this.newOrder(0), wrote: message.kind === "prepare" };
        clock!.noteTimes(clock!.times);
      }
      // If a write is confirmed, it was refused before its evaluation. Its notes are those of an earlier attempt.
      const isRead = message.kind === "confirm" && this.operations.get(name)?.order?.wrote !== true;
      if (message.kind === "commit" || isRead) this.decide(message.attempt);
      request(node, group, message, (outcome) => {
        if (outcome.kind === "rows" && outcome.replies?.length) clock?.times.set(group, outcome.clock.ms);
        if (outcome.kind === "rows" && message.kind === "read" && message.isWatch)
          for (const { userKey } of message.keys)
            this.watchedAt.set(`${name} ${userKey}`, timeInEra(outcome.clock.ms));
        done(outcome);
      });
    });
    process.eachReplica((replica) => {
      const { group, evaluator, notes } = replica;
      // A read deletes expired keys. A transaction with the earlier time of a new era would still see them.
      before(evaluator.session.lifecycle, "meetExpired", (database, key) => {
        const isNewer = (other: typeof replica) => eraOf(other.evaluator.hlc.ms) > eraOf(evaluator.hlc.ms);
        if (evaluator.locks.reader && this.processes().some(({ replicas }) => replicas.some(isNewer)))
          replica.expiredAhead(database, key, evaluator.session.nowMs, notes.openOrder);
      });
      const { records, recovery } = participantOf(process, group.id);
      before(recovery, "commit", (transaction) => {
        const { attempt } = transaction.record;
        const isEarly = transaction.preparedIn > evaluator.releasedSequence;
        // A deposed leader may decide after its successor has committed or aborted.
        const operation = this.operations.get(nameOf(attempt));
        const isDecided = operation?.order?.group === SEVERAL_GROUPS && operation.order.sequence > 0;
        if (isDecided || (isEarly && this.abortedAttempts.has(nameOf(attempt)))) return;
        this.decide(attempt);
        if (!isEarly || operation?.order === undefined) return;
        // The home's record is not committed. The attempt has the place and the fate of that batch, which only a later leader may learn.
        const batch = {
          ...this.newOrder(transaction.preparedIn),
          group: group.id,
          epoch: evaluator.leadershipTerm,
        };
        operation.order = { ...batch, isSpanning: true, wrote: operation.order.wrote };
      });
      before(records, "end", (transaction, isCommitted) => {
        if (!isCommitted) this.abortedAttempts.add(nameOf(transaction.record.attempt));
      });
    });
  }

  /** An optimistic read takes its place where its last round began. */
  private watchOptimisticReads({ server, transactions: { router } }: ClusterProcess): void {
    const { optimisticReads } = server.coordinator!;
    let beginning: OptimisticRead;
    around(router, "request", (request, node, group, message, done) => {
      const current = beginning;
      request(node, group, message, (outcome) => {
        if (outcome.kind === "headers") current.stampMs = Math.max(current.stampMs, outcome.clock.ms);
        done(outcome);
      });
    });
    around(optimisticReads, "read", (read, commands, done, round) => {
      const current = {
        place: this.order.next(),
        stampMs: 0,
        left: (commands as Division)["destinations"].length,
      };
      beginning = current;
      const ended: typeof done = (end) => {
        if (end === "read") this.answering ??= current;
        done(end);
        this.answering = undefined;
      };
      read(commands, ended, round);
    });
  }

  private watchCoordinator(process: ClusterProcess): void {
    const { coordinator } = process.server;
    assert(coordinator !== undefined, "each node coordinates the transactions of its clients");
    let starting: { operation: Operation; noteTimes: NoteTimes | undefined } | undefined;
    around(coordinator, "newAttempt", (newAttempt, age, floor) => {
      const attempt = newAttempt(age, floor);
      if (starting !== undefined) {
        this.operations.set(nameOf(attempt), starting.operation);
        const { noteTimes } = starting;
        if (noteTimes !== undefined) this.clocks.set(nameOf(attempt), { times: new Map(), noteTimes });
      }
      return attempt;
    });
    const shared = watchSharers(process);
    const running = new Set<TransactionCommand>();
    this.running.set(process, running);
    around(coordinator, "run", (run, command, done, earlier) => {
      if (command instanceof AllKeysLock || command instanceof SpanningRun)
        return run(command, done, earlier);
      const [operation, ...followers] = shared.get(command) ?? [operationOf(process, command)];
      assert(operation !== undefined, "a transaction has a command");
      // A command that runs again after its commit has found no data, but has had effects, such as deleting an expired key.
      if (this.committed.delete(operation)) this.keepFirstWait(operation, true);
      const noteTimes =
        command instanceof SpanningCommand ? undefined : timesOf(command, [operation, ...followers]);
      starting = { operation, noteTimes };
      followers.forEach((follower, at) => shareNotes(operation, follower, at + 1, noteTimes === undefined));
      running.add(command);
      const ended: typeof done = (end) => {
        running.delete(command);
        if (end === "waiting" || end === "leaderless") this.keepFirstWait(operation, end === "waiting");
        if ((shared.has(command) && end !== "committed" && end !== "unknown") || wasNotAdmitted(command)) {
          for (const each of [operation, ...followers]) forgetNotes(each);
        } else if (end === "committed" && command instanceof SpanningCommand) this.committed.add(operation);
        done(end);
      };
      const transaction = run(command, ended, earlier);
      around(transaction, "begin", (begin) => {
        starting = { operation, noteTimes };
        begin();
        starting = undefined;
      });
      starting = undefined;
      return transaction;
    });
    around(coordinator, "watch", (watch) => {
      const watched = watch();
      this.followWatch(process, watched);
      return watched;
    });
  }

  /** A command that waits in vain takes its place where it has found nothing for the first time. */
  private keepFirstWait(operation: Operation, hasFoundNothing: boolean): void {
    const first = this.firstWaits.get(operation);
    if (first !== undefined) Object.assign(operation, first);
    else if (hasFoundNothing)
      this.firstWaits.set(operation, { nowMs: operation.nowMs, order: operation.order });
  }

  /** Notes an optimistic read. */
  replying(operation: Operation): void {
    const { answering } = this;
    if (answering !== undefined && /^(MULTI|EXEC)$/.test(operation.words[0]!))
      answering.isQueuing = operation.words[0] === "MULTI";
    if (answering !== undefined && answering.left > 0 && !answering.isQueuing) {
      operation.nowMs = timeInEra(answering.stampMs);
      operation.order = this.newOrder(answering.place);
      answering.left -= operation.transaction?.queued.length ?? 1;
    }
  }

  /** Notes a WATCH over several groups when it ends: from then on, no change of its keys may be missed. */
  private followWatch(process: ClusterProcess, watched: WatchedKeys): void {
    const attempt = watched["attempt"];
    around(watched, "add", (add, keys, done) =>
      add(keys, () => {
        const link = process.links.find(({ connection }) => connection.transaction.spanningWatch === watched);
        if (link?.running.words[0] === "WATCH" && !watched.hasChanged) {
          const rows = attempt["rows"];
          const nowMs = timeInEra(rows.clock.ms);
          link.running.nowMs = nowMs;
          // WATCH deletes only keys that have expired by the clock of their own group.
          link.running.nowMsOf = (key) =>
            rows["rows"].get(headerKey(link.database, key))?.value === null
              ? (this.watchedAt.get(`${nameOf(attempt["attempt"])} ${key}`) ?? nowMs)
              : 0;
          link.running.order = this.newOrder(this.order.next());
        }
        done();
      }),
    );
    around(watched, "run", (run, command, ended) => {
      const operation = operationOf(process, command);
      this.operations.set(nameOf(attempt["attempt"]), operation);
      run(command, (end) => {
        // The EXEC was evaluated in vain.
        if (end.kind === "refused" || end.kind === "leaderless") forgetNotes(operation);
        ended(end);
      });
    });
  }

  private decide(attempt: Attempt): void {
    const operation = this.operations.get(nameOf(attempt));
    if (operation?.order === undefined || operation.order.sequence > 0) return;
    this.decided++;
    operation.order = { ...operation.order, sequence: this.order.next() };
  }

  /** The same command. Its evaluation by a transaction is noted. */
  observed(spec: CommandSpec, operationOf: (connection: ClientLoop) => Operation): CommandSpec {
    const { function: definition } = spec;
    if (definition.kind === "local") return spec;
    const { run, short } = definition;
    const ended = (context: CommandContext): void => {
      if (!isNested(spec, context)) this.evaluated(context, operationOf(context.connection as ClientLoop));
    };
    function* following(context: CommandContext, steps: Steps): Steps {
      yield* steps;
      ended(context);
    }
    return {
      ...spec,
      function: {
        ...definition,
        run: (context) => {
          const outcome = run(context);
          if (outcome === undefined) ended(context);
          return outcome === undefined || outcome === notReady ? outcome : following(context, outcome);
        },
        ...(short !== undefined && {
          short: (context: CommandContext) => {
            const outcome = short(context);
            if (outcome === undefined) ended(context);
            return outcome;
          },
        }),
      },
    };
  }

  private evaluated({ connection, session }: CommandContext, operation: Operation): void {
    operation.nowMs = session.nowMs;
    operation.readyKey = connection.readyKey;
    operation.order = { ...this.newOrder(0), wrote: session.hasWritten };
  }

  /** `sequence` is 0 until the transaction is decided. */
  private newOrder(sequence: number): Order {
    const [group, count] = [SEVERAL_GROUPS, this.order.next()];
    return { group, epoch: 0, sequence, committed: false, count, wrote: false, survived: false };
  }
}

/** The client's command that a transaction runs. */
function operationOf(process: ClusterProcess, command: TransactionCommand): Operation {
  assert(command instanceof SpanningCommand, "only clients begin transactions");
  return process.operationOf(command["client"] as ClientLoop);
}

/** Writes were stopped after an earlier attempt. Commands that have shared the transaction are then sent again, each by itself. */
function wasNotAdmitted(command: TransactionCommand): boolean {
  const outcome = command instanceof SpanningCommand ? command["outcome"] : undefined;
  return (
    outcome?.kind === "answered" && /^-(READONLY|EXECABORT)/.test(outcome.reply.toString("latin1", 0, 10))
  );
}

/** Each operation has the latest time of all groups, or else that of its own. A blind write has none. */
function timesOf(command: TransactionCommand, operations: readonly Operation[]): NoteTimes {
  let division: Division | undefined;
  around(command as { divide(): Division | undefined }, "divide", (divide) => {
    division = divide();
    return division;
  });
  return (times) => {
    let at = 0;
    for (const operation of operations) {
      const own = division?.needsOneTime === false && times.get(division["destinations"][at]!.groups[0]!);
      operation.nowMs = timeInEra(own || Math.max(0, ...times.values()));
      at += operation.transaction?.queued.length ?? 1;
    }
  };
}

function forgetNotes(operation: Operation): void {
  const empty = { value: undefined, writable: true, enumerable: true, configurable: true };
  Object.defineProperties(operation, { nowMs: empty, order: empty });
}

/** A command that shares a transaction has the time and the fate of the first one, and comes `position` places behind it. */
function shareNotes(first: Operation, follower: Operation, position: number, sharesTime: boolean): void {
  const orders = new WeakMap<Order, Order>();
  const behind = (order: Order): Order => {
    if (!orders.has(order)) orders.set(order, { ...order, count: order.count + position / MAX_SHARING });
    return orders.get(order)!;
  };
  const set = (): void => assert(false, "a command that shares a transaction does not run by itself, too");
  Object.defineProperties(follower, {
    ...(sharesTime && { nowMs: { get: () => first.nowMs, set, configurable: true } }),
    order: { get: () => first.order && behind(first.order), set, configurable: true },
  });
}

/** The part of a group in transactions, with the objects that it consists of. */
export function participantOf({ transactions }: ClusterProcess, group: number) {
  const participant = transactions["participants"].get(group);
  assert(participant instanceof Participant, "groups take part by the code of production");
  return { participant, records: participant["records"], recovery: participant["recovery"] };
}

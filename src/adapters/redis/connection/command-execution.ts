// Runs the commands of one connection, one after another. A command that can end in the present turn does. Otherwise
// the connection is suspended: no later command runs until this one has ended.
//
//   evaluate ── ends in this turn ───────────────────────────▶ reply
//      ├─ rows are not in memory ──▶ load them ──▶ evaluate again
//      ├─ no lease ──▶ confirm leadership ───────▶ evaluate again
//      ├─ a long write holds the group ──▶ wait ─▶ evaluate again
//      ├─ too long for one turn ──▶ long read or long write ──▶ reply
//      │                               └─ leadership is lost ──▶ wait for a leader ──▶ evaluate again
//      ├─ a blocking command finds nothing ──▶ wait for data ──▶ evaluate again
//      ├─ its groups cannot all take part ──▶ transaction ───▶ reply
//      ├─ another node leads ──▶ forward ────────────────────▶ reply
//      ├─ the same, and the client accepts stale reads ──▶ long read of this node's data ──▶ reply
//      └─ no node leads ──▶ wait for an election ──▶ evaluate again
import { SeededRandom, assert, waiting } from "../../../base/index";
import type { Retries } from "../../../dispatch/index";
import { effectsTooLarge, notReady, hasUsableReplica } from "../../../kv/index";
import type { Evaluator, NotReady, Site, Steps } from "../../../kv/index";
import { auditAnswered, auditQueued } from "../access/command-audit";
import {
  ERR_NOT_PROPOSED,
  ERR_REPLY_TOO_LARGE,
  ERR_READ_ONLY_SHARD,
  ERR_TOO_LARGE,
  ERR_TRANSACTION_TOO_LARGE,
} from "../dispatch-errors";
import { busyWith } from "../errors";
import type { Pipeline } from "../forwarding/pipeline";
import { useSteps } from "../table/context";
import type { Command, EvaluatedFunction } from "../table/context";
import { passesBusyScript, whenIdleOrPassing } from "./busy-groups";
import { CommandForwarding } from "./command-forwarding";
import { ALL_GROUPS } from "./command-site";
import { CommandWaits } from "./command-waits";
import type { ExecutingClient } from "./executing-client";
import { mayChangeHeld, runStepsInTurn, tooLong } from "./first-turn";
import type { TooLong } from "./first-turn";
import { missKeysAhead } from "./keys-ahead";
import { congestedAmong, ledSitesOf } from "./led-groups";
import { readLong, readOverGroups, replyTooLarge, runLocally, writeLong } from "./long-forms";
import { PreparedWrite, earlierPreparation } from "./prepared-writes";
import { writesReadOnly } from "./read-only";
import { CommandKeeper } from "./recovery/command-keeper";
import { SpanningExecution } from "./spanning/spanning-execution";
import type { PipelinedCommand } from "./spanning/spanning-pipeline";
import { SpreadCommands } from "./spread-commands";
import { WriteOrder } from "./write-order";

export class CommandExecution {
  private readonly connection: ExecutingClient;
  /** The present command waits, or takes several turns. No later command may run. */
  isSuspended = false;
  /** The present command was suspended, so its time is measured alone. */
  isResumed = false;
  /** When the bytes of the present command arrived; monotonic. */
  startedMs = 0;
  /** An earlier command has read the clock in this turn. The next one uses the same reading. */
  momentIsRead = false;
  /** The command that runs, or ran last. */
  current: Command | undefined;
  private seed: number | undefined;
  private draws: SeededRandom | undefined;
  readonly waits: CommandWaits;
  readonly forwarding: CommandForwarding;
  private readonly keeper: CommandKeeper;
  private readonly order = new WriteOrder();
  /** Created for the first command whose keys lie in several groups. */
  private spanning: SpanningExecution | undefined;
  /** Created for the first command if there are several groups. */
  private spread: SpreadCommands | undefined;
  /** This node's replica lacked the keys of a stale read, so the command's next try goes to the leader. */
  private hasMissedKeys = false;

  constructor(connection: ExecutingClient) {
    this.connection = connection;
    this.keeper = new CommandKeeper(connection);
    this.waits = new CommandWaits(connection, this);
    this.forwarding = new CommandForwarding(connection, this);
  }

  /** Commands under way to the leader. Undefined until the first one is forwarded. */
  get pipeline(): Pipeline | undefined {
    return this.forwarding.pipeline;
  }

  /**
   * The random choices of the present command. If the command runs again from its start, it draws the same numbers.
   * Otherwise it would prefer elements whose rows are in memory.
   */
  get random(): SeededRandom {
    this.seed ??= this.connection.server.random.next32();
    return (this.draws ??= new SeededRandom(this.seed));
  }

  /** Runs the present command together with those behind it, on several nodes. Returns false if it has to run alone. */
  runSpread(command: Command): boolean {
    this.current = command;
    this.spread ??= new SpreadCommands(this.connection, this);
    return this.spread.run(command);
  }

  runTogether(commands: readonly PipelinedCommand[], wasCostly: () => void): void {
    this.spanning ??= new SpanningExecution(this.connection, this);
    this.spanning.runTogether(commands, wasCostly);
  }

  get retries(): Retries {
    return this.forwarding.retries;
  }

  run(command: Command): void {
    this.current = command;
    this.seed = this.draws = undefined;
    const definition = command.spec.function;
    if (!command.isShort) {
      this.connection.server.accounting.settle(this.connection);
      if (command.spec.name === "exec") this.keeper.beforeExec();
      if (definition.kind === "evaluated" && definition.withoutLeader?.(this.connection) === true) {
        return this.executed(command, 0);
      }
      if (definition.kind === "evaluated" && definition.askFirst !== undefined)
        return this.askFirst(command, definition.askFirst);
      const parts = definition.kind === "evaluated" ? definition.inParts?.(this.connection) : undefined;
      if (parts !== undefined) return this.runSteps(command, parts);
    }
    if (this.connection.spansGroups) return this.runOverGroups(command);
    if (definition.kind === "evaluated") return this.evaluate(command, 0);
    const steps = definition.run(this.connection);
    if (steps !== undefined) this.runSteps(command, steps);
    else if (command.publishes) this.published(command);
    else this.executed(command, 0);
  }

  // The next three are separate methods, so that `run` creates no closures.

  private askFirst(command: Command, ask: NonNullable<EvaluatedFunction["askFirst"]>): void {
    const { connection } = this;
    let [isAnswered, answer]: [boolean, string | undefined] = [false, undefined];
    let resume: (() => void) | undefined;
    const goOn = (): void => {
      if (answer === undefined) return this.evaluate(command, 0);
      connection.reply.raw(answer);
      this.executed(command, 0);
    };
    ask(connection, (given) => {
      [isAnswered, answer] = [true, given];
      resume?.();
    });
    if (isAnswered) goOn();
    else this.suspend((wake) => void (resume = wake), goOn);
  }

  private runSteps(command: Command, steps: Steps): void {
    this.suspendUntilDone(command, (done) => runLocally(this.connection, steps, done));
  }

  private published(command: Command): void {
    this.keeper.published(() => this.executed(command, 0));
  }

  /** Runs a command that needs several groups: once and here, if this node leads them all. */
  runOverGroups(command: Command, attempt = 0): void {
    const { connection } = this;
    connection.reachesFar = false;
    connection.placement.arrivals?.addSpanning();
    // A command that has waited for data has its place in the queues of its transaction.
    const mayRunHere = this.waits.blocked === undefined;
    const sites = mayRunHere
      ? ledSitesOf(connection, command, connection.replyLog?.siteIn(connection.placement))
      : undefined;
    if (sites === undefined) return this.transact(command);
    const congested = command.isRead ? undefined : congestedAmong(sites);
    if (congested !== undefined) return this.runRelieved(command, congested);
    connection.enter(sites[0]!);
    this.evaluate(command, attempt, false, sites);
  }

  private runRelieved(command: Command, evaluator: Evaluator): void {
    this.suspend(
      (resume) => evaluator.whenRelieved(waiting(this.connection.trace?.span, "wait for disk", resume)),
      () => this.runAgain(command),
    );
  }

  private transact(command: Command): void {
    this.connection.reachesFar = false;
    if (this.connection.replyLog?.handsBack() === true) return this.handBack(command);
    if (this.forwarding.forwardsWhole(command)) return;
    this.spanning ??= new SpanningExecution(this.connection, this);
    this.spanning.run(command);
  }

  /** The client's own node will coordinate the command. It may ask this stand-in about the keys that it watches. */
  private handBack(command: Command): void {
    const { reply, transaction } = this.connection;
    if (!transaction.hasWatched) return this.notRun(command);
    transaction.close();
    reply.error(ERR_NOT_PROPOSED);
    this.answered(command, 0);
  }

  /** Runs a command that has waited. Its keys may belong to another group by now. */
  runAgain(command: Command): void {
    const { connection } = this;
    const error = writesReadOnly(connection, command, connection.args)
      ? ERR_READ_ONLY_SHARD
      : connection.place(command);
    if (error === undefined) this.run(command);
    else this.ended(command, error);
  }

  /** The reply is written. It waits for batch `sequence`, or for nothing if that is 0. */
  answered(command: Command, sequence: number, changesClient = false): void {
    const { connection } = this;
    const { replies, parser } = connection;
    const goesOn = parser.pendingBytes > 0 && !this.isResumed;
    connection.server.accounting.answered(connection, command, replies.replyAt, goesOn);
    if (command.isAudited) this.audit(command);
    if (connection.replyLog !== undefined) connection.replyLog.replied();
    replies.answered(command, sequence, this.startedMs, changesClient);
    this.forget(command);
  }

  /** A stand-in has run the command, and has accounted for it. */
  answeredElsewhere(command: Command): void {
    if (command.isAudited) this.audit(command);
    this.connection.replies.answered(command, 0, this.startedMs);
    this.forget(command);
  }

  /** The reply also waits until the command's audit entry is durable. */
  private audit(command: Command): void {
    const { replies } = this.connection;
    const source = auditAnswered(this.connection, command, replies.replyAt);
    if (source !== undefined) replies.holdBack({ source, sequence: 1 }, this.startedMs);
  }

  /** The command has its reply. */
  private forget(command: Command): void {
    const { server, tracking } = this.connection;
    this.keeper.exec = undefined;
    if (!this.waits.isEmpty) this.waits.end();
    if (tracking !== undefined) server.tracking.end(tracking, command);
  }

  /** MULTI has queued the command. EXEC will run it and account for it. */
  queued(command: Command): void {
    if (command.isAudited) auditQueued(this.connection, command);
    this.connection.replies.answered(command, 0, this.startedMs, true);
  }

  /** Suspends the connection until `wait` calls its argument, then continues with `again`. */
  suspend(wait: (resume: () => void) => void, again: () => void): void {
    const { connection, startedMs } = this;
    this.isSuspended = true;
    connection.server.accounting.settle(connection);
    const goOn = (): void => {
      // The command must not overtake earlier ones that run again.
      if (connection.recovery !== undefined && !connection.isClosed)
        return connection.recovery.waitFor(1, { released: goOn, lost: goOn });
      this.isSuspended = false;
      if (connection.isClosed) return;
      this.startedMs = startedMs;
      this.resume(again);
    };
    wait(goOn);
  }

  /** Continues a suspended command. */
  private resume(step: () => void): void {
    this.isResumed = true;
    this.momentIsRead = false;
    this.connection.runCommand(step);
  }

  /** `sites`: the groups of a command that needs several. */
  private evaluate(command: Command, attempt: number, confirmed = false, sites?: readonly Site[]): void {
    const { connection } = this;
    const { reply, replies } = connection;
    const { evaluator } = connection.site;
    const definition = command.spec.function;
    assert(definition.kind === "evaluated", "only an evaluated command is evaluated");
    if (evaluator?.available !== true) {
      if (connection.site === ALL_GROUPS) return this.readOverGroups(command);
      const readsHere =
        evaluator !== undefined &&
        connection.acceptsStaleReads &&
        command.isRead &&
        !command.mayBlock &&
        !this.hasMissedKeys &&
        hasUsableReplica(connection.placement, connection.site, connection.server.nodeId);
      this.hasMissedKeys = false;
      return readsHere ? this.readLong(command, evaluator, true) : this.forwarding.forward(command);
    }
    const { replyLog } = connection;
    if (replyLog !== undefined && !replyLog.mayRun(command, evaluator)) return this.notRun(command);
    if (definition.preparesWrite === true && this.awaitsPreparation(command, evaluator)) return;
    if (!confirmed && !evaluator.isCurrent) return this.evaluateConfirmed(command, attempt, evaluator);
    const mark = reply.length;
    // A command that may wait must see everything: nobody would tell it of earlier effects when they are committed.
    let committed = command.isRead && replies.isUngated && !command.mayBlock;
    if (evaluator.busy && passesBusyScript(connection, command, evaluator)) committed = true;
    for (;;) {
      if (!committed && evaluator.busy) return this.evaluateWhenIdle(command, attempt, evaluator);
      if (!command.isRead && this.order.mayOvertake(evaluator) && !this.keepsOrder(command, evaluator))
        return;
      const outcome = this.runOnce(definition, evaluator, committed, attempt, sites);
      if (outcome === undefined) break;
      reply.rollback(mark);
      const session = evaluator.activeSession;
      if (session.latestNeeded) {
        evaluator.abandon();
        committed = false;
        continue;
      }
      if (outcome === notReady) return this.evaluateLoaded(command, attempt + 1, evaluator);
      evaluator.abandon();
      if (sites !== undefined || session !== evaluator.session) return this.transact(command);
      if (replyLog?.isGuest(evaluator) === true) return this.notRun(command);
      const isRead = command.isRead || definition.onlyReads?.(connection.args) === true;
      // A transaction over several groups has no snapshot, but nothing else runs on its evaluator.
      if (isRead && !this.isSpanning) this.readLong(command, evaluator);
      else this.writeLong(command, evaluator, definition.preparesWrite === true && !this.isSpanning);
      return;
    }
    if (connection.reachesFar || (sites !== undefined && connection.awaited !== undefined)) {
      evaluator.abandon();
      reply.rollback(mark);
      connection.awaited = undefined;
      return this.transact(command);
    }
    if (connection.author !== undefined) evaluator.activeSession.sign(connection.author);
    if (replyLog !== undefined) replyLog.evaluated(command, evaluator.activeSession, evaluator);
    this.finished(command, evaluator.finish());
  }

  /** Returns false if the command waits until the connection's earlier writes are committed. */
  private keepsOrder(command: Command, evaluator: Evaluator): boolean {
    const { clusterMode, ordersPipelines } = this.connection.server.settings;
    if (clusterMode || !ordersPipelines || this.order.follow(evaluator)) return true;
    this.suspend(
      (resume) => this.order.wait(resume),
      () => this.runAgain(command),
    );
    return false;
  }

  /**
   * Runs a command of a shared request. The caller then finishes the evaluation. Returns false if the command would have to wait: its effects are
   * taken back, and the caller must drop its reply. `sites` come from `ledSitesOf`, and the connection has entered the first.
   */
  runAtOnce(command: Command, evaluator: Evaluator, sites?: readonly Site[]): boolean {
    const definition = command.spec.function;
    assert(definition.kind === "evaluated", "only an evaluated command is evaluated");
    this.seed = undefined;
    if (
      definition.preparesWrite === true &&
      earlierPreparation(this.connection, command, evaluator) !== undefined
    )
      return false;
    const outcome = this.runOnce(definition, evaluator, command.isRead, 0, sites);
    if (outcome === undefined && !this.connection.reachesFar) return true;
    this.connection.reachesFar = false;
    evaluator.abandon();
    return false;
  }

  /** Begins an evaluation, and runs the command in it. Hits and misses count only if the command ends. */
  private runOnce(
    definition: EvaluatedFunction,
    evaluator: Evaluator,
    committed: boolean,
    attempt: number,
    sites: readonly Site[] | undefined,
  ): void | NotReady | TooLong {
    const { connection } = this;
    const { statistics } = connection.server;
    const { keyspaceHitsTotal, keyspaceMissesTotal } = statistics;
    const mayHold =
      sites === undefined &&
      definition.mayChangeHeld !== undefined &&
      mayChangeHeld(connection, definition.mayChangeHeld);
    if (committed) evaluator.beginCommitted(attempt, this.momentIsRead);
    else evaluator.beginLatest(attempt, this.momentIsRead, mayHold);
    this.momentIsRead = true;
    const hasAllGroups = sites === undefined || connection.include(sites);
    const outcome = hasAllGroups ? this.runInTurn(definition, attempt, sites !== undefined) : tooLong;
    if (connection.session !== evaluator.session) connection.session = connection.reader = evaluator.session;
    if (outcome === undefined) return;
    statistics.keyspaceHitsTotal = keyspaceHitsTotal;
    statistics.keyspaceMissesTotal = keyspaceMissesTotal;
    return outcome;
  }

  private runInTurn(
    { short, run }: EvaluatedFunction,
    attempt: number,
    isSpanning: boolean,
  ): void | NotReady | TooLong {
    const { connection } = this;
    this.draws = undefined;
    if (short !== undefined) {
      const outcome = short(connection);
      if (outcome !== useSteps) return outcome;
    }
    const outcome = run(connection);
    return outcome === undefined || outcome === notReady
      ? outcome
      : runStepsInTurn(connection, outcome, attempt, isSpanning);
  }

  /** Evaluates a command that has waited. Its keys may belong to another group by now. */
  private evaluateAgain(command: Command, attempt: number, before: Evaluator, confirmed = false): void {
    const { connection } = this;
    const error = connection.place(command);
    if (error !== undefined) this.ended(command, error);
    else if (connection.spansGroups) this.runOverGroups(command, attempt);
    else if (connection.site.evaluator === before) this.evaluate(command, attempt, confirmed);
    else this.evaluate(command, 0);
  }

  // The next three are separate methods, so that `evaluate` creates no closures. Every command passes through it.

  private evaluateConfirmed(command: Command, attempt: number, evaluator: Evaluator): void {
    this.suspend(
      (resume) => evaluator.confirm(waiting(this.connection.trace?.span, "confirm leadership", resume)),
      () => this.evaluateAgain(command, attempt, evaluator, true),
    );
  }

  private evaluateWhenIdle(command: Command, attempt: number, evaluator: Evaluator): void {
    const { scripts } = this.connection.server;
    const kind = scripts.busyWith;
    if (kind !== undefined && !command.spec.flags.includes("allow_busy")) {
      return this.ended(command, busyWith(kind));
    }
    const { connection } = this;
    this.suspend(
      (resume) =>
        whenIdleOrPassing(
          connection,
          command,
          evaluator,
          waiting(connection.trace?.span, "wait for long write", resume),
        ),
      () => this.evaluateAgain(command, attempt, evaluator),
    );
  }

  private evaluateLoaded(command: Command, attempt: number, evaluator: Evaluator): void {
    const name = evaluator.activeSession.awaitedLock === undefined ? "read from disk" : "wait for lock";
    missKeysAhead(this.connection);
    this.suspend(
      (resume) => evaluator.loadThen(waiting(this.connection.trace?.span, name, resume)),
      () => this.evaluateAgain(command, attempt, evaluator),
    );
  }

  private readLong(command: Command, evaluator: Evaluator, isStale = false): void {
    this.draws = undefined;
    this.suspendUntilDone(command, (done) =>
      readLong(this.connection, command, evaluator, isStale, (sequence) => {
        this.hasMissedKeys = isStale && sequence < 0;
        done(sequence);
      }),
    );
  }

  private readOverGroups(command: Command): void {
    this.draws = undefined;
    this.suspendUntilDone(command, (done) => readOverGroups(this.connection, command, done));
  }

  private awaitsPreparation(command: Command, evaluator: Evaluator): boolean {
    const earlier = earlierPreparation(this.connection, command, evaluator);
    if (earlier === undefined) return false;
    this.suspend(
      (resume) => earlier.waiters.push(waiting(this.connection.trace?.span, "wait for long write", resume)),
      () => this.evaluateAgain(command, 0, evaluator),
    );
    return true;
  }

  private writeLong(command: Command, evaluator: Evaluator, isPrepared: boolean): void {
    const { connection } = this;
    this.draws = undefined;
    this.suspendUntilDone(command, (done) =>
      isPrepared
        ? new PreparedWrite(connection, command, evaluator, done).begin()
        : writeLong(connection, command, evaluator, done),
    );
  }

  /** Suspends the connection until `start` calls its argument with the sequence that the reply waits for. */
  private suspendUntilDone(command: Command, start: (done: (sequence: number) => void) => void): void {
    const { connection, startedMs } = this;
    this.isSuspended = true;
    connection.server.accounting.settle(connection);
    let isInside = true;
    start((sequence) => {
      assert(this.isSuspended, "a command is done once");
      this.isSuspended = false;
      connection.cancel = undefined;
      if (connection.isClosed) return connection.reply.discard();
      this.startedMs = startedMs;
      if (isInside) this.finished(command, sequence);
      else this.resume(() => this.finished(command, sequence));
    });
    isInside = false;
  }

  /** The command has ended. If `sequence` is negative, it had no effects, and an error replaces its reply. */
  private finished(command: Command, sequence: number): void {
    const { connection } = this;
    const { keyWaits } = connection.evaluator;
    const { awaited } = connection;
    connection.awaited = undefined;
    if (connection.reachesFar && connection.replies.takeBack()) return this.runOverGroups(command);
    if (sequence >= 0) {
      if (sequence > 0 && !command.isRead) this.order.wrote(connection.evaluator, sequence);
      if (awaited === undefined && connection.server.forwarder !== undefined)
        this.keeper.ran(command, sequence);
      if (awaited !== undefined) this.waits.begin(command, awaited, sequence);
      else if (connection.evaluator.overlay.open.round === undefined) this.executed(command, sequence);
      else this.executedInRound(command, sequence);
      if (keyWaits.hasReady) keyWaits.serve();
      return;
    }
    // A mark from before `finish` is void: if leadership was lost in `finish`, errors have replaced earlier replies.
    if (!connection.replies.takeBack()) return;
    if (sequence === effectsTooLarge)
      this.ended(command, this.isSpanning ? ERR_TRANSACTION_TOO_LARGE : ERR_TOO_LARGE);
    else if (sequence === replyTooLarge) this.ended(command, ERR_REPLY_TOO_LARGE);
    else if (this.mayRunAgain(command)) this.forwarding.runWhenLed(command);
    else this.notRun(command);
  }

  /** Whether a command that has lost its leader can begin again. A read of all groups has waited for their leaders already. */
  private mayRunAgain(command: Command): boolean {
    const { isClosing, site, transaction } = this.connection;
    if (isClosing || site === ALL_GROUPS) return false;
    return command.spec.name !== "exec" || (transaction.isOpen && !transaction.mustRunOnce);
  }

  /** The command runs in a transaction over several groups. */
  private get isSpanning(): boolean {
    return this.connection.placement !== this.connection.server.placement;
  }

  /** This node does not lead, so the command has not run. */
  notRun(command: Command): void {
    const { connection } = this;
    // The client's node will send the command again. Nothing behind it may run before.
    if (connection.isStandIn) connection.closeAfterReply();
    connection.replies.notRun();
    this.ended(command, ERR_NOT_PROPOSED);
  }

  private executedInRound(command: Command, sequence: number): void {
    const { evaluator, replies, tracking } = this.connection;
    // Other replies may have to wait for the end of the round in their own group.
    if (sequence !== evaluator.overlay.open.sequence || !command.hasOneKey || tracking !== undefined)
      return this.executed(command, sequence);
    const { source } = replies;
    const gate = this.order.gateFor(evaluator);
    replies.source = gate;
    this.executed(command, gate.overlay.open.sequence);
    replies.source = source;
  }

  private executed(command: Command, sequence: number): void {
    const { connection } = this;
    const isExec = command.spec.name === "exec";
    const hasWaited = this.waits.blocked !== undefined;
    const changesClient = isExec ? connection.transaction.changesClient : command.changesClient;
    if (connection.awaitsAllNodes) this.awaitAllNodes(sequence);
    connection.server.accounting.watcher?.ran(command, connection.args, connection.database);
    this.answered(command, sequence, changesClient);
    if (!connection.server.monitors.isEmpty && !hasWaited) connection.tellMonitors(command);
  }

  /** The reply also waits until all nodes know what the command has told them. */
  private awaitAllNodes(sequence: number): void {
    const { replies, server } = this.connection;
    this.connection.awaitsAllNodes = false;
    const confirmation = server.confirmations.after({ source: replies.source, sequence }, server.evaluator);
    if (confirmation !== undefined) replies.holdBack({ source: confirmation, sequence: 1 }, this.startedMs);
  }

  /** Replies with an error to a command that had no effects. If it is EXEC, the transaction is dropped, too. */
  private ended(command: Command, error: string): void {
    const { connection } = this;
    if (command.spec.name === "exec") {
      const { transaction } = connection;
      transaction.discard();
      // Some of its commands may have changed the client already (SELECT). The client cannot know which, so it has to
      // reconnect.
      if (transaction.changesClient) connection.closeAfterReply();
    }
    connection.reply.error(error);
    this.answered(command, 0);
  }
}

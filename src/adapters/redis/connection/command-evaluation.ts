// Evaluates a command of one connection in its group, and decides what happens if it cannot end in this turn.
//
//   evaluate ── ends in this turn ───────────────────────────▶ reply
//      ├─ rows are not in memory ──▶ load them ──▶ evaluate again
//      ├─ no lease ──▶ confirm leadership ───────▶ evaluate again
//      ├─ many replies to the client's node are unsent ──▶ wait ──▶ evaluate again
//      ├─ a long write holds the group ──▶ wait ─▶ evaluate again
//      ├─ too long for one turn ──▶ long read or long write ──▶ reply
//      │                               ├─ many long reads run ──▶ wait ──▶ evaluate again
//      │                               └─ leadership is lost ──▶ wait for a leader ──▶ evaluate again
//      ├─ a blocking command finds nothing ──▶ wait for data ──▶ evaluate again
//      ├─ makes a large value from other groups of this node ──▶ stage its rows ──▶ evaluate again
//      ├─ its groups cannot all take part ──▶ transaction ───▶ reply
//      ├─ another node leads ──▶ forward ────────────────────▶ reply
//      ├─ the same, and the client accepts stale reads ──▶ long read of this node's data ──▶ reply
//      └─ no node leads ──▶ wait for an election ──▶ evaluate again
import { SeededRandom, assert, waiting } from "../../../base/index";
import { notReady, hasUsableReplica } from "../../../kv/index";
import type { Evaluator, NotReady, Site } from "../../../kv/index";
import { busyWith } from "../errors";
import { useSteps } from "../table/context";
import type { Command, EvaluatedFunction } from "../table/context";
import { passesBusyScript, whenIdleOrPassing } from "./busy-groups";
import type { CommandEndings } from "./command-endings";
import type { CommandForwarding } from "./command-forwarding";
import { ALL_GROUPS } from "./command-site";
import { stageAhead } from "./values-ahead";
import type { ExecutingClient } from "./executing-client";
import { holdingOf, runStepsInTurn, tooLong } from "./first-turn";
import type { TooLong } from "./first-turn";
import { missKeysAhead, readsOneMember } from "./keys-ahead";
import { readLong, readOverGroups, runLocally, writeLong } from "./long-forms";
import { PreparedWrite, earlierPreparation, isPrepared } from "./prepared-writes";
import { readOnlyRefusal } from "./read-only";

/** About three commands. For fewer, a job costs the JavaScript thread more than the reads. */
const DEFERRED_PIPELINE_BYTES = 80;

/** The execution of the connection's commands. */
interface EvaluatingExecution extends CommandEndings {
  readonly forwarding: CommandForwarding;
  runAgain(command: Command): void;
  runOverGroups(command: Command, attempt: number): void;
  transact(command: Command): void;
  suspend(wait: (resume: () => void) => void, again: () => void): void;
  suspendUntilDone(command: Command, start: (done: (sequence: number) => void) => void): void;
  finished(command: Command, sequence: number): void;
}

export class CommandEvaluation {
  /** An earlier command has read the clock in this turn. The next one uses the same reading. */
  momentIsRead = false;
  private seed: number | undefined;
  private draws: SeededRandom | undefined;
  /** This node's replica lacked the keys of a stale read, so the command's next try goes to the leader. */
  private hasMissedKeys = false;
  /** The commands whose rows were loaded ahead. If these rows are gone again, the commands read them themselves. */
  private loadedAhead = 0;

  constructor(
    private readonly connection: ExecutingClient,
    private readonly execution: EvaluatingExecution,
  ) {}

  /**
   * The random choices of the present command. If the command runs again from its start, it draws the same numbers.
   * Otherwise it would prefer elements whose rows are in memory.
   */
  get random(): SeededRandom {
    this.seed ??= this.connection.server.random.next32();
    this.draws ??= new SeededRandom(this.seed);
    return this.draws;
  }

  /** Another command begins. */
  forgetDraws(): void {
    this.seed = undefined;
    this.draws = undefined;
  }

  /** `sites`: the groups of a command that needs several. */
  evaluate(command: Command, attempt: number, confirmed = false, sites?: readonly Site[]): void {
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
        // Its rows are in the middle of a step.
        connection.placement.standby === undefined &&
        hasUsableReplica(connection.placement, connection.site, connection.server.nodeId);
      this.hasMissedKeys = false;
      return readsHere ? this.readLong(command, evaluator, true) : this.execution.forwarding.forward(command);
    }
    const { homeNode, replyLog } = connection;
    if (homeNode !== undefined && command.isRead && connection.server.replyBacklog.isFull(homeNode))
      return this.evaluateWhenSent(command, attempt, evaluator, homeNode);
    if (replyLog !== undefined && !replyLog.mayRun(command, evaluator)) return this.execution.notRun(command);
    if (connection.server.preparations.size > 0 && this.awaitsPreparation(command, evaluator)) return;
    if (!confirmed && !evaluator.isCurrent) return this.evaluateConfirmed(command, attempt, evaluator);
    const mark = reply.length;
    // A command that may wait must see everything: nobody would tell it of earlier effects when they are committed.
    let committed = command.isRead && replies.isUngated && !command.mayBlock;
    if (evaluator.busy && passesBusyScript(connection, command, evaluator)) committed = true;
    for (;;) {
      if (!committed && evaluator.busy) return this.evaluateWhenIdle(command, attempt, evaluator);
      if (this.execution.order.mayOvertake(evaluator) && !this.keepsOrder(command, evaluator)) return;
      const defers =
        evaluator.overlay.cache.misses.areFrequent && attempt === 0 && this.mayDefer(command, evaluator);
      const outcome = this.runOnce(command, definition, evaluator, committed, attempt, sites, defers);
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
      if (sites !== undefined) return this.runLongOverGroups(command);
      if (session !== evaluator.session) return this.execution.transact(command);
      if (replyLog?.isGuest(evaluator) === true) return this.execution.notRun(command);
      const isRead = command.isRead || definition.onlyReads?.(connection.args) === true;
      // A transaction over several groups has no snapshot, but nothing else runs on its evaluator.
      if (isRead && !this.execution.isSpanning) this.readLong(command, evaluator);
      else
        this.writeLong(
          command,
          evaluator,
          isPrepared(definition, connection.args) && !this.execution.isSpanning,
        );
      return;
    }
    if (connection.reachesFar || (sites !== undefined && connection.awaited !== undefined)) {
      evaluator.abandon();
      reply.rollback(mark);
      connection.awaited = undefined;
      return this.execution.transact(command);
    }
    if (evaluator.activeSession !== evaluator.session && this.execution.order.isPending && this.isOrdered)
      evaluator.joinGuests();
    if (connection.author !== undefined) evaluator.activeSession.sign(connection.author);
    if (replyLog !== undefined) replyLog.evaluated(command, evaluator.activeSession, evaluator);
    this.execution.finished(command, evaluator.finish());
  }

  /** Whether other threads should read the command's keys, and those of the commands behind it (keys-ahead.ts). */
  private mayDefer(command: Command, evaluator: Evaluator): boolean {
    const { parser, spansGroups } = this.connection;
    if (this.loadedAhead-- > 0 || spansGroups || this.execution.isSpanning) return false;
    if (!command.readsKeys || !(command.isShort || command.isRead)) return false;
    if (parser.pendingBytes >= DEFERRED_PIPELINE_BYTES) return true;
    const { misses } = evaluator.overlay.cache;
    return misses.areShared(this.connection.server.scheduler) || misses.expectsDisk();
  }

  /** The connection's commands keep their order across groups. */
  private get isOrdered(): boolean {
    const { clusterMode, ordersPipelines } = this.connection.server.settings;
    return ordersPipelines && !clusterMode;
  }

  /** Returns false if the command waits until the connection's earlier commands are committed. */
  private keepsOrder(command: Command, evaluator: Evaluator): boolean {
    if (!this.isOrdered || this.execution.order.follow(evaluator)) return true;
    this.execution.suspend(
      (resume) => this.execution.order.wait(resume),
      () => this.execution.runAgain(command),
    );
    return false;
  }

  /**
   * Runs a command of a shared request. The caller then finishes the evaluation. Returns false if the command would have to wait: its effects are
   * taken back, and the caller must drop its reply. `sites` come from `ledSitesOf`, and the connection has entered the first.
   */
  runAtOnce(command: Command, evaluator: Evaluator, committed: boolean, sites?: readonly Site[]): boolean {
    const definition = command.spec.function;
    assert(definition.kind === "evaluated", "only an evaluated command is evaluated");
    this.forgetDraws();
    if (earlierPreparation(this.connection, command, evaluator) !== undefined) return false;
    const outcome = this.runOnce(command, definition, evaluator, committed, 0, sites, false);
    if (outcome === undefined && !this.connection.reachesFar) return true;
    this.connection.reachesFar = false;
    evaluator.abandon();
    return false;
  }

  /** Begins an evaluation, and runs the command in it. Hits and misses count only if the command ends. With `defers`, other threads read its rows. */
  private runOnce(
    command: Command,
    definition: EvaluatedFunction,
    evaluator: Evaluator,
    committed: boolean,
    attempt: number,
    sites: readonly Site[] | undefined,
    defers: boolean,
  ): void | NotReady | TooLong {
    const { connection } = this;
    const { statistics } = connection.server;
    const { keyspaceHitsTotal, keyspaceMissesTotal } = statistics;
    if (committed) evaluator.beginCommitted(attempt, this.momentIsRead);
    else evaluator.beginLatest(attempt, this.momentIsRead, holdingOf(connection, definition));
    if (!committed) evaluator.session.nameChanges(command.event);
    if (defers) {
      evaluator.session.defersHeaders = true;
      evaluator.session.defersElements = readsOneMember(command);
    }
    this.momentIsRead = true;
    if (sites !== undefined) connection.wantedValue = undefined;
    const hasAllGroups = sites === undefined || connection.include(sites);
    const outcome = hasAllGroups ? this.runInTurn(definition, attempt, sites !== undefined) : tooLong;
    if (connection.session !== evaluator.session) {
      connection.reader = evaluator.session;
      connection.session = evaluator.session;
    }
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
    const error = readOnlyRefusal(connection, command, connection.args) ?? connection.place(command);
    if (error !== undefined) this.execution.ended(command, error);
    else if (connection.spansGroups) this.execution.runOverGroups(command, attempt);
    else if (connection.site.evaluator === before) this.evaluate(command, attempt, confirmed);
    else this.evaluate(command, 0);
  }

  // The next four are separate methods, so that `evaluate` creates no closures. Every command passes through it.

  private evaluateConfirmed(command: Command, attempt: number, evaluator: Evaluator): void {
    this.execution.suspend(
      (resume) => evaluator.confirm(waiting(this.connection.trace?.span, "confirm leadership", resume)),
      () => this.evaluateAgain(command, attempt, evaluator, true),
    );
  }

  private evaluateWhenSent(command: Command, attempt: number, evaluator: Evaluator, node: number): void {
    const { server, trace } = this.connection;
    this.execution.suspend(
      (resume) => server.replyBacklog.wait(node, waiting(trace?.span, "wait for memory", resume)),
      () => this.evaluateAgain(command, attempt, evaluator),
    );
  }

  private evaluateWhenIdle(command: Command, attempt: number, evaluator: Evaluator): void {
    const { scripts } = this.connection.server;
    const kind = scripts.busyWith;
    if (kind !== undefined && !command.spec.flags.includes("allow_busy")) {
      return this.execution.ended(command, busyWith(kind));
    }
    const { connection } = this;
    this.execution.suspend(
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
    this.loadedAhead = missKeysAhead(this.connection, this.execution.isSpanning);
    this.execution.suspend(
      (resume) => evaluator.loadThen(waiting(this.connection.trace?.span, name, resume)),
      () => this.evaluateAgain(command, attempt, evaluator),
    );
  }

  private readLong(command: Command, evaluator: Evaluator, isStale = false): void {
    const { connection } = this;
    const { longReadQueue } = connection.server;
    // The first turn may have left a large, empty block.
    if (connection.reply.length === 0) connection.reply.discard();
    if (!longReadQueue.enter(connection)) {
      return this.execution.suspend(
        (resume) => longReadQueue.wait(waiting(connection.trace?.span, "wait for memory", resume)),
        () => this.evaluateAgain(command, 0, evaluator),
      );
    }
    this.draws = undefined;
    this.execution.suspendUntilDone(command, (done) =>
      readLong(connection, command, evaluator, isStale, (sequence) => {
        longReadQueue.leave(connection);
        this.hasMissedKeys = isStale && sequence < 0;
        done(sequence);
      }),
    );
  }

  private runLongOverGroups(command: Command): void {
    const { connection, execution } = this;
    const staging = stageAhead(connection, command);
    if (staging === undefined) return execution.transact(command);
    execution.suspend(
      (resume) => runLocally(connection, staging, () => resume()),
      () => execution.runAgain(command),
    );
  }

  private readOverGroups(command: Command): void {
    this.draws = undefined;
    this.execution.suspendUntilDone(command, (done) => readOverGroups(this.connection, command, done));
  }

  private awaitsPreparation(command: Command, evaluator: Evaluator): boolean {
    const earlier = earlierPreparation(this.connection, command, evaluator);
    if (earlier === undefined) return false;
    this.execution.suspend(
      (resume) => earlier.waiters.push(waiting(this.connection.trace?.span, "wait for long write", resume)),
      () => this.evaluateAgain(command, 0, evaluator),
    );
    return true;
  }

  private writeLong(command: Command, evaluator: Evaluator, prepares: boolean): void {
    const { connection } = this;
    this.draws = undefined;
    this.execution.suspendUntilDone(command, (done) =>
      prepares
        ? new PreparedWrite(connection, command, evaluator, done).begin()
        : writeLong(connection, command, evaluator, done),
    );
  }
}

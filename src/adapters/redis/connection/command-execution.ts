// Runs the commands of one connection, one after another. A command that can end in the present turn does. Otherwise
// the connection is suspended: no later command runs until this one has ended. command-evaluation.ts shows what a command may wait for.
import { assert, waiting } from "../../../base/index";
import type { Retries } from "../../../dispatch/index";
import { effectsTooLarge, hasUsableReplica } from "../../../kv/index";
import type { Evaluator, Steps } from "../../../kv/index";
import {
  ERR_NOT_PROPOSED,
  ERR_REPLY_TOO_LARGE,
  ERR_TOO_LARGE,
  ERR_TRANSACTION_TOO_LARGE,
} from "../dispatch-errors";
import type { Pipeline } from "../forwarding/pipeline";
import type { Command, EvaluatedFunction } from "../table/context";
import { refusalOf } from "./admission";
import { CommandEndings } from "./command-endings";
import { CommandEvaluation } from "./command-evaluation";
import { CommandForwarding } from "./command-forwarding";
import { ALL_GROUPS } from "./command-site";
import { CommandWaits } from "./command-waits";
import type { ExecutingClient } from "./executing-client";
import { congestedAmong, ledSitesOf } from "./led-groups";
import { replyTooLarge, runLocally } from "./long-forms";
import { readOnlyRefusal } from "./read-only";
import { SpanningExecution } from "./spanning/spanning-execution";
import type { PipelinedCommand } from "./spanning/spanning-pipeline";
import { SpreadCommands } from "./spread-commands";

export class CommandExecution extends CommandEndings {
  /** The command that runs, or ran last. */
  current: Command | undefined;
  readonly evaluation: CommandEvaluation;
  readonly waits: CommandWaits;
  readonly forwarding: CommandForwarding;
  /** Created for the first command whose keys lie in several groups. */
  private spanning: SpanningExecution | undefined;
  /** Created for the first command if there are several groups. */
  private spread: SpreadCommands | undefined;

  constructor(connection: ExecutingClient) {
    super(connection);
    this.evaluation = new CommandEvaluation(connection, this);
    this.waits = new CommandWaits(connection, this);
    this.forwarding = new CommandForwarding(connection, this);
  }

  /** Commands under way to the leader. Undefined until the first one is forwarded. */
  get pipeline(): Pipeline | undefined {
    return this.forwarding.pipeline;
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
    this.evaluation.forgetDraws();
    const definition = command.spec.function;
    if (this.connection.server.database.userFetch !== undefined && this.holdsForUsers(command)) return;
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
    if (definition.kind === "evaluated") return this.evaluation.evaluate(command, 0);
    const steps = definition.run(this.connection);
    if (steps !== undefined) this.runSteps(command, steps);
    else if (command.publishes) this.published(command);
    else this.executed(command, 0);
  }

  /** Suspends the connection if its node has yet to learn the current users. */
  awaitsUsers(needsLeader: boolean, again: () => void): boolean {
    const { connection } = this;
    let resume = (): void => undefined;
    if (connection.isStandIn || connection.isRequest) return false;
    if (!connection.server.database.userFetch!.holds(needsLeader, () => resume())) return false;
    const wait = (given: () => void): void => {
      resume = given;
    };
    this.suspend(wait, () => (connection.isClosing ? undefined : again()));
    return true;
  }

  /** No group has a leader. The command must not wait for one with a login that may be outdated. */
  private holdsForUsers(command: Command): boolean {
    const { connection } = this;
    const definition = command.spec.function;
    if (definition.kind !== "evaluated" || connection.isStandIn || connection.isRequest) return false;
    const { acceptsStaleReads, placement, server, site } = connection;
    if (acceptsStaleReads && command.isRead && hasUsableReplica(placement, site, server.nodeId)) return false;
    const again = (): void => {
      const refusal = refusalOf(connection, command, connection.args);
      if (refusal === undefined) this.runAgain(command);
      else this.ended(command, refusal);
    };
    if (definition.withoutLeader?.(connection) === true) this.executed(command, 0);
    else if (!this.awaitsUsers(true, again)) this.notRun(command);
    return true;
  }

  // The next three are separate methods, so that `run` creates no closures.

  private askFirst(command: Command, ask: NonNullable<EvaluatedFunction["askFirst"]>): void {
    const { connection } = this;
    let [isAnswered, answer]: [boolean, string | undefined] = [false, undefined];
    let resume: (() => void) | undefined;
    const goOn = (): void => {
      if (answer === undefined) return this.evaluation.evaluate(command, 0);
      connection.reply.raw(answer);
      this.executed(command, 0);
    };
    ask(connection, (given) => {
      [isAnswered, answer] = [true, given];
      resume?.();
    });
    if (isAnswered) goOn();
    else
      this.suspend((wake) => {
        resume = wake;
      }, goOn);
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
    this.evaluation.evaluate(command, attempt, false, sites);
  }

  private runRelieved(command: Command, evaluator: Evaluator): void {
    this.suspend(
      (resume) => evaluator.whenRelieved(waiting(this.connection.trace?.span, "wait for disk", resume)),
      () => this.runAgain(command),
    );
  }

  transact(command: Command): void {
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
    const error = readOnlyRefusal(connection, command, connection.args) ?? connection.place(command);
    if (error === undefined) this.run(command);
    else this.ended(command, error);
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
    this.evaluation.momentIsRead = false;
    this.connection.runCommand(step);
  }

  /** Suspends the connection until `start` calls its argument with the sequence that the reply waits for. */
  suspendUntilDone(command: Command, start: (done: (sequence: number) => void) => void): void {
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
  finished(command: Command, sequence: number): void {
    const { connection } = this;
    const { keyWaits } = connection.evaluator;
    const { awaited } = connection;
    connection.awaited = undefined;
    if (connection.reachesFar && connection.replies.takeBack()) return this.runOverGroups(command);
    if (sequence >= 0) {
      if (sequence > 0) this.order.awaits(connection.evaluator, sequence);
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
}

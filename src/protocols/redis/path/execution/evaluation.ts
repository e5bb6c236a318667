// The first turn of a command in a group that this node leads. Most commands end in it.
//
//   an obstacle? ──▶ run ──▶ ends in this turn ──▶ execution.ts: reply, or wait for data
//        │            ├─ rows are missing ─┐
//        └────────────│────────────────────┴─▶ wait ──▶ router
//                     ├─ too long ──▶ execution.ts: long read or long write
//                     └─ needs groups that cannot take part ──▶ router: transaction
import { assert } from "../../../../base/primitives/index";
import { notReady } from "../../../../database/kv/index";
import type { Evaluator, NotReady, Site } from "../../../../database/kv/index";
import { ERR_NOT_PROPOSED } from "../../dispatch-errors";
import { busyWith } from "../../errors";
import { useSteps } from "../../table/context";
import type { Command, EvaluatedFunction } from "../../table/context";
import type { Client } from "../client";
import type { CommandLife } from "../command-life";
import { include } from "../routing/sites";
import { passesBusyScript, whenIdleOrPassing } from "./busy-groups";
import type { Execution, Retry, Routes } from "./execution";
import { holdingOf, runStepsInTurn, tooLong } from "./first-turn";
import type { TooLong } from "./first-turn";
import { missKeysAhead, readsOneMember } from "./keys-ahead";
import { earlierPreparation, isPrepared } from "./prepared-writes";

/** About three commands. For fewer, a job costs the JavaScript thread more than the reads. */
const DEFERRED_PIPELINE_BYTES = 80;

type Obstacle =
  | "backlogged"
  | "busy"
  | "confirming"
  | "congested"
  | "loading"
  | "locked"
  | "ordered"
  | "reserved";

export class Evaluation {
  /** The commands whose rows were loaded ahead. If these rows are gone again, the commands read them themselves. */
  private loadedAhead = 0;

  constructor(
    private readonly client: Client,
    private readonly life: CommandLife,
    private readonly execution: Execution,
    private readonly routes: Routes,
  ) {}

  /** `sites`: the groups of a command that needs several. `evaluator` is that of the first. */
  evaluate(command: Command, evaluator: Evaluator, retry: Retry | undefined, sites?: readonly Site[]): void {
    const { client, execution } = this;
    const { homeNode, reply, server } = client;
    const { receipts } = client.caller;
    const attempt = retry?.evaluator === evaluator ? retry.attempt : 0;
    const congested = sites === undefined || command.isRead ? undefined : congestedAmong(sites);
    if (congested !== undefined) return this.wait("congested", command, congested, 0);
    if (homeNode !== undefined && command.isRead && server.replyBacklog.isFull(homeNode))
      return this.wait("backlogged", command, evaluator, attempt);
    if (receipts?.mayRun(command, evaluator) === false) return this.life.failed(command, ERR_NOT_PROPOSED);
    if (server.preparations.size > 0 && earlierPreparation(client, command, evaluator) !== undefined)
      return this.wait("reserved", command, evaluator, 0);
    if (!(retry?.isConfirmed === true && retry.evaluator === evaluator) && !evaluator.isCurrent)
      return this.wait("confirming", command, evaluator, attempt);
    const mark = reply.length;
    // A command that may wait must see everything: nobody would tell it of earlier effects when they are committed.
    let committed = command.isRead && client.replies.isUngated && !command.mayBlock;
    if (evaluator.busy && passesBusyScript(client, command, evaluator)) committed = true;
    for (;;) {
      if (!committed && evaluator.busy) return this.awaitLongWrite(command, evaluator, attempt);
      if (execution.order.mayOvertake(evaluator) && this.isOrdered && !execution.order.follow(evaluator))
        return this.wait("ordered", command, evaluator, 0);
      const defers =
        evaluator.overlay.cache.misses.areFrequent && attempt === 0 && this.mayDefer(command, evaluator);
      const outcome = this.runOnce(command, evaluator, committed, attempt, sites, defers);
      if (outcome === undefined) break;
      reply.rollback(mark);
      if (!evaluator.activeSession.latestNeeded)
        return outcome === notReady
          ? this.load(command, evaluator, attempt + 1)
          : this.goLong(command, evaluator, sites);
      evaluator.abandon();
      committed = false;
    }
    if (client.needsOtherGroups || (sites !== undefined && client.awaited !== undefined)) {
      evaluator.abandon();
      reply.rollback(mark);
      client.awaited = undefined;
      return this.routes.transact(command);
    }
    if (evaluator.activeSession !== evaluator.session && execution.order.isPending && this.isOrdered)
      evaluator.joinOthers();
    if (client.author !== undefined) evaluator.activeSession.sign(client.author);
    receipts?.evaluated(command, evaluator.activeSession, evaluator);
    execution.finished(command, execution.behindEarlier(evaluator, evaluator.finish()));
  }

  /**
   * Runs a command of a shared request. The caller then finishes the evaluation. Returns false if the command would have to wait: its effects are
   * taken back, and the caller must drop its reply.
   */
  runAtOnce(command: Command, evaluator: Evaluator, committed: boolean, sites?: readonly Site[]): boolean {
    const { client } = this;
    client.seed = undefined;
    if (earlierPreparation(client, command, evaluator) !== undefined) return false;
    const outcome = this.runOnce(command, evaluator, committed, 0, sites, false);
    if (outcome === undefined && !client.needsOtherGroups && client.awaited === undefined) return true;
    client.awaited = undefined;
    client.needsOtherGroups = false;
    evaluator.abandon();
    return false;
  }

  /** Begins an evaluation, and runs the command in it. Hits and misses count only if the command ends. With `defers`, other threads read its rows. */
  private runOnce(
    command: Command,
    evaluator: Evaluator,
    committed: boolean,
    attempt: number,
    sites: readonly Site[] | undefined,
    defers: boolean,
  ): void | NotReady | TooLong {
    const { client } = this;
    const { statistics } = client.server;
    const { keyspaceHitsTotal, keyspaceMissesTotal } = statistics;
    const definition = command.spec.function;
    assert(definition.kind === "evaluated", "only an evaluated command is evaluated");
    if (committed) evaluator.beginCommitted(attempt, client.momentIsRead);
    else evaluator.beginLatest(attempt, client.momentIsRead, holdingOf(client, definition));
    if (!committed) evaluator.session.nameChanges(command.event);
    if (defers) {
      evaluator.session.rows.defersHeaders = true;
      evaluator.session.rows.defersElements = readsOneMember(command);
    }
    client.momentIsRead = true;
    if (sites !== undefined) client.wantedValue = undefined;
    const hasAllGroups = sites === undefined || include(client, sites);
    const outcome = hasAllGroups ? this.runInTurn(definition, attempt, sites !== undefined) : tooLong;
    if (client.session !== evaluator.session) {
      client.reader = evaluator.session;
      client.session = evaluator.session;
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
    const { client } = this;
    client.draws = undefined;
    if (short !== undefined) {
      const outcome = short(client);
      if (outcome !== useSteps) return outcome;
    }
    const outcome = run(client);
    return outcome === undefined || outcome === notReady
      ? outcome
      : runStepsInTurn(client, outcome, attempt, isSpanning);
  }

  /** The client's commands keep their order across groups. */
  private get isOrdered(): boolean {
    const { clusterMode, ordersPipelines } = this.client.server.settings;
    return ordersPipelines && !clusterMode;
  }

  /** Whether other threads should read the command's keys, and those of the commands behind it (keys-ahead.ts). */
  private mayDefer(command: Command, evaluator: Evaluator): boolean {
    const { parser, server, spansGroups } = this.client;
    if (this.loadedAhead-- > 0 || spansGroups || this.client.isInTransaction) return false;
    if (!command.readsKeys || !(command.isShort || command.isRead)) return false;
    if (parser.pendingBytes >= DEFERRED_PIPELINE_BYTES) return true;
    const { misses } = evaluator.overlay.cache;
    return misses.areShared(server.scheduler) || misses.expectsDisk();
  }

  private goLong(command: Command, evaluator: Evaluator, sites: readonly Site[] | undefined): void {
    const { client, execution } = this;
    const hasOtherGroups = evaluator.activeSession !== evaluator.session;
    const definition = command.spec.function;
    assert(definition.kind === "evaluated", "only an evaluated command is evaluated");
    evaluator.abandon();
    if (sites !== undefined) execution.runLongOverGroups(command);
    else if (hasOtherGroups) this.routes.transact(command);
    else if (client.caller.receipts?.isForOtherGroup(evaluator) === true)
      this.life.failed(command, ERR_NOT_PROPOSED);
    else if (client.isInTransaction) execution.writeLong(command, evaluator, false);
    else if (command.isRead || definition.onlyReads?.(client.args) === true)
      execution.readLong(command, evaluator, false);
    else execution.writeLong(command, evaluator, isPrepared(definition, client.args));
  }

  private load(command: Command, evaluator: Evaluator, attempt: number): void {
    const obstacle = evaluator.activeSession.awaitedLock === undefined ? "loading" : "locked";
    this.loadedAhead = missKeysAhead(this.client);
    this.wait(obstacle, command, evaluator, attempt);
  }

  private awaitLongWrite(command: Command, evaluator: Evaluator, attempt: number): void {
    const kind = this.client.server.scripts.busyWith;
    if (kind === undefined || command.spec.flags.includes("allow_busy"))
      this.wait("busy", command, evaluator, attempt);
    else this.life.failed(command, busyWith(kind));
  }

  private wait(obstacle: Obstacle, command: Command, evaluator: Evaluator, attempt: number): void {
    const { client } = this;
    const start = (resume: () => void): void => {
      switch (obstacle) {
        case "backlogged":
          return client.server.replyBacklog.wait(client.homeNode!, resume);
        case "busy":
          return whenIdleOrPassing(client, command, evaluator, resume);
        case "confirming":
          return evaluator.confirm(resume);
        case "congested":
          return evaluator.whenRelieved(resume);
        case "loading":
        case "locked":
          return evaluator.loadThen(resume);
        case "ordered":
          return this.execution.order.wait(resume);
        case "reserved":
          return void earlierPreparation(client, command, evaluator)!.waiters.push(resume);
      }
    };
    const retry = { evaluator, attempt, isConfirmed: obstacle === "confirming" };
    this.life.wait(obstacle, start, () => this.routes.again(command, retry));
  }
}

/** The first of these groups that takes no writes at the moment. */
function congestedAmong(sites: readonly Site[]): Evaluator | undefined {
  return sites.find(({ evaluator }) => evaluator!.congested)?.evaluator;
}

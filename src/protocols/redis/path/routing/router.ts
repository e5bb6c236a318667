// Decides where a client's command runs. `route` has the cases, and nothing else chooses among them.
//
//   run ──▶ route ──▶ this node leads ──▶ execution/evaluation.ts
//    ▲        ├─────▶ elsewhere ──▶ forwarding/
//  again      └─────▶ overGroups ──▶ this node leads all: evaluation. Else transact ──▶ one node leads all: elsewhere. Else spanning/
import { hasUsableReplica } from "../../../../database/kv/index";
import type { Site } from "../../../../database/kv/index";
import { ERR_NOT_PROPOSED, ERR_UNKNOWN_OUTCOME } from "../../dispatch-errors";
import type { Command } from "../../table/context";
import { readOnlyRefusal } from "../admission/read-only";
import type { Client } from "../client";
import type { CommandLife } from "../command-life";
import { DataWaits } from "../execution/data-waits";
import { Evaluation } from "../execution/evaluation";
import { Execution } from "../execution/execution";
import type { Retry, Routes } from "../execution/execution";
import { LoneCommand } from "../forwarding/lone-command";
import { Pipeline } from "../forwarding/pipeline";
import { SpanningExecution } from "../spanning/spanning-execution";
import { CommandsAhead } from "./commands-ahead";
import { afterEarlierCommands } from "./earlier-commands";
import { ledSitesOf, remoteHostOf } from "./led-groups";
import { ALL_GROUPS, enter, place } from "./sites";

export class Router implements Routes {
  readonly execution: Execution;
  readonly evaluation: Evaluation;
  readonly waits: DataWaits;
  // Most clients never need these.
  private ownPipeline: Pipeline | undefined;
  private ownSpanning: SpanningExecution | undefined;
  private ownAhead: CommandsAhead | undefined;

  constructor(
    private readonly client: Client,
    private readonly life: CommandLife,
  ) {
    this.execution = new Execution(client, life, this);
    this.evaluation = new Evaluation(client, life, this.execution, this);
    this.waits = new DataWaits(client, life, this);
  }

  /** Begins a command that is admitted, and has its site. */
  run(command: Command): void {
    const { client } = this;
    client.command = command;
    if (!command.isShort && this.execution.runsWithoutLeader(command)) return;
    if (client.placement.only === undefined && !command.isRead && this.mixesLeaders(command)) return;
    this.route(command);
  }

  private route(command: Command, retry?: Retry): void {
    const { client, execution } = this;
    const { evaluator } = client.site;
    if (client.spansGroups) this.overGroups(command, retry);
    else if (evaluator?.available === true) this.evaluation.evaluate(command, evaluator, retry);
    else if (client.site === ALL_GROUPS) execution.readAllGroups(command);
    else if (this.mayReadStale(command)) execution.readLong(command, evaluator!, true);
    else this.elsewhere(command);
  }

  again(command: Command, retry?: Retry): void {
    const { client } = this;
    const error = readOnlyRefusal(client, command, client.args) ?? place(client, command);
    if (error !== undefined) this.life.failed(command, error);
    else if (retry === undefined) this.run(command);
    else this.route(command, retry);
  }

  private mayReadStale({ isRead, mayBlock }: Command): boolean {
    const { acceptsStaleReads, placement, server, site } = this.client;
    if (!acceptsStaleReads || this.execution.takeMissedKeys() || !isRead || mayBlock) return false;
    // The rows of a standby are in the middle of a step.
    if (site.evaluator === undefined || placement.standby !== undefined) return false;
    return hasUsableReplica(placement, site, server.nodeId);
  }

  // ── Several groups ────────────────────────────────────────────────────────────────────────────────────────────────

  /** Evaluates the command here if this node leads all its groups. */
  overGroups(command: Command, retry?: Retry): void {
    const { client } = this;
    client.needsOtherGroups = false;
    client.placement.arrivals?.addSpanning();
    // A command that has waited for data has its place in the queues of its transaction.
    const sites =
      this.waits.blocked === undefined
        ? ledSitesOf(client, command, client.caller.receipts?.site)
        : undefined;
    if (sites === undefined) return this.transact(command);
    enter(client, sites[0]!);
    this.evaluation.evaluate(command, client.evaluator, retry, sites);
  }

  /** Forwards the command if one other node leads all its groups. Otherwise this node coordinates a transaction. */
  transact(command: Command): void {
    const { client } = this;
    const wasHandedBack = command === client.handedBack;
    client.needsOtherGroups = false;
    client.handedBack = undefined;
    if (client.caller.receipts?.handsBack() === true) return this.handBack(command);
    const host = wasHandedBack ? undefined : remoteHostOf(client, command);
    if (host === undefined) return this.spanning.run(command);
    enter(client, host);
    this.elsewhere(command);
  }

  /** The client's own node will coordinate the command. It may ask this stand-in about the keys that it watches. */
  private handBack(command: Command): void {
    const { reply, transaction } = this.client;
    if (!transaction.hasWatched) return this.life.failed(command, ERR_NOT_PROPOSED);
    transaction.close();
    reply.error(ERR_NOT_PROPOSED);
    this.life.answered(command, 0);
  }

  /** The leader has handed the command back. */
  private coordinate(command: Command): void {
    this.client.handedBack = command;
    this.overGroups(command);
    this.client.handedBack = undefined;
  }

  /** Writes of a pipeline for several leaders would wait at each change of leader. Returns true if they take a faster way together. */
  private mixesLeaders(command: Command): boolean {
    const { client } = this;
    if (!client.hasCommandsAhead || !client.caller.mayForward) return false;
    const commands = this.ahead.mixedWith(command);
    if (commands === undefined) return false;
    if (client.replies.firstAwaited !== undefined) this.awaitEarlier(command);
    else if (!client.server.settings.ordersPipelines) this.pipeline.add(command, client.site.leader);
    else this.spanning.share(commands);
    return true;
  }

  private get ahead(): CommandsAhead {
    this.ownAhead ??= new CommandsAhead(this.client);
    return this.ownAhead;
  }

  private get spanning(): SpanningExecution {
    this.ownSpanning ??= new SpanningExecution(this.client, this.life, this.waits, this, this.ahead);
    return this.ownSpanning;
  }

  // ── Another node ──────────────────────────────────────────────────────────────────────────────────────────────────

  get pipeline(): Pipeline {
    this.ownPipeline ??= new Pipeline(this.client, this.life);
    return this.ownPipeline;
  }

  /** This node does not lead the command's site. Forwards the command, or waits until that is possible. */
  private elsewhere(command: Command): void {
    const { client } = this;
    const { replies, server, site } = client;
    if (this.waitsAlone || !client.caller.mayForward) return this.awaitLeader(command);
    // Another node could commit this command before the earlier ones that have run here.
    const isOrdered = server.settings.ordersPipelines && !server.settings.clusterMode;
    if (!replies.isUngated && isOrdered && replies.firstAwaited !== undefined)
      return this.awaitEarlier(command);
    if (command === client.handedBack) return this.coordinate(command);
    if (site.leader === 0 || site.leader === server.nodeId) return this.awaitLeader(command);
    if (command.isPipelinedWith(client.args) && !client.transaction.hasWatched)
      this.pipeline.add(command, site.leader);
    else this.sendAlone(command, site);
  }

  private awaitEarlier(command: Command): void {
    this.life.wait(
      "ordered",
      (resume) => afterEarlierCommands(this.client, resume),
      () => this.again(command),
    );
  }

  private sendAlone(command: Command, { leader }: Site): void {
    const lone = new LoneCommand(this.client, this.life, command, leader);
    lone.send(({ outcome, startedMs }, wait) => {
      if (wait !== undefined) this.waits.beginAt(leader, command, wait);
      else if (outcome === "severalGroups") this.coordinate(command);
      else if (outcome === "declined") this.again(command);
      else if (outcome === "noLeader") this.awaitLeader(command, startedMs, () => lone.answer());
      else lone.answer();
    });
  }

  /** A node that is alone leads all groups. But keys have no owner for a moment while they move, and a standby pauses for each step. */
  private get waitsAlone(): boolean {
    const { forwarder, placement, evaluator } = this.client.server;
    if (placement.standby !== undefined) return true;
    return forwarder === undefined && this.client.placement.only === undefined && evaluator.available;
  }

  awaitLeader(
    command: Command,
    startedMs?: number,
    giveUp = (): void => this.life.failed(command, ERR_NOT_PROPOSED),
  ): void {
    const { client } = this;
    if (!client.caller.mayForward && !this.waitsAlone) return giveUp();
    const wait = client.retries.next(client.site, startedMs);
    if (wait !== undefined) return this.life.wait("leaderless", wait, () => this.again(command));
    if (this.waits.outlastsElection(command)) return;
    if (this.waits.blocked?.hasWritten === true) this.life.failed(command, ERR_UNKNOWN_OUTCOME);
    else giveUp();
  }
}

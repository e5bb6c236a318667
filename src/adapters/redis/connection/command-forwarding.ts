// Sends the commands of one connection to the node that leads their group. Most join its pipeline (forwarding/pipeline.ts). EXEC, WATCH
// and blocking commands travel alone. While no node leads, they wait for an election.
//
// A command over several groups takes the same ways if one node leads them all. Its ticket names one of them, the *host*.
import { waiting } from "../../../base/index";
import { Retries } from "../../../dispatch/index";
import type { Site } from "../../../kv/index";
import { ForwardedCommand } from "../forwarding/forwarded-command";
import type { CommandForwarder } from "../forwarding/command-forwarder";
import { Pipeline } from "../forwarding/pipeline";
import type { Command } from "../table/context";
import { sitesOf } from "./command-site";
import type { CommandWaits } from "./command-waits";
import { afterEarlierCommands } from "./earlier-commands";
import type { ExecutingClient } from "./executing-client";

/** The execution of the connection's commands. */
interface ForwardingExecution {
  readonly startedMs: number;
  suspend(wait: (resume: () => void) => void, again: () => void): void;
  runAgain(command: Command): void;
  readonly waits: CommandWaits;
  runOverGroups(command: Command): void;
  notRun(command: Command): void;
  answered(command: Command, sequence: number): void;
}

export class CommandForwarding {
  /** Commands under way to the leader. Undefined until the first one is forwarded. */
  pipeline: Pipeline | undefined;
  /** Undefined until a command has to be repeated. */
  ownRetries: Retries | undefined;
  /** The leader has given this command back, because it needs a transaction. */
  private farCommand: Command | undefined;

  constructor(
    private readonly connection: ExecutingClient,
    private readonly execution: ForwardingExecution,
  ) {}

  /** This node does not lead. Sends the command to the leader, or waits until there is one. */
  forward(command: Command): void {
    const { connection, execution } = this;
    const { forwarder } = connection.server;
    if (this.waitsAlone) return this.awaitLeader(command, () => execution.notRun(command));
    if (forwarder === undefined || connection.isStandIn) return execution.notRun(command);
    if (this.wouldOvertake)
      return execution.suspend(
        (resume) => afterEarlierCommands(connection, resume),
        () => execution.runAgain(command),
      );
    if (command === this.farCommand) return this.coordinate(command);
    const to = forwarder.targetOf(connection.site.leader);
    if (to === undefined) return this.awaitLeader(command, () => execution.notRun(command));
    if (command.isPipelined && !connection.transaction.hasWatched) {
      this.pipeline ??= this.newPipeline(forwarder);
      return this.pipeline.add(command, connection.args, to);
    }
    this.sendAlone(command, forwarder, to);
  }

  /** Sends a command over several groups to the node that leads them all. Returns false if this node has to coordinate it. */
  forwardsWhole(command: Command): boolean {
    const { connection } = this;
    const wasHandedBack = command === this.farCommand;
    this.farCommand = undefined;
    const host = wasHandedBack ? undefined : this.hostOf(command);
    if (host === undefined) return false;
    connection.enter(host);
    this.forward(command);
    return true;
  }

  /** The group for the ticket of a command over several groups, if another node can run it at once. */
  private hostOf(command: Command): Site | undefined {
    const { connection } = this;
    const { args, isStandIn, placement, server, spansGroups, transaction } = connection;
    const { forwarder } = server;
    const { name } = command.spec;
    if (forwarder === undefined || isStandIn || !spansGroups || command.mayBlock || name === "watch")
      return undefined;
    const isExec = name === "exec";
    // After a lost answer, only a receipt in group 1 tells which entry all nodes must apply.
    if (isExec && transaction.queued.some((each) => each.command.changesFirstGroup)) return undefined;
    const sites = sitesOf(connection, command, args);
    let host = sites?.[0];
    if (isExec && transaction.hasWatched) {
      host = placement.all.find(({ group }) => group === transaction.watchedGroup);
      if (transaction.spanningWatch !== undefined || transaction.watchedAt !== host?.leader) return undefined;
    }
    if (host === undefined || forwarder.targetOf(host.leader) === undefined) return undefined;
    return forwarder.together.canHost(host, sites) ? host : undefined;
  }

  /** Earlier commands have run on this node, and are not committed yet. Another node could commit the present one first. */
  private get wouldOvertake(): boolean {
    const { replies, server } = this.connection;
    const { clusterMode, ordersPipelines } = server.settings;
    return !replies.isUngated && ordersPipelines && !clusterMode && replies.firstAwaited !== undefined;
  }

  /** This node has lost the leadership in the middle of the command, which had no effects. Runs it again when a node leads. */
  runWhenLed(command: Command): void {
    const { connection, execution } = this;
    const giveUp = (): void => execution.notRun(command);
    const mayForward = connection.server.forwarder !== undefined && !connection.isStandIn;
    if (mayForward || this.waitsAlone) this.awaitLeader(command, giveUp, execution.startedMs);
    else giveUp();
  }

  /** A node that is alone leads all groups. But keys have no owner for a moment while they move, and a standby pauses for each step. */
  private get waitsAlone(): boolean {
    const { server, isStandIn } = this.connection;
    const { forwarder, placement, evaluator } = server;
    if (placement.standby !== undefined) return true;
    return forwarder === undefined && !isStandIn && placement.only === undefined && evaluator.available;
  }

  get retries(): Retries {
    const { replies, server } = this.connection;
    this.ownRetries ??= new Retries(server.leaderWaits, () => replies.answeredCount);
    return this.ownRetries;
  }

  private sendAlone(command: Command, forwarder: CommandForwarder, to: number): void {
    const { connection, execution } = this;
    const forwarded = new ForwardedCommand(connection, command, forwarder, to);
    if (forwarded.answeredHere()) return execution.answered(command, 0);
    const answer = (): void => {
      const index = forwarded.unannouncedIndex;
      if (index > 0) {
        const source = connection.server.confirmations.afterEntry(index);
        connection.replies.holdBack({ source, sequence: 1 }, execution.startedMs);
      }
      forwarded.answer();
      execution.answered(command, 0);
    };
    const sentMs = connection.server.clock.monotonicMs();
    execution.suspend(
      (resume) => forwarded.send(resume),
      () => {
        const { refusal, wait } = forwarded;
        if (wait !== undefined) execution.waits.beginAt(to, command, wait);
        else if (refusal === "severalGroups") this.coordinate(command);
        else if (refusal === "declined") execution.runAgain(command);
        else if (refusal === "noLeader") this.awaitLeader(command, answer, sentMs);
        else answer();
      },
    );
  }

  /** The leader has handed the command back. */
  private coordinate(command: Command): void {
    this.farCommand = command;
    this.execution.runOverGroups(command);
    this.farCommand = undefined;
  }

  private newPipeline(forwarder: CommandForwarder): Pipeline {
    const { connection, execution } = this;
    connection.beginForwarding();
    return new Pipeline({
      client: connection,
      forwarder,
      retries: this.retries,
      reachedFar: (command) => {
        this.farCommand = command;
      },
      suspend: (wait) => execution.suspend(wait, () => undefined),
    });
  }

  /** Runs the command again when a node leads. Calls `giveUp` if it must not be repeated. `startedMs`: when a leader has begun it. */
  private awaitLeader(command: Command, giveUp: () => void, startedMs?: number): void {
    const { connection, execution } = this;
    const wait = this.retries.next(connection.site, startedMs);
    const runAgain = (): void => execution.runAgain(command);
    if (wait !== undefined)
      execution.suspend(wait, waiting(connection.trace?.span, "wait for leader", runAgain));
    else if (!execution.waits.outlastsElection(command)) giveUp();
  }
}

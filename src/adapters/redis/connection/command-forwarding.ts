// Sends the commands of one connection to the node that leads their group. Most travel in a pipeline (forwarding/pipeline.ts);
// EXEC, WATCH and blocking commands travel alone. While no node leads, they wait for an election.
import { ForwardedCommand } from "../forwarding/forwarded-command";
import type { Forwarder } from "../forwarding/forwarder";
import { Interruptions } from "../forwarding/interruptions";
import { Pipeline } from "../forwarding/pipeline";
import type { Command } from "../table/context";
import type { CommandWaits } from "./command-waits";
import type { ExecutingClient } from "./executing-client";

/** The execution of the connection's commands. */
interface ForwardingExecution {
  readonly waits: CommandWaits;
  readonly startedMs: number;
  runAgain(command: Command): void;
  notRun(command: Command): void;
  suspend(wait: (resume: () => void) => void, again: () => void): void;
  answered(command: Command, sequence: number): void;
}

export class CommandForwarding {
  /** Commands under way to the leader. Undefined until the first one is forwarded. */
  pipeline: Pipeline | undefined;
  private interruptions: Interruptions | undefined;

  constructor(
    private readonly connection: ExecutingClient,
    private readonly execution: ForwardingExecution,
  ) {}

  /** This node does not lead. Sends the command to the leader, or waits until there is one. */
  forward(command: Command): void {
    const { connection, execution } = this;
    const { forwarder } = connection.server;
    if (forwarder === undefined || connection.isStandIn) return execution.notRun(command);
    const to = forwarder.targetOf(connection.site.leader);
    if (to === undefined) return this.awaitLeader(command, () => execution.notRun(command));
    if (command.isPipelined && !connection.transaction.hasWatched) {
      this.pipeline ??= this.newPipeline(forwarder);
      return this.pipeline.add(command, connection.args, to);
    }
    this.sendAlone(command, forwarder, to);
  }

  /** This node has lost the leadership in the middle of the command, which had no effects. Runs it again when a node leads. */
  runWhenLed(command: Command): void {
    const { connection, execution } = this;
    const giveUp = (): void => execution.notRun(command);
    const mayForward = connection.server.forwarder !== undefined && !connection.isStandIn;
    if (mayForward && this.mayRepeat(execution.startedMs)) this.awaitLeader(command, giveUp);
    else giveUp();
  }

  /** Whether a command that has not run for lack of a leader may be tried again. Its attempt began at `startedMs`. */
  mayRepeat(startedMs: number): boolean {
    const { replies, server } = this.connection;
    this.interruptions ??= new Interruptions(server.clock, replies);
    return this.interruptions.mayRepeat(startedMs);
  }

  private sendAlone(command: Command, forwarder: Forwarder, to: number): void {
    const { connection, execution } = this;
    const forwarded = new ForwardedCommand(connection, command, forwarder, to);
    if (forwarded.answeredHere()) return execution.answered(command, 0);
    const answer = (): void => {
      forwarded.answer();
      execution.answered(command, 0);
    };
    const sentMs = connection.server.clock.monotonicMs();
    execution.suspend(
      (resume) => forwarded.send(resume),
      () => {
        const { wait } = forwarded;
        if (wait !== undefined) execution.waits.beginAt(to, command, wait);
        else if (forwarded.isRefused && this.mayRepeat(sentMs)) this.awaitLeader(command, answer);
        else answer();
      },
    );
  }

  private newPipeline(forwarder: Forwarder): Pipeline {
    const { connection, execution } = this;
    return new Pipeline({
      client: connection,
      forwarder,
      leaderWait: () => connection.server.leaderWaits.of(connection.site),
      mayRepeat: (startedMs) => this.mayRepeat(startedMs),
      suspend: (wait) => execution.suspend(wait, () => undefined),
    });
  }

  /** Runs the command again when a node leads. Calls `giveUp` if that takes too long. */
  private awaitLeader(command: Command, giveUp: () => void): void {
    const { connection, execution } = this;
    const leaderWait = connection.server.leaderWaits.of(connection.site);
    if (!leaderWait.mayWait()) return execution.waits.outlastsElection(command) ? undefined : giveUp();
    execution.suspend(
      (resume) => leaderWait.wait(resume),
      () => execution.runAgain(command),
    );
  }
}

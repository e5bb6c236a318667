// The waits of one client's blocking commands for data (blocking/blocked-command.ts).
import { BlockedCommand } from "../../blocking/blocked-command";
import type { Ask } from "../../blocking/blocked-command";
import type { KeyWait, RemoteWait } from "../../blocking/key-wait";
import { ERR_SWITCHED, ERR_UNBLOCKED } from "../../errors";
import type { Command } from "../../table/context";
import type { Client } from "../client";
import type { CommandLife } from "../command-life";
import type { Routes } from "./execution";

export class DataWaits {
  /** The current command, if it has waited or is waiting. */
  blocked: BlockedCommand | undefined;

  constructor(
    private readonly client: Client,
    private readonly life: CommandLife,
    private readonly routes: Routes,
  ) {}

  /** The command has found nothing on this node, which leads. This is certain when batch `sequence` is committed. */
  beginHere(command: Command, wait: KeyWait, sequence: number): void {
    if (this.client.missedKey !== undefined) return this.client.missedKey();
    const blocked = this.blockedBy(command, wait);
    if (wait.hasWritten === true) blocked.wrote();
    blocked.foundNothing({ source: this.client.evaluator, sequence });
    this.suspend(command, (resume) => blocked.waitHere(wait, resume));
  }

  /** The command has found nothing on node `to`. */
  beginAt(to: number, command: Command, wait: RemoteWait): void {
    const { client } = this;
    if (client.missedKey !== undefined) return client.missedKey();
    const { server, site } = client;
    const forwarder = server.forwarder!;
    this.beginElsewhere(command, wait, (answered) => {
      // The answer may come from a receipt. A leader that was replaced may stay silent.
      if (site.leader !== 0 && site.leader !== to) return server.scheduler.after(0, () => answered());
      forwarder.awaitData(to, site, client, answered);
      return () => forwarder.stopAwaiting(client.id);
    });
  }

  /** The command has found nothing. `ask` tells when others may have data. */
  beginElsewhere(command: Command, wait: RemoteWait, ask: Ask): void {
    this.blockedBy(command, wait).foundNothing();
    this.ask(command, ask);
  }

  /** The command has found nothing, and runs again at once. Others can see its effects, so its wait has begun. */
  beginRunning(command: Command, wait: RemoteWait): void {
    this.blockedBy(command, wait).foundNothing();
    this.client.runsAgain = true;
    this.client.hasWaited = true;
  }

  /** Lets the blocked command wait for the answer to `ask`. */
  ask(command: Command, ask: Ask): void {
    this.client.missedKey = undefined;
    this.suspend(command, (resume) => this.blocked!.waitElsewhere(ask, resume));
  }

  /** No node leads. Returns false if the command has not begun to wait, or has no time left, so that it should end with an error. */
  outlastsElection(command: Command): boolean {
    const { blocked, client } = this;
    if (blocked === undefined || (blocked.hasEnded && blocked.over === undefined)) return false;
    const { changes } = client.server.leaderWaits;
    this.ask(command, (answered) => changes.next(answered));
    return true;
  }

  /** The client must end. Returns false if a command is under way that must end first. */
  cancel(): boolean {
    if (this.blocked?.isWaiting !== true) return false;
    this.end();
    this.client.phase = "ready";
    return true;
  }

  private end(): void {
    const { blocked, client } = this;
    this.blocked = undefined;
    client.endWait = undefined;
    blocked?.end();
    client.args = client.parser.args;
  }

  /** The first call for a command starts its timeout. */
  blockedBy(command: Command, { timeoutMs, lastWords = [] }: RemoteWait): BlockedCommand {
    const { client } = this;
    if (this.blocked === undefined) {
      client.endWait?.();
      client.endWait = () => this.end();
      this.blocked = new BlockedCommand(client, timeoutMs);
      client.args = client.parser.takeCommand();
      const pollMs = command.spec.pollMs?.(client.args);
      if (pollMs !== undefined) this.blocked.pollEvery(pollMs);
      if (!client.server.monitors.isEmpty) client.tellMonitors(command);
    }
    if (lastWords.length > 0) client.args = client.args.endingWith(lastWords);
    return this.blocked;
  }

  /** Lets the client wait, unless the wait is over. Then the command runs again, or replies that it has waited in vain. */
  private suspend(command: Command, wait: (resume: () => void) => void): void {
    const { client, life } = this;
    const goOn = (): void => {
      const { blocked } = this;
      // The time of the wait is not that of the command.
      client.commandStartedMs = client.server.clock.monotonicMs();
      life.startedMs = client.commandStartedMs;
      if (blocked?.over === undefined) return this.routes.again(command);
      const isSwitched = client.server.placement.readOnly?.isSwitched === true;
      if (blocked.over === "error") client.reply.error(isSwitched ? ERR_SWITCHED : ERR_UNBLOCKED);
      else client.reply.nullArray();
      // Like any read, it follows earlier commands that have to run again.
      if (blocked.hasTimedOut) client.caller.keep?.(command, 0);
      life.answered(command, 0);
    };
    if (this.blocked?.over !== undefined) return goOn();
    life.wait("blocked", wait, goOn);
    // The client has closed its side while the command was under way. It must not take data that nobody may receive.
    if (client.inputEnded && this.cancel()) client.closeAfterReply();
  }
}

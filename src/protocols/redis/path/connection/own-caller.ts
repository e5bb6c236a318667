// A client of this node. Only here its commands are checked in full, redirected, audited, and kept until their replies are true.
//
//   words ──▶ known? ──▶ allowed? ──▶ does another node serve it? ──▶ which group? ──▶ admission/admission.ts
//               └──────────┴─▶ error          └─▶ redirection             └─▶ error
//
// While earlier commands are under way to other nodes, the next one joins them, or waits for their replies.
import { auditAnswered, auditRefused } from "../../access/command-audit";
import type { KeyWait } from "../../blocking/key-wait";
import { redirectionOf } from "../../cluster/redirection";
import { ALL_OR_NOTHING } from "../../commands/transactions/all-or-nothing";
import { ERR_DATA_IS_FULL, speaksHttp, unknownCommand } from "../../dispatch-errors";
import type { Command as AnyCommand } from "../../table/command";
import type { Command } from "../../table/context";
import { refusalOf } from "../admission/refusals";
import type { Caller } from "../client";
import type { ClientLoop } from "../client-loop";
import { CommandKeeper } from "../recovery/command-keeper";
import { Recovery } from "../recovery/recovery";
import type { Loss } from "../replies/lost-replies";
import { countArrival, place } from "../routing/sites";

export class OwnCaller implements Caller {
  readonly receipts = undefined;
  readonly mayForward: boolean;
  /** Undefined if there is no other node. */
  private readonly keeper: CommandKeeper | undefined;
  private recovery: Recovery | undefined;

  /** `isInternal`: the commands come from a part of this server, which may send ALLORNOTHING. */
  constructor(
    private readonly client: ClientLoop,
    private readonly isInternal: boolean,
  ) {
    this.mayForward = client.server.forwarder !== undefined;
    this.keeper = this.mayForward ? new CommandKeeper(client) : undefined;
  }

  take(): void {
    const { client } = this;
    const { args, server } = client;
    // Not every command is placed.
    client.spansGroups = false;
    const command = server.table.resolve(args);
    if (client.forwardedCount > 0) return this.follow(command);
    if (server.database.userFetch !== undefined && client.admission.awaitsUsers(false, this.take.bind(this)))
      return;
    if (command === undefined) return this.takeUnknown();
    client.lastCommand = command.name;
    const refusal = refusalOf(client, command, args);
    if (refusal !== undefined) return this.reject(command, refusal);
    if (server.settings.clusterMode && !client.seesAllShards && this.redirects(command)) return;
    const error = place(client, command);
    countArrival(client, command, client.spansGroups ? 0 : client.site.group);
    if (error !== undefined) return client.admission.refuse(command, error);
    if (client.transaction.isOpen) this.keeper?.beforeExec(command);
    client.admission.admit(command);
  }

  private takeUnknown(): void {
    const { admission, args, server } = this.client;
    if (this.isInternal && args.isWord(0, ALL_OR_NOTHING.word)) admission.admit(ALL_OR_NOTHING);
    else if (speaksHttp(args)) this.client.closeAfterReply();
    else admission.refuse(server.unknownCommands, unknownCommand(args));
  }

  private reject(command: Command, refusal: string): void {
    const { client } = this;
    const { waits } = client.server.database.dataLimit;
    if (refusal === ERR_DATA_IS_FULL && waits.isWorthWaiting(client))
      return client.life.wait("full", (resume) => waits.wait(client, resume), this.take.bind(this));
    if (command.isAudited) auditRefused(client, command, refusal);
    client.admission.reject(command, refusal);
  }

  private redirects(command: Command): boolean {
    const redirection = redirectionOf(this.client, command, this.client.args);
    if (redirection === undefined) return false;
    command.rejectedTotal++;
    this.client.admission.refuse(command, redirection, true);
    return true;
  }

  private follow(command: Command | undefined): void {
    const { client } = this;
    const { args, router, server, tracking } = client;
    if (command === undefined || !this.mayFollow(command) || !router.pipeline.follow(command)) {
      client.unread();
      return router.pipeline.hold();
    }
    countArrival(client, command, client.spansGroups ? 0 : client.site.group);
    if (client.spansGroups) client.placement.arrivals?.addSpanning();
    client.lastCommand = command.name;
    if (tracking !== undefined) server.tracking.begin(tracking, command, args, []);
  }

  private mayFollow(command: Command): boolean {
    const { client } = this;
    const { server } = client;
    if (server.settings.clusterMode || server.pause.holds(command, client.transaction)) return false;
    if (client.acceptsStaleReads && command.isRead) return false;
    return refusalOf(client, command, client.args) === undefined && place(client, command) === undefined;
  }

  keep(command: Command, sequence: number): void {
    this.keeper?.keep(command, sequence);
  }

  foundNothing(command: Command, wait: KeyWait, sequence: number): void {
    this.client.router.waits.beginHere(command, wait, sequence);
  }

  /** The reply of an audited command also waits until its entry is durable. */
  replying(command: AnyCommand): void {
    if (!command.isAudited) return;
    const { life, replies } = this.client;
    this.keeper?.forgetExec();
    const source = auditAnswered(this.client, command, replies.replyAt);
    if (source !== undefined) replies.holdBack({ source, sequence: 1 }, life.startedMs);
  }

  recovers(loss: Loss): boolean {
    const { client } = this;
    if (!client.server.repeatsCommands || loss.source.doubt === undefined) return false;
    this.recovery ??= new Recovery(client, () => {
      this.recovery = undefined;
      client.recovery = undefined;
      client.runAtTurnEnd();
    });
    client.recovery = this.recovery;
    this.recovery.hold(loss);
    return true;
  }
}

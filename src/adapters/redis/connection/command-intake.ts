// The way of a command from its words to its execution:
//
//   words ──▶ known? ──▶ allowed? ──▶ does another node serve it? ──▶ which group? ──▶ paused, congested? ──▶ queue or run
//               └──────────┴─▶ error          └─▶ redirection             └─▶ error       └─▶ wait
//
// While earlier commands of the client are under way to the leader, the next one joins them, or waits for their replies.
import { waiting } from "../../../base/index";
import type { Evaluator, Site } from "../../../kv/index";
import { auditRefused } from "../access/command-audit";
import { noteRefusal } from "../clients/denials";
import { RUNNING_FUNCTION, RUNNING_FUNCTION_COMMAND } from "../commands/scripts/function-stats";
import { mayWrite } from "../clients/client-pause";
import { findNoWritesFlags, scriptsThatMayWrite } from "../scripting/no-writes";
import type { ScriptCall } from "../scripting/no-writes";
import { redirectionOf } from "../cluster/redirection";
import { ALL_OR_NOTHING } from "../commands/transactions/all-or-nothing";
import { ERR_DATA_IS_FULL, speaksHttp, unknownCommand } from "../dispatch-errors";
import { execAborted } from "../errors";
import type { Pipeline } from "../forwarding/pipeline";
import { READPOINT_COMMAND } from "../keyspace/read-point-command";
import { READPOINT } from "../keyspace/read-points";
import type { Command } from "../table/context";
import { refusalOf } from "./admission";
import type { CommandTrace } from "./client-state";
import type { CommandExecution } from "./command-execution";
import { countArrival, severalGroups, siteOf } from "./command-site";
import type { ExecutingClient } from "./executing-client";
import { readOnlyRefusal } from "./read-only";

export interface IntakeClient extends ExecutingClient {
  readonly execution: CommandExecution;
  trace: CommandTrace | undefined;
  readonly isRequest: boolean;
  readonly seesAllShards: boolean;
  readonly mustAuthenticate: boolean;
  /** CLIENT PAUSE holds the present command back. */
  isHeld: boolean;
  site: Site;
  evaluator: Evaluator;
  spansGroups: boolean;
  /** Gives the present command back, because it cannot run yet. */
  unread(): void;
}

export class CommandIntake {
  constructor(private readonly client: IntakeClient) {}

  /** Takes the command that was just read. */
  take(): void {
    const { client } = this;
    const { server, args, execution } = client;
    const { pipeline } = execution;
    // Not every command is placed.
    client.spansGroups = false;
    if (pipeline !== undefined && this.follows(pipeline)) return;
    if (server.database.userFetch !== undefined && execution.awaitsUsers(false, () => this.take())) return;
    server.statistics.commandsTotal++;
    const command = server.table.resolve(args);
    if (command === undefined) {
      if (client.isStandIn && args.isWord(0, "AWAIT")) return execution.waits.awaitData(server.awaits);
      if (client.isStandIn && args.isWord(0, READPOINT)) return execution.run(READPOINT_COMMAND);
      if (client.isStandIn && args.isWord(0, RUNNING_FUNCTION))
        return execution.run(RUNNING_FUNCTION_COMMAND);
      if ((client.isStandIn || client.isRequest) && args.isWord(0, ALL_OR_NOTHING.word))
        return this.admit(ALL_OR_NOTHING);
      if (speaksHttp(args)) return client.closeAfterReply();
      return this.refuse(server.unknownCommands, unknownCommand(args));
    }
    client.lastCommand = command.name;
    const refusal = refusalOf(client, command, args);
    if (refusal === ERR_DATA_IS_FULL && server.database.dataLimit.waits.isWorthWaiting(client))
      return this.takeWithRoom();
    if (refusal !== undefined) {
      command.rejectedTotal++;
      if (command.isAudited) auditRefused(client, command, refusal);
      if (!client.user.allowsAll) noteRefusal(client, command, args, refusal);
      return this.refuse(command, refusal, server.rejectedCommands);
    }
    if (server.settings.clusterMode && !client.isStandIn && !client.isRequest && !client.seesAllShards) {
      const redirection = redirectionOf(client, command, args);
      if (redirection !== undefined) return this.redirect(command, redirection);
    }
    const error = this.place(command);
    countArrival(client, command, client.spansGroups ? 0 : client.site.group);
    if (error !== undefined) this.refuse(command, error, server.rejectedCommands);
    else if (client.placement.only !== undefined || !execution.runSpread(command)) this.admit(command);
  }

  private takeWithRoom(): void {
    const { client } = this;
    client.server.statistics.commandsTotal--;
    client.execution.suspend(
      (resume) => client.server.database.dataLimit.waits.wait(client, resume),
      () => this.take(),
    );
  }

  /** Chooses the group that runs the command. Returns an error if there is none. */
  place(command: Command): string | undefined {
    const { client } = this;
    // The last other group may have been removed while the command waited.
    client.spansGroups = false;
    if (client.placement.only !== undefined) return undefined;
    const site = siteOf(client, command, client.args);
    client.spansGroups = site === severalGroups;
    if (typeof site === "string") return site;
    if (site !== severalGroups) this.enter(site);
    return undefined;
  }

  enter(site: Site): void {
    const { client } = this;
    // A replica may have come or gone since the last command for this group.
    const evaluator = site.evaluator ?? client.server.evaluator;
    if (site === client.site && evaluator === client.evaluator) return;
    // Each evaluator has a clock of its own.
    if (client.execution.evaluation.momentIsRead) evaluator.hlc.readLike(client.evaluator.hlc);
    client.site = site;
    client.evaluator = evaluator;
    client.reader = evaluator.session;
    client.session = evaluator.session;
    client.replies.source = evaluator;
  }

  /**
   * Earlier commands are under way to the leader. This one follows them, or it waits until they are answered. Returns false if
   * nothing is under way.
   */
  private follows(pipeline: Pipeline): boolean {
    if (pipeline.isEmpty) return false;
    const { client } = this;
    const { args, server } = client;
    const command = server.table.resolve(args);
    if (command !== undefined && this.mayFollow(command) && pipeline.takes(command)) {
      server.statistics.commandsTotal++;
      countArrival(client, command, client.spansGroups ? 0 : client.site.group);
      if (client.spansGroups) client.placement.arrivals?.addSpanning();
      client.lastCommand = command.name;
      if (client.tracking !== undefined) server.tracking.begin(client.tracking, command, args, []);
      pipeline.add(command, args);
    } else {
      client.unread();
      pipeline.hold();
    }
    return true;
  }

  private mayFollow(command: Command): boolean {
    const { client } = this;
    const { server } = client;
    if (server.settings.clusterMode || server.pause.holds(command, client.transaction)) return false;
    if (client.acceptsStaleReads && command.isRead) return false;
    if (this.place(command) !== undefined) return false;
    return refusalOf(client, command, client.args) === undefined;
  }

  /** `writesNothing` is known only for scripts that CLIENT PAUSE WRITE would hold, after a look at their flags. */
  private admit(command: Command, writesNothing?: boolean): void {
    const { client } = this;
    const { execution, server, site, transaction } = client;
    client.isHeld = !client.isClosing && server.pause.holds(command, transaction);
    if (client.isHeld && server.pause.holdsOnlyWrites) {
      const scripts = writesNothing === undefined ? scriptsThatMayWrite(client, command) : undefined;
      if (scripts !== undefined) return this.admitByFlags(command, scripts);
      client.isHeld = writesNothing !== true;
    }
    if (client.isHeld) {
      this.admitAfter(command, (resume) => server.pause.whenOver(resume));
    } else if (!client.spansGroups && mayWrite(command, transaction) && site.evaluator?.congested === true) {
      this.admitAfter(command, (resume) =>
        site.evaluator?.whenRelieved(waiting(client.trace?.span, "wait for disk", resume)),
      );
    } else if (client.isClosing) {
      // The command was held back by CLIENT PAUSE when the server was told to stop. It does not run.
    } else if (transaction.isOpen && transaction.queue(command, client.args, client.reply)) {
      execution.queued(command);
    } else {
      if (client.tracking !== undefined) {
        server.tracking.begin(client.tracking, command, client.args, transaction.queued);
      }
      if (command.name === "watch") transaction.countWatch(client.args);
      execution.run(command);
    }
  }

  private admitByFlags(command: Command, scripts: readonly ScriptCall[]): void {
    let writesNothing = false;
    const look = (resume: () => void): void =>
      findNoWritesFlags(this.client, scripts, (areFound) => {
        writesNothing = areFound;
        resume();
      });
    this.admitAfter(command, look, () => writesNothing);
  }

  private admitAfter(
    command: Command,
    wait: (resume: () => void) => void,
    writesNothing?: () => boolean,
  ): void {
    const { execution, server } = this.client;
    execution.suspend(wait, () => {
      // By now, the keys may be read-only, or belong to another group.
      const error = readOnlyRefusal(this.client, command, this.client.args) ?? this.place(command);
      if (error === undefined) this.admit(command, writesNothing?.());
      else this.refuse(command, error, server.rejectedCommands);
    });
  }

  /** Another node must run the command. Like Redis, EXEC replies with the redirection itself. */
  private redirect(command: Command, redirection: string): void {
    const { execution, reply, server, transaction } = this.client;
    command.rejectedTotal++;
    if (command.spec.name === "exec") transaction.discard();
    else transaction.abort();
    reply.error(redirection);
    execution.answered(server.rejectedCommands, 0);
  }

  /** Replies with an error to a command that does not run. */
  private refuse(command: Command, error: string, countedAs = command): void {
    const { execution, reply, transaction } = this.client;
    const isExec = command.spec.name === "exec";
    if (isExec) transaction.discard();
    else transaction.abort();
    reply.error(isExec ? execAborted(error) : error);
    execution.answered(countedAs, 0);
  }
}

// The last steps before routing, for a command that is allowed and has its group:
//
//   users known? ──▶ paused? ──▶ disk congested? ──▶ within MULTI? ──▶ router
//        └──────────────┴─────────────┴─▶ wait             └─▶ queue
import { hasUsableReplica } from "../../../../database/kv/index";
import { auditQueued } from "../../access/command-audit";
import { mayWrite } from "../../clients/client-pause";
import { noteRefusal } from "../../clients/denials";
import { ERR_NOT_PROPOSED } from "../../dispatch-errors";
import { execAborted } from "../../errors";
import { findNoWritesFlags, scriptsThatMayWrite } from "../../scripting/no-writes";
import type { Command } from "../../table/context";
import type { Client } from "../client";
import type { Wait } from "../client-state";
import type { CommandLife } from "../command-life";
import type { Router } from "../routing/router";
import { place } from "../routing/sites";
import { readOnlyRefusal } from "./read-only";
import { leaderRefusalOf } from "./refusals";

export class Admission {
  constructor(
    private readonly client: Client,
    private readonly life: CommandLife,
    private readonly router: Router,
  ) {}

  /** `writesNothing` is known only for scripts that CLIENT PAUSE WRITE would hold, after a look at their flags. */
  admit(command: Command, writesNothing?: boolean): void {
    const { client } = this;
    const { server, transaction } = client;
    const { evaluator } = client.site;
    if (server.pause.holds(command, transaction) && this.isPaused(command, writesNothing)) return;
    if (evaluator?.congested === true && !client.spansGroups && mayWrite(command, transaction)) {
      this.admitAfter(command, "congested", evaluator.whenRelieved.bind(evaluator));
    } else if (client.isClosing) {
      // The command was held back when the server was told to stop. It does not run.
    } else if (transaction.isOpen && transaction.queue(command, client.args, client.reply)) {
      // EXEC will run the command, and account for it.
      if (command.isAudited) auditQueued(client, command);
      client.replies.answered(command, 0, this.life.startedMs, true);
    } else if (server.database.userFetch === undefined || !this.lacksLeader(command)) {
      if (client.tracking !== undefined)
        server.tracking.begin(client.tracking, command, client.args, transaction.queued);
      if (command.name === "watch") transaction.countWatch(client.args);
      this.router.run(command);
    }
  }

  private isPaused(command: Command, writesNothing: boolean | undefined): boolean {
    const { client } = this;
    const { pause } = client.server;
    if (client.isClosing || (pause.holdsOnlyWrites && writesNothing === true)) return false;
    const scripts =
      pause.holdsOnlyWrites && writesNothing === undefined ? scriptsThatMayWrite(client, command) : undefined;
    let areFound: boolean | undefined;
    const wait = (resume: () => void): void => {
      if (scripts === undefined) return pause.whenOver(resume);
      findNoWritesFlags(client, scripts, (found) => {
        areFound = found;
        resume();
      });
    };
    this.admitAfter(command, "paused", wait, () => areFound);
    return true;
  }

  private admitAfter(
    command: Command,
    phase: Wait,
    wait: (resume: () => void) => void,
    writesNothing?: () => boolean | undefined,
  ): void {
    const { client } = this;
    this.life.wait(phase, wait, () => {
      // By now, the keys may be read-only, or belong to another group.
      const error = readOnlyRefusal(client, command, client.args) ?? place(client, command);
      if (error === undefined) this.admit(command, writesNothing?.());
      else this.refuse(command, error);
    });
  }

  /** Lets the client wait if its node has yet to learn the current users (database/facade/users/user-fetch.ts). Returns false if it need not, or no longer may. */
  awaitsUsers(needsLeader: boolean, again: () => void): boolean {
    const { client } = this;
    const wait = client.server.database.userFetch!.waitFor(needsLeader);
    if (wait !== undefined) this.life.wait("starting", wait, () => (client.isClosing ? undefined : again()));
    return wait !== undefined;
  }

  /** The command must not wait for a leader later on, with a login that may be outdated. Returns true if it waits here instead, or has ended. */
  private lacksLeader(command: Command): boolean {
    const { client, life } = this;
    const { acceptsStaleReads, placement, server, site } = client;
    const definition = command.spec.function;
    if (definition.kind !== "evaluated") return false;
    if (acceptsStaleReads && command.isRead && hasUsableReplica(placement, site, server.nodeId)) return false;
    const again = (): void => {
      const error = leaderRefusalOf(client, command, client.args) ?? place(client, command);
      if (error === undefined) this.admit(command);
      else this.reject(command, error);
    };
    if (definition.withoutLeader?.(client) === true) this.router.execution.executed(command, 0);
    else if (!this.awaitsUsers(true, again)) life.refuse(command, ERR_NOT_PROPOSED);
    return true;
  }

  /** The error comes from refusals.ts. */
  reject(command: Command, error: string): void {
    const { client } = this;
    command.rejectedTotal++;
    if (!client.user.allowsAll) noteRefusal(client, command, client.args, error);
    this.refuse(command, error);
  }

  /** Replies with an error to a command that does not begin. Like Redis, EXEC gives a redirection as it is. */
  refuse(command: Command, error: string, isRedirection = false): void {
    const { reply, server, transaction } = this.client;
    const isExec = command.spec.name === "exec";
    if (isExec) transaction.discard();
    else transaction.abort();
    reply.error(isExec && !isRedirection ? execAborted(error) : error);
    this.life.answered(command === server.unknownCommands ? command : server.rejectedCommands, 0);
  }
}

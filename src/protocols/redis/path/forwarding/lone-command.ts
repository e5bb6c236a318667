// A command that is a run by itself, while its client waits: EXEC, WATCH, and commands that may block or take long. Its outcome may change the state of the
// client's transaction.
//
// The client's own node decides everything that it can decide alone, such as permissions and the queue of MULTI.
import { waitOfReply } from "../../blocking/key-wait";
import type { RemoteWait } from "../../blocking/key-wait";
import { ERR_NOT_PROPOSED } from "../../dispatch-errors";
import type { Command } from "../../table/context";
import type { Client } from "../client";
import type { CommandLife } from "../command-life";
import { keysOf } from "../routing/sites";
import { STAND_IN_REQUESTS } from "./command-forwarder";
import { Run } from "./run";

const PLUS = 0x2b;

export class LoneCommand {
  private readonly isExec: boolean;
  private readonly isWatch: boolean;
  private readonly run: Run;
  private resume: (() => void) | undefined;
  /** A committed entry with the effects, if the reply comes from a receipt. */
  private index = 0;

  constructor(
    private readonly client: Client,
    private readonly life: CommandLife,
    private readonly command: Command,
    to: number,
  ) {
    const { database, protocol, server, site } = client;
    this.isExec = command.spec.name === "exec";
    this.isWatch = command.spec.name === "watch";
    this.run = new Run(site, to, database, protocol, server.clock.monotonicMs(), (_, index) => {
      this.index = index;
      this.resume!();
    });
  }

  /** Calls `arrived` with the ended run, unless this node can answer alone. `wait` is set if the command has found no data. */
  send(arrived: (run: Run, wait: RemoteWait | undefined) => void): void {
    const { client, command, isExec, run } = this;
    const { transaction } = client;
    if (this.life.endsAtHome(command, run.node)) return;
    // A blocking command that finds data at once needs no stand-in.
    const isOrdinary =
      command.mayBlock && client.unblock === undefined && !client.hasWaited && !transaction.hasWatched;
    if (!isExec && !this.isWatch) run.watched = isOrdinary ? "dropped" : "any";
    else if (transaction.watchedAt === run.node) run.watched = "kept";
    if (isExec) run.queued = transaction.queued;
    run.add(command, client.args);
    const start = (resume: () => void): void => {
      this.resume = resume;
      client.server.forwarder!.send(client, run);
    };
    this.life.wait("forwarded", start, () => {
      // A script may return the same error, but it never waits.
      const wait = command.mayBlock && !run.isShared ? waitOfReply(run.replies) : undefined;
      if (wait !== undefined || (run.outcome !== "done" && run.needsStandIn))
        client.standInRequests = STAND_IN_REQUESTS;
      arrived(run, wait);
    });
  }

  /** Writes the reply that the run's outcome calls for. */
  answer(): void {
    const { client, command, isExec, isWatch, life, run } = this;
    const { replies, server, transaction } = client;
    if (run.outcome === "stateLost" && (isExec || isWatch)) return life.watchedKeysChanged(command);
    // The leader of a change of users or settings may have been lost before it told the other nodes.
    if (
      this.index > 0 &&
      (run.queued?.map((each) => each.command) ?? [command]).some((each) => each.changesFirstGroup)
    )
      replies.holdBack({ source: server.confirmations.afterEntry(this.index), sequence: 1 }, life.startedMs);
    if (run.outcome !== "unknown") run.fail(ERR_NOT_PROPOSED);
    run.writeReply(client.reply);
    if (isWatch && run.replies[0] === PLUS)
      transaction.watchElsewhere(run.node, run.site.group, keysOf(client, command));
    if (isExec) {
      client.database = run.database;
      transaction.discard();
    }
    life.answered(command, 0);
  }
}

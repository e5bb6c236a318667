// A pipeline whose commands go to several nodes at once, in one run for each. One after another, they would wait at each change of node.
//
//   client sends   GET a   GET b   GET c   GET a'
//   node 1         ├─ a ──────────────────── a' ┤
//   node 2                 ├─ b ┤
//   node 3                         ├─ c ┤
//
// Only reads fan out, and with `--ordered-pipelines no` also writes. Commands for one key go to the same node, and run there in their order.
//
// A node refuses the rest of its run if it no longer leads, or if its answer has become long. Later commands may have run elsewhere, so nothing is
// taken back. That rest is sent again when its first reply is due, and the client has caught up. So at most one answer of each run waits in memory.
import { assert } from "../../../../base/primitives/index";
import type { Site } from "../../../../database/kv/index";
import { CommandParser } from "../../../../formats/resp/index";
import { ERR_NOT_PROPOSED } from "../../dispatch-errors";
import type { Command } from "../../table/context";
import type { Client } from "../client";
import { hasOneSlot, siteOf } from "../routing/sites";
import { STAND_IN_REQUESTS } from "./command-forwarder";
import type { Run } from "./run";

const MAX_COMMANDS = 1000;

/** Whether the client's current command may run beside those of the first run, or of a pipeline that has fanned out already. */
export function mayFanOut(client: Client, command: Command, first: Run | undefined): boolean {
  const { server, site } = client;
  // Scripts, SORT and the rules of time series may use keys that they do not name. So they must not overtake any command.
  const isIndependent = ({
    mayUseUnnamedKeys,
    isRead,
  }: Pick<Command, "mayUseUnnamedKeys" | "isRead">): boolean =>
    !mayUseUnnamedKeys && (isRead || !server.settings.ordersPipelines);
  // MONITOR and clients that cache keys learn of each command where it runs.
  if (!server.monitors.isEmpty || client.tracking !== undefined) return false;
  if (client.spansGroups || site.leader === 0 || !hasOneSlot(command, client.args)) return false;
  // A stand-in runs the commands for groups of this node, and it may read committed data.
  if (site.leader === server.nodeId && client.replies.firstAwaited !== undefined) return false;
  return isIndependent(command) && first?.commands.every(isIndependent) !== false;
}

export class FanOut {
  private readonly runs: Run[];
  /** The run of each command, and how many of them have their replies. */
  private readonly order: Run[];
  private replied = 0;
  private sentMs: number | undefined;

  constructor(
    private readonly client: Client,
    first: Run,
    private readonly newRun: (site: Site, node: number) => Run,
  ) {
    this.runs = [first];
    this.order = first.commands.map(() => first);
  }

  /** The run to which the next command must be added. Undefined if it has to wait. */
  runFor(site: Site): Run | undefined {
    if (this.sentMs !== undefined || this.order.length >= MAX_COMMANDS) return undefined;
    const { together } = this.client.server.forwarder!;
    let run = this.runs.find((each) => together.are(site, each.site));
    if (run === undefined) {
      run = this.newRun(site, site.leader);
      this.runs.push(run);
    }
    this.order.push(run);
    return run;
  }

  /** Returns false if the runs have left before. */
  send(): boolean {
    if (this.sentMs !== undefined) return false;
    const { client, runs } = this;
    this.sentMs = client.server.clock.monotonicMs();
    // A stand-in expects the numbers of its requests without gaps.
    runs.sort((one, other) => one.node - other.node);
    runs.forEach((run, at) => {
      run.isBehind = runs.slice(0, at).some(({ node, isShared }) => node === run.node && !isShared);
      client.server.forwarder!.send(client, run);
    });
    return true;
  }

  has(run: Run): boolean {
    return this.runs.includes(run);
  }

  get isAnswered(): boolean {
    return this.runs.every(({ outcome }) => outcome !== undefined);
  }

  /** Writes replies up to the first missing one. Returns true if there is none. Otherwise it calls `hold`, and sends that run again. */
  answer(reply: (run: Run) => boolean, hold: () => void): boolean {
    const { client, order } = this;
    while (this.replied < order.length) {
      const run = order[this.replied]!;
      if (reply(run)) {
        this.replied++;
        continue;
      }
      const hasProgress = run.outcome !== "noLeader" || run.isBehind;
      const wait = hasProgress ? client.sendPart.bind(client) : client.retries.next(run.site, this.sentMs);
      if (wait === undefined || client.isClosing) {
        run.fail(ERR_NOT_PROPOSED);
        continue;
      }
      if (run.needsStandIn) client.standInRequests = STAND_IN_REQUESTS;
      run.dropReplied();
      client.replies.send();
      hold();
      wait(() => this.sendAgain(run));
      return false;
    }
    return true;
  }

  /** The keys may have moved. The leader of the first one refuses those that it does not own. */
  private sendAgain(run: Run): void {
    const { client } = this;
    const { clock, forwarder, scheduler, table } = client.server;
    if (client.isClosed) return;
    const parser = new CommandParser(client.server.parserLimits);
    parser.push(run.command);
    parser.next();
    const site = siteOf(client, table.resolve(parser.args)!, parser.args);
    assert(typeof site === "object", "a slot has one group");
    this.sentMs = clock.monotonicMs();
    run.site = site;
    run.node = site.leader;
    if (site.leader === 0) scheduler.atTurnEnd("evaluate", () => run.endWith("noLeader"));
    else forwarder!.send(client, run);
  }
}

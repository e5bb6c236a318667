// Sends the commands of one client to the leader without waiting for the reply to the command before.
//
//   client sends   GET a  GET b        GET c
//   runs           ├── 1 ──────┤  ├─ 2 ┤              all commands of one turn are one run
//   answers                          ├── 1 ──┤ ├─ 2 ┤  replies leave in the order of the commands
//
// If the leader refuses a command, it refuses everything behind it, too. The pipeline then takes those commands back, and the
// client runs them again, before all others: here if this node leads by then, otherwise through a new leader. The same
// happens when a leader is lost, and the next one tells which commands have run. If nobody can tell, they get an error.
//
// Only scripts and commands on data join a pipeline, and only for groups that are together with the first one (routing/together.ts). That one has
// all tickets. Independent commands for other groups make it fan out (fan-out.ts). Any other command waits until the pipeline is empty. So a client's
// state, such as its database, never changes while commands are under way.
import { RingQueue } from "../../../../base/primitives/index";
import { ReplyCounter } from "../../../../formats/resp/index";
import { ERR_NOT_PROPOSED } from "../../dispatch-errors";
import type { Command } from "../../table/context";
import type { Client } from "../client";
import type { CommandLife } from "../command-life";
import { hasOneSlot, sitesOf } from "../routing/sites";
import { STAND_IN_REQUESTS } from "./command-forwarder";
import type { CommandForwarder } from "./command-forwarder";
import { Run } from "./run";
import { FanOut, mayFanOut } from "./fan-out";

/** Commands that come while this many runs are not answered travel together in the next one. */
const MAX_RUNS = 4;
/** Commands of one client that are under way. A command beyond this waits until the others are answered. */
const MAX_BYTES = 1024 * 1024;

export class Pipeline {
  private readonly forwarder: CommandForwarder;
  private readonly counter = new ReplyCounter();
  private readonly sent = new RingQueue<Run>(MAX_RUNS);
  /** Takes commands until it can be sent. */
  private open: Run | undefined;
  /** A command of the open run has keys in several slots. */
  private hasWideCommand = false;
  /** Replaces `sent` and `open`. */
  private fanOut: FanOut | undefined;
  private bytes = 0;
  /** Continues the client, which waits for the answers or for a leader. */
  private resume: (() => void) | undefined;
  private waitsForLeader = false;

  constructor(
    private readonly client: Client,
    private readonly life: CommandLife,
  ) {
    this.forwarder = client.server.forwarder!;
  }

  /** Begins the empty pipeline with the client's current command. */
  add(command: Command, to: number): void {
    this.hasWideCommand = false;
    this.open = this.newRun(this.client.site, to);
    this.addTo(this.open, command);
  }

  /** Adds the client's current command, unless it has to wait for those that are under way. */
  follow(command: Command): boolean {
    const { client, forwarder } = this;
    if (!command.isPipelinedWith(client.args) || this.bytes >= MAX_BYTES || forwarder.nodes.isBusy)
      return false;
    const last = this.open ?? this.sent.last();
    if (last !== undefined && this.fits(command, last)) {
      this.open ??= this.newRun(last.site, last.node);
      this.addTo(this.open, command);
      return true;
    }
    if (this.sent.length > 0 || this.hasWideCommand || !mayFanOut(client, command, this.open)) return false;
    this.fanOut ??= new FanOut(client, this.open!, this.newRun);
    this.open = undefined;
    const run = this.fanOut.runFor(client.site);
    if (run !== undefined) this.addTo(run, command);
    return run !== undefined;
  }

  private fits(command: Command, { node, site }: Run): boolean {
    const { client } = this;
    const { together } = this.forwarder;
    if (site.leader !== node) return false;
    return client.spansGroups
      ? together.canHost(site, sitesOf(client, command, client.args))
      : together.are(client.site, site);
  }

  private readonly newRun = (site: Run["site"], node: number): Run => {
    const { database, protocol, server } = this.client;
    return new Run(site, node, database, protocol, server.clock.monotonicMs(), this.arrived);
  };

  private addTo(run: Run, command: Command): void {
    const { client } = this;
    const { length } = run;
    // The commands that have already arrived will probably follow.
    const expected = length === 0 && run === this.open ? Math.min(client.parser.pendingBytes, MAX_BYTES) : 0;
    run.add(command, client.args, expected);
    this.bytes += run.length - length;
    client.forwardedCount++;
    if (!command.hasOneKey && client.placement.only === undefined)
      this.hasWideCommand ||= !hasOneSlot(command, client.args);
  }

  /** Sends the commands that were added in this turn. Returns true if they fan out. */
  send(): boolean {
    const { client, open } = this;
    if (open === undefined) return this.fanOut?.send() === true;
    const oldest = this.sent.peek();
    // Only a stand-in knows whether the run before this one has run.
    if (oldest !== undefined) client.standInRequests = STAND_IN_REQUESTS;
    if (oldest?.isShared === true || this.sent.length >= MAX_RUNS) return false;
    this.open = undefined;
    this.sent.push(open);
    open.isBehind = oldest !== undefined;
    this.forwarder.send(client, open, oldest?.ticket);
    return false;
  }

  /** Runs no further command of the client until everything is answered. */
  hold(): void {
    if (this.resume !== undefined) return;
    const start = (resume: () => void): void => {
      this.resume = resume;
    };
    this.life.wait("forwarded", start, () => undefined);
  }

  private readonly arrived = (run: Run): void => {
    const { client, fanOut } = this;
    // Replies keep their order. The commands of a run that is not in the queue were taken back.
    if (client.isClosed || (fanOut?.has(run) === true ? !fanOut.isAnswered : this.sent.peek() !== run))
      return;
    client.resume(fanOut === undefined ? this.answer : this.answerFanOut);
    if (client.forwardedCount === 0 && !this.waitsForLeader) this.goOn();
  };

  private goOn(): void {
    const { resume } = this;
    this.resume = undefined;
    resume?.();
  }

  private readonly answer = (): void => {
    const nowMs = this.client.server.clock.monotonicMs();
    for (let run = this.sent.peek(); run?.outcome !== undefined; run = this.sent.peek()) {
      this.sent.shift();
      this.bytes -= run.length;
      while (this.reply(run, nowMs));
      if (run.count > 0) return this.takeBack(run, nowMs);
    }
  };

  private readonly answerFanOut = (): void => {
    const nowMs = this.client.server.clock.monotonicMs();
    if (!this.fanOut!.answer((run) => this.reply(run, nowMs), this.hold.bind(this))) return;
    this.fanOut = undefined;
    this.bytes = 0;
  };

  /** Passes the next reply of a run on. Returns false if there is none. */
  private reply(run: Run, nowMs: number): boolean {
    const { client, life } = this;
    const { replies } = client;
    const command = run.writeReply(client.reply, this.counter);
    if (command === undefined) return false;
    client.forwardedCount--;
    // The client's next command may belong to another group. This reply must not share the fate of that group's gate.
    const { source } = replies;
    replies.source = run.site.evaluator ?? source;
    life.startedMs = run.startedMs;
    life.answeredAfter(command, (nowMs - run.startedMs) * 1000);
    replies.source = source;
    return true;
  }

  /** The rest of this run has not run, and neither has anything behind it. */
  private takeBack(refused: Run, nowMs: number): void {
    const { client } = this;
    const { outcome } = refused;
    const runs = [refused];
    for (let next = this.sent.shift(); next !== undefined; next = this.sent.shift()) runs.push(next);
    if (this.open !== undefined) runs.push(this.open);
    this.open = undefined;
    this.bytes = 0;
    if (refused.needsStandIn) client.standInRequests = STAND_IN_REQUESTS;
    if (outcome === "severalGroups") client.handedBack = refused.commands[0];
    // If the leader has run something, it has probably refused the rest only to limit the length of its answer, or of its receipts.
    const mayRepeatNow = refused.isBehind || (outcome !== "noLeader" && outcome !== "stateLost");
    const wait = mayRepeatNow ? undefined : client.retries.next(refused.site, refused.startedMs);
    if (client.isClosing || (!mayRepeatNow && wait === undefined)) {
      for (const run of runs) {
        run.fail(ERR_NOT_PROPOSED);
        while (this.reply(run, nowMs));
      }
      return;
    }
    client.tracking?.takenBack();
    client.forwardedCount = 0;
    client.repeat(Buffer.concat(runs.map(({ command }) => command)));
    if (wait === undefined) return;
    this.waitsForLeader = true;
    this.hold();
    wait(() => {
      this.waitsForLeader = false;
      this.goOn();
    });
  }
}

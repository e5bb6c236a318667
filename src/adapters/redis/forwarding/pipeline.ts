// Sends the commands of one client to the leader without waiting for the reply to the command before.
//
//   client sends   GET a  GET b        GET c
//   requests       ├── 1 ──────┤  ├─ 2 ┤              all commands of one turn travel in one request
//   answers                          ├── 1 ──┤ ├─ 2 ┤  replies leave in the order of the commands
//
// A request that has none before it is a run in the shared request (shared/). A client whose requests overlap, as here, gets a stand-in.
//
// If the leader refuses a command, it refuses everything behind it, too. The pipeline then takes those commands back, and the
// connection runs them again, before all others: here if this node leads by then, otherwise through a new leader. The same
// happens when a leader is lost, and the next one tells which commands have run. If nobody can tell, they get an error.
//
// Only scripts and commands on data join a pipeline, and only for groups that are together with the first one (together.ts). That one has all
// tickets. Any other command waits until the pipeline is empty. So a client's state, such as its database, never changes while commands are under way.
import { RingQueue } from "../../../base/index";
import type { ForwardOutcome, Retries, Ticket, Wait } from "../../../dispatch/index";
import type { Site } from "../../../kv/index";
import { ReplyCounter, roomFor, writeArguments } from "../../../resp/index";
import type { Arguments } from "../../../resp/index";
import { ERR_LEADER_LOST, ERR_NOT_PROPOSED } from "../dispatch-errors";
import type { Command } from "../table/context";
import type { CommandForwarder } from "./command-forwarder";
import { STAND_IN_REQUESTS, mayShareRun } from "./shared/run-sharer";
import { sitesOf } from "../connection/command-site";
import type { ClientContext } from "../connection/client-context";

/** Commands that come while this many requests are not answered travel together in the next one. */
const MAX_REQUESTS = 4;
/** Commands of one client that are under way. A command beyond this waits until the others are answered. */
const MAX_BYTES = 1024 * 1024;

const isRead = (command: Command): boolean => command.isRead;

/** A connection, as its pipeline sees it. */
export interface PipelinedClient extends ClientContext {
  /** Runs `step`, which may write replies, then the client's next commands. */
  runCommand(step: () => void): void;
  /** Runs these encoded commands again, before the client's next ones. */
  repeat(commands: Buffer): void;
}

export interface PipelineScope {
  readonly client: PipelinedClient;
  readonly forwarder: CommandForwarder;
  readonly retries: Retries;
  /** When this command runs again, it needs a transaction over several groups. */
  reachedFar(command: Command): void;
  /** Runs no further command of the client until `wait` calls its argument. */
  suspend(wait: (resume: () => void) => void): void;
}

/** The commands of one request. */
class Bundle {
  readonly commands: Command[];
  private bytes: Buffer;
  /** Where each command ends in `bytes`. */
  private readonly ends: number[];
  ticket: Ticket | undefined;
  /** It was sent while an earlier one was not answered. */
  isBehind = false;
  /** It travels in the shared request, so no other one may follow before its answer. */
  isShared = false;
  outcome: ForwardOutcome | undefined;

  /** `furtherBytes`: the room for commands behind the first one. */
  constructor(
    readonly startedMs: number,
    first: Command,
    args: Arguments,
    furtherBytes: number,
  ) {
    this.bytes = Buffer.allocUnsafe(roomFor(args) + furtherBytes);
    this.ends = [writeArguments(args, this.bytes, 0)];
    this.commands = [first];
  }

  get length(): number {
    return this.ends[this.ends.length - 1]!;
  }

  add(command: Command, args: Arguments): void {
    const at = this.length;
    const needed = at + roomFor(args);
    if (needed > this.bytes.length) {
      const larger = Buffer.allocUnsafe(Math.max(needed, 2 * this.bytes.length));
      this.bytes.copy(larger, 0, 0, at);
      this.bytes = larger;
    }
    this.ends.push(writeArguments(args, this.bytes, at));
    this.commands.push(command);
  }

  /** The encoded commands from the given one on. */
  from(index: number): Buffer {
    const { bytes, length } = this;
    if (index === 0 && length === bytes.length) return bytes;
    return bytes.subarray(index === 0 ? 0 : this.ends[index - 1], length);
  }
}

export class Pipeline {
  private readonly scope: PipelineScope;
  private readonly counter = new ReplyCounter();
  /** The group of the tickets, and the node that runs them. */
  private site: Site;
  private node = 0;
  private readonly sent = new RingQueue<Bundle>(MAX_REQUESTS);
  /** Takes commands until it can be sent. */
  private open: Bundle | undefined;
  private bytes = 0;
  /** Continues the client, which waits for the answers or for a leader. */
  private resume: (() => void) | undefined;
  private waitsForLeader = false;

  constructor(scope: PipelineScope) {
    this.scope = scope;
    this.site = scope.client.site;
  }

  get isEmpty(): boolean {
    return this.open === undefined && this.sent.length === 0;
  }

  /** The commands that are under way. */
  get commandCount(): number {
    let count = this.open?.commands.length ?? 0;
    for (let at = 0; at < this.sent.length; at++) count += this.sent.at(at)!.commands.length;
    return count;
  }

  /** Whether a command may follow those that are under way. */
  takes(command: Command): boolean {
    const { client, forwarder } = this.scope;
    const { site } = this;
    if (!command.isPipelined || site.leader !== this.node) return false;
    if (this.bytes >= MAX_BYTES || forwarder.nodes.isBusy) return false;
    if (!client.spansGroups) return forwarder.together.are(client.site, site);
    return forwarder.together.canHost(site, sitesOf(client, command, client.args));
  }

  /** Adds a command to the next request. If the pipeline is not empty, `takes` must have allowed it. */
  add(command: Command, args: Arguments, to = this.node): void {
    this.node = to;
    if (this.isEmpty) this.site = this.scope.client.site;
    const before = this.open?.length ?? 0;
    if (this.open === undefined) {
      const { parser, server } = this.scope.client;
      // The commands that have already arrived will probably follow.
      const expected = Math.min(parser.pendingBytes, MAX_BYTES);
      this.open = new Bundle(server.clock.monotonicMs(), command, args, expected);
    } else {
      this.open.add(command, args);
    }
    this.bytes += this.open.length - before;
  }

  /** Sends the commands that were added in this turn. */
  send(): void {
    const { client, forwarder } = this.scope;
    const bundle = this.open;
    if (bundle === undefined) return;
    const oldest = this.sent.peek();
    // Only a stand-in knows whether the request before this one has run.
    if (oldest !== undefined) client.standInRequests = STAND_IN_REQUESTS;
    if (oldest?.isShared === true || this.sent.length >= MAX_REQUESTS) return;
    const { commands, length } = bundle;
    const isBehind = oldest !== undefined;
    const outgoing = { command: bundle.from(0), count: commands.length, isBehind, oldest: oldest?.ticket };
    const arrived = (outcome: ForwardOutcome): void => this.arrived(bundle, outcome);
    this.open = undefined;
    this.sent.push(bundle);
    bundle.isBehind = isBehind;
    bundle.isShared = !isBehind && mayShareRun(client, forwarder.nodes.level, commands, length);
    if (bundle.isShared)
      forwarder.share(this.node, this.site, client, outgoing, commands.every(isRead), arrived);
    else bundle.ticket = forwarder.send(this.node, this.site, client, outgoing, arrived);
  }

  /** Runs no further command of the client until everything is answered. */
  hold(): void {
    this.scope.suspend((resume) => {
      this.resume = resume;
    });
  }

  private arrived(bundle: Bundle, outcome: ForwardOutcome): void {
    const { client } = this.scope;
    bundle.outcome = outcome;
    // Replies keep their order. The commands of a bundle that is not in the queue were taken back.
    if (this.sent.peek() !== bundle || client.isClosed) return;
    client.runCommand(() => this.answer());
    if (this.isEmpty && !this.waitsForLeader) this.goOn();
  }

  private goOn(): void {
    const { resume } = this;
    this.resume = undefined;
    resume?.();
  }

  private answer(): void {
    for (let bundle = this.sent.peek(); bundle?.outcome !== undefined; bundle = this.sent.peek()) {
      this.sent.shift();
      this.bytes -= bundle.length;
      const answered = this.reply(bundle, bundle.outcome);
      if (answered < bundle.commands.length) return this.takeBack(bundle, answered);
    }
  }

  /** Replies to the commands of a bundle that have run, or may have run. Returns their number. */
  private reply(bundle: Bundle, outcome: ForwardOutcome): number {
    const { commands } = bundle;
    if (outcome.kind === "unknown") {
      this.refuse(bundle, 0, ERR_LEADER_LOST);
      return commands.length;
    }
    if (outcome.kind !== "done") return 0;
    const { client } = this.scope;
    const { reply, replies } = outcome.value;
    const elapsedUs = (client.server.clock.monotonicMs() - bundle.startedMs) * 1000;
    for (let i = 0, at = 0; i < replies; i++) {
      const end = replies === 1 ? reply.length : this.counter.next(reply, at);
      client.reply.bytesFrom(reply, at, end);
      this.answered(commands[i]!, bundle.startedMs, elapsedUs);
      at = end;
    }
    return replies;
  }

  /** Replies with an error to the commands of a bundle, from the given one on. */
  private refuse({ commands, startedMs }: Bundle, from: number, error: string): void {
    for (let i = from; i < commands.length; i++) {
      this.scope.client.reply.error(error);
      this.answered(commands[i]!, startedMs, 0);
    }
  }

  private answered(command: Command, startedMs: number, elapsedUs: number): void {
    const { client } = this.scope;
    client.server.accounting.forwarded(client.reply, command, client.replies.replyAt, elapsedUs);
    // The client's next command may belong to another group. This reply must not share the fate of that group's gate.
    const { replies } = client;
    const { source } = replies;
    replies.source = this.site.evaluator ?? source;
    replies.answered(command, 0, startedMs);
    replies.source = source;
    if (client.tracking !== undefined) client.server.tracking.end(client.tracking, command);
  }

  /** The commands from the given one on have not run, and neither has anything behind them. */
  private takeBack(refused: Bundle, from: number): void {
    const { client } = this.scope;
    const bundles = [refused];
    for (let next = this.sent.shift(); next !== undefined; next = this.sent.shift()) bundles.push(next);
    if (this.open !== undefined) bundles.push(this.open);
    this.open = undefined;
    this.bytes = 0;
    const { outcome } = refused;
    const reason = outcome?.kind === "notRun" ? outcome.reason : undefined;
    const hasReachedFar = reason === "severalGroups";
    if (hasReachedFar) this.scope.reachedFar(refused.commands[0]!);
    // If the leader has run something, it has probably refused the rest only to limit the length of its answer, or of its receipts.
    const mayRepeatNow = from > 0 || refused.isBehind || hasReachedFar || reason === "declined";
    const wait = mayRepeatNow ? undefined : this.scope.retries.next(this.site, refused.startedMs);
    if (client.isClosing || (!mayRepeatNow && wait === undefined)) {
      for (const bundle of bundles) this.refuse(bundle, bundle === refused ? from : 0, ERR_NOT_PROPOSED);
      return;
    }
    client.tracking?.takenBack();
    client.server.statistics.commandsTotal -= bundles.reduce(
      (sum, each) => sum + each.commands.length,
      -from,
    );
    client.repeat(Buffer.concat(bundles.map((each) => each.from(each === refused ? from : 0))));
    if (wait !== undefined) this.awaitLeader(wait);
  }

  private awaitLeader(wait: Wait): void {
    this.waitsForLeader = true;
    if (this.resume === undefined) this.hold();
    wait(() => {
      this.waitsForLeader = false;
      this.goOn();
    });
  }
}

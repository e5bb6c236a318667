// Commands that a client has sent without waiting for the replies, and whose keys belong to different nodes. One after another, they would
// wait for a reply at each change of node. There are two faster ways:
//
//   client sends   GET a   GET b   GET c   GET a'      SET a   SET b   GET c   SET c
//   node 1         ├─ a ──────────────────── a' ┤      ┐
//   node 2                 ├─ b ┤                      ├── one transaction ────────┤
//   node 3                         ├─ c ┤              ┘
//
// 1. Reads are *spread*: they run at the same time, in one run for each group. The replies leave in the order of the commands.
// 2. Writes must take effect in their order. So they run as one transaction, with the reads between them (spanning/spanning-execution.ts).
//    With `--ordered-pipelines no`, they are spread like reads. Commands for one key still go to the same node, and run there in their order.
//
// A node refuses the rest of its spread commands if it no longer leads, or if its answer has become long. Then further rounds follow. Each asks
// only the node of the first missing reply, and only when the client has caught up. So at most one answer of each group waits in memory.
import { assert, slotOf } from "../../../base/index";
import type { ForwardOutcome, Retries } from "../../../dispatch/index";
import type { Site } from "../../../kv/index";
import { ParseStatus, ReplyCounter } from "../../../resp/index";
import type { Arguments } from "../../../resp/index";
import { ERR_LEADER_LOST, ERR_NOT_PROPOSED } from "../dispatch-errors";
import { encodeArguments } from "../forwarding/command-forwarder";
import type { CommandForwarder } from "../forwarding/command-forwarder";
import { mayShareRun } from "../forwarding/shared/run-sharer";
import { keyPositions } from "../table/command-keys";
import type { Command } from "../table/context";
import { refusalOf } from "./admission";
import { ALL_GROUPS, countArrival, severalGroups, siteOf } from "./command-site";
import { afterEarlierCommands } from "./earlier-commands";
import type { ExecutingClient } from "./executing-client";
import { MAX_SHARED_COMMANDS } from "./spanning/hot-keys";
import { mayShare } from "./spanning/spanning-pipeline";
import type { PipelinedCommand } from "./spanning/spanning-pipeline";

/** The most commands that run together. */
const MAX_COMMANDS = 1000;
/** If this many commands in a row go to the same node, the search for others ends. */
const ALIKE_COMMANDS = 8;
/** A transaction costs about as much as waiting at this many changes of node. */
const TRANSACTION_CHANGES = 2;
/** Long values gain nothing from a transaction, which logs them twice. */
const MAX_TRANSACTION_BYTES = 1024 * 1024;
/** After a transaction that has met those of other clients or was too large, this many commands wait at each change of node. */
const COMMANDS_AFTER_CONFLICT = 1000;

interface SpreadCommand extends PipelinedCommand {
  site: Site;
  /** Undefined until the command has run, or has failed. */
  reply: Buffer | string | undefined;
  /** This node has run the command. Then the stand-in has counted it already. */
  isOwn: boolean;
}

/** The execution of the connection's commands. */
interface SuspendableExecution {
  suspend(wait: (resume: () => void) => void, again: () => void): void;
  answeredElsewhere(command: Command): void;
  runTogether(commands: readonly PipelinedCommand[], wasCostly: () => void): void;
  readonly retries: Retries;
}

export class SpreadCommands {
  /** Commands run one after another until the connection has this many replies. */
  private usualUntil = 0;
  /** The commands whose replies are not written yet, in their order. */
  private commands: SpreadCommand[] = [];
  private startedMs = 0;
  /** When the present round began. */
  private sentMs = 0;
  /** A leader has declined a run of that round, so the next one goes to stand-ins. */
  private wasDeclined = false;

  constructor(
    private readonly connection: ExecutingClient,
    private readonly execution: SuspendableExecution,
  ) {}

  /** Runs the present command and those behind it. Returns false if the present command has to run as usual. */
  run(command: Command): boolean {
    const { connection, execution } = this;
    const { replies, server } = connection;
    const { forwarder } = server;
    if (!connection.hasCommandsAhead || replies.answeredCount < this.usualUntil) return false;
    if (forwarder === undefined || (server.settings.ordersPipelines && forwarder.together.areAll))
      return false;
    if (!this.maySpread(command)) return false;
    const isTransaction = server.settings.ordersPipelines && !command.isRead;
    const commands = this.search(command, isTransaction);
    while (isTransaction && commands.at(-1)?.command.isRead === true) commands.pop();
    if (this.changesIn(commands, isTransaction) < (isTransaction ? TRANSACTION_CHANGES : 1)) {
      this.runAsUsual(commands.length);
      return false;
    }
    connection.skip(commands.length - 1);
    for (let at = 1; at < commands.length; at++)
      countArrival(connection, commands[at]!.command, commands[at]!.site.group);
    if (isTransaction) {
      execution.runTogether(commands, () => this.runAsUsual(COMMANDS_AFTER_CONFLICT));
      return true;
    }
    this.commands = commands;
    this.startedMs = server.clock.monotonicMs();
    // A stand-in runs the commands for groups of this node, and it may read committed data. So earlier effects must be committed.
    execution.suspend(
      (resume) => afterEarlierCommands(connection, () => this.send(this.commands, forwarder, resume)),
      () => this.reply(forwarder),
    );
    return true;
  }

  private runAsUsual(count: number): void {
    this.usualUntil = this.connection.replies.answeredCount + count;
  }

  private maySpread({ hasMovableKeys, isPipelined, isRead }: Command): boolean {
    const { acceptsStaleReads, isStandIn, server, site, tracking, transaction } = this.connection;
    const { monitors, settings } = server;
    if (!isPipelined || isStandIn || settings.clusterMode || transaction.isOpen || transaction.hasWatched)
      return false;
    // Scripts and SORT may use keys that they do not name. So they must not overtake any command.
    if (hasMovableKeys) return false;
    // MONITOR and clients that cache keys learn of each command where it runs.
    if (!monitors.isEmpty || tracking !== undefined || (acceptsStaleReads && isRead)) return false;
    return site !== ALL_GROUPS && site.leader !== 0;
  }

  /** The present command and those behind it that may run with it. */
  private search(first: Command, isTransaction: boolean): SpreadCommand[] {
    const { connection } = this;
    const { server, site, transaction } = connection;
    const mayJoin = (command: Command, args: Arguments): boolean => {
      if (server.pause.holds(command, transaction) || !hasOneSlot(command, args)) return false;
      // Only the leader of a single command refuses it for lack of space.
      if (isTransaction) return mayShare(connection, command) && !server.diskSpace.isRefusedSomewhere;
      return command.isRead || !server.settings.ordersPipelines;
    };
    if (connection.spansGroups || !mayJoin(first, connection.args)) return [];
    const [maxCommands, maxBytes] = isTransaction
      ? [MAX_SHARED_COMMANDS, MAX_TRANSACTION_BYTES]
      : [MAX_COMMANDS, Infinity];
    let bytes = lengthOf(connection.args);
    if (bytes > maxBytes) return [];
    const ahead = connection.ahead()!;
    const commands = [newSpread(first, connection.args.copyOut(), site)];
    let isAlike = true;
    while (commands.length < maxCommands && ahead.next() === ParseStatus.command) {
      const { args } = ahead;
      const command = server.table.resolve(args);
      bytes += lengthOf(args);
      if (command === undefined || bytes > maxBytes || !this.maySpread(command)) break;
      if (refusalOf(connection, command, args) !== undefined || !mayJoin(command, args)) break;
      const its = siteOf(connection, command, args);
      if (its === severalGroups || typeof its === "string" || its === ALL_GROUPS || its.leader === 0) break;
      isAlike &&= this.follows(its, site, isTransaction);
      if (isAlike && commands.length === ALIKE_COMMANDS) break;
      commands.push(newSpread(command, args.copyOut(), its));
    }
    return commands;
  }

  /** How often these commands would wait for a reply if they ran one after another. */
  private changesIn(commands: readonly SpreadCommand[], isTransaction: boolean): number {
    return commands.filter(
      ({ site }, at) => at > 0 && !this.follows(site, commands[at - 1]!.site, isTransaction),
    ).length;
  }

  /** Whether a command for `site` need not wait for one that is under way to `earlier`. */
  private follows(site: Site, earlier: Site, isTransaction: boolean): boolean {
    const { forwarder, nodeId, settings } = this.connection.server;
    if (site === earlier || (settings.ordersPipelines && forwarder!.together.are(site, earlier))) return true;
    return !isTransaction && site.leader === nodeId && earlier.leader === nodeId;
  }

  /** Sends commands to the leaders of their groups. Calls `done` when all of these nodes have answered. */
  private send(commands: readonly SpreadCommand[], forwarder: CommandForwarder, done: () => void): void {
    const { connection } = this;
    const { server } = connection;
    this.sentMs = server.clock.monotonicMs();
    const bySite = new Map<Site, SpreadCommand[]>();
    for (const command of commands) {
      if (command.site.leader === 0) continue;
      const others = bySite.get(command.site);
      if (others === undefined) bySite.set(command.site, [command]);
      else others.push(command);
    }
    let unanswered = bySite.size;
    this.wasDeclined = false;
    if (unanswered === 0 || connection.isClosed) return server.scheduler.atTurnEnd("evaluate", done);
    const asked = new Set<number>();
    const bytes = commands.reduce((sum, { args }) => sum + lengthOf(args), 0);
    const isShared = mayShareRun(
      connection,
      forwarder.nodes.level,
      commands.map(({ command }) => command),
      bytes,
    );
    for (const [site, its] of bySite) {
      const { leader } = site;
      const command = Buffer.concat(its.map(({ args }) => encodeArguments(args)));
      const outgoing = { command, count: its.length, isBehind: asked.has(leader) };
      asked.add(leader);
      const arrived = (outcome: ForwardOutcome): void => {
        this.wasDeclined ||= outcome.kind === "notRun" && outcome.reason === "declined";
        answer(its, outcome, leader === server.nodeId);
        if (--unanswered === 0) done();
      };
      const isRead = its.every((each) => each.command.isRead);
      if (isShared) forwarder.share(leader, site, connection, outgoing, isRead, arrived);
      else forwarder.send(leader, site, connection, outgoing, arrived);
    }
  }

  /** Writes the replies up to the first missing one, and begins the next round if there is one. */
  private reply(forwarder: CommandForwarder): void {
    const { commands, connection, execution } = this;
    const hasProgress = this.writeReplies() > 0 || this.wasDeclined;
    const first = commands[0];
    if (first === undefined) return;
    const wait =
      hasProgress || connection.isClosing ? undefined : execution.retries.next(first.site, this.sentMs);
    if (!hasProgress && wait === undefined) {
      for (const command of commands) if (command.site === first.site) command.reply ??= ERR_NOT_PROPOSED;
      return this.reply(forwarder);
    }
    connection.replies.send();
    execution.suspend(
      (resume) => {
        const again = (): void => this.send(this.nextRound(), forwarder, resume);
        if (wait === undefined) connection.sendPart(again);
        else wait(again);
      },
      () => this.reply(forwarder),
    );
  }

  /** The commands that have not run and go to the same node as the first of them. */
  private nextRound(): readonly SpreadCommand[] {
    const missing: SpreadCommand[] = [];
    for (const each of this.commands) {
      if (each.reply !== undefined) continue;
      const site = siteOf(this.connection, each.command, each.args);
      assert(site !== severalGroups && typeof site !== "string", "a slot has one group");
      each.site = site;
      missing.push(each);
    }
    return missing.filter(({ site }) => site.leader === missing[0]!.site.leader);
  }

  /** Returns the number of replies. */
  private writeReplies(): number {
    const { commands, connection, execution } = this;
    const { reply, replies, server } = connection;
    const elapsedUs = (server.clock.monotonicMs() - this.startedMs) * 1000;
    let count = 0;
    for (const { command, isOwn, reply: its } of commands) {
      if (its === undefined) break;
      if (typeof its === "string") reply.error(its);
      else reply.bytesFrom(its, 0, its.length);
      if (isOwn && server.cores === undefined) server.statistics.commandsTotal--;
      else server.accounting.forwarded(connection.reply, command, replies.replyAt, elapsedUs);
      execution.answeredElsewhere(command);
      count++;
    }
    commands.splice(0, count);
    return count;
  }
}

/** A move could divide other keys among groups. The command would then need a transaction, when later ones have run already. */
function hasOneSlot({ changesFirstGroup, hasOneKey, spec }: Command, args: Arguments): boolean {
  if (hasOneKey || changesFirstGroup) return hasOneKey;
  const slots = keyPositions(spec, args).map((at) => slotOf(args.buffer, args.start(at), args.end(at)));
  return slots.every((slot) => slot === slots[0]);
}

function lengthOf(args: Arguments): number {
  return args.end(args.count - 1) - args.start(0);
}

function newSpread(command: Command, args: PipelinedCommand["args"], site: Site): SpreadCommand {
  return { command, args, site, reply: undefined, isOwn: false };
}

/** Gives the commands of one request their replies. */
function answer(commands: readonly SpreadCommand[], outcome: ForwardOutcome, isOwn: boolean): void {
  if (outcome.kind === "unknown") {
    for (const command of commands) command.reply = ERR_LEADER_LOST;
  }
  if (outcome.kind !== "done") return;
  const { reply, replies } = outcome.value;
  const counter = new ReplyCounter();
  for (let i = 0, at = 0; i < replies; i++) {
    const end = counter.next(reply, at);
    const command = commands[i]!;
    command.reply = reply.subarray(at, end);
    command.isOwn = isOwn;
    at = end;
  }
}

// Looks at the commands that a client has sent behind the current one, to let several share a transaction, as if they stood between MULTI and EXEC.
// Redis promises no more than their order. That others see either all of their effects or none is allowed.
//
//   SET a   INCR b   GET c   RENAME a c   GET a
//   ├────────── one transaction ──────┤
//
// Without it, the pipeline would wait for a commit at each change of leader, and each command over several groups would need a transaction of its own.
import { reached } from "../../../../base/primitives/index";
import type { Site } from "../../../../database/kv/index";
import { ParseStatus } from "../../../../formats/resp/index";
import type { Arguments, CommandParser } from "../../../../formats/resp/index";
import type { Command, CommandContext } from "../../table/context";
import { refusalOf } from "../admission/refusals";
import type { Client } from "../client";
import { isBlind } from "../spanning/blind-writes";
import type { QueuedCommand } from "../transaction-state";
import { commonSiteOf, countArrival } from "./sites";

/** Other clients wait for the keys of a transaction, so it must not take long. */
export const MAX_SHARED_COMMANDS = 128;
/** Long values gain nothing from a transaction, which logs them twice. */
export const MAX_SHARED_BYTES = 1024 * 1024;
/** A leader runs its part in one turn. So a command or a MULTI with more words takes its own way, on which it can pause. */
const MAX_WORDS = 4096;
/** An MSET is not evaluated, but has to stay below the limit of a transaction's effects. */
const MAX_BLIND_BYTES = 32 * 1024 * 1024;
/** If this many commands in a row go to the same node, the search for others ends. */
const ALIKE_COMMANDS = 8;
/** A transaction costs about as much as waiting at this many changes of node. It costs less if other clients share it. */
const TRANSACTION_CHANGES = 2;

/** A command, or an EXEC with its queue. */
export interface CommandAhead extends QueuedCommand<CommandContext> {
  /** Undefined if its keys lie in several groups. */
  readonly site: Site | undefined;
  readonly queued: readonly QueuedCommand<CommandContext>[] | undefined;
}

export class CommandsAhead {
  /** Until the client has this many replies, its commands share no transaction; those of one group begin none. */
  private aloneUntil = 0;
  private usualUntil = 0;

  constructor(private readonly client: Client) {}

  /** For a command that needs a transaction: the commands to run in it. Undefined if it cannot be shared. */
  sharedWith(command: Command): readonly CommandAhead[] | undefined {
    const { client } = this;
    const { author, replies, server } = client;
    // MONITOR would show other commands than the client's. Only a client's own evaluation marks its changes.
    if (replies.answeredCount < this.aloneUntil || !server.monitors.isEmpty || author !== undefined)
      return undefined;
    const first = this.current(command, undefined);
    if (!this.mayShare(first)) return undefined;
    const fits = isBlind(first) ? bytesOfWords(first.args) <= MAX_BLIND_BYTES : isSmall(first);
    return fits ? this.from(first) : undefined;
  }

  /**
   * For a write of one group: the commands from it on, if they change their leader often. With `--ordered-pipelines no`, they fan out (forwarding/fan-out.ts).
   * Undefined if it should run as usual.
   */
  mixedWith(command: Command): readonly CommandAhead[] | undefined {
    const { client } = this;
    const { replies, server, site, spansGroups } = client;
    const isOrdered = server.settings.ordersPipelines;
    if (spansGroups || replies.answeredCount < this.usualUntil) return undefined;
    if ((isOrdered && server.forwarder!.together.areAll) || !this.mayLookAhead) return undefined;
    const first = this.current(command, site);
    if (!this.mayJoin(first) || !isSmall(first)) return undefined;
    const commands = this.from(first);
    const changes = commands.filter(
      (each, at) => at > 0 && !this.follows(each.site, commands[at - 1]!.site),
    ).length;
    const enough = isOrdered && !server.sharedTransactions.areInUse ? TRANSACTION_CHANGES : 1;
    if (changes >= enough || commands.some((each) => each.site === undefined)) return commands;
    this.usualUntil = replies.answeredCount + sentCountOf(commands);
    return undefined;
  }

  /** The client's loop passes over all but the first of these commands. */
  take(commands: readonly CommandAhead[]): void {
    const { client } = this;
    client.skip(sentCountOf(commands) - 1);
    for (const { command, site } of commands.slice(1)) {
      countArrival(client, command, site?.group ?? 0);
      if (site === undefined) client.placement.arrivals?.addSpanning();
    }
  }

  /** These commands, from the current one on, could not share a transaction. */
  runAlone(commands: readonly CommandAhead[]): void {
    this.aloneUntil = this.client.replies.answeredCount + sentCountOf(commands);
    this.usualUntil = this.aloneUntil;
  }

  private current(command: Command, site: Site | undefined): CommandAhead {
    const { args, transaction } = this.client;
    const isExec = command.spec.name === "exec" && transaction.isOpen;
    return { command, args, site, queued: isExec ? transaction.queued : undefined };
  }

  /** The current command, and those behind it that are allowed, up to the first that does not join. */
  private from(first: CommandAhead): CommandAhead[] {
    const { client } = this;
    const commands = [{ ...first, args: first.args.copyOut() }];
    if (!client.hasCommandsAhead || !this.mayLookAhead) return commands;
    const fansOut = first.site !== undefined && !client.server.settings.ordersPipelines;
    const ahead = client.ahead();
    const { pendingBytes } = ahead;
    let alike = 1;
    for (let count = first.queued?.length ?? 1; count < (fansOut ? ALIKE_COMMANDS : MAX_SHARED_COMMANDS);) {
      const next = this.nextOf(ahead);
      if (next === undefined || !isSmall(next) || pendingBytes - ahead.pendingBytes > MAX_SHARED_BYTES) break;
      if (next.site === undefined ? fansOut || !this.mayShare(next) : !this.mayJoin(next, first)) break;
      if (alike === commands.length && this.follows(next.site, first.site) && ++alike > ALIKE_COMMANDS) break;
      commands.push(next);
      count += next.queued?.length ?? 1;
    }
    // Reads of one group after the last write need no locks.
    if (!fansOut && commands.some(({ command }) => !command.isRead))
      while (commands.at(-1)!.command.isRead && commands.at(-1)!.site !== undefined) commands.pop();
    return commands;
  }

  /** Undefined if the next command is refused or incomplete. After MULTI, that holds for all up to its EXEC. */
  private nextOf(ahead: CommandParser): CommandAhead | undefined {
    const { client } = this;
    // The checks of an EXEC for space on disk look only at the client's own queue.
    const mayQueue = !client.transaction.hasWatched && !client.server.diskSpace.isRefusedSomewhere;
    let queued: QueuedCommand<CommandContext>[] | undefined;
    while (ahead.next() === ParseStatus.command && (queued?.length ?? 0) <= MAX_SHARED_COMMANDS) {
      const command = client.server.table.resolve(ahead.args);
      if (command === undefined || refusalOf(client, command, ahead.args) !== undefined) return undefined;
      const args = ahead.args.copyOut();
      if (queued === undefined && command.name === "multi" && mayQueue) queued = [];
      else if (queued !== undefined && command.name !== "exec") queued.push({ command, args });
      else
        return { command, args, queued, site: commonSiteOf(client.placement, queued ?? [{ command, args }]) };
    }
    return undefined;
  }

  /** Clients that cache keys learn of each command's keys, and those in cluster mode may be redirected for each. */
  private get mayLookAhead(): boolean {
    const { server, tracking } = this.client;
    return tracking === undefined && !server.settings.clusterMode && server.monitors.isEmpty;
  }

  private mayShare(ahead: CommandAhead): boolean {
    const { client } = this;
    const { server, transaction } = client;
    const { queued } = ahead;
    if (queued?.length === 0) return false;
    return (queued ?? [ahead]).every(({ args, command }) => {
      if (command.changesAllGroups || command.isAdministrative || command.spec.flags.includes("no_multi"))
        return false;
      // The user may have lost a right since the command was queued.
      if (queued === transaction.queued && refusalOf(client, command, args) !== undefined) return false;
      if (server.pause.holds(command, transaction)) return false;
      return queued !== undefined && command.publishes
        ? true
        : command.isPipelinedWith(args) && !(queued === undefined && command.readsAllKeys);
    });
  }

  /**
   * Whether a command of one group may run in a transaction, which it does not need. A script would need its rows fetched. So it joins only
   * if the `first` command is the same script: then it will probably reach for keys of other groups, too.
   */
  private mayJoin(ahead: CommandAhead, first?: CommandAhead): boolean {
    const { acceptsStaleReads, server, transaction } = this.client;
    const { command, queued, site } = ahead;
    if (site!.leader === 0 || transaction.hasWatched || (acceptsStaleReads && command.isRead)) return false;
    // Only the leader of a single command refuses it for lack of space. And no MULTI fans out.
    if (server.settings.ordersPipelines ? server.diskSpace.isRefusedSomewhere : queued !== undefined)
      return false;
    const needsNoRows = (queued ?? [ahead]).every(
      (each) => each.command.hasFixedKeys || each.command.usesOnlyItsKeys,
    );
    if (!needsNoRows) {
      if (first === undefined || !isSameScript(first, ahead)) return false;
      reached("a script of one group joins a transaction");
    }
    return this.mayShare(ahead);
  }

  /** Whether a command for `site` need not wait for one that is under way to `earlier`. */
  private follows(site: Site | undefined, earlier: Site | undefined): boolean {
    const { forwarder, nodeId, settings } = this.client.server;
    if (site === undefined || earlier === undefined) return false;
    if (forwarder!.together.are(site, earlier)) return true;
    return !settings.ordersPipelines && site.leader === nodeId && earlier.leader === nodeId;
  }
}

function isSmall(ahead: CommandAhead): boolean {
  let [words, bytes] = [0, 0];
  for (const { args } of ahead.queued ?? [ahead]) {
    words += args.count;
    bytes += bytesOfWords(args);
  }
  return words <= MAX_WORDS && bytes <= MAX_SHARED_BYTES;
}

function isSameScript(one: CommandAhead, other: CommandAhead): boolean {
  const { args, command } = one;
  if (command !== other.command || command.spec.group !== "scripting") return false;
  return args.string(1) === other.args.string(1);
}

function bytesOfWords(args: Arguments): number {
  return args.end(args.count - 1) - args.start(0);
}

/** The number of replies that they need. The MULTI of the first one has got its own already. */
function sentCountOf(commands: readonly CommandAhead[]): number {
  return commands.reduce(
    (sum, { queued }, at) => sum + (at === 0 || queued === undefined ? 1 : queued.length + 2),
    0,
  );
}

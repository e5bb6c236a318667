// Looks at the commands that a client has sent behind the current one, to let several share a transaction, as if they stood between MULTI and EXEC.
// Redis promises no more than their order. That others see either all of their effects or none is allowed.
//
//   commands over several groups   EVALSHA  EVALSHA  EVALSHA  GET        writes for several leaders   SET a   SET b   GET c   SET c
//                                  ├────────── 1 ──────────┤                                          ├── one transaction ────────┤
import type { Site } from "../../../../database/kv/index";
import { ParseStatus } from "../../../../formats/resp/index";
import type { Arguments } from "../../../../formats/resp/index";
import type { Command } from "../../table/context";
import { refusalOf } from "../admission/refusals";
import type { Client } from "../client";
import { MAX_SHARED_COMMANDS } from "../spanning/hot-keys";
import type { PipelinedCommand } from "../spanning/hot-keys";
import { countArrival, hasOneSlot, severalGroups, siteOf } from "./sites";

/** If this many commands in a row go to the same node, the search for others ends. */
const ALIKE_COMMANDS = 8;
/** A transaction costs about as much as waiting at this many changes of node. */
const TRANSACTION_CHANGES = 2;
/** Long values gain nothing from a transaction, which logs them twice. */
const MAX_TRANSACTION_BYTES = 1024 * 1024;
/** After a transaction that has met those of other clients or was too large, this many commands wait at each change of node. */
const COMMANDS_AFTER_CONFLICT = 1000;

export interface CommandAhead extends PipelinedCommand {
  /** Undefined if its keys lie in several groups. */
  readonly site: Site | undefined;
}

type Joins = (command: Command, args: Arguments, site: Site | undefined) => boolean;

/** The current command, and those behind it that are allowed, up to the first that does not join. */
function commandsFrom(client: Client, first: Command, joins: Joins): CommandAhead[] {
  const site = client.spansGroups ? undefined : client.site;
  if (!client.hasCommandsAhead || !joins(first, client.args, site)) return [];
  const commands = [{ command: first, args: client.args.copyOut(), site }];
  const ahead = client.ahead();
  const { args } = ahead;
  while (commands.length < MAX_SHARED_COMMANDS && ahead.next() === ParseStatus.command) {
    const command = client.server.table.resolve(args);
    if (command === undefined || refusalOf(client, command, args) !== undefined) break;
    const found = siteOf(client, command, args);
    const its = found === severalGroups ? undefined : found;
    if (typeof its === "string" || !joins(command, args, its)) break;
    commands.push({ command, args: args.copyOut(), site: its });
  }
  return commands;
}

/** The client's loop passes over all but the first of these commands. */
export function takeAhead(client: Client, commands: readonly CommandAhead[]): void {
  client.skip(commands.length - 1);
  for (const { command, site } of commands.slice(1)) {
    countArrival(client, command, site?.group ?? 0);
    if (site === undefined) client.placement.arrivals?.addSpanning();
  }
}

/** The commands over several groups that can run in the transaction of the current one, which comes first. */
export function spanningAhead(client: Client, first: Command): readonly CommandAhead[] {
  return commandsFrom(
    client,
    first,
    (command, args, site) => (site === undefined || args === client.args) && mayShare(client, command),
  );
}

export function mayShare({ server, tracking, transaction }: Client, command: Command): boolean {
  const { monitors, pause, settings } = server;
  // MONITOR would show MULTI and EXEC. Clients that cache keys learn of each command's keys.
  if (!monitors.isEmpty || tracking !== undefined || settings.clusterMode) return false;
  // EXEC and WATCH are not queued behind MULTI. EXEC would end the shared transaction, and the commands behind it would run twice.
  if (command.spec.group === "transactions") return false;
  if (command.spec.function.kind !== "evaluated" || command.mayBlock || command.changesAllGroups)
    return false;
  return (
    !command.isAdministrative &&
    !command.spec.flags.includes("no_multi") &&
    !pause.holds(command, transaction)
  );
}

/** Finds writes in a pipeline that change their leader often. With `--ordered-pipelines no`, they fan out instead (forwarding/fan-out.ts). */
export class MixedWrites {
  /** Commands run one after another until the client has this many replies. */
  private usualUntil = 0;

  constructor(private readonly client: Client) {}

  /** Undefined if the current command should run as usual. */
  from(first: Command): readonly CommandAhead[] | undefined {
    const { client } = this;
    const { diskSpace, forwarder, settings } = client.server;
    const isOrdered = settings.ordersPipelines;
    if (client.replies.answeredCount < this.usualUntil || (isOrdered && forwarder!.together.areAll))
      return undefined;
    // Only the leader of a single command refuses it for lack of space.
    if (client.transaction.hasWatched || (isOrdered && diskSpace.isRefusedSomewhere)) return undefined;
    let [count, bytes, isAlike] = [0, 0, true];
    const commands = commandsFrom(client, first, (command, args, site) => {
      bytes += args.end(args.count - 1) - args.start(0);
      if (site === undefined || bytes > MAX_TRANSACTION_BYTES || !this.mayJoin(command, args, site))
        return false;
      isAlike &&= this.follows(site, client.site);
      return count++ < ALIKE_COMMANDS || (!isAlike && isOrdered);
    });
    while (isOrdered && commands.at(-1)?.command.isRead === true) commands.pop();
    const changes = commands.filter(
      ({ site }, at) => at > 0 && !this.follows(site!, commands[at - 1]!.site!),
    ).length;
    if (changes >= (isOrdered ? TRANSACTION_CHANGES : 1)) return commands;
    this.usualUntil = client.replies.answeredCount + commands.length;
    return undefined;
  }

  /** Their transaction has met those of other clients, or was too large. */
  wereCostly(): void {
    this.usualUntil = this.client.replies.answeredCount + COMMANDS_AFTER_CONFLICT;
  }

  /** Scripts and SORT may use keys that they do not name. */
  private mayJoin(command: Command, args: Arguments, { leader }: Site): boolean {
    const { client } = this;
    if (!command.isPipelined || command.hasMovableKeys || leader === 0) return false;
    return (
      !(client.acceptsStaleReads && command.isRead) && hasOneSlot(command, args) && mayShare(client, command)
    );
  }

  /** Whether a command for `site` need not wait for one that is under way to `earlier`. */
  private follows(site: Site, earlier: Site): boolean {
    const { forwarder, nodeId, settings } = this.client.server;
    if (forwarder!.together.are(site, earlier)) return true;
    return !settings.ordersPipelines && site.leader === nodeId && earlier.leader === nodeId;
  }
}

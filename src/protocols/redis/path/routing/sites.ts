// Finds the group that runs a command.
//
// If the keys lie in several groups, the command runs in all of them at once (led-groups.ts), or in a transaction (spanning/). It always needs a
// transaction if EXEC or a script reads all keys, as KEYS does. Alone, such a command needs no transaction (keyspace/group-reads.ts).
import { slotOf, slotOfString } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { Placement, Site } from "../../../../database/kv/index";
import type { TransactionKey } from "../../../../database/transactions/index";
import type { Arguments } from "../../../../formats/resp/index";
import { isDatabase } from "../../commands/integer-arguments";
import { ERR_FOREIGN_KEY, ERR_SEVERAL_GROUPS } from "../../dispatch-errors";
import { keyPositions } from "../../table/command-keys";
import type { Command, CommandContext, ContextWith } from "../../table/context";
import type { Client } from "../client";
import type { QueuedCommand } from "../transaction-state";

export const severalGroups: unique symbol = Symbol("several groups");
type SeveralGroups = typeof severalGroups;

/** The site of commands that read the keys of all groups. */
export const ALL_GROUPS: Site = { group: 0, leader: 0, term: 0, evaluator: undefined };

/** The site of a command, or the error if it has none. A local command belongs to group 1. */
export function siteOf(client: Client, command: Command, args: Arguments): Site | SeveralGroups | string {
  const { placement, server, transaction } = client;
  if (command.hasOneKey) return placement.siteOf(slotOf(args.buffer, args.start(1), args.end(1)));
  if (command.readsAllKeys) return ALL_GROUPS;
  if (client.readyKey !== undefined && triesOneKey(client, command, args))
    return placement.siteOf(slotOfString(client.readyKey));
  const search = searchOf(client, command, args);
  const { name } = command.spec;
  if (name === "exec" || name === "watch") {
    for (const { userKey } of transaction.watcher?.keys ?? []) search.addKey(Buffer.from(userKey, "latin1"));
    if (transaction.watchedAt !== 0) search.addGroup(transaction.watchedGroup);
  }
  const isWatched = (name === "exec" || name === "watch") && transaction.spanningWatch !== undefined;
  if (!search.spansGroups && !isWatched) return search.sites[0] ?? placement.all[0]!;
  const isLocal = command.spec.function.kind === "local";
  return isLocal || server.coordinator === undefined ? ERR_SEVERAL_GROUPS : severalGroups;
}

/** Whether the command is a blocking pop that runs for its ready key alone, wherever its other keys are (spanning/spanning-pop.ts). */
function triesOneKey({ homeNode, missedKey }: Client, command: Command, args: Arguments): boolean {
  return missedKey !== undefined || (homeNode !== undefined && command.popWaitOf(args) !== undefined);
}

/** The groups of the keys that a command names. Undefined if it concerns all groups. */
export function sitesOf(client: Client, command: Command, args: Arguments): Site[] | undefined {
  const { needsAll, sites } = searchOf(client, command, args);
  return needsAll ? undefined : sites;
}

/** Undefined if the commands concern several groups. */
export function commonSiteOf(
  placement: Placement,
  commands: readonly QueuedCommand<CommandContext>[],
): Site | undefined {
  const search = new SiteSearch(placement);
  for (const { command, args } of commands) search.add(command, args);
  return search.spansGroups ? undefined : (search.sites[0] ?? placement.all[0]);
}

/** A move could divide other keys among groups. */
export function hasOneSlot({ changesFirstGroup, hasOneKey, spec }: Command, args: Arguments): boolean {
  if (hasOneKey || changesFirstGroup) return hasOneKey;
  const slots = keyPositions(spec, args).map((at) => slotOf(args.buffer, args.start(at), args.end(at)));
  return slots.every((slot) => slot === slots[0]);
}

function searchOf({ placement, transaction }: Client, command: Command, args: Arguments): SiteSearch {
  const search = new SiteSearch(placement);
  if (command.spec.name !== "exec") search.add(command, args);
  else for (const queued of transaction.queued) search.add(queued.command, queued.args);
  return search;
}

/** Chooses the group that runs the client's current command. Returns an error if there is none. */
export function place(client: Client, command: Command): string | undefined {
  // The last other group may have been removed while the command waited.
  client.spansGroups = false;
  if (client.placement.only !== undefined) return undefined;
  const site = siteOf(client, command, client.args);
  client.spansGroups = site === severalGroups;
  if (typeof site === "string") return site;
  if (site !== severalGroups) enter(client, site);
  return undefined;
}

/** Makes this the group of the current command, or its host if the keys lie in several. */
export function enter(client: Client, site: Site): void {
  // A replica may have come or gone since the last command for this group.
  const evaluator = site.evaluator ?? client.server.evaluator;
  if (site === client.site && evaluator === client.evaluator) return;
  // Each evaluator has a clock of its own.
  if (client.momentIsRead) evaluator.hlc.readLike(client.evaluator.hlc);
  client.site = site;
  client.evaluator = evaluator;
  client.reader = evaluator.session;
  client.session = evaluator.session;
  client.replies.source = evaluator;
}

/** Extends the current evaluation to these groups. Returns false if one of them cannot take part, or if the command takes several turns. */
export function include(client: Client, sites: readonly Site[]): boolean {
  const host = client.evaluator;
  // A long read has a reader of its own, and a long write a session.
  if (client.reader !== client.session || client.session !== host.activeSession) return false;
  const areAllIn = sites.every(({ evaluator }) => evaluator && host.invite(evaluator, client.placement));
  client.reader = host.activeSession;
  client.session = host.activeSession;
  return areAllIn;
}

/** Tells the balancer that a client of this node has sent a command for the group, which is 0 if there are several. */
export function countArrival({ acceptsStaleReads, server }: Client, command: Command, group: number): void {
  if (command.spec.function.kind === "local" || (acceptsStaleReads && command.isRead)) return;
  server.placement.arrivals?.add(group);
  if (server.settings.clusterMode) server.placement.arrivals?.addRouted();
}

/**
 * The command of the client reaches for keys that it has not named, and they may be in other groups. Whatever it does now is taken
 * back, and a transaction runs it again. Returns false if it must fail instead.
 */
export function askForOtherGroups({
  connection,
  server,
}: ContextWith<"needsOtherGroups" | "transaction", "coordinator">): boolean {
  connection.needsOtherGroups =
    server.coordinator !== undefined &&
    mayCrossGroups(server.settings) &&
    !connection.transaction.needsOwnNode;
  return connection.needsOtherGroups;
}

function mayCrossGroups({ allowsCrossSlot, clusterMode }: Client["server"]["settings"]): boolean {
  return !clusterMode || allowsCrossSlot;
}

/** The error for a command of a script, if its keys are in a group that the script's evaluation cannot include. */
export function foreignKeys(client: Client, command: Command, args: Arguments): string | undefined {
  const { placement, server, site } = client;
  // The script may run in a transaction over all groups.
  if (server.placement.only !== undefined || placement !== server.placement) return undefined;
  const only = command.hasOneKey
    ? placement.siteOf(slotOf(args.buffer, args.start(1), args.end(1)))
    : undefined;
  if (only === site) return undefined;
  const sites = only === undefined ? sitesOf(client, command, args) : [only];
  if (sites !== undefined) {
    if (only === undefined && (sites[0] ?? site) === site && sites.length < 2) return undefined;
    placement.arrivals?.addSpanning();
    if (!client.needsOtherGroups && mayCrossGroups(server.settings) && include(client, sites))
      return undefined;
  }
  askForOtherGroups(client);
  return ERR_FOREIGN_KEY;
}

/** `DataClient.reaches` explains this. Only a transaction refuses writes to a read-only group. */
export function reaches(client: Client, key: ByteString): boolean {
  const { placement, server, transaction } = client;
  if (server.placement.only !== undefined || placement !== server.placement) return true;
  const site = placement.siteOf(slotOfString(key));
  if (site === client.site) return true;
  placement.arrivals?.addSpanning();
  if (!client.needsOtherGroups && placement.readOnly?.has(site.group) !== true && include(client, [site]))
    return true;
  client.needsOtherGroups = server.coordinator !== undefined && !transaction.needsOwnNode;
  return false;
}

/** The keys that the present command of a client names, or the commands that EXEC will run. */
export function keysOf({ args, database, transaction }: Client, command: Command): TransactionKey[] {
  if (command.spec.name !== "exec") return namedKeys(command, args, database);
  const keys: TransactionKey[] = [];
  let selected = database;
  for (const { command: queued, args: words } of transaction.queued) {
    const index = queued.name === "select" ? words.safeInteger(1) : undefined;
    if (index !== undefined && isDatabase(index)) selected = index;
    if (queued.spec.function.kind === "evaluated")
      for (const key of namedKeys(queued, words, selected)) keys.push(key);
  }
  return keys;
}

export function namedKeys({ spec }: Command, args: Arguments, database: number): TransactionKey[] {
  return keyPositions(spec, args).map((at) => ({ database, userKey: args.string(at) }));
}

class SiteSearch {
  readonly sites: Site[] = [];
  needsAll = false;

  constructor(private readonly placement: Placement) {}

  /** The command concerns several groups. */
  get spansGroups(): boolean {
    return this.needsAll || this.sites.length > 1;
  }

  add(command: Command, args: Arguments): void {
    if (command.changesFirstGroup) this.addSite(this.placement.all[0]!);
    // Only DEBUG reads keys although it is local. Channels also count as keys, but have no group.
    if (command.spec.function.kind === "local" && command.spec.findKeys === undefined) return;
    if (command.changesAllGroups || command.readsAllKeys) this.needsAll = true;
    for (const at of keyPositions(command.spec, args)) this.addKey(args.buffer, args.start(at), args.end(at));
  }

  addKey(bytes: Buffer, start = 0, end = bytes.length): void {
    this.addSite(this.placement.siteOf(slotOf(bytes, start, end)));
  }

  addGroup(group: number): void {
    const site = this.placement.all.find((each) => each.group === group);
    if (site !== undefined) this.addSite(site);
  }

  private addSite(site: Site): void {
    if (!this.sites.includes(site)) this.sites.push(site);
  }
}

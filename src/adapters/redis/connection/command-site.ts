// Finds the group that runs a command. While there is only one group, nobody calls this.
//
// If the keys lie in several groups, a transaction runs the command (spanning-execution.ts). So it does if EXEC or a script reads all
// keys, as KEYS does. Alone, such a command needs no transaction (keyspace/group-reads.ts).
import { slotOf } from "../../../base/index";
import type { Placement, Site } from "../../../kv/index";
import type { Arguments } from "../../../resp/index";
import { ERR_FOREIGN_KEY, ERR_SEVERAL_GROUPS } from "../dispatch-errors";
import { keyPositions } from "../table/command-keys";
import type { Command, ContextWith } from "../table/context";
import type { ClientContext } from "./client-context";

export const severalGroups: unique symbol = Symbol("several groups");
type SeveralGroups = typeof severalGroups;

/** The site of commands that read the keys of all groups. */
export const ALL_GROUPS: Site = { group: 0, leader: 0, term: 0, evaluator: undefined };

/** The site of a command, or the error if it has none. A local command belongs to group 1. */
export function siteOf(
  { placement, server, transaction }: ClientContext,
  command: Command,
  args: Arguments,
): Site | SeveralGroups | string {
  if (command.hasOneKey) return placement.siteOf(slotOf(args.buffer, args.start(1), args.end(1)));
  if (command.readsAllKeys) return ALL_GROUPS;
  const search = new SiteSearch(placement);
  const { name } = command.spec;
  if (name !== "exec") search.add(command, args);
  else for (const queued of transaction.queued) search.add(queued.command, queued.args);
  if (name === "exec" || name === "watch") {
    for (const { userKey } of transaction.watcher?.keys ?? []) search.addKey(Buffer.from(userKey, "latin1"));
    if (transaction.watchedAt !== 0) search.addGroup(transaction.watchedGroup);
  }
  const isWatched = (name === "exec" || name === "watch") && transaction.spanningWatch !== undefined;
  if (!search.isSpread && !isWatched) return search.found ?? placement.all[0]!;
  const isLocal = command.spec.function.kind === "local";
  return isLocal || server.coordinator === undefined ? ERR_SEVERAL_GROUPS : severalGroups;
}

/**
 * The command of the client reaches for keys that it has not named, and they may be in other groups. Whatever it does now is taken
 * back, and a transaction runs it again. Returns false if it must fail instead.
 */
export function reachFar({
  connection,
  server,
}: ContextWith<"reachesFar" | "transaction", "coordinator">): boolean {
  const { coordinator, settings } = server;
  const isAllowed = !settings.clusterMode || settings.allowsCrossSlot;
  connection.reachesFar = coordinator !== undefined && isAllowed && !connection.transaction.needsOwnNode;
  return connection.reachesFar;
}

/** The error for a command of a script, if its keys are in another group than the script runs in. */
export function foreignKeys(client: ClientContext, command: Command, args: Arguments): string | undefined {
  const { placement, server, site } = client;
  if (server.placement.only !== undefined) return undefined;
  const search = new SiteSearch(server.placement);
  search.add(command, args);
  // The script runs in a transaction over all groups.
  if (placement !== server.placement) return undefined;
  const isForeign = search.isSpread || (search.found !== undefined && search.found !== site);
  if (!isForeign) return undefined;
  reachFar(client);
  return ERR_FOREIGN_KEY;
}

class SiteSearch {
  found: Site | undefined;
  /** The command concerns several groups. */
  isSpread = false;

  constructor(private readonly placement: Placement) {}

  add(command: Command, args: Arguments): void {
    if (command.changesFirstGroup) this.addSite(this.placement.all[0]!);
    // Only DEBUG reads keys although it is local. Channels also count as keys, but have no group.
    if (command.spec.function.kind === "local" && command.spec.findKeys === undefined) return;
    if (command.changesAllGroups || command.readsAllKeys) this.isSpread = true;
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
    if (this.found !== undefined && site !== this.found) this.isSpread = true;
    this.found = site;
  }
}

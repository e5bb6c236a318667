// A command whose keys lie in several groups runs once, on the real rows, if one node leads all of them (kv/rounds/README.md). This file decides
// whether it can. Otherwise a transaction runs it (spanning/).
import type { Site } from "../../../../database/kv/index";
import { slotOfString } from "../../../../base/primitives/index";
import type { Command } from "../../table/context";
import { sitesOf } from "./sites";
import type { Client } from "../client";

/**
 * The groups of the present command, if it can run here now. The first one is the *host*, whose batch the reply waits for: the group of the
 * watched keys, or `required`, which has the command's receipt.
 */
export function ledSitesOf(client: Client, command: Command, required?: Site): Site[] | undefined {
  const { placement, transaction } = client;
  const sites = sitesOf(client, command, client.args);
  if (sites === undefined || command.spec.name === "watch") return undefined;
  const isWatched = command.spec.name === "exec" && transaction.hasWatched;
  const watchedKey = isWatched ? transaction.onlyWatcher?.keys[0]?.userKey : undefined;
  const watched = watchedKey === undefined ? undefined : placement.siteOf(slotOfString(watchedKey));
  if (isWatched && (watched === undefined || watched !== (required ?? watched))) return undefined;
  const first = required ?? watched ?? sites[0] ?? placement.all[0]!;
  const host = first.evaluator;
  if (host === undefined || !host.mayJoin(host) || !host.isCurrent) return undefined;
  const others = sites.filter((site) => site !== first);
  for (const { evaluator } of others) {
    if (evaluator === undefined || !host.mayJoin(evaluator) || !evaluator.isCurrent) return undefined;
    // The command judges expiry at one time, which must not be in the past of any group.
    host.hlc.observe(evaluator.hlc.ms, 0);
  }
  return [first, ...others];
}

/** The group for the ticket of a command over several groups, if another node leads them all, and can run it at once. */
export function remoteHostOf(client: Client, command: Command): Site | undefined {
  const { args, caller, placement, server, spansGroups, transaction } = client;
  const { name } = command.spec;
  if (!caller.mayForward || !spansGroups || name === "watch") return undefined;
  if (command.mayBlock && !command.isPipelinedWith(args)) return undefined;
  const isExec = name === "exec";
  // After a lost answer, only a receipt in group 1 tells which entry all nodes must apply.
  if (isExec && transaction.queued.some((each) => each.command.changesFirstGroup)) return undefined;
  const sites = sitesOf(client, command, args);
  let host = sites?.[0];
  if (isExec && transaction.hasWatched) {
    host = placement.all.find(({ group }) => group === transaction.watchedGroup);
    if (transaction.spanningWatch !== undefined || transaction.watchedAt !== host?.leader) return undefined;
  }
  const forwarder = server.forwarder!;
  if (host === undefined || forwarder.targetOf(host.leader) === undefined) return undefined;
  return forwarder.together.canHost(host, sites) ? host : undefined;
}

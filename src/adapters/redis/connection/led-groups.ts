// A command whose keys lie in several groups runs once, on the real rows, if this node leads all of them (kv/rounds/README.md). This file decides
// whether it can, and brings the groups into its evaluation. Otherwise a transaction runs it (spanning/).
import type { Evaluator, Site } from "../../../kv/index";
import { slotOfString } from "../../../base/index";
import type { Command } from "../table/context";
import { sitesOf } from "./command-site";
import type { ExecutingClient } from "./executing-client";

/**
 * The groups of the present command, if it can run here now. The first one is the *host*, whose batch the reply waits for: the group of the
 * watched keys, or `required`, which has the command's receipt.
 */
export function ledSitesOf(client: ExecutingClient, command: Command, required?: Site): Site[] | undefined {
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
  const guests = sites.filter((site) => site !== first);
  for (const { evaluator } of guests) {
    if (evaluator === undefined || !host.mayJoin(evaluator) || !evaluator.isCurrent) return undefined;
    // The command judges expiry at one time, which must not be in the past of any group.
    host.hlc.observe(evaluator.hlc.ms, 0);
  }
  return [first, ...guests];
}

/** The first of these groups that takes no writes at the moment. */
export function congestedAmong(sites: readonly Site[]): Evaluator | undefined {
  return sites.find(({ evaluator }) => evaluator!.congested)?.evaluator;
}

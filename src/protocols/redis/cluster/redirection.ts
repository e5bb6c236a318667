// Cluster mode: a node sends clients to the leader of a key's group with -MOVED, instead of forwarding their commands.
// The rules are those of Redis Cluster:
//
// - All keys of a command, or of a transaction, must have the same slot, unless `--cross-slot yes` allows others.
// - Commands without keys run anywhere.
// - A connection in READONLY mode may read on every node that has a replica of the group.
// - Every node accepts messages to shard channels.
import { assert, slotOf } from "../../../base/primitives/index";
import { hasUsableReplica } from "../../../database/kv/index";
import type { Arguments } from "../../../formats/resp/index";
import { ERR_CLUSTER_DOWN, ERR_CROSS_SLOT } from "../errors";
import { keyPositions } from "../table/command-keys";
import type { Command } from "../table/context";
import type { Endpoint } from "./topology";
import type { Client } from "../path/client";

const NO_SLOT = -1;
const SEVERAL_SLOTS = -2;

/** The error for a command that may not run on this node; undefined if it may. */
export function redirectionOf(client: Client, command: Command, args: Arguments): string | undefined {
  const { server, transaction } = client;
  const { allowsCrossSlot } = server.settings;
  // Only EXEC knows all keys.
  if (allowsCrossSlot && transaction.isOpen) return undefined;
  const isExec = command.spec.name === "exec";
  let slot = NO_SLOT;
  if (isExec)
    for (const { command: queued, args: words } of transaction.queued) slot = joined(slot, queued, words);
  else slot = joined(slot, command, args);

  if (slot === NO_SLOT) return undefined;
  const isPubSub = command.spec.flags.includes("pubsub");
  if (slot === SEVERAL_SLOTS) return allowsCrossSlot && !isPubSub ? undefined : ERR_CROSS_SLOT;
  const site = server.placement.siteOf(slot);
  // While the slot changes hands, the command waits here, and is forwarded then.
  if (site.evaluator?.serves === true || isPubSub || site.group === 0) return undefined;
  if (
    client.acceptsStaleReads &&
    command.isRead &&
    !transaction.isOpen &&
    hasUsableReplica(server.placement, site, server.nodeId)
  )
    return undefined;

  const { topology, slotMap } = server;
  const leader = slotMap.leaderOf(site);
  // Several shards change leaders whenever the balancer likes. So the command waits for one, unless others have waited in vain.
  if (leader === 0)
    return server.placement.only === undefined && server.leaderWaits.of(site) !== undefined
      ? undefined
      : ERR_CLUSTER_DOWN;
  const master = topology.member(leader);
  // This node has just been elected, or clients cannot connect to the leader. Then the command is forwarded or refused.
  if (leader === topology.view.self || master === undefined || !topology.serves(master, client.peer))
    return undefined;
  return moved(slot, topology.endpointOf(master, client.peer));
}

/** The common slot of `slot` and the command's keys. */
function joined(slot: number, command: Command, args: Arguments): number {
  for (const at of keyPositions(command.spec, args)) {
    const own = slotOf(args.buffer, args.start(at), args.end(at));
    if (slot !== NO_SLOT && slot !== own) return SEVERAL_SLOTS;
    slot = own;
  }
  return slot;
}

function moved(slot: number, { host, port }: Endpoint): string {
  assert(slot >= 0, "a client is redirected because of a slot");
  return `MOVED ${slot} ${host}:${port}`;
}

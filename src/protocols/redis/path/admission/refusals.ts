// Decides whether a command may run, by the same checks as Redis, in the same order and with the same errors.
import { slotOfString } from "../../../../base/primitives/index";
import type { Site } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import { denialText } from "../../clients/denials";
import type { Command } from "../../table/context";
import { ERR_DATA_IS_FULL, ERR_DISKS_ARE_SHORT, ERR_DISK_IS_SHORT, wrongArity } from "../../dispatch-errors";
import {
  ERR_DEBUG_NOT_ALLOWED,
  ERR_KEY_TOO_LONG,
  ERR_LONG_NAMES,
  ERR_MONITOR_KEYSPACE,
  ERR_NO_AUTHENTICATION,
  ERR_WORD_TOO_LONG,
  notWhileSubscribed,
  unknownSubcommand,
} from "../../errors";
import { keysOf, severalGroups, siteOf } from "../routing/sites";
import { hasTooLongKey, hasTooLongWord, hasTooManyLongNames, isLong } from "./key-limit";
import { readOnlyRefusal } from "./read-only";
import type { Client } from "../client";
import { isLocalAddress } from "../../sockets/socket-layer";

/** The commands that a RESP2 client may use while it is subscribed. */
const WHILE_SUBSCRIBED: ReadonlySet<string> = new Set([
  "subscribe",
  "unsubscribe",
  "psubscribe",
  "punsubscribe",
  "ssubscribe",
  "sunsubscribe",
  "ping",
  "quit",
  "reset",
]);

/** The error for a command that may not run; undefined if it may. This is for the client's own node. */
export function refusalOf(client: Client, command: Command, args: Arguments): string | undefined {
  if (command.isAdministrative && command.spec.name === "debug" && args.count > 1 && !mayDebug(client))
    return ERR_DEBUG_NOT_ALLOWED;
  const refusal = leaderRefusalOf(client, command, args);
  if (refusal !== undefined || client.server.settings.maxDataBytes === 0) return refusal;
  return exceedsLimit(client, command) ? ERR_DATA_IS_FULL : undefined;
}

/** The checks that a leader repeats for a forwarded command. */
export function leaderRefusalOf(client: Client, command: Command, args: Arguments): string | undefined {
  const { spec } = command;
  if (spec.arity >= 0 ? args.count !== spec.arity : args.count < -spec.arity) {
    return wrongArity(command.name);
  }
  if (client.mustAuthenticate && !command.needsNoAuthentication) return ERR_NO_AUTHENTICATION;
  // Nearly all users may do everything.
  if (!client.user.allowsAll) {
    const denial = denialText(client, command, args);
    if (denial !== undefined) return denial;
  }
  if (client.isMonitor && command.touchesKeys) return ERR_MONITOR_KEYSPACE;
  if (client.isSubscribed && client.protocol === 2 && !WHILE_SUBSCRIBED.has(spec.name)) {
    return notWhileSubscribed(command.name);
  }
  if (isLong(args)) {
    if (hasTooLongWord(args)) return ERR_WORD_TOO_LONG;
    if (hasTooLongKey(spec, args)) return ERR_KEY_TOO_LONG;
    if (hasTooManyLongNames(spec, args)) return ERR_LONG_NAMES;
  }
  // Without MULTI, the container command itself reports an unknown subcommand. A command that cannot run must not be
  // queued.
  if (client.transaction.isOpen && spec.subcommands !== undefined && args.count > 1) {
    return unknownSubcommand(spec.name, args.string(1));
  }
  const { diskSpace } = client.server;
  const readOnly = readOnlyRefusal(client, command, args);
  if (readOnly !== undefined) return readOnly;
  if (!diskSpace.isRefusedSomewhere || !lacksSpace(client, command, args)) return undefined;
  return diskSpace.isShort ? ERR_DISK_IS_SHORT : ERR_DISKS_ARE_SHORT;
}

/** Every node knows the size of the database, so the client's own node decides. */
function exceedsLimit(client: Client, command: Command): boolean {
  const { server, transaction } = client;
  const grows =
    command.spec.name === "exec"
      ? transaction.queued.some((each) => each.command.growsData)
      : command.growsData;
  const { dataLimit } = server.database;
  if (!grows && (command.mayReplicate || command.spec.name === "exec")) dataLimit.waits.mayFree(client);
  return grows && dataLimit.isFull;
}

/** The parameter enable-debug-command decides. By default, only clients on this machine may use DEBUG. */
function mayDebug({ server, peer }: Client): boolean {
  const { debugCommand } = server.settings;
  if (debugCommand === "yes") return true;
  if (debugCommand === "no") return false;
  return isLocalAddress(peer.remoteAddress);
}

/**
 * Whether the command adds data, and the leader of its keys refuses that. Another node forwards the command, and the leader then decides.
 * But it decides by itself about a command over several groups, because it coordinates the transaction.
 */
function lacksSpace(client: Client, command: Command, args: Arguments): boolean {
  const { server, transaction } = client;
  const { diskSpace, placement } = server;
  const addsData = command.addsData || (command.spec.name === "exec" && transaction.addsData);
  // The client's own connection has admitted what runs in a transaction over several groups.
  if (!addsData || client.placement !== placement) return false;
  const site = placement.only ?? siteOf(client, command, args);
  if (typeof site === "string") return false;
  const isExempt = ({ leader, group }: Site): boolean => diskSpace.exempts?.(group, leader) === true;
  if (site !== severalGroups)
    return diskSpace.refusesData && site.evaluator?.available === true && !isExempt(site);
  return keysOf(client, command)
    .map(({ userKey }) => placement.siteOf(slotOfString(userKey)))
    .some((each) => diskSpace.isRefusedBy(each.leader) && !isExempt(each));
}

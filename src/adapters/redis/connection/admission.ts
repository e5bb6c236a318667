// Decides whether a command may run, by the same checks as Redis, in the same order and with the same errors.
import { slotOfString } from "../../../base/index";
import type { Site } from "../../../kv/index";
import type { Arguments } from "../../../resp/index";
import { denialText } from "../clients/denials";
import type { Command } from "../table/context";
import { ERR_DATA_IS_FULL, ERR_DISKS_ARE_SHORT, ERR_DISK_IS_SHORT, wrongArity } from "../dispatch-errors";
import {
  ERR_DEBUG_NOT_ALLOWED,
  ERR_KEY_TOO_LONG,
  ERR_LONG_NAMES,
  ERR_MONITOR_KEYSPACE,
  ERR_NO_AUTHENTICATION,
  ERR_WORD_TOO_LONG,
  notWhileSubscribed,
  unknownSubcommand,
} from "../errors";
import { keysOf } from "../forwarding/spanning-command";
import { severalGroups, siteOf } from "./command-site";
import { hasTooLongKey, hasTooLongWord, hasTooManyLongNames, isLong } from "./key-limit";
import { readOnlyRefusal } from "./read-only";
import type { ClientContext } from "./client-context";
import { isLocalAddress } from "../sockets/socket-layer";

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

/** The error for a command that may not run; undefined if it may. */
export function refusalOf(connection: ClientContext, command: Command, args: Arguments): string | undefined {
  const { spec } = command;
  if (spec.arity >= 0 ? args.count !== spec.arity : args.count < -spec.arity) {
    return wrongArity(command.name);
  }
  if (command.isAdministrative && spec.name === "debug" && !mayDebug(connection))
    return ERR_DEBUG_NOT_ALLOWED;
  if (connection.mustAuthenticate && !command.needsNoAuthentication) return ERR_NO_AUTHENTICATION;
  // Nearly all users may do everything.
  if (!connection.user.allowsAll) {
    const denial = denialText(connection, command, args);
    if (denial !== undefined) return denial;
  }
  if (connection.isMonitor && command.touchesKeys) return ERR_MONITOR_KEYSPACE;
  if (connection.isSubscribed && connection.protocol === 2 && !WHILE_SUBSCRIBED.has(spec.name)) {
    return notWhileSubscribed(command.name);
  }
  if (isLong(args)) {
    if (hasTooLongWord(args)) return ERR_WORD_TOO_LONG;
    if (hasTooLongKey(spec, args)) return ERR_KEY_TOO_LONG;
    if (hasTooManyLongNames(spec, args)) return ERR_LONG_NAMES;
  }
  // Without MULTI, the container command itself reports an unknown subcommand. A command that cannot run must not be
  // queued.
  if (connection.transaction.isOpen && spec.subcommands !== undefined && args.count > 1) {
    return unknownSubcommand(spec.name, args.string(1));
  }
  const { diskSpace, placement, settings } = connection.server;
  const readOnly =
    placement.readOnly?.isAny === true ? readOnlyRefusal(connection, command, args) : undefined;
  if (readOnly !== undefined) return readOnly;
  if (settings.maxDataBytes !== 0 && exceedsLimit(connection, command)) return ERR_DATA_IS_FULL;
  if (!diskSpace.isRefusedSomewhere || !lacksSpace(connection, command, args)) return undefined;
  return diskSpace.isShort ? ERR_DISK_IS_SHORT : ERR_DISKS_ARE_SHORT;
}

/** Every node knows the size of the database, so the client's own node decides. */
function exceedsLimit(connection: ClientContext, command: Command): boolean {
  const { isStandIn, placement, server, transaction } = connection;
  if (isStandIn || placement !== server.placement) return false;
  const grows =
    command.spec.name === "exec"
      ? transaction.queued.some((each) => each.command.growsData)
      : command.growsData;
  const { dataLimit } = server.database;
  if (!grows && (command.mayReplicate || command.spec.name === "exec")) dataLimit.waits.mayFree(connection);
  return grows && dataLimit.isFull;
}

/** The parameter enable-debug-command decides. By default, only clients on this machine may use DEBUG. */
function mayDebug({ isStandIn, server, socket }: ClientContext): boolean {
  const { debugCommand } = server.settings;
  // The client's own node has admitted a forwarded command.
  if (isStandIn || debugCommand === "yes") return true;
  if (debugCommand === "no") return false;
  return isLocalAddress(socket.remoteAddress);
}

/**
 * Whether the command adds data, and the leader of its keys refuses that. Another node forwards the command, and the leader then decides.
 * But it decides by itself about a command over several groups, because it coordinates the transaction.
 */
function lacksSpace(client: ClientContext, command: Command, args: Arguments): boolean {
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

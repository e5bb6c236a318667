// Shared by blocking commands of all types. Such a command is an evaluated command with the flag "blocking". It calls
// `awaitData` instead of replying when it has found nothing, and runs again when one of the keys has data.
import { notReady } from "../../../database/kv/index";
import type { NotReady } from "../../../database/kv/index";
import type { Arguments } from "../../../formats/resp/index";
import type { KeyWait } from "../blocking/key-wait";
import { ERR_TIMEOUT_NEGATIVE, ERR_TIMEOUT_NOT_FLOAT, ERR_TIMEOUT_TOO_LONG } from "../errors";
import type { DataContext } from "../table/data-context";
import { placeOfKey } from "./lookup";

/** Redis adds the present time to a timeout, and the sum must fit into 63 bits. */
export const LONGEST_TIMEOUT_MS = 2 ** 63 - 2 ** 41;

/** Converts a timeout in seconds to milliseconds, or returns the error to reply with. */
export function timeoutOf(args: Arguments, index: number): number | string {
  const seconds = args.float(index);
  if (seconds === undefined) return ERR_TIMEOUT_NOT_FLOAT;
  const ms = Math.ceil(seconds * 1000);
  if (ms < 0) return ERR_TIMEOUT_NEGATIVE;
  return ms > LONGEST_TIMEOUT_MS ? ERR_TIMEOUT_TOO_LONG : ms;
}

/**
 * Whether a blocking command leaves out the key in argument `at`. It does so only after a wait, for all keys but the one that
 * has ended the wait. Example: BLPOP a b waits, and then a transaction pushes to b and to a. The client gets the element of b.
 */
export function isPassedOver({ args, connection }: DataContext, at: number): boolean {
  return connection.readyKey !== undefined && connection.readyKey !== args.string(at);
}

/** Whether the key in argument `at` has got another type during a wait. As in Redis, that does not end the wait: the key counts as empty. */
export function hasChangedType(context: DataContext, at: number, type: number): boolean | NotReady {
  if (!context.connection.hasWaited) return false;
  const place = placeOfKey(context, at);
  return place === notReady ? notReady : place.header !== null && place.header.type !== type;
}

/**
 * The command has found nothing, and waits. Returns false within a transaction: the command then replies at once that there is
 * nothing.
 */
export function awaitData({ connection, session }: DataContext, wait: KeyWait): boolean {
  if (connection.transaction.isRunning) return false;
  connection.awaited = session.hasWritten ? { ...wait, hasWritten: true } : wait;
  return true;
}

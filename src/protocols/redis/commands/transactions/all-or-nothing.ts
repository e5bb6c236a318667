// ALLORNOTHING, as the first queued command, makes EXEC take all effects back if one of its commands fails. It lies in the queue, so it
// travels with the transaction: to a leader, to a coordinator, and into a repetition. Only transactions from HTTP have it, so it is not in
// the command table.
import type { ByteString } from "../../../../base/primitives/index";
import { local, unlisted } from "../../table/rows";
import type { DataContext } from "../../table/data-context";

export const ALL_OR_NOTHING = unlisted<DataContext>(
  local("allornothing", 1, ["skip_monitor", "no_auth"], ({ reply }) => reply.ok()),
);

const ROLLED_BACK = "ROLLEDBACK";

/** The reply of such an EXEC. `at` counts from 0, without ALLORNOTHING. */
export function rolledBack(at: number, error: ByteString): ByteString {
  return `${ROLLED_BACK} ${at} ${error}`;
}

/** undefined if the reply is another error. */
export function rollbackOf(
  reply: ByteString,
): { readonly at: number; readonly error: ByteString } | undefined {
  const [word, at, ...error] = reply.split(" ");
  return word === ROLLED_BACK ? { at: Number(at), error: error.join(" ") } : undefined;
}

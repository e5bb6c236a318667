// What became of a request, and how that follows from the replies of its connection.
import type { ByteString } from "../../../base/primitives/index";
import { ReplyError } from "../../../formats/resp/index";
import type { Reply } from "../../../formats/resp/index";
import { rollbackOf } from "../commands/transactions/all-or-nothing";
import {
  ERR_DATA_IS_FULL,
  ERR_DISKS_ARE_SHORT,
  ERR_DISK_IS_SHORT,
  ERR_NOT_PROPOSED,
  ERR_REPLY_TOO_LARGE,
  ERR_TOO_LARGE,
  ERR_TRANSACTION_TOO_LARGE,
} from "../dispatch-errors";
import { busyWith } from "../errors";

/** After `unknown`, the request may have taken effect. After all others it has not, unless a script wrote before it failed. */
export type FailureReason =
  | "invalid"
  | "readOnly"
  | "forbidden"
  | "tooLarge"
  | "overloaded"
  | "notRun"
  | "unknown";

export interface RequestFailure {
  readonly kind: "failed";
  readonly reason: FailureReason;
  /** An error of Redis, or a sentence about the request. */
  readonly error: ByteString;
  /** The command of a transaction that has failed. */
  readonly at?: number | undefined;
}

/** Bulk strings are ByteStrings, and simple strings are TypedReplies. A transaction has one reply for each command. */
export type RequestOutcome = { readonly kind: "done"; readonly replies: readonly Reply[] } | RequestFailure;

export function failure(reason: FailureReason, error: ByteString, at?: number): RequestFailure {
  return { kind: "failed", reason, error, at };
}

/** Whole texts are compared, because a script may write and then return an error that begins with TRYAGAIN. */
const REASONS: ReadonlyMap<ByteString, FailureReason> = new Map([
  [ERR_NOT_PROPOSED, "notRun"],
  [ERR_DATA_IS_FULL, "notRun"],
  [ERR_DISK_IS_SHORT, "notRun"],
  [ERR_DISKS_ARE_SHORT, "notRun"],
  [busyWith("script"), "notRun"],
  [busyWith("function"), "notRun"],
  [ERR_TOO_LARGE, "tooLarge"],
  [ERR_REPLY_TOO_LARGE, "tooLarge"],
  [ERR_TRANSACTION_TOO_LARGE, "tooLarge"],
]);

const EXEC_REFUSED = /^EXECABORT Transaction discarded because of: (?=NOPERM|OOM|READONLY)/;

function failureOf(error: ByteString, at?: number): RequestFailure {
  if (error.startsWith("NOPERM ")) return failure("forbidden", error, at);
  if (error.startsWith("READONLY ")) return failure("readOnly", error, at);
  if (error.startsWith("UNKNOWN ")) return failure("unknown", error, at);
  return failure(REASONS.get(error) ?? "invalid", error, at);
}

export function outcomeOfCommand(reply: Reply): RequestOutcome {
  return reply instanceof ReplyError ? failureOf(reply.message) : { kind: "done", replies: [reply] };
}

/** The replies are those to ALLORNOTHING, the queued commands and EXEC. */
export function outcomeOfTransaction(replies: readonly Reply[]): RequestOutcome {
  const last = replies.at(-1)!;
  if (Array.isArray(last)) return { kind: "done", replies: last.slice(1) };
  const { message } = last as ReplyError;
  const rollback = rollbackOf(message);
  if (rollback !== undefined) return failureOf(rollback.error, rollback.at);
  const queued = replies.slice(1, -1);
  const at = queued.findIndex((reply) => reply instanceof ReplyError);
  if (at >= 0 && message.startsWith("EXECABORT ")) return failureOf((queued[at] as ReplyError).message, at);
  return failureOf(message.replace(EXEC_REFUSED, ""));
}

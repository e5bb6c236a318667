// The outcome of a request. Every protocol translates these three cases into its own replies.

/** Why a request has certainly not run. */
export type NotRunReason =
  /** No leader was found in time. */
  | "noLeader"
  /** The deadline has passed. */
  | "timeout"
  /** A queue or a limit on memory is full. */
  | "overloaded"
  /** The request adds data, and the disks are short. */
  | "noSpace"
  /** The request would change a shard that an operator has made read-only. */
  | "readOnly"
  /** The request, its effects or its reply exceed a limit. */
  | "tooLarge";

/** Steps on the way have further reasons, which never reach a client. */
export type Outcome<Value, Reason = NotRunReason> =
  /** The request has run once. `index` is a committed entry of its group that includes its effects; 0 if there is none. */
  | { readonly kind: "done"; readonly value: Value; readonly index: number }
  /** The request has not run, and never will. */
  | { readonly kind: "notRun"; readonly reason: Reason }
  /** The request may have run, or may still run. */
  | { readonly kind: "unknown" };

/** For a span. undefined if the request is done. */
export function failureOf(outcome: Outcome<unknown, string>): string | undefined {
  if (outcome.kind === "done") return undefined;
  return outcome.kind === "notRun" ? `not run: ${outcome.reason}` : "unknown";
}

// The errors of the DynamoDB API. Applications and SDKs decide by their types, and sometimes by their messages.
import type { Outcome } from "../../../database/dispatch/index";

/** An answer to a client. It is no failure of the server. */
export class DynamoError extends Error {
  constructor(
    /** Such as `ValidationException`. */
    readonly type: string,
    message: string,
    /** Further fields of the reply. */
    readonly fields: Readonly<Record<string, unknown>> = {},
    readonly status = 400,
  ) {
    super(message);
  }
}

export function invalid(message: string): DynamoError {
  return new DynamoError("ValidationException", message);
}

export function invalidParameter(detail: string): DynamoError {
  return invalid(`One or more parameter values were invalid: ${detail}`);
}

export function malformed(message: string): DynamoError {
  return new DynamoError("SerializationException", message);
}

export function notFound(detail?: string): DynamoError {
  const message = `Requested resource not found${detail === undefined ? "" : `: ${detail}`}`;
  return new DynamoError("ResourceNotFoundException", message);
}

/** The request has not run. SDKs repeat it. */
export function unavailable(why: string): DynamoError {
  return new DynamoError("ServiceUnavailable", `${why} The request has not run. Try again.`, {}, 503);
}

export const OUTCOME_UNKNOWN = "OutcomeUnknownException";

/** DynamoDB would answer with status 500. SDKs repeat after that, and an `ADD` could count twice. No SDK repeats after this error. */
export function outcomeUnknown(): DynamoError {
  return new DynamoError(
    OUTCOME_UNKNOWN,
    "The write may or may not have taken effect. Read the data before you repeat it.",
  );
}

export function errorOfOutcome(outcome: Exclude<Outcome<unknown>, { kind: "done" }>): DynamoError {
  if (outcome.kind === "unknown") return outcomeUnknown();
  switch (outcome.reason) {
    case "noLeader":
      return unavailable("A shard has no leader.");
    case "timeout":
      return unavailable("A shard has not answered in time.");
    case "overloaded":
      return new DynamoError("ThrottlingException", "The server is overloaded. The request has not run.");
    case "noSpace":
      return new DynamoError(
        "LimitExceededException",
        "The server's disk is nearly full. Only reads and deletions are served.",
      );
    case "readOnly":
      return new DynamoError(
        "AccessDeniedException",
        "The request would change a read-only shard or a standby. It has not run.",
      );
    case "tooLarge":
      return invalid("The request or its effects are too large.");
  }
}

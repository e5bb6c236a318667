/** `notRun`: the request has changed nothing, so it may be sent again. `unknown`: it may have run. */
export type Outcome = "notRun" | "unknown";

export interface ErrorDetails {
  readonly outcome: Outcome;
  readonly status?: number | undefined;
  readonly retryAfterMs?: number | undefined;
  readonly cause?: unknown;
}

export class BasaltError extends Error {
  override readonly name = "BasaltError";
  readonly outcome: Outcome;
  /** The HTTP status. undefined if no reply has come. */
  readonly status: number | undefined;
  /** How long the server has asked the caller to wait. */
  readonly retryAfterMs: number | undefined;

  constructor(
    /** The server's code, or one of the library's own. The manual lists them. */
    readonly code: string,
    message: string,
    details: ErrorDetails,
  ) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    this.outcome = details.outcome;
    this.status = details.status;
    this.retryAfterMs = details.retryAfterMs;
  }
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

// Three ways to report a failure. Choose by who has to react:
//
// - `BasaltError`: a failure that leaves a room. Programs test its `code`, which never changes. People read its
//   `message`: a whole sentence that says what happened, what was not done and what to do. `retryable` says whether
//   the same request may succeed later.
// - `AssertionFailure`: a bug in Basalt. It stops the process.
// - A return value: an outcome that is expected on a hot path, such as "no such key" or "more bytes needed".

export interface BasaltErrorOptions {
  readonly retryable?: boolean;
  readonly cause?: unknown;
}

export class BasaltError extends Error {
  readonly code: string;
  readonly retryable: boolean;

  constructor(code: string, message: string, options: BasaltErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.name = "BasaltError";
    this.code = code;
    this.retryable = options.retryable ?? false;
  }
}

/** A broken invariant. Catch it only to end the process with its message. */
export class AssertionFailure extends Error {
  constructor(message: string) {
    super(`internal invariant broken: ${message}`);
    this.name = "AssertionFailure";
  }
}

/**
 * Throws an AssertionFailure if `condition` is false, in production too. On hot paths, pass a constant `message`: it
 * is evaluated on every call.
 */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new AssertionFailure(message);
}

/** The message of any thrown value. */
export function errorText(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

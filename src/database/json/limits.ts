// The limits of documents and paths, and the error for input that exceeds them or is malformed.
import { BasaltError } from "../../base/primitives/index";

/** The size of a document's canonical text. */
export const MAX_DOCUMENT_BYTES = 64 * 1024 * 1024;
/** The most arrays and objects inside one another. */
export const MAX_DEPTH = 128;
/** Before or after the point of a number. The exact text of a double has at most 1,074. */
export const MAX_DIGITS = 4096;
export const MAX_PATH_BYTES = 16 * 1024;
/** The most brackets and parentheses of a path inside one another. */
export const MAX_PATH_NESTING = 32;
/** The most values that a path, or a beginning of it, may match. */
export const MAX_MATCHES = 1_000_000;
/** The most values that the paths of one command may visit. */
export const MAX_VISITS = 100_000_000;

/** The matches of a path, the documents that a command changes, and a reply may each take this much memory. */
const MAX_HELD_BYTES = 512 * 1024 * 1024;

/** Its code and its message make an error reply of Redis. */
export class JsonError extends BasaltError {
  constructor(message: string, code = "ERR") {
    super(code, message);
  }
}

export function tooDeep(): JsonError {
  return new JsonError(`a JSON document may have at most ${MAX_DEPTH} levels`);
}

export function checkDocumentBytes(bytes: number): void {
  if (bytes > MAX_DOCUMENT_BYTES)
    throw new JsonError(`a JSON document may have at most ${MAX_DOCUMENT_BYTES / 2 ** 20} MiB`);
}

export function checkHeldBytes(bytes: number, what: "matches" | "changes" | "reply"): void {
  if (bytes > MAX_HELD_BYTES)
    throw new JsonError(`the ${what} of a JSON command may take at most ${MAX_HELD_BYTES / 2 ** 20} MiB`);
}

/** About a millisecond. */
const VISITS_A_STEP = 4000;
/** Scanning this many bytes counts as one visit. */
const BYTES_A_VISIT = 64;

/** Counts the work of a command, so that it pauses and ends. */
export class Work {
  private visits = 0;
  private pauseAt = VISITS_A_STEP;
  private maxVisits = MAX_VISITS;

  /** The work so far, in steps of about a millisecond. */
  get steps(): number {
    return this.visits / VISITS_A_STEP;
  }

  /** Ends the limit, because a reply has begun that no error may follow. Its own size must be limited. */
  lift(): void {
    this.maxVisits = Infinity;
  }

  /** Adds the visit of a value with this size. Returns true when it is time to pause. */
  isSpent(bytes = 0): boolean {
    this.visits += 1 + bytes / BYTES_A_VISIT;
    if (this.visits < this.pauseAt) return false;
    if (this.visits > this.maxVisits)
      throw new JsonError(`a JSON command may visit at most ${MAX_VISITS} values`);
    this.pauseAt = this.visits + VISITS_A_STEP;
    return true;
  }
}

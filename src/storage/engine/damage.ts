// Damaged files: the errors that they cause, and the check that finds them early.
import { BasaltError } from "../../base/primitives/index";

/** The files in `log/` that hold entries and large values. Their names sort by age. */
export const SEGMENT_FILE = /^\d+\.(wal|values)$/;

export interface TableFile {
  readonly path: string;
  readonly bytes: number;
}

export interface TableFiles {
  /** The tables and segments. None after a failure. */
  list(): TableFile[];
  /** Compares all blocks with their checksums, on another thread. Damage does not fail the storage. A deleted file is intact. */
  check(path: string, done: (problem: string | undefined) => void): void;
}

/**
 * Whether this node's files are damaged, so that another node's copy would help. A row that has its checksum but cannot be decoded
 * does not count: all replicas have the same.
 */
export function isDamage(error: unknown): error is BasaltError {
  return error instanceof BasaltError && error.code === "STORAGE_CORRUPT";
}

// Where RESTORE writes a value, and what it learns of it.
import type { ByteString } from "../../../../base/index";
import type { Session } from "../../../../kv/index";
import type { ValueHeader } from "../../../../storage/index";

export interface RestoreTarget {
  readonly session: Session;
  /** Begins the keys of all rows of the new incarnation. */
  readonly prefix: ByteString;
  /** The most memory for parts of a value that have to be sorted. */
  readonly maxResultBytes: number;
  /** The error for a field or member of this length; undefined if it may be stored. */
  readonly nameRefusal: (bytes: number) => string | undefined;
  /** The error for a field that expires; undefined if it may be stored. */
  readonly timeRefusal: () => string | undefined;
}

/** The parts of a header that depend on the value. */
export type RestoredValue = Pick<ValueHeader, "type" | "encoding" | "length" | "rest"> & {
  /** When the last field of a hash expires, if all do. */
  readonly expiryMs?: number;
};

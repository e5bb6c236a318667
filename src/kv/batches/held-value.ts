// A value that several commands in a row change in memory. Its rows join the open batch only when they are needed.
//
// Example: 800 ZADDs of one turn add members to the same large sorted set. Each changes a leaf of its tree, the counts
// above that leaf, and the length in the header. If each command wrote these rows, the batch would have 800 versions of
// the header and many of each node, and every one of them would be indexed for the next command. So the first ZADD leaves the
// changed set to the batch, and the next one goes on with it:
//
//   ZADD board 1 a    reads the header, changes the set, and leaves it to the batch: it is held
//   ZADD board 2 b    changes the held set
//   GET x             sees only committed data, and does not disturb the held set
//   ZSCORE board a    on the same connection, so it needs the latest data: the rows are written first
//
// A batch holds at most one value. These rules keep its data right:
//
// - Every other evaluation in the latest view begins by writing the rows of the held value, which ends the holding.
// - Sealing writes the rows, too, but the next batch goes on holding the value. So its rows need not be read and decoded again.
// - Only some commands may change a held value (`mayChangeHeld` in the command table). They read all rows that they need
//   before they change anything, because such an evaluation cannot be taken back afterwards.
// - The commands' replies wait for the batch, as for any other effect.
import type { ByteString } from "../../base/index";
import type { ValueHeader } from "../../storage/index";

/** The changes that an evaluation may leave to the open batch: a held value, or the headers that it changes (held-headers.ts). */
export type Holding = "nothing" | "value" | "headers";

/** Receives the rows of a held value. A batch and a session do. */
export interface RowWriter {
  put(key: ByteString, value: ByteString): void;
  delete(key: ByteString): void;
  putHeader(database: number, userKey: ByteString, header: ValueHeader): void;
}

export interface HeldValue {
  /** The physical id. */
  readonly database: number;
  readonly key: ByteString;
  /** 0: never. */
  readonly expiryMs: number;
  /** Writes all rows that have changed, and the header. The value may be changed further afterwards. */
  writeRows(rows: RowWriter): void;
}

/** The most memory that the changes of a held value take, by estimate. Then its rows are written. */
export const HELD_MAX_BYTES = 512 * 1024;
/** The estimate for one command. It changes a few short rows. */
export const HELD_CHANGE_BYTES = 512;

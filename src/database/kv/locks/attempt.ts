// The holder of locks: one try of a transaction over several groups (transactions/README.md).
import type { ByteString } from "../../../base/primitives/index";
import { Space } from "../../../storage/engine/index";

/** A value of a hybrid logical clock. */
export interface HlcTime {
  readonly ms: number;
  readonly counter: number;
}

/** One try of a transaction. A retry is a new attempt. */
export interface Attempt {
  /** Above the floors that the coordinator knows. Groups refuse an attempt that started at or before their floor. */
  readonly started: HlcTime;
  readonly node: number;
  /** The coordinator's process. No other process of that node has the same number. */
  readonly process: number;
  readonly number: number;
  /** When the first attempt started. Of two transactions, the older one may wait for the younger. */
  readonly age: HlcTime;
}

/** The second byte of the keys of prepared records. */
export const PREPARED_RECORD = 1;
/** The length of a record's key up to its attempt: space, kind and the four parts of the attempt's name. */
export const NAMED_KEY_BYTES = 2 + 4 * 8;

/** Names the attempt to which a prepared record belongs. undefined for the keys of other rows. */
export function attemptOfRecord(key: ByteString): ByteString | undefined {
  const isRecord = key.charCodeAt(0) === Space.transaction && key.charCodeAt(1) === PREPARED_RECORD;
  return isRecord ? key.slice(2, NAMED_KEY_BYTES) : undefined;
}

const END_OF_TIME = { ms: Number.MAX_SAFE_INTEGER, counter: 0 };
/** Holds the locks of a leader's own work. It is younger than every transaction, so they wait for it and are not refused. */
export const YOUNGEST_ATTEMPT: Attempt = {
  started: END_OF_TIME,
  age: END_OF_TIME,
  node: 0,
  process: 0,
  number: 0,
};

// A value in storage, and the kinds of its rows.
import type { ByteString } from "../../../../base/primitives/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import type { NotReady, Session } from "../../../../database/kv/index";

/** A value and its place. */
export interface StoredValue {
  /** The physical id. */
  readonly database: number;
  readonly key: ByteString;
  readonly header: ValueHeader;
}

/** The same for a key that may not exist. */
export interface ValuePlace extends Omit<StoredValue, "header"> {
  readonly header: ValueHeader | null;
}

/** The header after a change within one incarnation: the version and the time to live stay. `old` is null for a new key. */
export function nextHeader(
  session: Session,
  old: ValueHeader | null,
  type: number,
  encoding: number,
  length: number,
  rest: ByteString,
): ValueHeader {
  const { versionMs, versionCounter } = old ?? session.newVersion();
  return {
    type,
    encoding,
    expiryMs: old === null ? 0 : old.expiryMs,
    versionMs,
    versionCounter,
    length,
    rest,
  };
}

/** Rows of a value that have about the same size. */
export interface RowKind {
  /** Follows the prefix of all element rows. */
  readonly prefix: ByteString;
  /** About how many there are. */
  readonly count: number;
  /**
   * The bytes of all these rows, judged by `samples` of them that usually are in memory. Without this, or if it gives undefined, the rows are
   * scanned.
   */
  readonly estimate?: (samples: number) => number | undefined | NotReady;
}

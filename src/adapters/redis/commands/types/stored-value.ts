// A value in storage, and the kinds of its rows.
import type { ByteString } from "../../../../base/index";
import { u32String } from "../../../../storage/index";
import type { ValueHeader } from "../../../../storage/index";
import type { Session } from "../../../../kv/index";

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
  /** Behind the prefix, samples begin here. By default, they begin with the first row. */
  readonly samplesFrom?: ByteString;
}

/**
 * The rows of a counted tree. The lowest numbers belong to the root, and to nodes from the time when the tree was small, so they
 * are bad samples. Nodes that are gone count, too.
 */
export function treeRows(prefix: ByteString, nodeCount: number): RowKind {
  return { prefix, count: nodeCount, samplesFrom: u32String(nodeCount >>> 1) };
}

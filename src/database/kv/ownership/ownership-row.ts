// The ownership row of a group: the keys that it serves, and the move in which it takes part. cluster/control/moves/README.md explains moves.
//
// A group gets this row with its first move. Until then it has what every version of the catalog gives it.
import { BasaltError } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { KeySet } from "../../routing/index";
import type { KeyBorders } from "../../routing/index";
import { MetaField, metaKey } from "../../../storage/engine/index";

export const OWNERSHIP_ROW = metaKey(MetaField.ownedKeys);
const FORMAT = "\x01";

export interface OwnershipRow {
  /** The group serves these keys, whatever the catalog says. */
  readonly owned: KeySet;
  /** Keys of other groups whose rows are still to be deleted here. */
  readonly garbage: KeySet;
  /** The highest move that the group has seen, in either role. */
  readonly lastMove: number;
  /** Its part in that move, until the part is over. */
  readonly move?: Outgoing | Incoming | undefined;
}

export interface Outgoing {
  readonly phase: "sending" | "released" | "aborted";
  readonly keys: KeySet;
  /** Rises whenever the copy begins again. */
  readonly attempt: number;
  readonly target: number;
  /** The keys of the target, in case it has no ownership row yet. */
  readonly targetKeys: KeySet;
  /** Why the move was aborted, unless it was cancelled. */
  readonly failure?: string | undefined;
}

export interface Incoming {
  readonly phase: "receiving";
  readonly keys: KeySet;
  readonly attempt: number;
  /** The number of chunks that the group has taken in this attempt. */
  readonly chunks: number;
}

/** The keys that may have rows in the group, although it does not own them. */
export function hiddenKeysOf(row: OwnershipRow | undefined): KeySet {
  if (row === undefined || (row.move === undefined && row.garbage.isEmpty)) return KeySet.EMPTY;
  return row.garbage.union(row.move?.keys ?? KeySet.EMPTY).without(row.owned);
}

export function encodeOwnership(row: OwnershipRow): ByteString {
  return FORMAT + JSON.stringify(row);
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeOwnership(value: ByteString | null): OwnershipRow | undefined {
  if (value === null) return undefined;
  if (!value.startsWith(FORMAT)) {
    throw new BasaltError(
      "CORRUPT_ROW",
      "The stored keys of a shard cannot be decoded. Restore this node from another copy.",
    );
  }
  return parseWithKeySets(value.slice(FORMAT.length)) as OwnershipRow;
}

/** Parses JSON. Every object that has the borders of a key set becomes one. */
export function parseWithKeySets(json: string): unknown {
  return withKeySets(JSON.parse(json));
}

/** Changes the value in place. A reviver of `JSON.parse` takes several times as long, because it is called for every border. */
function withKeySets(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (isKeyBorders(value)) return KeySet.from(value);
  const fields = value as Record<string, unknown>;
  for (const [name, old] of Object.entries(fields)) {
    const field = withKeySets(old);
    // Storing the same value would make V8 drop the code that reads similar objects (perf-reports/latency.md).
    if (field !== old) fields[name] = field;
  }
  return value;
}

function isKeyBorders(value: object): value is KeyBorders {
  return "slots" in value && "ordered" in value;
}

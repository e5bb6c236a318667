// The size of a replica's Redis keys, by storage's tallies.
import type { ByteString } from "../../../base/primitives/index";
import { EXPIRY_KINDS, MetaField, Space, metaKey } from "../../../storage/engine/index";
import type { Storage, Tally } from "../../../storage/engine/index";
import { Databases } from "../databases";
import type { Evaluator } from "../evaluator";
import { decodeOwnership } from "../ownership/ownership-row";

/** It holds while the index and the map of databases stay the same. */
export interface StoredSize {
  readonly appliedIndex: number;
  readonly databases: readonly number[];
  /** Keys that move must not count twice, or they would push others out. So a group that has given keys away counts as empty until it has deleted them. */
  readonly bytes: number;
  readonly headerBytes: number;
  /** Of the databases that exist. */
  readonly headers: readonly Tally[];
  readonly hasElements: boolean;
  /** When the first key or field expires. */
  readonly dueMs: number;
  readonly isReceiving: boolean;
}

/** Returns `known` if it still holds. */
export function storedSize(
  evaluator: Evaluator,
  storage: Storage,
  known: StoredSize | undefined,
): StoredSize {
  const { appliedIndex, group } = evaluator;
  const databases = evaluator.databases.all();
  if (known?.appliedIndex === appliedIndex && known.databases === databases) return known;
  const stored = (field: number): ByteString | null => {
    const row = storage.get(group, metaKey(field), "anywhere");
    return typeof row === "string" ? row : null;
  };
  const ownership = decodeOwnership(stored(MetaField.ownedKeys));
  const phase = ownership?.move?.phase;
  const hasLeftovers = phase === "released" || ownership?.garbage.isEmpty === false;
  const live = evaluator.leads ? databases : new Databases(stored(MetaField.databases)).all();
  const talliesOf = (space: number): Tally[] =>
    storage.readTallies(group, space).filter(({ id }) => live.includes(id));
  const bytesOf = (tallies: readonly Tally[]): number =>
    hasLeftovers ? 0 : tallies.reduce((sum, { bytes }) => sum + bytes, 0);
  const [headers, elements] = [talliesOf(Space.header), talliesOf(Space.element)];
  return {
    appliedIndex,
    databases,
    headers,
    bytes: bytesOf(headers) + bytesOf(elements),
    headerBytes: bytesOf(headers),
    hasElements: elements.some(({ rows }) => rows > 0),
    dueMs: Math.min(
      ...headers.flatMap(({ firstMs }) => EXPIRY_KINDS.map((kind) => firstMs[kind] || Infinity)),
    ),
    isReceiving: phase === "receiving",
  };
}

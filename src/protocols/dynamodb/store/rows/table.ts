// The definition of a table. It is stored as JSON, so its fields are a format on disk: add optional ones, but change none.
import { pickAttributes } from "../values/attribute-values";
import type { Item, ScalarType } from "../values/attribute-values";

export interface KeyAttribute {
  readonly name: string;
  readonly type: ScalarType;
}

/** Only a global index may have several attributes in one part of its key. */
export interface KeySchema {
  readonly partition: readonly KeyAttribute[];
  readonly sort: readonly KeyAttribute[];
}

/** Stored and shown. It throttles nothing. */
export interface Capacity {
  /** Both are 0 on demand. */
  readonly readUnits: number;
  readonly writeUnits: number;
  readonly increasedMs?: number | undefined;
  readonly decreasedMs?: number | undefined;
  /** On the day of `decreasedMs`. */
  readonly decreases?: number | undefined;
  readonly maxReadUnits?: number | undefined;
  readonly maxWriteUnits?: number | undefined;
  readonly warmReadUnits?: number | undefined;
  readonly warmWriteUnits?: number | undefined;
}

export interface Index {
  readonly name: string;
  readonly id: number;
  /** The entries of both kinds lie in the group of their item. */
  readonly kind: "local" | "global";
  readonly key: KeySchema;
  readonly projection: "ALL" | "KEYS_ONLY" | "INCLUDE";
  /** The further attributes of the projection INCLUDE. */
  readonly included: readonly string[];
  readonly capacity: Capacity;
  /** Writes maintain the index, but older items may lack their entries. It cannot be read yet. */
  readonly isBackfilling: boolean;
}

export interface Stream {
  readonly id: number;
  readonly view: "KEYS_ONLY" | "NEW_IMAGE" | "OLD_IMAGE" | "NEW_AND_OLD_IMAGES";
  /** No two streams of a table have the same. */
  readonly createdMs: number;
  /** An ended stream gets no records, but can be read. */
  readonly endedMs?: number | undefined;
}

export interface Table {
  readonly name: string;
  /** Tables and indexes take their ids from one counter. No id is used twice. */
  readonly id: number;
  /** Rises with every change. No two definitions have the same, even of different tables. */
  readonly revision: number;
  readonly createdMs: number;
  readonly key: KeySchema;
  readonly indexes: readonly Index[];
  readonly billing: "PROVISIONED" | "PAY_PER_REQUEST";
  /** When the table last became PAY_PER_REQUEST. */
  readonly onDemandSinceMs?: number | undefined;
  readonly capacity: Capacity;
  readonly tableClass?: "STANDARD" | "STANDARD_INFREQUENT_ACCESS" | undefined;
  readonly isProtected: boolean;
  readonly tags: readonly (readonly [key: string, value: string])[];
  /** The attribute that has the time at which an item expires. */
  readonly ttlAttribute?: string | undefined;
  /** The oldest comes first. All but the last have ended. */
  readonly streams?: readonly Stream[] | undefined;
  /** While point-in-time recovery is on. */
  readonly recovery?: { readonly sinceMs: number; readonly days: number } | undefined;
  /** If the table was made from a past moment of another one. */
  readonly restore?: { readonly source: string; readonly momentMs: number; readonly isDone: boolean };
}

/** Clients can neither read nor write its items yet. */
export function isRestoring({ restore }: Table): boolean {
  return restore?.isDone === false;
}

/** Names a table in an operation. The id tells it from an earlier or later table of that name. */
export type TableName = Pick<Table, "name" | "id">;

/** In a definition that is not stored yet: `changeTable` replaces it by a fresh id. */
export const NEW_ID = 0;

/** The ids under which the table has rows. Rows under any other id are garbage. */
export function idsOf(table: Table): readonly number[] {
  return [table, ...table.indexes, ...(table.streams ?? [])].map(({ id }) => id);
}

/** Replaces every `NEW_ID`. */
export function withIds(table: Table, freshId: () => number): Table {
  const identified = <Part extends { readonly id: number }>(part: Part): Part =>
    part.id === NEW_ID ? { ...part, id: freshId() } : part;
  return {
    ...identified(table),
    indexes: table.indexes.map(identified),
    streams: table.streams?.map(identified),
  };
}

/** The stream that gets the table's changes. */
export function openStreamOf({ streams }: Table): Stream | undefined {
  const last = streams?.at(-1);
  return last?.endedMs === undefined ? last : undefined;
}

export function attributesOf({ partition, sort }: KeySchema): readonly KeyAttribute[] {
  return [...partition, ...sort];
}

/** The attributes that name an item in the table, or its entry in an index. */
export function keyNamesOf(table: Table, index?: Index): readonly string[] {
  const attributes = [...attributesOf(table.key), ...(index ? attributesOf(index.key) : [])];
  return [...new Set(attributes.map(({ name }) => name))];
}

/** The item as an index shows it. */
export function projectedItem(table: Table, index: Index, item: Item): Item {
  if (index.projection === "ALL") return item;
  return pickAttributes(item, [...keyNamesOf(table, index), ...index.included]);
}

// Reads one shard's index for a query: either the store itself, or a snapshot of it on another thread.

import { searchAddon } from "../../../storage/addon/index";
import type { NativeDatabase, NativeVectorReader } from "../../../storage/addon/index";
import type { ByteString } from "../../../base/primitives/index";
import type { Definition } from "../language/definition";
import { damage } from "../language/words";
import { foundIn } from "./contents";
import type { Found } from "./document";
import { EVERY_DOCUMENT } from "./tokens";

/** Slots from the first up to, but without, the second. */
export type SlotRange = readonly [from: number, to: number];

/** The file of a field's vectors, and how many of its records count. */
export interface VectorState {
  readonly generation: number;
  readonly count: number;
}

export interface StoreState {
  progress: string | undefined;
  documents: number;
  words: number;
  lastId: number;
  pass: number;
  /** Documents whose entries were made, and documents with a value that does not fit its field. */
  indexedTotal: number;
  failuresTotal: number;
  lastFailure?: readonly [key: ByteString, problem: ByteString];
  /** Those of all entries that were ever made. */
  readonly listFields: number[];
  /** By the numbers of their fields. */
  readonly vectors: Record<number, VectorState>;
}

/** Plain data, with handles of the addon. */
export interface Snapshot {
  readonly definition: Definition;
  readonly state: StoreState;
  /** A connection within a read transaction. */
  readonly database: number;
  readonly vectors: readonly (readonly [field: number, handle: number])[];
  /** The connection is the store's own, and its reader must not wait for the disk. */
  readonly isBorrowed?: true;
}

/** The scoring of tokens that only select. */
export const NO_SCORING: Float64Array = Float64Array.of(0, 0, 1, 0, 0);

export class IndexReader {
  /** By the numbers of their fields. */
  readonly vectors = new Map<number, NativeVectorReader>();

  constructor(
    readonly definition: Definition,
    readonly database: NativeDatabase,
    readonly state: StoreState,
  ) {}

  static of({ definition, state, database, vectors }: Snapshot): IndexReader {
    const { Database, Vectors } = searchAddon();
    const reader = new IndexReader(definition, new Database(database), state);
    for (const [field, handle] of vectors) reader.vectors.set(field, new Vectors(handle));
    return reader;
  }

  /** Rising. The postings must be flushed. */
  allIds(): Float64Array {
    const found = this.database.matches([EVERY_DOCUMENT], NO_SCORING, undefined);
    if (found.length !== 2 * this.state.documents) throw damage("the index has lost count of its documents");
    return found.subarray(0, found.length / 2);
  }

  /** A column of the table `docs`. */
  columnOf(name: "slot" | "birth" | "length" | "peak" | "score", ids: Float64Array): Float64Array {
    return complete(this.database.numbers(`SELECT ${name} FROM docs WHERE id = ?`, ids), ids);
  }

  keysOf(ids: Float64Array): readonly ByteString[] {
    return complete(this.database.rows("SELECT key FROM docs WHERE id = ?", ids) as ByteString[], ids);
  }

  /** The values of these fields, by their numbers. In place of a vector, they have its digest. */
  *contentsOf(ids: Float64Array, fields: readonly number[]): Generator<readonly Found[], undefined> {
    // A content may be large, so few are read at once.
    for (let first = 0; first < ids.length; first += 32) {
      const part = ids.subarray(first, first + 32);
      const texts = complete(this.database.rows("SELECT json FROM contents WHERE id = ?", part), part);
      for (const [at, json] of texts.entries())
        yield foundIn(this.database, part[at]!, json as ByteString, fields);
    }
    return undefined;
  }

  close(): void {
    for (const vectors of this.vectors.values()) vectors.close();
    this.database.close();
  }
}

function complete<Values extends { readonly length: number }>(values: Values, ids: Float64Array): Values {
  if (values.length !== ids.length) throw damage("an entry of the index names no document");
  return values;
}

// Reads one shard's index for a query: either the store itself, or a snapshot of it on another thread.

import { searchAddon } from "../../addon/index";
import type { NativeDatabase, NativeVectors } from "../../addon/index";
import type { ByteString } from "../../base/index";
import type { Definition } from "../language/definition";
import type { Found } from "./document";
import { DocumentLengths } from "./document-lengths";
import { SnapshotVectors } from "./vector-field";

/** Slots from the first up to, but without, the second. */
export type SlotRange = readonly [from: number, to: number];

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
}

/** Plain data, with handles of the addon. */
export interface Snapshot {
  readonly definition: Definition;
  readonly state: StoreState;
  /** A connection within a read transaction. */
  readonly database: number;
  readonly vectors: readonly (readonly [field: number, handle: number])[];
}

/** A snapshot has no `nearest`. */
export type VectorReader = Pick<NativeVectors, "distances" | "close"> &
  Partial<Pick<NativeVectors, "nearest">>;

/** The lengths of less than one document in so many are looked up one by one. */
const FEW = 50;

export class IndexReader {
  /** By the numbers of their fields. */
  readonly vectors = new Map<number, VectorReader>();
  /** Read when a query first needs many. */
  protected lengths: DocumentLengths | undefined;

  constructor(
    readonly definition: Definition,
    readonly database: NativeDatabase,
    readonly state: StoreState,
  ) {}

  static of({ definition, state, database, vectors }: Snapshot): IndexReader {
    const reader = new IndexReader(definition, new (searchAddon().Database)(database), state);
    for (const [field, handle] of vectors)
      reader.vectors.set(field, new SnapshotVectors(definition.fields[field]!, reader.database, handle));
    return reader;
  }

  /** Of all documents, rising. */
  get ids(): Float64Array {
    return this.allLengths().ids;
  }

  /** The ids are rising. */
  lengthsOf(ids: Float64Array): Float64Array {
    if (this.lengths === undefined && FEW * ids.length < this.state.documents)
      return this.database.numbers("SELECT length FROM docs WHERE id = ?", ids);
    return this.allLengths().of(ids);
  }

  get fileBytes(): number {
    return this.database.numbers(
      "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size",
      [],
    )[0]!;
  }

  keysOf(ids: Float64Array): readonly ByteString[] {
    return this.database.rows("SELECT key FROM docs WHERE id = ?", ids) as ByteString[];
  }

  /** In place of a vector, they have its digest. */
  contentsOf(ids: Float64Array): (readonly Found[])[] {
    return this.database
      .rows("SELECT json FROM contents WHERE id = ?", ids)
      .map((json) => JSON.parse(json as string) as Found[]);
  }

  /** Rising. */
  idsInSlots(ranges: readonly SlotRange[]): Float64Array {
    const isIn = new Uint8Array(2 ** 14);
    for (const [from, to] of ranges) isIn.fill(1, from, to);
    const pairs = this.database.numbers("SELECT id, slot FROM docs ORDER BY id", []);
    return pairs.filter((_, at) => at % 2 === 0 && isIn[pairs[at + 1]!] === 1);
  }

  close(): void {
    for (const vectors of this.vectors.values()) vectors.close();
    this.database.close();
  }

  private allLengths(): DocumentLengths {
    return (this.lengths ??= new DocumentLengths(
      this.database.numbers("SELECT id, length FROM docs ORDER BY id", []),
    ));
  }
}

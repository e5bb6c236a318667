// The vectors of one field. The table `vectors` has the truth. A graph is saved from time to time, and catches up with the table when it is loaded.
// A document gets a new id when one of its vectors changes, so it is enough to compare ids.

import { createHash } from "node:crypto";
import { closeSync, openSync, readSync, rmSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { searchAddon } from "../../addon/index";
import type { NativeDatabase, NativeVectors } from "../../addon/index";
import { bytesOf } from "../../base/index";
import type { ByteString } from "../../base/index";
import { namesIn, publishFile } from "../../config/index";
import type { Field } from "../language/definition";
import { positionOf, without } from "./matches";

const MAX_THREADS = 4;
const LOADED_AT_ONCE = 1000;
/** A save writes the whole graph, so it waits for this many changes, and for a quarter of its size. */
const CHANGES_FOR_A_SAVE = 20_000;

export class VectorField {
  readonly vectors: NativeVectors;
  /** Vectors that were added to the graph, or removed from it, since it was saved or loaded. */
  unsaved = 0;
  private readonly filePrefix: string;

  /** Without a directory, nothing is saved, and one thread builds the graph, so that the result is always the same. */
  constructor(
    private readonly field: Field,
    private readonly database: NativeDatabase,
    private readonly directory: string | undefined,
    lastId: number,
  ) {
    this.filePrefix = `graph-${field.number}-`;
    this.vectors = newVectors(
      field,
      field.vector!.algorithm,
      directory === undefined ? 1 : Math.min(MAX_THREADS, availableParallelism()),
    );
    const whole = this.files().find((path) => path.endsWith(digestOfFile(path)));
    if (whole !== undefined) this.vectors.load(whole);
    const ids = this.vectors.ids().sort();
    // The table has been damaged, and will give these ids to other vectors.
    if (ids.length > 0 && ids.at(-1)! > lastId) rmSync(whole!);
    this.catchUp(ids);
  }

  /** Call this and `remove` within a transaction. */
  add(added: readonly (readonly [id: number, vector: Float32Array])[]): void {
    const rows = added.flatMap(([id, vector]) => [
      id,
      this.field.number,
      Buffer.from(vector.buffer).toString("latin1"),
    ]);
    this.database.rows("INSERT INTO vectors VALUES (?1 * 1024 + ?2, ?3)", rows);
    this.addToMemory(
      Float64Array.from(added, ([id]) => id),
      joined(added.map(([, vector]) => new Uint8Array(vector.buffer))),
    );
  }

  remove(ids: Float64Array): void {
    this.database.rows(`DELETE FROM vectors WHERE place = ? * 1024 + ${this.field.number}`, ids);
    this.removeFromMemory(ids);
  }

  /** `documents` is the size of the index. */
  isWorthSaving(documents: number): boolean {
    return this.unsaved >= Math.max(CHANGES_FOR_A_SAVE, documents / 4);
  }

  /** The table must be synced. The file's name ends with its digest, because USearch does not check what it loads. */
  save(): void {
    const { directory, field } = this;
    if (directory === undefined || field.vector!.algorithm !== "HNSW" || this.unsaved === 0) return;
    const partial = join(directory, `${this.filePrefix}partial`);
    this.vectors.save(partial);
    const path = join(directory, this.filePrefix + digestOfFile(partial));
    publishFile(partial, path);
    for (const old of this.files()) if (old !== path) rmSync(old);
    this.unsaved = 0;
  }

  private files(): readonly string[] {
    const { directory } = this;
    if (directory === undefined) return [];
    return namesIn(directory).flatMap((name) =>
      name.startsWith(this.filePrefix) ? join(directory, name) : [],
    );
  }

  private catchUp(ids: Float64Array): void {
    const { database, field } = this;
    const stored = database.numbers(
      "SELECT place / 1024 FROM vectors WHERE place % 1024 = ? ORDER BY place",
      [field.number],
    );
    this.removeFromMemory(without(ids, stored));
    const missing = without(stored, ids);
    for (let at = 0; at < missing.length; at += LOADED_AT_ONCE) {
      const part = missing.subarray(at, at + LOADED_AT_ONCE);
      this.addToMemory(...storedVectors(database, field, part));
    }
  }

  private addToMemory(ids: Float64Array, vectors: Float32Array): void {
    this.vectors.add(ids, vectors);
    this.unsaved += ids.length;
  }

  private removeFromMemory(ids: Float64Array): void {
    this.vectors.remove(ids);
    this.unsaved += ids.length;
  }
}

/**
 * The vectors of a snapshot. It shares the memory of the store, which goes on changing. An id never gets another vector, so only those that
 * were removed since must be read from the snapshot's table. The graph cannot be used, because it has lost those vectors.
 */
export class SnapshotVectors {
  private readonly current: NativeVectors;

  constructor(
    private readonly field: Field,
    private readonly database: NativeDatabase,
    handle: number,
  ) {
    this.current = new (searchAddon().Vectors)(handle);
  }

  distances(query: Float32Array, ids: Float64Array): Float64Array {
    const pairs = this.current.distances(query, ids);
    if (pairs.length === 2 * ids.length) return pairs;
    const found = pairs.filter((_, at) => at % 2 === 0);
    const [removed, vectors] = storedVectors(
      this.database,
      this.field,
      ids.filter((id) => positionOf(found, id) < 0),
    );
    const table = newVectors(this.field, "FLAT", 1);
    try {
      table.add(removed, vectors);
      return Float64Array.from([...pairs, ...table.distances(query, removed)]);
    } finally {
      table.close();
    }
  }

  close(): void {
    this.current.close();
  }
}

function newVectors({ vector }: Field, algorithm: "FLAT" | "HNSW", threads: number): NativeVectors {
  const { dimensions, metric, links, buildBreadth } = vector!;
  return new (searchAddon().Vectors)({
    dimensions,
    isEuclidean: metric === "L2",
    links: algorithm === "HNSW" ? links : 0,
    breadth: buildBreadth,
    threads,
  });
}

/** Leaves out the ids without a vector. */
function storedVectors(
  database: NativeDatabase,
  { number }: Field,
  ids: Float64Array,
): [ids: Float64Array, vectors: Float32Array] {
  const pairs = database.rows(
    `SELECT place / 1024, bytes FROM vectors WHERE place = ? * 1024 + ${number}`,
    ids,
  );
  const rows = pairs.filter((_, at) => at % 2 === 1) as ByteString[];
  return [Float64Array.from(rows, (_, at) => pairs[2 * at] as number), joined(rows.map(bytesOf))];
}

function joined(vectors: readonly Uint8Array[]): Float32Array {
  return new Float32Array(new Uint8Array(Buffer.concat(vectors)).buffer);
}

function digestOfFile(path: string): string {
  const [hash, part, descriptor] = [createHash("sha1"), Buffer.alloc(1024 * 1024), openSync(path, "r")];
  try {
    for (let bytes = readSync(descriptor, part); bytes > 0; bytes = readSync(descriptor, part))
      hash.update(part.subarray(0, bytes));
  } finally {
    closeSync(descriptor);
  }
  return hash.digest("hex");
}

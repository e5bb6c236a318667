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
import { without } from "./matches";

const MAX_THREADS = 4;
const LOADED_AT_ONCE = 1000;
/** A save writes the whole graph, so it waits for this many changes, and for a quarter of its size. */
const CHANGES_FOR_A_SAVE = 20_000;

export class VectorField {
  readonly vectors: NativeVectors;
  /** Vectors that were added to the graph, or removed from it, since it was saved or loaded. */
  unsaved = 0;
  private sortedIds: Float64Array | undefined;
  private readonly filePrefix: string;

  /** Without a directory, nothing is saved, and one thread builds the graph, so that the result is always the same. */
  constructor(
    private readonly field: Field,
    private readonly database: NativeDatabase,
    private readonly directory: string | undefined,
  ) {
    const { algorithm, dimensions, metric, links, buildBreadth } = field.vector!;
    this.filePrefix = `graph-${field.number}-`;
    this.vectors = new (searchAddon().Vectors)({
      dimensions,
      isEuclidean: metric === "L2",
      links: algorithm === "HNSW" ? links : 0,
      breadth: buildBreadth,
      threads: directory === undefined ? 1 : Math.min(MAX_THREADS, availableParallelism()),
    });
    const whole = this.files().find((path) => path.endsWith(digestOfFile(path)));
    if (whole !== undefined) this.vectors.load(whole);
    this.catchUp();
  }

  get ids(): Float64Array {
    return (this.sortedIds ??= this.vectors.ids().sort());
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
      added.map(([, vector]) => new Uint8Array(vector.buffer)),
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

  /** The file's name ends with its digest, because USearch does not check what it loads. */
  save(): void {
    const { directory, field } = this;
    if (directory === undefined || field.vector!.algorithm !== "HNSW" || this.unsaved === 0) return;
    // If a loss of power took ids from the table that the graph has, they would be given to other vectors.
    this.database.run("PRAGMA wal_checkpoint(FULL)");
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

  private catchUp(): void {
    const { database, field, ids } = this;
    const stored = database.numbers(
      "SELECT place / 1024 FROM vectors WHERE place % 1024 = ? ORDER BY place",
      [field.number],
    );
    this.removeFromMemory(without(ids, stored));
    const missing = without(stored, ids);
    for (let at = 0; at < missing.length; at += LOADED_AT_ONCE) {
      const part = missing.subarray(at, at + LOADED_AT_ONCE);
      const rows = database.rows(`SELECT bytes FROM vectors WHERE place = ? * 1024 + ${field.number}`, part);
      this.addToMemory(part, (rows as ByteString[]).map(bytesOf));
    }
  }

  private addToMemory(ids: Float64Array, vectors: readonly Uint8Array[]): void {
    this.vectors.add(ids, new Float32Array(new Uint8Array(Buffer.concat(vectors)).buffer));
    this.changed(ids);
  }

  private removeFromMemory(ids: Float64Array): void {
    this.vectors.remove(ids);
    this.changed(ids);
  }

  private changed({ length }: Float64Array): void {
    this.unsaved += length;
    if (length > 0) this.sortedIds = undefined;
  }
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

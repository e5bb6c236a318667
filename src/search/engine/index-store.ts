// One shard's part of an index: an SQLite file, and the vectors in memory. A transaction has whole updates, and their progress. So
// after a crash, the file says from where it has to catch up.

import { mkdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { searchAddon } from "../../addon/index";
import type { NativeDatabase } from "../../addon/index";
import { BasaltError, errorText } from "../../base/index";
import type { ByteString } from "../../base/index";
import type { Definition } from "../language/definition";
import { Changes, storedDocuments } from "./changes";
import type { StoredDocument } from "./changes";
import { membership } from "./document";
import type { Document, Found } from "./document";
import { EntryMaker, digestOf } from "./entries";
import { IndexReader } from "./index-reader";
import type { SlotRange, Snapshot } from "./index-reader";
import { VectorField } from "./vector-field";

/** Raise it when tables or tokens change. A file of another format is deleted, and built again. */
const INDEX_FORMAT = 2;
const FILE = "index.sqlite";
const MAX_LOG_BYTES = 1024 ** 3;
const CACHE_KIB = 32 * 1024;
/** A commit writes every changed page. So under load, many updates share one. */
const COMMIT_MS = 5000;
const REMOVED_AT_ONCE = 1000;

const SCHEMA = `BEGIN;
  CREATE TABLE state (json TEXT);
  CREATE TABLE docs (id INTEGER PRIMARY KEY, key TEXT UNIQUE, slot INTEGER, birth REAL, due INTEGER, pass INTEGER, length INTEGER, peak INTEGER, score REAL);
  CREATE INDEX expiring ON docs (due) WHERE due > 0;
  CREATE TABLE contents (id INTEGER PRIMARY KEY, json TEXT, tokens TEXT);
  CREATE TABLE numbers (field INTEGER, value REAL, id INTEGER, other REAL, PRIMARY KEY (field, value, id, other)) WITHOUT ROWID;
  CREATE TABLE vectors (place INTEGER PRIMARY KEY, bytes TEXT);
  CREATE VIRTUAL TABLE tokens USING fts5 (text, tokenize = given, content = '', columnsize = 0);
  CREATE VIRTUAL TABLE vocabulary USING fts5vocab (tokens, row);
  PRAGMA user_version = ${INDEX_FORMAT};
  COMMIT`;

export interface Update {
  /** A pass over all keys begins. It ends by removing the documents that it has not met. */
  readonly pass?: "begins" | "ends" | undefined;
  /** Their documents are removed first. */
  readonly emptiedSlots?: readonly SlotRange[];
  /** Each key at most once. */
  readonly documents: readonly Document[];
  /** Any JSON of the caller, which the next `open` returns. */
  readonly progress: string;
}

export class IndexStore extends IndexReader {
  private readonly vectorFields = new Map<number, VectorField>();
  private readonly maker: EntryMaker;
  private readonly isMember: (document: Document) => boolean;
  /** When the open transaction began to write. Queries share a transaction, too, because beginning one costs more than a lookup. */
  private beganMs: number | undefined;

  /** Without a directory, everything is in memory. */
  constructor(
    definition: Definition,
    private readonly directory: string | undefined,
  ) {
    const figures = { documents: 0, words: 0, lastId: 0, pass: 0, indexedTotal: 0, failuresTotal: 0 };
    super(definition, openDatabase(directory), { progress: undefined, ...figures });
    this.maker = new EntryMaker(definition);
    this.isMember = membership(definition, (key, problem) => this.noteFailure(key, problem));
    try {
      this.database.run("BEGIN");
      const [stored = "{}"] = this.database.rows("SELECT json FROM state", []);
      Object.assign(this.state, JSON.parse(stored as string));
      for (const field of definition.fields.filter(({ type }) => type === "VECTOR")) {
        const own = new VectorField(field, this.database, directory, this.state.lastId);
        this.vectorFields.set(field.number, own);
        this.vectors.set(field.number, own.vectors);
      }
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** When the next document changes by expiry. 0: never. */
  get dueMs(): number {
    return this.database.numbers("SELECT due FROM docs WHERE due > 0 ORDER BY due LIMIT 1", [])[0] ?? 0;
  }

  dueKeys(nowMs: number, most: number): readonly ByteString[] {
    return this.database.rows("SELECT key FROM docs WHERE due > 0 AND due <= ? LIMIT ?", [
      nowMs,
      most,
    ]) as ByteString[];
  }

  /** If this throws, the object must be closed. */
  update({ pass, emptiedSlots = [], documents, progress }: Update): void {
    const { database, state } = this;
    if (this.beganMs === undefined) database.run("COMMIT; BEGIN");
    const beganMs = (this.beganMs ??= performance.now());
    if (pass === "begins") state.pass++;
    if (emptiedSlots.length > 0) this.remove(this.idsInSlots(emptiedSlots));
    this.put(documents);
    if (pass === "ends")
      this.remove(database.numbers("SELECT id FROM docs WHERE pass < ? ORDER BY id", [state.pass]));
    state.progress = progress;
    database.rows("REPLACE INTO state (rowid, json) VALUES (1, ?)", [JSON.stringify(state)]);
    if ([...this.vectorFields.values()].some((field) => field.isWorthSaving(state.documents))) this.save();
    else if (performance.now() - beganMs >= COMMIT_MS) this.commit();
  }

  /** Call this before a query, because its timeout could roll a transaction back. Closes the object if it fails. */
  commit(): void {
    try {
      if (this.beganMs !== undefined) this.database.run("COMMIT; BEGIN");
      this.beganMs = undefined;
    } catch (error) {
      this.close();
      throw new BasaltError("SEARCH_DAMAGED", errorText(error));
    }
  }

  /**
   * Call this after `commit`. The caller must close the connection when the snapshot has been read. undefined if the log of SQLite has
   * grown too long: it begins anew only when no snapshot is open.
   */
  snapshot(): readonly [Snapshot, NativeDatabase] | undefined {
    const { definition, directory, state } = this;
    const path = directory && join(directory, FILE);
    if (path === undefined || statSync(`${path}-wal`).size > MAX_LOG_BYTES) return undefined;
    const connection = new (searchAddon().Database)(path);
    connection.run(`PRAGMA cache_size = -${CACHE_KIB}; BEGIN; SELECT 1 FROM state`);
    const vectors = [...this.vectorFields].map(([field, own]) => [field, own.vectors.handle()] as const);
    return [{ definition, state, database: connection.handle(), vectors }, connection];
  }

  save(): void {
    this.commit();
    if (this.vectorFields.size === 0) return;
    // If a loss of power took ids from the table that a graph has, they would be given to other vectors. So this write is synced.
    this.database.run(
      `COMMIT; PRAGMA synchronous = FULL; PRAGMA user_version = ${INDEX_FORMAT}; PRAGMA synchronous = NORMAL; BEGIN`,
    );
    for (const field of this.vectorFields.values()) field.save();
  }

  private put(documents: readonly Document[]): void {
    const { database, maker, state } = this;
    const known = new Map(
      storedDocuments(database, "key", documents.map(({ key }) => key).sort()).map((old) => [old.key, old]),
    );
    const changes = new Changes(maker, state);
    for (const document of documents) {
      const old = known.get(document.key);
      const kept = this.isMember(document) ? this.withoutVectors(document.found!) : undefined;
      const content = JSON.stringify(kept);
      if (old !== undefined && content === old.content) {
        changes.keep(old, document);
        continue;
      }
      const entries = document.problem ?? (kept && maker.entriesOf(document.found!));
      if (typeof entries === "object" && old !== undefined && this.haveSameVectors(old, kept!)) {
        changes.replace(old, document, content, entries);
        continue;
      }
      if (old !== undefined) changes.remove(old);
      if (typeof entries === "object") changes.add(document, content, entries);
      else if (entries !== undefined) this.noteFailure(document.key, entries);
    }
    this.write(changes);
  }

  private noteFailure(key: ByteString, problem: string): void {
    this.state.failuresTotal++;
    this.state.lastFailure = [key, problem];
  }

  private withoutVectors(found: readonly Found[]): readonly Found[] {
    return this.vectorFields.size === 0
      ? found
      : found.map((each, at) => (this.vectorFields.has(at) ? each.map(digestOf) : each));
  }

  private haveSameVectors({ content }: StoredDocument, found: readonly Found[]): boolean {
    if (this.vectorFields.size === 0) return true;
    const old = JSON.parse(content) as Found[];
    return [...this.vectorFields.keys()].every((at) => old[at]!.join() === found[at]!.join());
  }

  private remove(ids: Float64Array): void {
    for (let at = 0; at < ids.length; at += REMOVED_AT_ONCE) {
      const changes = new Changes(this.maker, this.state);
      for (const old of storedDocuments(this.database, "id", ids.subarray(at, at + REMOVED_AT_ONCE)))
        changes.remove(old);
      this.write(changes);
    }
  }

  private write(changes: Changes): void {
    const { added } = changes;
    const removed = Float64Array.from(changes.removed).sort();
    changes.write(this.database);
    for (const [number, field] of this.vectorFields) {
      field.remove(removed);
      field.add(
        added.flatMap(([id, { vectors }]) =>
          vectors[number] === undefined ? [] : [[id, vectors[number]] as const],
        ),
      );
    }
    this.lengths?.remove(removed);
    for (const [id, length] of changes.lengths) this.lengths?.set(id, length);
  }
}

function openDatabase(directory: string | undefined): NativeDatabase {
  if (directory !== undefined) mkdirSync(directory, { recursive: true });
  const database = new (searchAddon().Database)(directory === undefined ? ":memory:" : join(directory, FILE));
  try {
    // The file may lose its last transactions with the power, but it stays whole. A new file has nothing to lose, and its syncs
    // would delay the first query.
    database.run(
      `PRAGMA synchronous = OFF; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;
       PRAGMA wal_autocheckpoint = 8000; PRAGMA journal_size_limit = 67108864; PRAGMA cache_size = -${CACHE_KIB}`,
    );
    const [format] = database.numbers("PRAGMA user_version", []);
    if (format === 0) database.run(SCHEMA);
    if (format === 0 || format === INDEX_FORMAT) return database;
  } catch (error) {
    database.close();
    throw error;
  }
  database.close();
  rmSync(directory!, { recursive: true });
  return openDatabase(directory);
}

// One shard's part of an index: an SQLite file, and the vectors in memory. A transaction has whole updates, and their progress. So
// after a crash, the file says from where it has to catch up.

import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { searchAddon } from "../../addon/index";
import type { NativeDatabase, SqlValue } from "../../addon/index";
import { BasaltError, errorText, slotOfString } from "../../base/index";
import type { ByteString } from "../../base/index";
import type { Definition } from "../language/definition";
import { membership } from "./document";
import type { Document, Found } from "./document";
import { EntryMaker, digestOf } from "./entries";
import type { Entries } from "./entries";
import { VectorField } from "./vector-field";

/** Raise it when tables or tokens change. A file of another format is deleted, and built again. */
export const INDEX_FORMAT = 1;
const CACHE_KIB = 32 * 1024;
/** A commit writes every changed page. So under load, many updates share one. */
const COMMIT_MS = 2000;

const SCHEMA = `BEGIN;
  CREATE TABLE state (json TEXT);
  CREATE TABLE docs (id INTEGER PRIMARY KEY, key TEXT UNIQUE, slot INTEGER, due INTEGER, pass INTEGER, length INTEGER, peak INTEGER, score REAL);
  CREATE INDEX expiring ON docs (due) WHERE due > 0;
  CREATE TABLE contents (id INTEGER PRIMARY KEY, json TEXT);
  CREATE TABLE numbers (field INTEGER, value REAL, id INTEGER, other REAL, PRIMARY KEY (field, value, id, other)) WITHOUT ROWID;
  CREATE TABLE vectors (place INTEGER PRIMARY KEY, bytes TEXT);
  CREATE VIRTUAL TABLE tokens USING fts5 (text, tokenize = given, columnsize = 0);
  CREATE VIRTUAL TABLE occurrences USING fts5vocab (tokens, instance);
  CREATE VIRTUAL TABLE vocabulary USING fts5vocab (tokens, row);
  PRAGMA user_version = ${INDEX_FORMAT};
  COMMIT`;

/** Slots from the first up to, but without, the second. */
export type SlotRange = readonly [from: number, to: number];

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

interface Added {
  readonly id: number;
  readonly document: Document;
  readonly content: ByteString;
  readonly entries: Entries;
  readonly keepsVectors: boolean;
}

export class IndexStore {
  readonly database: NativeDatabase;
  readonly state: StoreState;
  readonly vectorFields = new Map<number, VectorField>();
  private readonly maker: EntryMaker;
  private readonly isMember: (document: Document) => boolean;
  /** When the open transaction began. */
  private beganMs: number | undefined;
  private allIds: Float64Array | undefined;

  /** Without a directory, everything is in memory. */
  constructor(
    readonly definition: Definition,
    directory: string | undefined,
  ) {
    this.database = openDatabase(directory);
    this.maker = new EntryMaker(definition);
    this.isMember = membership(definition);
    try {
      const [stored] = this.database.rows("SELECT json FROM state", []);
      const first = {
        progress: undefined,
        documents: 0,
        words: 0,
        lastId: 0,
        pass: 0,
        indexedTotal: 0,
        failuresTotal: 0,
      };
      this.state = stored === undefined ? first : (JSON.parse(stored as string) as StoreState);
      for (const field of definition.fields)
        if (field.type === "VECTOR")
          this.vectorFields.set(field.number, new VectorField(field, this.database, directory));
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** Of all documents, rising. */
  get ids(): Float64Array {
    return (this.allIds ??= this.database.numbers("SELECT id FROM contents ORDER BY id", []));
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

  keysOf(ids: Float64Array): readonly ByteString[] {
    return this.database.rows("SELECT key FROM docs WHERE id = ?", ids) as ByteString[];
  }

  /** In place of a vector, they have its digest. */
  contentsOf(ids: Float64Array): (readonly Found[])[] {
    return this.database
      .rows("SELECT json FROM contents WHERE id = ?", ids)
      .map((json) => JSON.parse(json as string) as Found[]);
  }

  /** If this throws, the object must be closed. */
  update({ pass, emptiedSlots = [], documents, progress }: Update): void {
    const { database, state } = this;
    if (this.beganMs === undefined) database.run("BEGIN");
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
      if (this.beganMs !== undefined) this.database.run("COMMIT");
      this.beganMs = undefined;
    } catch (error) {
      this.close();
      throw new BasaltError("SEARCH_DAMAGED", errorText(error));
    }
  }

  /** Rising. */
  idsInSlots(ranges: readonly SlotRange[]): Float64Array {
    const isIn = new Uint8Array(2 ** 14);
    for (const [from, to] of ranges) isIn.fill(1, from, to);
    const pairs = this.database.numbers("SELECT id, slot FROM docs ORDER BY id", []);
    return pairs.filter((_, at) => at % 2 === 0 && isIn[pairs[at + 1]!] === 1);
  }

  save(): void {
    this.commit();
    for (const field of this.vectorFields.values()) field.save();
  }

  close(): void {
    for (const field of this.vectorFields.values()) field.vectors.close();
    this.database.close();
  }

  private put(documents: readonly Document[]): void {
    const { database, state } = this;
    const known = database.rows(
      "SELECT key, id, json FROM docs JOIN contents USING (id) WHERE key = ?",
      documents.map(({ key }) => key),
    );
    const [added, removed, unchanged]: [Added[], number[], number[]] = [[], [], []];
    let at = 0;
    for (const document of documents) {
      const [oldId, old] =
        known[at] === document.key ? (known.slice(at + 1, (at += 3)) as [number, ByteString]) : [];
      const kept = this.isMember(document) ? this.withoutVectors(document.found!) : undefined;
      const content = JSON.stringify(kept);
      if (old !== undefined && content === old) {
        unchanged.push(document.dueMs, state.pass, oldId!);
        continue;
      }
      if (oldId !== undefined) removed.push(oldId);
      const entries = document.problem ?? (kept && this.maker.entriesOf(document.found!));
      if (typeof entries === "string") {
        state.failuresTotal++;
        state.lastFailure = [document.key, entries];
      } else if (entries !== undefined) {
        const keepsVectors = old !== undefined && this.haveSameVectors(old, kept!);
        added.push({ id: keepsVectors ? oldId! : ++state.lastId, document, content, entries, keepsVectors });
      }
    }
    database.rows("UPDATE docs SET due = ?, pass = ? WHERE id = ?", unchanged);
    // FTS5 writes a segment whenever an id is lower than the one before.
    this.remove(Float64Array.from(removed).sort(), new Set(added.map(({ id }) => id)));
    this.add(added.sort((one, other) => one.id - other.id));
  }

  private withoutVectors(found: readonly Found[]): readonly Found[] {
    return this.vectorFields.size === 0
      ? found
      : found.map((each, at) => (this.vectorFields.has(at) ? each.map(digestOf) : each));
  }

  private haveSameVectors(oldContent: ByteString, found: readonly Found[]): boolean {
    const old = this.vectorFields.size === 0 ? [] : (JSON.parse(oldContent) as Found[]);
    return [...this.vectorFields.keys()].every((at) => old[at]!.join() === found[at]!.join());
  }

  private add(added: readonly Added[]): void {
    const { database, state } = this;
    const [docs, contents, tokens, numbers]: [SqlValue[], SqlValue[], SqlValue[], number[]] = [
      [],
      [],
      [],
      [],
    ];
    for (const { id, document, content, entries } of added) {
      const { key, dueMs } = document;
      docs.push(id, key, slotOfString(key), dueMs, state.pass, entries.length, entries.peak, entries.score);
      contents.push(id, content);
      if (entries.tokens !== "") tokens.push(id, entries.tokens);
      for (const [field, value, other] of entries.numbers) numbers.push(field, value, id, other);
      state.words += entries.length;
    }
    database.rows("INSERT INTO docs VALUES (?, ?, ?, ?, ?, ?, ?, ?)", docs);
    database.rows("INSERT INTO contents VALUES (?, ?)", contents);
    database.rows("INSERT OR IGNORE INTO numbers VALUES (?, ?, ?, ?)", Float64Array.from(numbers));
    database.rows("INSERT INTO tokens (rowid, text) VALUES (?, ?)", tokens);
    for (const [number, field] of this.vectorFields) {
      const own = added.filter(({ entries, keepsVectors }) => !keepsVectors && entries.vectors.has(number));
      field.add(own.map(({ id, entries }) => [id, entries.vectors.get(number)!]));
    }
    state.documents += added.length;
    state.indexedTotal += added.length;
    if (added.length > 0) this.allIds = undefined;
  }

  /** The documents in `returning` keep their vectors. */
  private remove(all: Float64Array, returning?: ReadonlySet<number>): void {
    const { database, state } = this;
    for (let at = 0; at < all.length; at += 1000) {
      const ids = all.subarray(at, at + 1000);
      const numbers = this.contentsOf(ids).flatMap((found, each) =>
        this.maker.numbersOf(found).flatMap(([field, value, other]) => [field, value, ids[each]!, other]),
      );
      for (const length of database.numbers("SELECT length FROM docs WHERE id = ?", ids))
        state.words -= length;
      database.rows(
        "DELETE FROM numbers WHERE (field, value, id, other) = (?, ?, ?, ?)",
        Float64Array.from(numbers),
      );
      for (const table of ["docs", "contents", "tokens"])
        database.rows(`DELETE FROM ${table} WHERE rowid = ?`, [...ids]);
      for (const field of this.vectorFields.values())
        field.remove(ids.filter((id) => returning?.has(id) !== true));
      state.documents -= ids.length;
      this.allIds = undefined;
    }
  }
}

function openDatabase(directory: string | undefined): NativeDatabase {
  if (directory !== undefined) mkdirSync(directory, { recursive: true });
  const database = new (searchAddon().Database)(
    directory === undefined ? ":memory:" : join(directory, "index.sqlite"),
  );
  try {
    // The file may lose its last transactions with the power, but it stays whole.
    database.run(
      `PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;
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

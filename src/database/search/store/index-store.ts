// One shard's part of an index: an SQLite file, and the files of its vectors. A transaction has whole updates, and their progress. So
// after a crash, the file says from where it has to catch up.

import { assert } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { Definition } from "../language/definition";
import { Changes, storedDocuments } from "./changes";
import type { Tables } from "./changes";
import { Content, areSameIn } from "./contents";
import { membership } from "./document";
import type { Document, Found } from "./document";
import { entriesOf } from "./entries";
import { IndexFile } from "./index-file";
import { IndexReader } from "./index-reader";
import type { SlotRange, Snapshot, StoreState } from "./index-reader";
import { Tokens } from "./tokens";
import type { Lexicon } from "./tokens";
import { VectorField } from "./vector-field";

const MIB = 1024 * 1024;
const MAX_LOG_BYTES = 1024 * MIB;
/** A commit writes every changed page. So under load, many updates share one. */
const COMMIT_MS = 5000;
const REMOVED_AT_ONCE = 256;
/** The disk must have room for one more update. */
const UPDATE_DISK_BYTES = 16 * MIB;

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

export interface StoreOptions {
  /** Without it, everything is in memory. */
  readonly directory: string | undefined;
  readonly lexicon: Lexicon;
  /** The most memory for pages, and for postings that are not written yet. */
  readonly cacheBytes: number;
  readonly unflushedBytes: number;
  /** Is called after each part of a long document. */
  readonly dropGarbage?: () => void;
}

export interface StoreSizes {
  readonly memoryBytes: number;
  /** The part of `memoryBytes` that lists vectors and the nodes of graphs. It cannot be given back. */
  readonly vectorMemoryBytes: number;
  readonly diskBytes: number;
  /** The part of `diskBytes` that vectors and graphs take. */
  readonly vectorBytes: number;
}

/** If a method that writes throws, the object must be closed. */
export class IndexStore extends IndexReader implements Tables {
  /** The disk has no room for a build, a renewal or a graph's file. */
  isDiskShort = false;
  private readonly file: IndexFile;
  private readonly vectorFields = new Map<number, VectorField>();
  private readonly stopwords: ReadonlySet<ByteString>;
  /** The sources on which tokens depend. */
  private readonly tokenSources: readonly number[];
  private readonly isMember: (document: Document) => boolean;
  /** When the open transaction began to write. */
  private beganMs: number | undefined;

  constructor(
    definition: Definition,
    private readonly options: StoreOptions,
  ) {
    const file = new IndexFile(options.directory, options.cacheBytes);
    super(definition, file.database, newState());
    this.file = file;
    const { fields, sources, stopwords, languageField } = definition;
    this.stopwords = new Set(stopwords);
    this.tokenSources = [...sources.keys()].filter((at) => {
      const { type, flags = [] } = fields[at] ?? {};
      return (
        type === "TEXT" || type === "TAG" || flags.includes("INDEXMISSING") || sources[at] === languageField
      );
    });
    this.isMember = membership(definition, (key, problem) => this.noteFailure(key, problem));
    try {
      const [stored = "{}"] = this.database.rows("SELECT json FROM state", []);
      Object.assign(this.state, JSON.parse(stored as string));
      for (const field of fields.filter(({ type }) => type === "VECTOR")) {
        const own = new VectorField(
          field,
          options.directory,
          this.state.vectors[field.number],
          this.allIds(),
        );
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

  /** The memory that `releaseMemory` can free. */
  get cachedBytes(): number {
    return this.database.cachedBytes() + this.database.unflushedBytes();
  }

  get sizes(): StoreSizes {
    const all = [...this.vectorFields.values()].map(({ figures }) => figures);
    const vectorBytes = all.reduce((sum, { diskBytes }) => sum + diskBytes, 0);
    const vectorMemoryBytes = all.reduce((sum, { memoryBytes }) => sum + memoryBytes, 0);
    const memoryBytes = this.cachedBytes + vectorMemoryBytes;
    return { memoryBytes, vectorMemoryBytes, diskBytes: this.file.bytes + vectorBytes, vectorBytes };
  }

  dueKeys(nowMs: number, most: number): readonly ByteString[] {
    return this.database.rows("SELECT key FROM docs WHERE due > 0 AND due <= ? LIMIT ?", [
      nowMs,
      most,
    ]) as ByteString[];
  }

  update({ pass, emptiedSlots = [], documents, progress }: Update): void {
    const { state } = this;
    if (this.beganMs === undefined) this.file.commit();
    this.beganMs ??= performance.now();
    if (pass === "begins") state.pass++;
    for (const slots of emptiedSlots) this.removeWhere("slot >= ? AND slot < ?", slots);
    this.put(documents);
    if (pass === "ends") this.removeWhere("pass < ?", [state.pass]);
    assert(state.documents >= 0 && state.words >= 0, "an index removes only what it has counted");
    state.progress = progress;
    if (this.isWorthSaving(false)) this.save();
    else if (performance.now() - this.beganMs >= COMMIT_MS) this.commit();
  }

  /** Call this before a query: it must see all postings, and its timeout could roll a transaction back. */
  commit(): void {
    const { database, state } = this;
    if (this.beganMs === undefined) return;
    database.flush();
    for (const [number, { figures }] of this.vectorFields)
      state.vectors[number] = { generation: figures.generation, count: figures.count };
    database.rows("REPLACE INTO state (rowid, json) VALUES (1, ?)", [JSON.stringify(state)]);
    this.file.commit();
    this.beganMs = undefined;
  }

  /** Sets `isDiskShort`. Unwritten pages go into the log and then into the file, so they count twice. */
  measureDisk(keptFreeBytes: number): void {
    const { file } = this;
    const least = keptFreeBytes + UPDATE_DISK_BYTES;
    const unwritten = this.beganMs === undefined ? 0 : 2 * this.cachedBytes;
    this.isDiskShort = file.freeDiskBytes - file.logBytes - unwritten < least;
    if (!this.isDiskShort) return;
    this.commit();
    file.emptyLog();
    this.isDiskShort = file.freeDiskBytes < least;
  }

  releaseMemory(): void {
    this.commit();
    this.database.run("PRAGMA shrink_memory");
  }

  /** Does a short piece of work that changes no result. Returns whether there may be more. `isIdle`: no update has come for a while. */
  doChore(isIdle: boolean): boolean {
    const { file } = this;
    this.commit();
    for (const field of this.vectorFields.values()) field.checkSome();
    const hasWorked = [...this.vectorFields.values()].some((field) => field.doChore(!this.isDiskShort));
    if (this.isWorthSaving(isIdle && !hasWorked)) this.save();
    if (hasWorked) return true;
    const { isSparse } = file;
    if (isSparse) file.shrink();
    else if (isIdle && file.logBytes > 0) file.emptyLog();
    return isSparse;
  }

  /** Call this after `commit`. Returns the snapshot, and the function that ends it. undefined if the log has grown too long. */
  snapshot(): readonly [Snapshot, release: () => void] | undefined {
    const { definition, file, state } = this;
    assert(this.beganMs === undefined, "a snapshot has all updates before it");
    const connection = file.logBytes > MAX_LOG_BYTES ? undefined : file.snapshot(this.options.unflushedBytes);
    if (connection === undefined) return undefined;
    const vectors = [...this.vectorFields].map(([field, own]) => [field, own.vectors.pin()] as const);
    const release = (): void => {
      connection.close();
      for (const [field, handle] of vectors) this.vectorFields.get(field)!.vectors.unpin(handle);
    };
    return [{ definition, state, database: connection.handle(), vectors }, release];
  }

  save(): void {
    const fields = [...this.vectorFields.values()];
    if (!this.isWorthSaving(true)) return this.commit();
    // The tables must not name vectors that a loss of power takes, and a graph must not have vectors that the tables lose.
    for (const { vectors } of fields) vectors.sync();
    this.beganMs ??= performance.now();
    this.commit();
    this.file.sync();
    for (const field of fields) field.save();
  }

  tokensOf(found: readonly Found[], takePart: (tokens: ByteString) => void): Tokens {
    return new Tokens(this.definition, this.stopwords, this.options.lexicon, found, (part) => {
      takePart(part);
      this.options.dropGarbage?.();
    });
  }

  flushIfFull(): void {
    if (this.database.unflushedBytes() >= this.options.unflushedBytes) this.database.flush();
  }

  private isWorthSaving(isIdle: boolean): boolean {
    for (const [number, field] of this.vectorFields) {
      // The tables name a new generation only when its file is synced.
      const isRenewed = field.figures.generation !== (this.state.vectors[number] ?? field.figures).generation;
      if (isRenewed || (!this.isDiskShort && field.isWorthSaving(isIdle))) return true;
    }
    return false;
  }

  private put(documents: readonly Document[]): void {
    const { database, definition } = this;
    const known = new Map(
      storedDocuments(database, "key", documents.map(({ key }) => key).sort()).map((old) => [old.key, old]),
    );
    const changes = new Changes(this);
    for (const document of documents) {
      const { key, found = [] } = document;
      const old = known.get(key);
      const content = this.isMember(document) ? new Content(definition, found) : undefined;
      if (old !== undefined && content?.json === old.json) {
        changes.keep(old, document);
        continue;
      }
      const entries = document.problem ?? (content && entriesOf(definition, key, found, true));
      const added =
        typeof entries === "object" ? { ...document, found, content: content!, entries } : undefined;
      if (
        added !== undefined &&
        old !== undefined &&
        areSameIn(old.json, added.content.json, [...this.vectorFields.keys()])
      ) {
        changes.replace(old, added, !areSameIn(old.json, added.content.json, this.tokenSources));
        continue;
      }
      if (old !== undefined) changes.remove(old);
      if (added !== undefined) changes.add(added);
      else if (typeof entries === "string") this.noteFailure(key, entries);
    }
    this.write(changes);
  }

  private noteFailure(key: ByteString, problem: string): void {
    this.state.failuresTotal++;
    this.state.lastFailure = [key, problem];
  }

  private removeWhere(condition: string, parameters: readonly number[]): void {
    const sql = `SELECT id FROM docs WHERE id > ? AND ${condition} ORDER BY id LIMIT ${REMOVED_AT_ONCE}`;
    for (let ids = this.database.numbers(sql, [0, ...parameters]); ids.length > 0;) {
      const changes = new Changes(this);
      for (const old of storedDocuments(this.database, "id", ids)) changes.remove(old);
      this.write(changes);
      ids = this.database.numbers(sql, [ids.at(-1)!, ...parameters]);
    }
  }

  private write(changes: Changes): void {
    changes.write();
    for (const [number, field] of this.vectorFields)
      field.change(
        Float64Array.from(changes.removed),
        changes.added.flatMap(
          ([id, { vectors }]) => vectors.get(number)?.map((vector) => [id, vector] as const) ?? [],
        ),
        !this.isDiskShort,
      );
  }
}

function newState(): StoreState {
  const figures = { documents: 0, words: 0, lastId: 0, pass: 0, indexedTotal: 0, failuresTotal: 0 };
  return { progress: undefined, listFields: [], vectors: {}, ...figures };
}

// The SQLite file of an index: its tables, and its room on the disk. README.md describes the tables.

import { mkdirSync, statSync, statfsSync } from "node:fs";
import { join } from "node:path";
import { searchAddon } from "../../../storage/addon/index";
import type { NativeDatabase } from "../../../storage/addon/index";
import { damage } from "../language/words";

/** Raise it when tables or tokens change. A file of another format is deleted, and built again. */
export const INDEX_FORMAT = 4;
const FILE = "index.sqlite";
/** A step of shrinking moves at most this many pages. */
const SHRUNK_PAGES = 2048;

const SCHEMA = `BEGIN;
  CREATE TABLE state (json TEXT);
  CREATE TABLE docs (id INTEGER PRIMARY KEY, key TEXT UNIQUE, slot INTEGER, birth REAL, due INTEGER, pass INTEGER, length INTEGER, peak INTEGER, score REAL);
  CREATE INDEX expiring ON docs (due) WHERE due > 0;
  CREATE TABLE contents (id INTEGER PRIMARY KEY, checksum INTEGER, json TEXT);
  CREATE TABLE long_values (id INTEGER, digest TEXT, start INTEGER, part TEXT, UNIQUE (id, digest, start));
  CREATE TABLE numbers (field INTEGER, value REAL, id INTEGER, other REAL, PRIMARY KEY (field, value, id, other)) WITHOUT ROWID;
  CREATE INDEX numbers_by_id ON numbers (id, field);
  CREATE TABLE sorts (field INTEGER, value, key TEXT, id INTEGER, PRIMARY KEY (field, value, key, id)) WITHOUT ROWID;
  CREATE TABLE terms (token TEXT PRIMARY KEY, documents INTEGER, after INTEGER, tail BLOB) WITHOUT ROWID;
  CREATE TABLE blocks (token TEXT, last INTEGER, postings BLOB, PRIMARY KEY (token, last)) WITHOUT ROWID;
  PRAGMA user_version = ${INDEX_FORMAT};
  COMMIT`;

/** Its connection is always within a transaction, because beginning one costs more than a lookup. */
export class IndexFile {
  readonly database: NativeDatabase;
  private readonly path: string | undefined;

  /** Without a directory, the tables lie in memory. Throws SEARCH_DAMAGED for a file of another format. */
  constructor(
    private readonly directory: string | undefined,
    cacheBytes: number,
  ) {
    if (directory !== undefined) mkdirSync(directory, { recursive: true });
    this.path = directory && join(directory, FILE);
    const database = new (searchAddon().Database)(this.path ?? ":memory:");
    this.database = database;
    try {
      // The file may lose its last transactions with the power, but it stays whole. A new file has nothing to lose, and its syncs
      // would delay the first query.
      database.run(
        `PRAGMA synchronous = OFF; PRAGMA page_size = 4096; PRAGMA auto_vacuum = INCREMENTAL; PRAGMA journal_mode = WAL;
         PRAGMA synchronous = NORMAL; PRAGMA secure_delete = OFF; PRAGMA wal_autocheckpoint = 8000;
         PRAGMA journal_size_limit = 33554432; PRAGMA cache_size = -${Math.ceil(cacheBytes / 1024)}`,
      );
      const [format] = database.numbers("PRAGMA user_version", []);
      if (format === 0) database.run(SCHEMA);
      else if (format !== INDEX_FORMAT) throw damage(`the files have the format ${format!}`);
      database.run("BEGIN");
    } catch (error) {
      database.close();
      throw error;
    }
  }

  /** SQLite's log begins anew only when no snapshot is open. */
  get logBytes(): number {
    return sizeOf(this.path && `${this.path}-wal`);
  }

  get bytes(): number {
    return sizeOf(this.path) + this.logBytes;
  }

  get freeDiskBytes(): number {
    if (this.directory === undefined) return Infinity;
    const { bavail, bsize } = statfsSync(this.directory);
    return bavail * bsize;
  }

  /** A second connection, which reads the committed tables of this moment. undefined if they lie in memory. */
  snapshot(cacheBytes: number): NativeDatabase | undefined {
    if (this.path === undefined) return undefined;
    const connection = new (searchAddon().Database)(this.path);
    connection.run(`PRAGMA cache_size = -${Math.ceil(cacheBytes / 1024)}; BEGIN; SELECT 1 FROM state`);
    return connection;
  }

  commit(): void {
    this.database.run("COMMIT; BEGIN");
  }

  /** Commits, so that a loss of power cannot undo it. */
  sync(): void {
    this.database.run(
      `COMMIT; PRAGMA synchronous = FULL; PRAGMA user_version = ${INDEX_FORMAT}; PRAGMA synchronous = NORMAL; BEGIN`,
    );
  }

  /** Commits, and moves the log into the file. */
  emptyLog(): void {
    this.database.run("COMMIT; PRAGMA wal_checkpoint(TRUNCATE); BEGIN");
  }

  /** Whether more than an eighth of the pages is unused. */
  get isSparse(): boolean {
    const [free, all] = this.database.numbers(
      "SELECT freelist_count, page_count FROM pragma_freelist_count, pragma_page_count",
      [],
    );
    return 8 * free! > all!;
  }

  /** Commits, and gives some unused pages back to the disk. */
  shrink(): void {
    this.database.run(`PRAGMA incremental_vacuum(${SHRUNK_PAGES})`);
    this.emptyLog();
  }
}

function sizeOf(path: string | undefined): number {
  return path === undefined ? 0 : (statSync(path, { throwIfNoEntry: false })?.size ?? 0);
}

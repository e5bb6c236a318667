// Collects the changes of some documents, and writes them with one call for each statement. A changed document keeps its id and its
// unchanged entries, because each entry costs a search in a tree.

import type { NativeDatabase, SqlValue } from "../../addon/index";
import { slotOfString } from "../../base/index";
import type { ByteString } from "../../base/index";
import type { Document, Found } from "./document";
import type { Entries, EntryMaker, NumberEntry } from "./entries";
import type { StoreState } from "./index-reader";

export interface StoredDocument {
  readonly id: number;
  readonly key: ByteString;
  readonly length: number;
  /** The JSON of its values. */
  readonly content: ByteString;
  /** FTS5 needs them to remove the document. A later stemmer might make other ones. */
  readonly tokens: ByteString;
}

/** Leaves out those that the index lacks. */
export function storedDocuments(
  database: NativeDatabase,
  by: "id" | "key",
  wanted: readonly ByteString[] | Float64Array,
): StoredDocument[] {
  const values = database.rows(
    `SELECT id, key, length, json, tokens FROM docs JOIN contents USING (id) WHERE ${by} = ?`,
    wanted,
  );
  return Array.from({ length: values.length / 5 }, (_, row) => ({
    id: values[5 * row] as number,
    key: values[5 * row + 1] as ByteString,
    length: values[5 * row + 2] as number,
    content: values[5 * row + 3] as ByteString,
    tokens: values[5 * row + 4] as ByteString,
  }));
}

/** It changes the figures of the state at once. */
export class Changes {
  readonly removed: number[] = [];
  /** Rising. */
  readonly added: (readonly [id: number, entries: Entries])[] = [];
  readonly lengths: (readonly [id: number, length: number])[] = [];
  // The parameters of statements.
  private readonly kept: number[] = [];
  private readonly replaced: number[] = [];
  private readonly docs: SqlValue[] = [];
  private readonly oldNumbers: number[] = [];
  private readonly newNumbers: number[] = [];
  private readonly texts: { id: number; oldTokens: ByteString; tokens: ByteString; content?: ByteString }[] =
    [];

  constructor(
    private readonly maker: EntryMaker,
    private readonly state: StoreState,
  ) {}

  keep({ id }: StoredDocument, { birth = 0, dueMs }: Document): void {
    this.kept.push(birth, dueMs, this.state.pass, id);
  }

  add({ key, birth = 0, dueMs }: Document, content: ByteString, entries: Entries): void {
    const { state } = this;
    const id = ++state.lastId;
    this.docs.push(
      id,
      key,
      slotOfString(key),
      birth,
      dueMs,
      state.pass,
      entries.length,
      entries.peak,
      entries.score,
    );
    this.texts.push({ id, oldTokens: "", tokens: entries.tokens, content });
    this.changeNumbers(id, [], entries.numbers);
    this.added.push([id, entries]);
    this.lengths.push([id, entries.length]);
    state.documents++;
    state.indexedTotal++;
    state.words += entries.length;
  }

  /** The vectors must be the same. */
  replace(old: StoredDocument, { birth = 0, dueMs }: Document, content: ByteString, entries: Entries): void {
    const { state } = this;
    this.replaced.push(birth, dueMs, state.pass, entries.length, entries.peak, entries.score, old.id);
    this.texts.push({ id: old.id, oldTokens: old.tokens, tokens: entries.tokens, content });
    this.changeNumbers(old.id, this.numbersOf(old), entries.numbers);
    state.indexedTotal++;
    if (entries.length !== old.length) this.lengths.push([old.id, entries.length]);
    state.words += entries.length - old.length;
  }

  remove(old: StoredDocument): void {
    this.removed.push(old.id);
    this.texts.push({ id: old.id, oldTokens: old.tokens, tokens: "" });
    this.changeNumbers(old.id, this.numbersOf(old), []);
    this.state.documents--;
    this.state.words -= old.length;
  }

  write(database: NativeDatabase): void {
    const [contents, tokens]: [SqlValue[], SqlValue[]] = [[], []];
    // FTS5 writes a segment whenever an id is lower than the one before.
    for (const text of this.texts.sort((one, other) => one.id - other.id)) {
      if (text.content !== undefined) contents.push(text.id, text.content, text.tokens);
      if (text.tokens === text.oldTokens) continue;
      if (text.oldTokens !== "") tokens.push("delete", text.id, text.oldTokens);
      if (text.tokens !== "") tokens.push("", text.id, text.tokens);
    }
    const run = (sql: string, numbers: readonly number[]): unknown =>
      database.rows(sql, new Float64Array(numbers));
    run("DELETE FROM docs WHERE id = ?", this.removed);
    run("DELETE FROM contents WHERE id = ?", this.removed);
    run("DELETE FROM numbers WHERE (field, value, id, other) = (?, ?, ?, ?)", this.oldNumbers);
    run("INSERT OR IGNORE INTO numbers VALUES (?, ?, ?, ?)", this.newNumbers);
    run("UPDATE docs SET birth = ?, due = ?, pass = ? WHERE id = ?", this.kept);
    run(
      `UPDATE docs SET (birth, due, pass, length, peak, score) = (?1, ?2, ?3, ?4, ?5, ?6)
       WHERE id = ?7 AND (birth, due, pass, length, peak, score) != (?1, ?2, ?3, ?4, ?5, ?6)`,
      this.replaced,
    );
    database.rows("INSERT INTO docs VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)", this.docs);
    database.rows(
      "INSERT INTO contents VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET json = ?2, tokens = ?3",
      contents,
    );
    database.rows("INSERT INTO tokens (tokens, rowid, text) VALUES (nullif(?, ''), ?, ?)", tokens);
  }

  private numbersOf({ content }: StoredDocument): readonly NumberEntry[] {
    return this.maker.numbersOf(JSON.parse(content) as Found[]);
  }

  private changeNumbers(id: number, old: readonly NumberEntry[], numbers: readonly NumberEntry[]): void {
    const isSame = (entry: NumberEntry, at: number): boolean =>
      entry.every((part, each) => part === old[at]![each]);
    if (old.length === numbers.length && numbers.every(isSame)) return;
    for (const [field, value, other] of old) this.oldNumbers.push(field, value, id, other);
    for (const [field, value, other] of numbers) this.newNumbers.push(field, value, id, other);
  }
}

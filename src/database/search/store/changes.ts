// Collects the changes of some documents, and writes them with one call for each statement. A changed document keeps its id and its
// unchanged entries, because each entry costs a search in a tree.

import type { NativeDatabase, SqlValue } from "../../../storage/addon/index";
import { slotOfString } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { Definition } from "../language/definition";
import { damage } from "../language/words";
import { foundIn } from "./contents";
import type { Content } from "./contents";
import type { Document, Found } from "./document";
import { entriesOf } from "./entries";
import type { Entries } from "./entries";
import type { StoreState } from "./index-reader";
import type { Tokens } from "./tokens";

/** The postings of a longer document have this length. */
const MAX_LENGTH = 65_535;

export interface StoredDocument {
  readonly id: number;
  readonly key: ByteString;
  readonly length: number;
  readonly peak: number;
  readonly json: ByteString;
  /** Of its tokens. They are made again for their removal, and a later stemmer might make other ones. */
  readonly checksum: number;
}

export interface NewDocument extends Document {
  readonly found: readonly Found[];
  readonly content: Content;
  readonly entries: Entries;
}

export interface Tables {
  readonly definition: Definition;
  readonly database: NativeDatabase;
  readonly state: StoreState;
  tokensOf(found: readonly Found[], takePart: (tokens: ByteString) => void): Tokens;
  /** Writes the postings if they take too much memory. */
  flushIfFull(): void;
}

/** Leaves out those that the index lacks. */
export function storedDocuments(
  database: NativeDatabase,
  by: "id" | "key",
  wanted: readonly ByteString[] | Float64Array,
): StoredDocument[] {
  const values = database.rows(
    `SELECT id, key, length, peak, json, checksum FROM docs JOIN contents USING (id) WHERE ${by} = ?`,
    wanted,
  );
  return Array.from({ length: values.length / 6 }, (_, row) => ({
    id: values[6 * row] as number,
    key: values[6 * row + 1] as ByteString,
    length: values[6 * row + 2] as number,
    peak: values[6 * row + 3] as number,
    json: values[6 * row + 4] as ByteString,
    checksum: values[6 * row + 5] as number,
  }));
}

type Counts = Pick<Tokens, "length" | "peak" | "checksum">;

/** It changes the figures of the state and the postings at once. */
export class Changes {
  readonly removed: number[] = [];
  /** Rising. */
  readonly added: (readonly [id: number, entries: Entries])[] = [];
  // The parameters of statements.
  private readonly kept: number[] = [];
  private readonly replaced: number[] = [];
  private readonly docs: SqlValue[] = [];
  private readonly contents: SqlValue[] = [];
  private readonly numbers = { old: [] as SqlValue[], added: [] as SqlValue[] };
  private readonly sorts = { old: [] as SqlValue[], added: [] as SqlValue[] };

  constructor(private readonly tables: Tables) {}

  keep({ id }: StoredDocument, { birth = 0, dueMs }: Document): void {
    this.kept.push(birth, dueMs, this.tables.state.pass, id);
  }

  add(document: NewDocument): void {
    const { state } = this.tables;
    const { key, birth = 0, dueMs, entries } = document;
    const id = ++state.lastId;
    const { length, peak } = this.change(id, undefined, document, true);
    this.docs.push(id, key, slotOfString(key), birth, dueMs, state.pass, length, peak, entries.score);
    this.added.push([id, entries]);
    state.documents++;
  }

  /** The vectors must be the same. */
  replace(old: StoredDocument, document: NewDocument, changesTokens: boolean): void {
    const { birth = 0, dueMs, entries } = document;
    const { length, peak } = this.change(old.id, old, document, changesTokens);
    this.replaced.push(birth, dueMs, this.tables.state.pass, length, peak, entries.score, old.id);
  }

  remove(old: StoredDocument): void {
    this.change(old.id, old, undefined, true);
    this.removed.push(old.id);
    this.tables.state.documents--;
  }

  write(): void {
    const { numbers, sorts } = this;
    const run = (sql: string, parameters: readonly SqlValue[] | Float64Array): unknown =>
      parameters.length > 0 && this.tables.database.rows(sql, parameters);
    run("DELETE FROM docs WHERE id = ?", this.removed);
    run("DELETE FROM contents WHERE id = ?", this.removed);
    run("DELETE FROM numbers WHERE (field, value, other, id) = (?, ?, ?, ?)", numbers.old);
    run("INSERT OR IGNORE INTO numbers (field, value, other, id) VALUES (?, ?, ?, ?)", numbers.added);
    run("DELETE FROM sorts WHERE (field, value, key, id) = (?, ?, ?, ?)", sorts.old);
    run("INSERT INTO sorts VALUES (?, ?, ?, ?)", sorts.added);
    run("UPDATE docs SET birth = ?, due = ?, pass = ? WHERE id = ?", new Float64Array(this.kept));
    run(
      `UPDATE docs SET (birth, due, pass, length, peak, score) = (?1, ?2, ?3, ?4, ?5, ?6)
       WHERE id = ?7 AND (birth, due, pass, length, peak, score) != (?1, ?2, ?3, ?4, ?5, ?6)`,
      new Float64Array(this.replaced),
    );
    run("INSERT INTO docs VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)", this.docs);
    run(
      "INSERT INTO contents VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET checksum = ?2, json = ?3",
      this.contents,
    );
  }

  private change(
    id: number,
    old: StoredDocument | undefined,
    added: NewDocument | undefined,
    changesTokens: boolean,
  ): Counts {
    const { database, definition, state } = this.tables;
    const found = old && foundIn(database, id, old.json);
    const before = found && entriesOf(definition, old.key, found, false);
    if (typeof before === "string") throw damage(`a stored document no longer fits: ${before}`);
    changeEntries(this.numbers, id, before?.numbers, added?.entries.numbers);
    changeEntries(this.sorts, id, before?.sorts, added?.entries.sorts);
    const counts = changesTokens
      ? this.changeTokens(id, old && { ...old, found: found! }, added?.found)
      : old!;
    state.words += counts.length - (old?.length ?? 0);
    if (old !== undefined) database.rows("DELETE FROM long_values WHERE id = ?", [id]);
    if (added === undefined) return counts;
    added.content.writeLongValues(database, id);
    this.contents.push(id, counts.checksum, added.content.json);
    for (const field of added.entries.listFields)
      if (!state.listFields.includes(field)) state.listFields.push(field);
    state.indexedTotal++;
    return counts;
  }

  private changeTokens(
    id: number,
    old: { readonly checksum: number; readonly found: readonly Found[] } | undefined,
    found: readonly Found[] | undefined,
  ): Counts {
    const { tables } = this;
    let position = 0;
    const post = (removed: ByteString, oldLength: number, added: ByteString, length: number): void => {
      position = tables.database.post(
        id,
        removed,
        Math.min(oldLength, MAX_LENGTH),
        added,
        Math.min(length, MAX_LENGTH),
        position,
      );
      tables.flushIfFull();
    };
    const before = old && tables.tokensOf(old.found, (part) => post(part, 0, "", 0));
    if (before?.checksum !== old?.checksum)
      throw damage("the words of a document have changed with the software");
    // Only the tokens of two short documents can be compared.
    let compared = before?.rest ?? "";
    const removeRest = (): void => {
      if (compared !== "") post(compared, 0, "", 0);
      compared = "";
    };
    if (before?.hasParts === true) removeRest();
    const after =
      found &&
      tables.tokensOf(found, (part) => {
        removeRest();
        post("", 0, part, MAX_LENGTH);
      });
    post(
      compared,
      before?.length ?? 0,
      after?.rest ?? "",
      after?.hasParts === true ? MAX_LENGTH : (after?.length ?? 0),
    );
    return after ?? { length: 0, peak: 0, checksum: 0 };
  }
}

/** Entries at the same place of both lists stay if they are equal. */
function changeEntries(
  parameters: { readonly old: SqlValue[]; readonly added: SqlValue[] },
  id: number,
  old: readonly (readonly SqlValue[])[] = [],
  added: readonly (readonly SqlValue[])[] = [],
): void {
  const stays = (at: number): boolean => old[at]?.every((part, each) => part === added[at]?.[each]) === true;
  const changedFields = new Set(
    [old, added].flatMap((entries) => entries.flatMap(([field], at) => (stays(at) ? [] : [field]))),
  );
  // Two places or shapes of a field may have the same entry. So a field changes as a whole.
  for (const entry of old) if (changedFields.has(entry[0])) parameters.old.push(...entry, id);
  for (const entry of added) if (changedFields.has(entry[0])) parameters.added.push(...entry, id);
}

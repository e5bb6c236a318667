// The definitions of all search indexes. They are one row, of which every group has a copy. So a replica finds them in the same log as its
// keys. The row has the words of FT.CREATE, which every node parses. README.md has the format.

import { BasaltError } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { notReady } from "../../kv/index";
import type { NotReady, Session } from "../../kv/index";
import { MetaField, metaKey } from "../../../storage/engine/index";
import { parseDefinition } from "../language/definition";
import type { Synonyms } from "../language/query";

export const INDEX_LIST_ROW = metaKey(MetaField.indexes);
export const DICTIONARIES_ROW = `${INDEX_LIST_ROW}\x01`;
const FORMAT = "\x01";

export interface ListedIndex {
  /** Changes with the words. It names the index's files. */
  readonly id: string;
  readonly name: ByteString;
  readonly words: readonly ByteString[];
  readonly aliases: readonly ByteString[];
  readonly synonyms: Synonyms;
  /** Its definitions before FT.ALTER, the latest first: their ids, and how many of the words they had. One of them serves until this one is built. */
  readonly earlier?: readonly (readonly [id: string, words: number])[];
}

export function encodeIndexList(indexes: readonly ListedIndex[]): ByteString {
  return FORMAT + JSON.stringify({ indexes });
}

function areTexts(list: unknown): boolean {
  return Array.isArray(list) && list.every((each) => typeof each === "string");
}

function areGroups(list: unknown): list is Synonyms {
  return (
    Array.isArray(list) &&
    list.every((group) => Array.isArray(group) && areTexts([group[0]]) && areTexts(group[1]))
  );
}

function isListedIndex(index: Partial<Record<keyof ListedIndex, unknown>> | null): index is ListedIndex {
  const { id, name, words, aliases, synonyms, earlier = [] } = index ?? {};
  const isId = (text: unknown): boolean => typeof text === "string" && /^[0-9a-f]{16}$/.test(text);
  const hasEarlier =
    Array.isArray(earlier) &&
    earlier.every((each) => Array.isArray(each) && isId(each[0]) && Number.isInteger(each[1]));
  return isId(id) && hasEarlier && [[name], words, aliases].every(areTexts) && areGroups(synonyms);
}

/** Throws BasaltError CORRUPT_ROW, or a SyntaxError. */
function decodeList<Item>(
  row: ByteString | null,
  name: string,
  isValid: (list: unknown[]) => boolean,
): readonly Item[] {
  if (row === null) return [];
  const list =
    row.startsWith(FORMAT) &&
    (JSON.parse(row.slice(FORMAT.length)) as Record<string, unknown> | null)?.[name];
  if (Array.isArray(list) && isValid(list)) return list as Item[];
  throw new BasaltError(
    "CORRUPT_ROW",
    `The list of search ${name} cannot be decoded. Restore this node from another copy.`,
  );
}

export function decodeIndexList(row: ByteString | null): readonly ListedIndex[] {
  return decodeList(row, "indexes", (list) => (list as (object | null)[]).every(isListedIndex));
}

/** The dictionaries of FT.SPELLCHECK, each with its name and its sorted words. */
export function encodeDictionaries(dictionaries: Synonyms): ByteString {
  return FORMAT + JSON.stringify({ dictionaries });
}

export function decodeDictionaries(row: ByteString | null): Synonyms {
  return decodeList(row, "dictionaries", areGroups);
}

/** For a row from a backup. Throws a BasaltError or a SyntaxError unless all definitions can be parsed. */
export function checkIndexList(row: ByteString): void {
  for (const { words, earlier = [] } of decodeIndexList(row)) {
    parseDefinition(words);
    for (const [, count] of earlier) parseDefinition(words.slice(0, count));
  }
}

/** When the index got this id. */
export function timeOfId(id: string): number {
  return parseInt(id.slice(0, 12), 16);
}

/** By its name or by an alias. */
export function indexNamed(indexes: readonly ListedIndex[], name: ByteString): ListedIndex | undefined {
  return indexes.find((index) => index.name === name || index.aliases.includes(name));
}

/** Indexes and dictionaries belong to database 0, and are flushed with it. */
export function dropIndexes(session: Session): void | NotReady {
  for (const key of [INDEX_LIST_ROW, DICTIONARIES_ROW]) {
    const row = session.get(key);
    if (row === notReady) return notReady;
    if (row !== null) session.delete(key);
  }
}

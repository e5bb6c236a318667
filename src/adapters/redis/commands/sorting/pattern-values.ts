// Looks up the values that the patterns of SORT name.
import type { ByteString } from "../../../../base/index";
import { liveHashOf, loaded, notReady } from "../../../../kv/index";
import type { NotReady, Steps } from "../../../../kv/index";
import { ValueEncoding, ValueType } from "../../../../storage/index";
import type { CommandContext } from "../../table/context";
import { contentOf } from "../collections/named-elements";
import { countQuietLookup, notifyMiss, tellsMisses } from "../lookup";
import { MemberPace } from "../sorted-sets/result-order";
import { eachChunk } from "../strings/string-chunks";
import type { StoredString } from "../strings/string-chunks";
import { CHUNK_BYTES } from "../strings/string-values";
import type { KeyPattern } from "./key-pattern";

/** A value, null if there is none, or a string that lies in chunks. */
export type PatternValue = ByteString | null | StoredString;

/** The values for some elements. Asks for all rows first, so that those on disk are loaded together. */
export function* valuesOf(
  context: CommandContext,
  pattern: KeyPattern,
  elements: readonly ByteString[],
): Steps<readonly PatternValue[]> {
  if (pattern.isElement) return elements;
  if (!pattern.hasAsterisk) return elements.map(() => null);
  const missing = new Set<ByteString>();
  const values = yield* loaded(() => {
    missing.clear();
    let isReady = true;
    const found: PatternValue[] = [];
    for (const element of elements) {
      const value = valueOf(context, pattern, element, missing);
      if (value === notReady) isReady = false;
      else found.push(value);
    }
    return isReady ? found : notReady;
  });
  for (const element of elements) {
    const key = pattern.keyOf(element);
    countQuietLookup(context, !missing.has(key));
    if (missing.has(key) && tellsMisses(context)) notifyMiss(context, key);
  }
  return values;
}

/** The values of each pattern. */
export function* columnsOf(
  context: CommandContext,
  patterns: readonly KeyPattern[],
  elements: readonly ByteString[],
): Steps<(readonly PatternValue[])[]> {
  const columns: (readonly PatternValue[])[] = [];
  const pace = new MemberPace();
  for (const pattern of patterns) {
    columns.push(yield* valuesOf(context, pattern, elements));
    if (pace.isSpent(elements.length)) yield "pause";
  }
  return columns;
}

function valueOf(
  { connection, reader }: CommandContext,
  pattern: KeyPattern,
  element: ByteString,
  missing: Set<ByteString>,
): PatternValue | NotReady {
  const database = reader.database(connection.database);
  const key = pattern.keyOf(element);
  const header = reader.header(database, key);
  if (header === notReady) return notReady;
  if (header === null) {
    missing.add(key);
    return null;
  }
  if (pattern.field !== undefined) {
    if (header.type !== ValueType.hash) return null;
    const hash = liveHashOf(reader, { database, key, header });
    return hash === notReady ? notReady : contentOf(hash.reader, hash, pattern.field);
  }
  if (header.type !== ValueType.string) return null;
  return header.encoding === ValueEncoding.inline ? header.rest : { database, key, header };
}

export function lengthOf(value: PatternValue): number {
  return value === null ? 0 : typeof value === "string" ? value.length : value.header.length;
}

/** The whole text of a value; null if there is none. */
export function* textOfValue({ reader }: CommandContext, value: PatternValue): Steps<ByteString | null> {
  if (value === null || typeof value === "string") return value;
  const { length } = value.header;
  const parts: ByteString[] = [];
  yield* eachChunk(reader, value, 0, length, (start, bytes) => {
    parts.push(bytes.padEnd(Math.min(CHUNK_BYTES, length - start), "\0"));
  });
  return parts.join("");
}

// Looks up the values that the patterns of SORT name.
import type { ByteString } from "../../../../base/primitives/index";
import { allReady, liveHashOf, loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import { ValueEncoding, ValueType } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { contentOf } from "../collections/named-elements";
import { countQuietLookup, notifyMiss, tellsMisses } from "../lookup";
import { Pace } from "../pace";
import { eachText } from "../strings/string-chunks";
import type { StoredValue } from "../types/stored-value";
import type { KeyPattern } from "./key-pattern";

/** A value, null if there is none, or a string that lies in chunks. */
export type PatternValue = ByteString | null | StoredValue;

interface Lookup {
  readonly pattern: KeyPattern;
  readonly element: ByteString;
  readonly key: ByteString | undefined;
  isMissing: boolean;
}

/** A lookup costs about as much as copying this many bytes. */
const LOOKUP_BYTES = 1024;
/** A page of lookups grows while its keys and values are short. A field of a hash can have 16 MiB. */
const PAGE = { first: 8, most: 256, bytes: 1024 * 1024 } as const;

/** Visits the value of each pattern for the first element, then for the second, and so on. `visit` returns false to end early. */
export function* eachValue(
  context: DataContext,
  patterns: readonly KeyPattern[],
  elements: readonly ByteString[],
  visit: (values: readonly PatternValue[]) => Steps<boolean | void>,
): Steps {
  const pace = new Pace();
  const count = patterns.length * elements.length;
  for (let from = 0, size: number = PAGE.first; from < count;) {
    const lookups: Lookup[] = [];
    for (; from < count && lookups.length < size; from++) {
      const [pattern, element] = [
        patterns[from % patterns.length]!,
        elements[Math.floor(from / patterns.length)]!,
      ];
      lookups.push({ pattern, element, key: pattern.keyOf(element), isMissing: false });
    }
    const values = yield* valuesOf(context, lookups);
    if ((yield* visit(values)) === false) return;
    const bytes = values.reduce<number>(
      (sum, value, at) =>
        sum + (typeof value === "string" ? value.length : 0) + (lookups[at]!.key?.length ?? 0),
      1,
    );
    size = Math.max(1, Math.min(PAGE.most, size * 4, Math.floor((PAGE.bytes * size) / bytes)));
    if (pace.isSpent(bytes + LOOKUP_BYTES * values.length)) yield "pause";
  }
}

/** Asks for all rows first, so that those on disk are loaded together. */
function* valuesOf(context: DataContext, lookups: readonly Lookup[]): Steps<readonly PatternValue[]> {
  const values = yield* loaded(() => allReady(lookups.map((lookup) => valueOf(context, lookup))));
  for (const { key, isMissing } of lookups) {
    if (key === undefined) continue;
    countQuietLookup(context, !isMissing);
    if (isMissing && tellsMisses(context)) notifyMiss(context, key);
  }
  return values;
}

function valueOf({ connection, reader }: DataContext, lookup: Lookup): PatternValue | NotReady {
  const { pattern, element, key } = lookup;
  if (key === undefined) return pattern.isElement ? element : null;
  const database = reader.database(connection.database);
  const header = reader.header(database, key);
  if (header === notReady) return notReady;
  lookup.isMissing = header === null;
  if (header === null) return null;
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
export function* textOfValue({ reader }: DataContext, value: PatternValue): Steps<ByteString | null> {
  if (value === null || typeof value === "string") return value;
  const parts: ByteString[] = [];
  yield* eachText(reader, value, (bytes) => void parts.push(bytes));
  return parts.join("");
}

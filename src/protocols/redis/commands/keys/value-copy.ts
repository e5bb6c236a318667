// Copies a value of any type to another key. First the elements are copied under the version of a new incarnation. Then
// the caller puts the header that names this version. Element keys contain the database, the slot and the user key, so
// every row gets a new key. Its value stays as it is.
//
// The rows of a large value are staged, so the copy becomes visible only when it is complete. If leadership is lost
// before that, the sweeper reclaims them.
import type { ByteString } from "../../../../base/primitives/index";
import { allReady, loaded } from "../../../../database/kv/index";
import type { NotReady, Reader, RowWriter, Session, Steps } from "../../../../database/kv/index";
import {
  CHUNK_BYTES,
  getU32String,
  ValueType,
  changedHeader,
  companionOf,
  hasElementRows,
  hasFieldTimes,
  stringRowKeys,
} from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import type { BuiltValue, DataContext } from "../../table/data-context";
import { STEP_BYTES } from "../pace";
import { readPinned } from "../pinned-read";
import { elementsOf } from "../strings/string-values";
import { ROW_PAGE, copyRows } from "../pages";
import { definitionOf } from "../types/value-types";

const CHUNK_NUMBER_BYTES = 4;

export interface KeyPlace {
  /** The physical id. */
  readonly database: number;
  readonly logical: number;
  readonly key: ByteString;
}

/** Puts copies of a value's elements, and returns the header that will name them. */
export function* copyElements(
  context: DataContext,
  from: KeyPlace,
  source: ValueHeader,
  to: KeyPlace,
): Steps<ValueHeader> {
  const { connection, session } = context;
  const { type, encoding, expiryMs, length, rest } = source;
  if (!hasElementRows(source)) return { type, encoding, expiryMs, length, rest, ...session.newVersion() };
  if (connection.spansGroups && !connection.transaction.isRunning) {
    connection.wantedValue = { logical: to.logical, keyAt: 2, build: (ahead) => copyAhead(ahead, from, to) };
    const staged = connection.stagedValue?.take(session);
    if (staged !== undefined) return { ...staged.header, expiryMs };
  }
  const isLarge = length > (type === ValueType.string ? STEP_BYTES : ROW_PAGE.maxRows);
  if (isLarge) yield "long";
  const copy = { type, encoding, expiryMs, length, rest, ...session.newVersion() };
  const prefix = elementsOf(from.database, from.key, source);
  const target = elementsOf(to.database, to.key, copy);
  if (type === ValueType.string && !isLarge) {
    yield* copyChunks(session, source, prefix, target);
    return copy;
  }
  const rows = (reader: Reader): Steps => copyAllRows(session, reader, copy, prefix, target);
  yield* isLarge ? readPinned(context, rows) : rows(session);
  return copy;
}

function* copyAhead(
  { reader, session }: DataContext,
  from: KeyPlace,
  to: KeyPlace,
): Steps<BuiltValue | undefined> {
  const database = reader.database(from.logical);
  const source = yield* loaded(() => reader.header(database, from.key));
  if (source === null) return undefined;
  const header = changedHeader(source, session.newVersion());
  const target = elementsOf(session.database(to.logical), to.key, header);
  yield* copyAllRows(session, reader, source, elementsOf(database, from.key, source), target);
  return { header };
}

/** The rows of a string have known keys, so they are copied as bytes, without a scan. */
function* copyChunks(session: Session, source: ValueHeader, prefix: ByteString, target: ByteString): Steps {
  const subKeys = stringRowKeys("", source);
  const rowAt = (subKey: ByteString): Buffer | null | NotReady => {
    const isChunk = subKey.length === CHUNK_NUMBER_BYTES;
    const length = Math.min(CHUNK_BYTES, source.length - getU32String(subKey, 0) * CHUNK_BYTES);
    return session.bytes(prefix + subKey, isChunk ? length : 0);
  };
  // Missing rows are loaded together.
  yield* loaded(() => allReady(subKeys.map(rowAt)));
  for (const subKey of subKeys) {
    const row = yield* loaded(() => rowAt(subKey));
    if (row !== null) session.put(target + subKey, row);
  }
}

/** Puts copies of all rows of a value. Their keys begin with `target` instead of `prefix`. */
function* copyAllRows(
  writer: Pick<RowWriter, "put">,
  reader: Reader,
  header: ValueHeader,
  prefix: ByteString,
  target: ByteString,
): Steps {
  yield* copyRows(writer, reader, prefix, target);
  if (hasFieldTimes(header)) yield* copyRows(writer, reader, companionOf(prefix), companionOf(target));
  yield* definitionOf(header).indexCopy?.(writer, reader, prefix, target) ?? [];
}

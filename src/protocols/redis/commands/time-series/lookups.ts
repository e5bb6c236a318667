// Finds the series of a command, and its labels. These functions throw a `refusal`, so call them before the first write.
import type { BasaltError, ByteString } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { Reader, RowWriter, Steps } from "../../../../database/kv/index";
import { LABELS_SUB_KEY, ValueType, labelKeys, unpackStrings } from "../../../../storage/engine/index";
import { ERR_FORWARD_CHANGES_CLIENT } from "../../dispatch-errors";
import { ERR_WRONG_TYPE } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { countLookup, placeOfKey } from "../lookup";
import { refusal } from "../refusals";
import { Series } from "./series";

export type Labels = ReadonlyMap<ByteString, ByteString>;

/** Clients know the errors of time series by this beginning. */
export function seriesError(message: string): BasaltError {
  return refusal(`TSDB: ${message}`);
}

/** The series in argument `keyAt`; null if the key does not exist. */
export function* seriesAt(context: DataContext, keyAt = 1): Steps<Series | null> {
  const { database, key, header } = yield* loaded(() => placeOfKey(context, keyAt));
  if (header !== null && header.type !== ValueType.timeSeries)
    throw refusal(ERR_WRONG_TYPE.slice("WRONGTYPE ".length), "WRONGTYPE");
  return header && Series.of(context.reader, { database, key, header });
}

export function existing(series: Series | null): Series {
  if (series === null) throw seriesError("the key does not exist");
  return series;
}

/** The series in argument 1, for a command that only reads it. The lookup is counted. */
export function* seriesToRead(context: DataContext): Steps<Series> {
  const series = yield* seriesAt(context);
  countLookup(context, series !== null);
  return existing(series);
}

/** Undefined if the key does not exist, or has another type. */
export function* seriesNamed(reader: Reader, logical: number, key: ByteString): Steps<Series | undefined> {
  const database = reader.database(logical);
  const header = yield* loaded(() => reader.header(database, key));
  return header?.type === ValueType.timeSeries ? Series.of(reader, { database, key, header }) : undefined;
}

/** The same for a key that the command does not name, which may belong to another group. Afterwards, `context` may have another session. */
export function* otherSeries(context: DataContext, key: ByteString): Steps<Series | undefined> {
  if (!context.connection.reaches(key)) throw refusal(ERR_FORWARD_CHANGES_CLIENT.slice("ERR ".length));
  return yield* seriesNamed(context.reader, context.connection.database, key);
}

/** Names and values in turn, as packed strings. */
export function* packedLabels(reader: Reader, prefix: ByteString): Steps<ByteString> {
  return (yield* loaded(() => reader.get(prefix + LABELS_SUB_KEY))) ?? "";
}

export function labelsOf(packed: ByteString): Labels {
  const words = unpackStrings(packed);
  const labels = new Map<ByteString, ByteString>();
  for (let at = 0; at + 1 < words.length; at += 2) labels.set(words[at]!, words[at + 1]!);
  return labels;
}

/** Gives labels to an incarnation that has none in the index. */
export function putLabels(writer: Pick<RowWriter, "put">, prefix: ByteString, packed: ByteString): void {
  if (packed === "") return;
  writer.put(prefix + LABELS_SUB_KEY, packed);
  for (const key of labelKeys(prefix, packed)) writer.put(key, "");
}

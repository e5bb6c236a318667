// Serializes a stored value for DUMP and for dump files. It uses the plain encodings, which every version of Redis reads.
// Redis packs small collections again when it loads them. Only a hash whose fields expire needs Redis 7.4.
import { counted, eachField, liveHashOf, loaded } from "../../../../kv/index";
import type { LiveHash, Reader, Steps } from "../../../../kv/index";
import { RdbType, writeExpiringHash } from "../../../../rdb/index";
import type { RdbOutput } from "../../../../rdb/index";
import { ValueEncoding, ValueType, fieldTimesOf, hasFieldTimes } from "../../../../storage/index";
import type { StoredValue } from "../collections/collection-type";
import { collectionTypeOf } from "../collections/collection-types";
import { memberOf, scoreOf } from "../sorted-sets/scores";
import { viewOf } from "../sorted-sets/sorted-set-view";
import { writeStream } from "./stream-value-writer";
import { eachChunk } from "../strings/string-chunks";
import { CHUNK_BYTES } from "../strings/string-values";

const ZEROS = "\0".repeat(CHUNK_BYTES);

const PLAIN_TYPES: ReadonlyMap<number, number> = new Map([
  [ValueType.string, RdbType.string],
  [ValueType.list, RdbType.list],
  [ValueType.set, RdbType.set],
  [ValueType.hash, RdbType.hash],
  [ValueType.sortedSet, RdbType.sortedSet],
  [ValueType.stream, RdbType.stream2],
]);

/** A value of any type, without the fields that have expired. */
export function* valueToWrite(reader: Reader, value: StoredValue): Steps<LiveHash> {
  return yield* counted(yield* loaded(() => liveHashOf(reader, value)));
}

/** The byte that begins the serialized value. */
export function rdbTypeOf({ stored }: LiveHash): number {
  return hasFieldTimes(stored) ? RdbType.hashWithExpiries : PLAIN_TYPES.get(stored.type)!;
}

/**
 * Writes a value behind the byte of its type. A large one takes several steps. `flush` is called again and again, so that
 * the output does not have to hold the whole value.
 */
export function* writeValue(value: LiveHash, output: RdbOutput, flush: () => void): Steps {
  const { reader, stored } = value;
  const { type, length } = value.header;
  if (type === ValueType.string) return yield* writeString(reader, value, output, flush);
  if (type === ValueType.stream) return yield* writeStream(reader, value, output, flush);
  if (hasFieldTimes(stored)) {
    const writeField = writeExpiringHash(output, length, fieldTimesOf(stored).firstMs);
    return yield* eachField(value, (name, field) => {
      writeField(name, field.value, field.expiryMs);
      flush();
    });
  }
  output.length(length);
  if (type === ValueType.sortedSet) {
    const set = viewOf(reader, value);
    return yield* set.eachPage(0, length, false, (elements) => {
      for (const element of elements) {
        output.string(memberOf(element));
        output.double(scoreOf(element));
      }
      flush();
    });
  }
  const isHash = type === ValueType.hash;
  const isList = type === ValueType.list;
  yield* collectionTypeOf(type).eachElement(reader, value, (name, content) => {
    output.string(isList ? content : name);
    if (isHash) output.string(content);
    flush();
  });
}

function* writeString(reader: Reader, value: StoredValue, output: RdbOutput, flush: () => void): Steps {
  const { encoding, length, rest } = value.header;
  if (encoding === ValueEncoding.inline) return output.string(rest);
  output.length(length);
  yield* eachChunk(reader, value, 0, length, (start, bytes) => {
    const end = Math.min(CHUNK_BYTES, length - start);
    output.raw(bytes.slice(0, end));
    output.raw(ZEROS.slice(0, Math.max(0, end - bytes.length)));
    flush();
  });
}

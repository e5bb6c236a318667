// Serializes a stored value for DUMP and for dump files. It uses the plain encodings, which every version of Redis reads.
// Redis packs small collections again when it loads them.
import type { Reader, Steps } from "../../../../kv/index";
import { RdbType } from "../../../../rdb/index";
import type { RdbOutput } from "../../../../rdb/index";
import { ValueEncoding, ValueType } from "../../../../storage/index";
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

/** The byte that begins the serialized value. */
export function rdbTypeOf({ header }: StoredValue): number {
  return PLAIN_TYPES.get(header.type)!;
}

/**
 * Writes a value behind the byte of its type. A large one takes several steps. `flush` is called again and again, so that
 * the output does not have to hold the whole value.
 */
export function* writeValue(reader: Reader, value: StoredValue, output: RdbOutput, flush: () => void): Steps {
  const { type, length } = value.header;
  if (type === ValueType.string) return yield* writeString(reader, value, output, flush);
  if (type === ValueType.stream) return yield* writeStream(reader, value, output, flush);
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

// The definition of strings, for the commands that work on all types.
import { INLINE_STRING_MAX_BYTES, ValueEncoding, ValueType } from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import { bigIntegerOf } from "../../../../formats/resp/index";
import { bytesOf } from "../../../../base/primitives/index";
import { RdbType, kindOf } from "../../../../formats/rdb/index";
import type { RdbInput } from "../../../../formats/rdb/index";
import type { Steps } from "../../../../database/kv/index";
import { unpacked } from "../serialization/intact-payload";
import { chunkRows } from "../types/row-kinds";
import type { RestoreTarget, RestoredValue, TypeDefinition } from "../types/type-definition";
import { putChunks } from "./long-strings";
import { STRING_COMMANDS } from "./table";
import { STRING_DOCUMENTATION } from "./documentation";
import { eachText } from "./string-chunks";

/** The length of the longest 64-bit integer. */
const INTEGER_MAX_BYTES = 20;
const EMBEDDED_MAX_BYTES = 44;

/** The value of a string that Redis would store as an integer; undefined for any other. */
export function storedInteger({ type, length, rest }: ValueHeader): bigint | undefined {
  if (type !== ValueType.string || length > INTEGER_MAX_BYTES) return undefined;
  return bigIntegerOf(bytesOf(rest), 0, rest.length);
}

export const STRING_TYPE: TypeDefinition = {
  name: "string",
  feedText: (rest) => rest,
  commands: STRING_COMMANDS,
  documentation: STRING_DOCUMENTATION,
  rdbType: () => RdbType.string,
  canRestore: (rdbType) => kindOf(rdbType) === "string",
  restore: restoredString,
  isValidHeader: ({ encoding, length, rest }) =>
    encoding === ValueEncoding.inline
      ? rest.length === length
      : encoding === ValueEncoding.chunked || encoding === ValueEncoding.patched,
  // Chunks count even if they were never written.
  rowKinds: (reader, value) => [chunkRows(reader, value)],
  digest: (reader, value, digest) => eachText(reader, value, (bytes) => void digest.addBytes(bytes)),
  encodingName(_, { header }) {
    if (storedInteger(header) !== undefined) return "int";
    return header.length <= EMBEDDED_MAX_BYTES ? "embstr" : "raw";
  },
  *serialize(value, output, flush) {
    const { encoding, length, rest } = value.header;
    if (encoding === ValueEncoding.inline) return output.string(rest);
    output.length(length);
    yield* eachText(value.reader, value, (bytes) => {
      output.raw(bytes);
      flush();
    });
  },
};

function* restoredString({ session, prefix }: RestoreTarget, input: RdbInput): Steps<RestoredValue | string> {
  const type = ValueType.string;
  const { bytes, start, end } = yield* unpacked(input.blob());
  const length = end - start;
  if (length <= INLINE_STRING_MAX_BYTES) {
    return { type, encoding: ValueEncoding.inline, length, rest: bytes.toString("latin1", start, end) };
  }
  yield* putChunks(session, prefix, bytes, start, end);
  return { type, encoding: ValueEncoding.chunked, length, rest: "" };
}

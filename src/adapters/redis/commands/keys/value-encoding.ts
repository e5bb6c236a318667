// Tells which encoding Redis would use for a value. Clients see it in OBJECT ENCODING and DEBUG OBJECT.
//
// The answer depends only on the present value and the present parameters. In Redis it also depends on the past: a
// string is "raw" after APPEND, and a hash that was once large stays a hash table.
import { bytesOf } from "../../../../base/index";
import type { LiveSettings } from "../../../../database/index";
import type { NotReady, Reader } from "../../../../kv/index";
import { bigIntegerOf } from "../../../../resp/index";
import { ValueType } from "../../../../storage/index";
import type { ValueHeader } from "../../../../storage/index";
import type { StoredValue } from "../collections/collection-type";
import { collectionTypeOf } from "../collections/collection-types";

/** The length of the longest 64-bit integer. */
const INTEGER_MAX_BYTES = 20;
const EMBEDDED_MAX_BYTES = 44;

/** The value of a string that Redis would store as an integer; undefined for any other. */
export function integerOf({ type, length, rest }: ValueHeader): bigint | undefined {
  if (type !== ValueType.string || length > INTEGER_MAX_BYTES) return undefined;
  return bigIntegerOf(bytesOf(rest), 0, rest.length);
}

/** May have to read elements, which may not be in memory. */
export function encodingNameOf(
  reader: Reader,
  value: StoredValue,
  settings: LiveSettings,
): string | NotReady {
  const { header } = value;
  if (header.type !== ValueType.string)
    return collectionTypeOf(header.type).encodingName(reader, value, settings);
  if (integerOf(header) !== undefined) return "int";
  return header.length <= EMBEDDED_MAX_BYTES ? "embstr" : "raw";
}

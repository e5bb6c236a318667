// Writes a hash whose fields expire, as Redis 7.4 and later read it. element-pages.ts shows the form.
import type { ByteString } from "../base/index";
import type { RdbOutput } from "./rdb-output";

/** The first version that knows such hashes. */
export const FIELD_EXPIRY_VERSION = 12;
/** In the year 4199. Redis refuses later times of fields. */
const LATEST_MS = 2 ** 46 - 1;

/** Begins the value behind the byte of its type, and returns the writer of a field. No field expires before `firstMs`. */
export function writeExpiringHash(
  output: RdbOutput,
  fields: number,
  firstMs: number,
): (name: ByteString, value: ByteString, expiryMs: number) => void {
  const earliestMs = Math.min(firstMs, LATEST_MS);
  output.int64(earliestMs);
  output.length(fields);
  return (name, value, expiryMs) => {
    output.length(expiryMs === 0 ? 0 : Math.min(expiryMs, LATEST_MS) - earliestMs + 1);
    output.string(name);
    output.string(value);
  };
}

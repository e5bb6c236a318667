// Writes a hash whose fields expire, as Redis 7.4 and later read it. element-pages.ts shows the form.
import type { ByteString } from "../../base/primitives/index";
import { elementPages } from "./element-pages";
import { RdbType } from "./format";
import { PAYLOAD_END_BYTES, payloadOf, payloadType } from "./payload";
import type { Payload } from "./payload";
import { RdbInput } from "./rdb-input";
import { RdbOutput } from "./rdb-output";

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

/** Changes the times in a payload with `hasFieldExpiries`. `change` gets and returns 0 for a field that never expires. */
export function withFieldExpiries(payload: Buffer, change: (expiryMs: number) => number): Payload {
  const type = payloadType(payload, 0, payload.length);
  const pages = () => elementPages(new RdbInput(payload, 1, payload.length - PAYLOAD_END_BYTES), type);
  let fields = 0;
  for (const { expiries } of pages()) fields += expiries.length;
  const output = new RdbOutput(false);
  output.byte(RdbType.hashWithExpiries);
  const write = writeExpiringHash(output, fields, 1);
  for (const { strings, expiries } of pages()) {
    expiries.forEach((expiryMs, at) => write(strings[2 * at]!, strings[2 * at + 1]!, change(expiryMs)));
  }
  return payloadOf([output.take()], FIELD_EXPIRY_VERSION);
}

/** For a hash with `hasFieldExpiries`: when each field expires, or 0. */
export function fieldExpiriesOf({ type, payload }: Payload): number[] {
  const all: number[] = [];
  for (const { expiries } of elementPages(new RdbInput(payload, 1, payload.length - PAYLOAD_END_BYTES), type))
    all.push(...expiries);
  return all;
}

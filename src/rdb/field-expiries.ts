// Changes the times at which the fields of a serialized hash expire.
import { Crc64 } from "./crc64";
import { elementPages } from "./element-pages";
import { RdbType } from "./format";
import { FIELD_EXPIRY_VERSION, writeExpiringHash } from "./hash-writer";
import { PAYLOAD_END_BYTES, payloadEnd, payloadType } from "./payload";
import { RdbInput } from "./rdb-input";
import { RdbOutput } from "./rdb-output";

/** `payload` is a hash with `hasFieldExpiries`. `change` gets and returns 0 for a field that never expires. */
export function withFieldExpiries(
  payload: Buffer,
  change: (expiryMs: number) => number,
): { readonly type: number; readonly payload: Buffer } {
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
  const value = output.take();
  const end = payloadEnd(new Crc64().add(value), FIELD_EXPIRY_VERSION);
  return { type: RdbType.hashWithExpiries, payload: Buffer.concat([value, end]) };
}

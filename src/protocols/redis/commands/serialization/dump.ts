// DUMP returns a value in the form in which Redis serializes it. Redis 7.0 and later can restore it, and Redis 7.4
// and later a hash whose fields expire. A stream with producers or released entries needs Redis 8.8.
//
// The reply begins with the length of the whole. So a value of more than 16 MiB is serialized twice: first to measure it, and
// then to send it. The first pass sees the same value as the second, because a long read uses a snapshot.
import { loaded } from "../../../../database/kv/index";
import type { LiveHash, Steps } from "../../../../database/kv/index";
import {
  Crc64,
  EXTENDED_STREAM_VERSION,
  FIELD_EXPIRY_VERSION,
  PAYLOAD_END_BYTES,
  RdbOutput,
  RdbType,
  WRITTEN_VERSION,
  payloadEnd,
} from "../../../../formats/rdb/index";
import { hasElementRows, hasFieldTimes } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { FOUND_MAX_BYTES } from "../keyspace/found-items";
import { countLookup, placeOfKey } from "../lookup";
import { definitionOf } from "../types/value-types";
import { ELEMENTS_A_TURN } from "../pace";
import { valueToWrite } from "./dump-file";

/** The output is passed on when it has this size. */
const PART_BYTES = 64 * 1024;

export function* dump(context: DataContext): Steps {
  const { reader, reply } = context;
  const { database, key, header } = yield* loaded(() => placeOfKey(context));
  countLookup(context, header !== null);
  if (header === null) return reply.null();
  if (hasElementRows(header) && header.length > ELEMENTS_A_TURN) yield "long";
  const value = yield* valueToWrite(reader, { database, key, header });

  const { rdbCompression } = context.server.settings;
  let parts: Buffer[] = [];
  let length = PAYLOAD_END_BYTES;
  yield* eachPart(value, rdbCompression, (part) => {
    length += part.length;
    if (length <= FOUND_MAX_BYTES) parts.push(part);
    else parts = [];
  });
  reply.raw(`$${length}\r\n`);
  const sum = new Crc64();
  const send = (part: Buffer): void => {
    sum.add(part);
    reply.bytesFrom(part, 0, part.length);
  };
  if (length > FOUND_MAX_BYTES) yield* eachPart(value, rdbCompression, send);
  else for (const part of parts) send(part);
  const isExtendedStream = definitionOf(value.header).rdbType(value.stored) === RdbType.stream5;
  const version = isExtendedStream
    ? EXTENDED_STREAM_VERSION
    : hasFieldTimes(value.stored)
      ? FIELD_EXPIRY_VERSION
      : WRITTEN_VERSION;
  const end = payloadEnd(sum, version);
  reply.bytesFrom(end, 0, end.length);
  reply.raw("\r\n");
}

/** The length of a value's dump, without its type, version and checksum. */
export function* serializedLength(value: LiveHash, compresses: boolean): Steps<number> {
  let length = 0;
  yield* eachPart(value, compresses, (part) => {
    length += part.length;
  });
  return length - 1;
}

/** Serializes a value and visits the result in parts. */
function* eachPart(value: LiveHash, compresses: boolean, visit: (part: Buffer) => void): Steps {
  const output = new RdbOutput(compresses);
  const type = definitionOf(value.header);
  output.byte(type.rdbType(value.stored));
  yield* type.serialize(value, output, () => {
    if (output.size >= PART_BYTES) visit(output.take());
  });
  visit(output.take());
}

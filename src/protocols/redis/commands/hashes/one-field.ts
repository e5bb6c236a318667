// Puts one field into an existing packed hash, for HSET, HMSET and HSETNX. It works on the bytes of the row, and creates no string.
import { putVarint } from "../../../../base/primitives/index";
import { notReady } from "../../../../database/kv/index";
import type { NotReady } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import {
  BUSY_PACKED_BYTES,
  PACKED_MAX_BYTES,
  PACKED_MAX_ELEMENTS,
  ValueEncoding,
  ValueType,
} from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { tellsEvents } from "../key-events";

/** The lengths of a packed hash's strings then have one byte or two. */
const MAX_BYTES = Math.min(PACKED_MAX_BYTES, 0x3fff);
/** The new packed strings. Only used within one call. */
const source = Buffer.allocUnsafeSlow(MAX_BYTES + 4);

/** Takes the field and value from arguments 2 and 3. Returns the number of new fields, or undefined if the hash has to be changed in another way. */
export function spliceField(context: DataContext, onlyIfAbsent: boolean): number | NotReady | undefined {
  const { args, connection, session } = context;
  if (args.count !== 4 || args.length(2) + args.length(3) > MAX_BYTES) return undefined;
  const database = session.database(connection.database);
  if (!session.maySplice(database, args.buffer, args.start(1), args.end(1)) || tellsEvents(context))
    return undefined;
  const row = session.headerOf(database, args.buffer, args.start(1), args.end(1));
  if (row === notReady) return notReady;
  if (row?.type !== ValueType.hash || row.encoding !== ValueEncoding.packed) return undefined;
  const { bytes, restStart, restEnd } = row;
  if (restEnd - restStart > MAX_BYTES) return undefined;
  const valueAt = valueOfField(bytes, restStart, restEnd, args);
  const isNew = valueAt < 0;
  if (!isNew && onlyIfAbsent) return 0;
  // The other way counts such changes.
  if (!isNew && restEnd - restStart > BUSY_PACKED_BYTES) return undefined;
  const from = isNew ? restEnd : valueAt;
  const to = isNew ? restEnd : endOf(bytes, valueAt);
  const end = pack(args, 3, isNew ? pack(args, 2, 0) : 0);
  const length = row.length + Number(isNew);
  const restBytes = restEnd - restStart - (to - from) + end;
  if (to > restEnd || length > PACKED_MAX_ELEMENTS || restBytes > PACKED_MAX_BYTES) return undefined;
  session.putSpliced(row, { length, from, to, source, start: 0, end });
  return Number(isNew);
}

/** Where the packed value of the field in argument 2 begins, or -1. */
function valueOfField(bytes: Buffer, start: number, end: number, args: Arguments): number {
  const { buffer } = args;
  const nameAt = args.start(2);
  const nameBytes = args.length(2);
  for (let at = start; at < end;) {
    const fieldAt = at + (bytes[at]! < 0x80 ? 1 : 2);
    const valueAt = endOf(bytes, at);
    if (valueAt - fieldAt === nameBytes) {
      let last = nameBytes - 1;
      while (last >= 0 && bytes[fieldAt + last] === buffer[nameAt + last]) last--;
      if (last < 0) return valueAt;
    }
    at = endOf(bytes, valueAt);
  }
  return -1;
}

/** The end of the packed string that begins at `at`. */
function endOf(bytes: Buffer, at: number): number {
  const first = bytes[at]!;
  return first < 0x80 ? at + 1 + first : at + 2 + (first & 0x7f) + (bytes[at + 1]! << 7);
}

function pack(args: Arguments, index: number, at: number): number {
  return args.copy(index, source, putVarint(source, at, args.length(index)));
}

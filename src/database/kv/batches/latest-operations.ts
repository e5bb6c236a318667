// Leaves out operations that a later one of the same batch makes useless. A batch is applied as a whole, so only the last
// value of each row counts.
//
// Example: 50 clients add entries to one stream, 16 at a time. A batch of 800 XADDs puts the stream's header 800 times, which is
// 400 KB. One of these operations is enough.
//
// Most batches change a row once or twice. A quick look tells whether the long way is worth it.
//
// A batch stays as it is if clients have signed their changes (key-events/key-changes.ts). A signature counts the operations before it.
import { textOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import {
  MetaField,
  OperationReader,
  OperationTag,
  PAYLOAD_HEADER_BYTES,
  metaKey,
} from "../../../storage/engine/index";

/** Encoded operations. They begin behind the head of the payload. */
export interface EncodedOperations {
  readonly bytes: Buffer;
  readonly length: number;
  readonly operationCount: number;
}

/** Smaller batches cost little anyway. */
const FEW_OPERATIONS = 16;
const SIGNATURE = metaKey(MetaField.author);
const PLACE_BITS = 8;
/** The last key seen with each hash. Only used within one call. */
const places = new Int32Array(1 << PLACE_BITS);

function readerOf({ bytes, length, operationCount }: EncodedOperations): OperationReader {
  return new OperationReader(bytes, PAYLOAD_HEADER_BYTES, length, operationCount);
}

/** Estimates whether at least half of the bytes belong to operations on the keys of others. */
function repeatsKeys(operations: EncodedOperations): boolean {
  const { bytes, length } = operations;
  places.fill(0);
  let repeatedBytes = 0;
  const reader = readerOf(operations);
  for (let start = reader.at; reader.next(); start = reader.at) {
    const { keyStart, keyEnd } = reader;
    // The ends of keys differ. A key that is shorter than four bytes is rare, and reads bytes before it.
    const key = bytes.readInt32LE(keyEnd - 4) ^ (keyEnd - keyStart);
    const place = Math.imul(key, 0x9e37_79b1) >>> (32 - PLACE_BITS);
    if (places[place] === key) repeatedBytes += reader.at - start;
    else places[place] = key;
  }
  return repeatedBytes * 2 > length;
}

/** The same operations, or a copy of those that count. */
export function latestOperations(operations: EncodedOperations): EncodedOperations {
  if (operations.operationCount < FEW_OPERATIONS || !repeatsKeys(operations)) return operations;
  const { bytes, length } = operations;
  const starts: number[] = [];
  const keys: (ByteString | undefined)[] = [];
  const reader = readerOf(operations);
  for (let start = reader.at; reader.next(); start = reader.at) {
    starts.push(start);
    const isRange = reader.tag === OperationTag.deleteRange;
    const key = isRange ? undefined : textOf(bytes, reader.keyStart, reader.keyEnd);
    if (key === SIGNATURE) return operations;
    keys.push(key);
  }
  const seen = new Set<ByteString>();
  const kept: number[] = [];
  let keptBytes = PAYLOAD_HEADER_BYTES;
  for (let at = starts.length - 1; at >= 0; at--) {
    const key = keys[at];
    if (key !== undefined && seen.has(key)) continue;
    if (key !== undefined) seen.add(key);
    kept.push(at);
    keptBytes += (starts[at + 1] ?? length) - starts[at]!;
  }
  // The estimate errs for the chunks of long strings, whose keys end alike.
  if (keptBytes === length) return operations;
  const copy = Buffer.allocUnsafeSlow(keptBytes);
  let end = PAYLOAD_HEADER_BYTES;
  for (const at of kept.reverse()) end += bytes.copy(copy, end, starts[at], starts[at + 1] ?? length);
  return { bytes: copy, length: keptBytes, operationCount: kept.length };
}

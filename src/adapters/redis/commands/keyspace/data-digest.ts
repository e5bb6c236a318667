// A digest of the data, for DEBUG DIGEST. It depends only on the keys, their values, and whether they have a time to
// live. The order of writes and the encoding of a value do not matter. The digests of all keys are combined by
// exclusive or, so their order does not matter either.
import { createHash } from "node:crypto";
import type { Hash } from "node:crypto";
import { bytesOf } from "../../../../base/index";
import type { ByteString } from "../../../../base/index";
import { LOGICAL_DATABASES, eachField, isLive, liveHashOf, loaded } from "../../../../kv/index";
import type { Page, Reader, ScanLimits, Steps } from "../../../../kv/index";
import {
  Space,
  ValueEncoding,
  ValueType,
  databaseRange,
  decodeValueHeader,
  hasFieldTimes,
  keyExpiryOf,
  u32String,
  userKeyOfHeader,
} from "../../../../storage/index";
import type { ValueHeader } from "../../../../storage/index";
import type { StoredValue } from "../collections/collection-type";
import { collectionTypeOf } from "../collections/collection-types";
import { eachChunk } from "../strings/string-chunks";
import type { StoredString } from "../strings/string-chunks";
import { CHUNK_BYTES } from "../strings/string-values";

export const DIGEST_BYTES = 20;
const ZEROS = Buffer.alloc(CHUNK_BYTES);
const HEADER_PAGE: ScanLimits = { maxRows: 100, maxBytes: 256 * 1024 };

/** The digest of all databases in hexadecimal. For an empty server it is forty zeros. */
export function* digestOfAll(reader: Reader): Steps<string> {
  const sum = Buffer.alloc(DIGEST_BYTES);
  for (let logical = 0; logical < LOGICAL_DATABASES; logical++) {
    const database = reader.database(logical);
    const { lower, upper } = databaseRange(Space.header, database);
    let next: ByteString | undefined = lower;
    while (next !== undefined) {
      const from: ByteString = next;
      const page: Page = yield* loaded(() => reader.scan(from, upper, HEADER_PAGE));
      for (let at = 0; at < page.keys.length; at++) {
        const header = decodeValueHeader(page.values[at]!);
        if (!isLive(reader, header)) continue;
        const userKey = userKeyOfHeader(page.keys[at]!);
        const hash = createHash("sha1");
        addBytes(hash, u32String(logical));
        addBytes(hash, userKey);
        hash.update(yield* valueDigest(reader, database, userKey, header));
        combine(sum, hash.digest());
      }
      next = page.next;
      yield "pause";
    }
  }
  return sum.toString("hex");
}

/** The digest of data that lies in several groups. */
export function combinedDigest(digests: readonly string[]): string {
  const sum = Buffer.alloc(DIGEST_BYTES);
  for (const digest of digests) combine(sum, Buffer.from(digest, "hex"));
  return sum.toString("hex");
}

/** The digest of one key's value in hexadecimal. For an absent key it is forty zeros. */
export function* digestOfKey(reader: Reader, database: number, userKey: ByteString): Steps<string> {
  const header = yield* loaded(() => reader.header(database, userKey));
  if (header === null) return "0".repeat(DIGEST_BYTES * 2);
  return (yield* valueDigest(reader, database, userKey, header)).toString("hex");
}

/** The digest of the type, the content, and whether there is a time to live. */
function* valueDigest(
  reader: Reader,
  database: number,
  userKey: ByteString,
  header: ValueHeader,
): Steps<Buffer> {
  const hash = createHash("sha1");
  hash.update(Buffer.of(header.type, keyExpiryOf(header) === 0 ? 0 : 1));
  if (header.encoding === ValueEncoding.inline) {
    hash.update(bytesOf(header.rest));
    return hash.digest();
  }
  const value = { database, key: userKey, header };
  if (header.type === ValueType.string) yield* addChunks(reader, hash, value);
  else if (collectionTypeOf(header.type).isOrdered) yield* addInOrder(reader, hash, value);
  else hash.update(yield* unorderedElements(reader, value));
  return hash.digest();
}

/** A string's chunks. Bytes that were never written are hashed as zeros. */
function* addChunks(reader: Reader, hash: Hash, string: StoredString): Steps {
  const { length } = string.header;
  yield* eachChunk(reader, string, 0, length, (start, bytes) => {
    const end = Math.min(CHUNK_BYTES, length - start);
    hash.update(bytesOf(bytes).subarray(0, end));
    hash.update(ZEROS.subarray(0, Math.max(0, end - bytes.length)));
  });
}

function* addInOrder(reader: Reader, hash: Hash, value: StoredValue): Steps {
  yield* collectionTypeOf(value.header.type).eachElement(reader, value, (name, content) => {
    addBytes(hash, name);
    addBytes(hash, content);
  });
}

/** The combined digest of elements whose order does not matter. */
function* unorderedElements(reader: Reader, value: StoredValue): Steps<Buffer> {
  const sum = Buffer.alloc(DIGEST_BYTES);
  const add = (name: ByteString, content: ByteString, expires = false): void => {
    const hash = createHash("sha1");
    addBytes(hash, name);
    addBytes(hash, content);
    if (expires) addBytes(hash, "expires");
    combine(sum, hash.digest());
  };
  if (hasFieldTimes(value.header)) {
    const hash = yield* loaded(() => liveHashOf(reader, value));
    yield* eachField(hash, (name, field) => add(name, field.value, field.expiryMs !== 0));
  } else yield* collectionTypeOf(value.header.type).eachElement(reader, value, add);
  return sum;
}

/** Hashes a text with its length. Otherwise "ab" and "c" would give the same digest as "a" and "bc". */
function addBytes(hash: Hash, text: ByteString): void {
  hash.update(bytesOf(u32String(text.length)));
  hash.update(bytesOf(text));
}

function combine(sum: Buffer, digest: Buffer): void {
  for (let i = 0; i < DIGEST_BYTES; i++) sum[i]! ^= digest[i]!;
}

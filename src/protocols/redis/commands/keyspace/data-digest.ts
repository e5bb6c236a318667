// A digest of the data, for DEBUG DIGEST. It depends only on the keys, their values, and whether they have a time to
// live. The order of writes and the encoding of a value do not matter. The digests of all keys are combined by
// exclusive or, so their order does not matter either.
import type { ByteString } from "../../../../base/primitives/index";
import { LOGICAL_DATABASES, loaded } from "../../../../database/kv/index";
import type { Reader, Steps } from "../../../../database/kv/index";
import { keyExpiryOf, u32String } from "../../../../storage/engine/index";
import { DIGEST_BYTES, Digest, combine } from "../types/digest";
import { eachLiveValue } from "../pages";
import type { StoredValue } from "../types/stored-value";
import { definitionOf } from "../types/value-types";

/** The digest of all databases in hexadecimal. For an empty server it is forty zeros. */
export function* digestOfAll(reader: Reader): Steps<string> {
  const sum = Buffer.alloc(DIGEST_BYTES);
  for (let logical = 0; logical < LOGICAL_DATABASES; logical++) {
    yield* eachLiveValue(reader, logical, 100, function* (value) {
      const content = (yield* valueDigest(reader, value)).toString("latin1");
      combine(sum, new Digest().addInOrder(u32String(logical), value.key).addBytes(content).finish());
    });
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
  return (yield* valueDigest(reader, { database, key: userKey, header })).toString("hex");
}

/** The digest of the type, the content, and whether there is a time to live. */
function* valueDigest(reader: Reader, value: StoredValue): Steps<Buffer> {
  const { header } = value;
  const digest = new Digest().addBytes(String.fromCharCode(header.type, keyExpiryOf(header) === 0 ? 0 : 1));
  yield* definitionOf(header).digest(reader, value, digest);
  return digest.finish();
}

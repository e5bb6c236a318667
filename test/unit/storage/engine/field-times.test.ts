// The format of hashes with expiring fields, against the vectors that test/vectors/formats.py has computed.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { HashBuilder } from "../../../../src/database/kv/index";
import {
  decodeValueHeader,
  encodeValueHeader,
  firstExpiryOf,
  keyExpiryOf,
  owningVersion,
  versionBytes,
  withKeyExpiry,
} from "../../../../src/storage/engine/index";

interface Vector {
  readonly keyExpiryMs: number;
  readonly firstExpiryMs: number;
  readonly versionMs: number;
  readonly versionCounter: number;
  /** A value is one character, repeated. */
  readonly fields: readonly (readonly [name: string, character: string, length: number, expiryMs: number])[];
  readonly value: string;
  readonly companion: string;
  readonly rows: readonly (readonly [string, string])[];
}

const FILE = join(__dirname, "../../../../../test/vectors/formats.json");
const { fieldTimes } = JSON.parse(readFileSync(FILE, "utf8")) as { fieldTimes: Vector[] };

const hex = (text: string): string => Buffer.from(text, "latin1").toString("hex");
const bytes = (digits: string): string => Buffer.from(digits, "hex").toString("latin1");

test.each(fieldTimes)("a hash with expiring fields has the bytes of vector %#", (vector) => {
  const { versionMs, versionCounter, keyExpiryMs } = vector;
  const version = versionBytes(versionMs, versionCounter);
  const rows: [string, string][] = [];
  const refuse = (): never => {
    throw new Error("a builder only puts element rows");
  };
  const put = (key: string, value: string): void => {
    if (value.length < 100) rows.push([hex(key), hex(value)]);
  };
  const builder = new HashBuilder({ put, delete: refuse, putHeader: refuse }, version);
  for (const [name, character, length, expiryMs] of vector.fields)
    builder.add(name, { value: character.repeat(length), expiryMs });
  const header = withKeyExpiry({ ...builder.finish(), versionMs, versionCounter }, keyExpiryMs);
  expect(hex(encodeValueHeader(header))).toBe(vector.value);
  expect(rows.sort()).toEqual(vector.rows);

  const decoded = decodeValueHeader(bytes(vector.value));
  expect([keyExpiryOf(decoded), firstExpiryOf(decoded)]).toEqual([keyExpiryMs, vector.firstExpiryMs]);
  expect(owningVersion(bytes(vector.companion))).toBe(version);
  expect(() => keyExpiryOf({ ...decoded, rest: "\x02" + decoded.rest.slice(1) })).toThrow(
    /cannot be decoded/,
  );
});

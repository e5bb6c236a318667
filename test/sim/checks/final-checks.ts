// The final checks of a run, made when everything has come to rest:
//
// - The applied rows hold the reference model's state and nothing else: no element without its header, no expired
//   header or field, no row of a flushed database, no tombstone.
// - Applying the whole log to an empty disk gives the same rows, byte for byte.
import { assert } from "../../../src/base/primitives/index";
import type { ByteString } from "../../../src/base/primitives/index";
import {
  MetaField,
  Space,
  databaseOfKey,
  decodeValueHeader,
  getU32String,
  groupRowKey,
  metaKey,
  notInMemory,
  userKeyOfHeader,
} from "../../../src/storage/engine/index";
import { isLiveAt, stateText, withLiveFields } from "../reference/state";
import type { State, Value } from "../reference/state";
import type { MemoryStorage } from "../storage/memory-storage";
import { decodeValue } from "./stored-values";

/** The two column families are scanned separately: keys below 0x40, and keys from 0x40. */
const FAMILIES: readonly (readonly [ByteString, ByteString])[] = [
  ["\0", String.fromCharCode(Space.tombstone)],
  [String.fromCharCode(Space.tombstone), String.fromCharCode(Space.tombstone + 1)],
];

/** The prefixes of rows that belong to no value, and may stay. */
const OF_THE_CLUSTER: readonly ByteString[] = [
  ...[MetaField.applied, MetaField.databases, MetaField.logEnds, MetaField.node].map(metaKey),
  ...[MetaField.replicationFactor, MetaField.replicaEpoch, MetaField.failovers].map(metaKey),
  ...[MetaField.shardFacts, MetaField.readOnlyGroups, MetaField.departure, MetaField.level].map(metaKey),
  String.fromCharCode(Space.receipt),
  groupRowKey(1, "audit"),
];

/** All rows of the group, by logical key. */
export function allRows(storage: MemoryStorage, group: number): Map<ByteString, ByteString> {
  const rows = new Map<ByteString, ByteString>();
  for (const [lower, upper] of FAMILIES) {
    const request = { lower, upper, maxRows: 1_000_000, maxBytes: 1 << 30 };
    const page = storage.scan(group, request, "anywhere");
    assert(page !== notInMemory && page.done, "a read that may block always returns a complete answer");
    page.keys.forEach((key, i) => rows.set(key, page.values[i]!));
  }
  return rows;
}

/** Describes the first difference. Returns undefined if the two are equal. */
export function rowsDifference(
  one: ReadonlyMap<ByteString, ByteString>,
  other: ReadonlyMap<ByteString, ByteString>,
): string | undefined {
  for (const key of new Set([...one.keys(), ...other.keys()])) {
    if (one.get(key) !== other.get(key)) {
      return `row ${hex(key)}: ${hexOrNone(one.get(key))} against ${hexOrNone(other.get(key))}`;
    }
  }
  return undefined;
}

function hex(text: ByteString): string {
  return Buffer.from(text, "latin1").toString("hex");
}

function hexOrNone(text: ByteString | undefined): string {
  return text === undefined ? "none" : hex(text);
}

/** Reads the stored map of databases. Returns logical numbers by physical id. */
export function logicalDatabases(row: ByteString | undefined): Map<number, number> {
  if (row === undefined) return new Map(Array.from({ length: 16 }, (_, logical) => [logical, logical]));
  const count = row.charCodeAt(5);
  return new Map(
    Array.from({ length: count }, (_, logical) => [getU32String(row, 6 + 4 * logical), logical]),
  );
}

/**
 * Decodes the rows into values. Throws if a row belongs to no value, if a header has expired at `nowMs`, or if a length
 * is wrong.
 */
export function stateOfRows(rows: ReadonlyMap<ByteString, ByteString>, nowMs: number): State {
  const logical = logicalDatabases(rows.get(metaKey(MetaField.databases)));
  const values = new Map<string, Value>();
  const left = new Set(rows.keys());
  for (const key of rows.keys()) {
    if (OF_THE_CLUSTER.some((prefix) => key.startsWith(prefix))) left.delete(key);
  }
  for (const [key, row] of rows) {
    if (key.charCodeAt(0) !== Space.header) continue;
    left.delete(key);
    const database = databaseOfKey(key);
    const userKey = userKeyOfHeader(key);
    const number = logical.get(database);
    if (number === undefined)
      throw new Error(`the header of ${userKey} is in database ${database}, which was flushed`);
    const header = decodeValueHeader(row);
    const { expiryMs } = header;
    if (expiryMs !== 0 && expiryMs <= nowMs)
      throw new Error(`the header of ${userKey} has expired but is still there`);
    const value = decodeValue(rows, { database, userKey, header }, (element) => left.delete(element));
    if (withLiveFields(value, nowMs) !== value)
      throw new Error(`a field of ${userKey} has expired but is still there`);
    values.set(`${number}/${userKey}`, value);
  }
  for (const key of left) throw new Error(`row ${hex(key)} belongs to no value and was not reclaimed`);
  return { values, watches: new Map() };
}

/** Compares the rows with the model's state at `nowMs`. Returns undefined if they are equal. */
export function stateDifference(rows: State, model: State, nowMs: number): string | undefined {
  const values = new Map(
    [...model.values]
      .filter(([, value]) => isLiveAt(value, nowMs))
      .map(([name, value]) => [name, withLiveFields(value, nowMs)]),
  );
  const [found, expected] = [stateText(rows), stateText({ values, watches: new Map() })];
  return found === expected ? undefined : `rows hold\n${found}\nbut the model says\n${expected}`;
}

// The catalog as rows of group 1. README.md describes the formats.
//
// Each change is also stored as one row, which repeats the rows that it has written and deleted. Nodes follow the catalog by these rows.
import {
  BasaltError,
  ByteReader,
  byteString,
  bytesOf,
  prefixEnd,
  putU16,
  putU32,
  putU64,
} from "../../base/index";
import type { ByteString } from "../../base/index";
import { MetaField, metaKey, packStrings, u16String, u32String, unpackStrings } from "../../storage/index";
import { FIRST_ORDERED_ROUTE, checked } from "../../routing/index";
import type {
  Catalog,
  CatalogChange,
  OrderedRoute,
  ReplicaSet,
  RingOptions,
  Route,
  RouteState,
  ShardGroup,
  Timestamp,
} from "../../routing/index";

const FORMAT = 1;
const HASHES = ["murmur3", "xxhash"] as const;
const IS_REMOVED = 1;
const HAS_REPLICAS = 2;

const CATALOG = metaKey(MetaField.catalog);
const Kind = { head: "\x01", group: "\x02", route: "\x03", change: "\x04", orderedRoute: "\x05" } as const;

export const HEAD_KEY = CATALOG + Kind.head;
/** All rows of the catalog. Those of changes lie between the others. */
export const CATALOG_ROWS = { lower: HEAD_KEY, upper: prefixEnd(CATALOG + Kind.orderedRoute)! };
export const CHANGE_ROWS_END = prefixEnd(CATALOG + Kind.change)!;

/** A key with its new value; undefined deletes the row. */
export type RowChange = readonly [key: ByteString, value: ByteString | undefined];

type Head = Pick<Catalog, "version" | "ring" | "nextRoute" | "nextGroup">;

// ── Keys ──────────────────────────────────────────────────────────────────────────────────────────────────────────────

function u64String(value: number): ByteString {
  const bytes = Buffer.alloc(8);
  putU64(bytes, 0, value);
  return byteString(bytes, 0, bytes.length);
}

const groupKey = (id: number): ByteString => CATALOG + Kind.group + u32String(id);
const routeKey = (id: number): ByteString => CATALOG + Kind.route + u64String(id);
const orderedRouteKey = (id: number): ByteString => CATALOG + Kind.orderedRoute + u64String(id);

/** The row of the change that led to this version. */
export const changeKey = (version: number): ByteString => CATALOG + Kind.change + u64String(version);

// ── Writing ───────────────────────────────────────────────────────────────────────────────────────────────────────────

export function rowsOfCatalog(catalog: Catalog): RowChange[] {
  // Releases below the level of ordered keys refuse such rows, so there is none until the first split.
  const ordered = catalog.orderedRoutes.filter(({ id }) => id !== FIRST_ORDERED_ROUTE.id);
  return [
    headRow(catalog),
    ...catalog.groups.map(groupRow),
    ...catalog.routes.map(routeRow),
    ...ordered.map(orderedRouteRow),
  ];
}

export function rowsOfChange(change: CatalogChange): RowChange[] {
  return [
    headRow({ ...change, version: change.previousVersion + 1 }),
    ...change.groups.map(groupRow),
    ...change.deletedRoutes.map((id): RowChange => [routeKey(id), undefined]),
    ...change.routes.map(routeRow),
    ...change.deletedOrderedRoutes.map((id): RowChange => [orderedRouteKey(id), undefined]),
    ...change.orderedRoutes.map(orderedRouteRow),
  ];
}

/** Several changed rows as one value. */
export function encodeChange(rows: readonly RowChange[]): ByteString {
  return String.fromCharCode(FORMAT) + packStrings(rows.flatMap(([key, value = ""]) => [key, value]));
}

function headRow({ version, ring, nextRoute, nextGroup }: Head): RowChange {
  const bytes = Buffer.alloc(24);
  bytes[0] = FORMAT;
  putU64(bytes, 1, version);
  bytes[9] = HASHES.indexOf(ring.hash) + 1;
  putU16(bytes, 10, ring.virtualNodes);
  putU64(bytes, 12, nextRoute);
  putU32(bytes, 20, nextGroup);
  return [HEAD_KEY, byteString(bytes, 0, bytes.length)];
}

function groupRow({ id, isRemoved, founders, replicas }: ShardGroup): RowChange {
  const flags = (isRemoved ? IS_REMOVED : 0) | (replicas === undefined ? 0 : HAS_REPLICAS);
  const head = String.fromCharCode(FORMAT, flags) + idsString(founders);
  return [groupKey(id), replicas === undefined ? head : head + replicasString(replicas)];
}

function replicasString({ epoch, settledEpoch, voters, learners, leaving }: ReplicaSet): ByteString {
  return u32String(epoch) + u32String(settledEpoch) + [voters, learners, leaving].map(idsString).join("");
}

function idsString(ids: readonly number[]): ByteString {
  return u16String(ids.length) + ids.map(u64String).join("");
}

function routeRow({ id, state, start, end, group, parent, splitAt }: Route): RowChange {
  const head = String.fromCharCode(FORMAT, state) + u16String(start) + u16String(end) + u32String(group);
  return [routeKey(id), head + u64String(parent) + timestampString(splitAt)];
}

function orderedRouteRow({ id, state, start, end, group, parent, splitAt }: OrderedRoute): RowChange {
  const head =
    String.fromCharCode(FORMAT, state) + u32String(group) + u64String(parent) + timestampString(splitAt);
  return [orderedRouteKey(id), head + u32String(start.length) + start + u32String(end.length) + end];
}

function timestampString({ ms, counter }: Timestamp): ByteString {
  return u64String(ms).slice(2) + u16String(counter);
}

// ── Reading ───────────────────────────────────────────────────────────────────────────────────────────────────────────

/** Skips the rows of changes. Throws BasaltError CORRUPT_ROW. */
export function decodeCatalog(keys: readonly ByteString[], values: readonly ByteString[]): Catalog {
  const rows = keys.map((key, at): RowChange => [key, values[at]]);
  const { head, groups, routes, orderedRoutes } = decodeRows(
    rows.filter(([key]) => !key.startsWith(CATALOG + Kind.change)),
  );
  if (orderedRoutes.length === 0) orderedRoutes.push(FIRST_ORDERED_ROUTE);
  return checked({ ...head, groups, routes, orderedRoutes });
}

/** Takes the row of a change. Throws BasaltError CORRUPT_ROW. */
export function decodeChange(value: ByteString): CatalogChange {
  demand(value.charCodeAt(0) === FORMAT);
  const texts = unpackStrings(value.slice(1));
  demand(texts.length % 2 === 0);
  const pairs = Array.from({ length: texts.length / 2 }, (_, at): RowChange => {
    const row = texts[2 * at + 1]!;
    return [texts[2 * at]!, row === "" ? undefined : row];
  });
  const { head, ...rows } = decodeRows(pairs);
  const { version, ...rest } = head;
  return { ...rest, ...rows, previousVersion: version - 1 };
}

export function versionOf(head: ByteString): number {
  return decodeHead(readerOf(head)).version;
}

function decodeRows(rows: readonly RowChange[]): {
  head: Head;
  groups: ShardGroup[];
  routes: Route[];
  orderedRoutes: OrderedRoute[];
  deletedRoutes: number[];
  deletedOrderedRoutes: number[];
} {
  let head: Head | undefined;
  const groups: ShardGroup[] = [];
  const routes: Route[] = [];
  const orderedRoutes: OrderedRoute[] = [];
  const deletedRoutes: number[] = [];
  const deletedOrderedRoutes: number[] = [];
  for (const [key, value] of rows) {
    const kind = key.slice(CATALOG.length, CATALOG.length + 1);
    const id = new ByteReader(bytesOf(key.slice(CATALOG.length + 1)));
    if (value === undefined) {
      demand(kind === Kind.route || kind === Kind.orderedRoute);
      (kind === Kind.route ? deletedRoutes : deletedOrderedRoutes).push(id.u64());
    } else {
      const reader = readerOf(value);
      if (kind === Kind.head) head = decodeHead(reader);
      else if (kind === Kind.group) groups.push(decodeGroup(id.u32(), reader));
      else if (kind === Kind.route) routes.push(decodeRoute(id.u64(), reader));
      else if (kind === Kind.orderedRoute) orderedRoutes.push(decodeOrderedRoute(id.u64(), reader, value));
      else demand(false);
      demand(!reader.failed && reader.remaining === 0);
    }
    demand(!id.failed && id.remaining === 0);
  }
  demand(head !== undefined);
  return { head, groups, routes, orderedRoutes, deletedRoutes, deletedOrderedRoutes };
}

function decodeHead(reader: ByteReader): Head {
  const version = reader.u64();
  const hash: RingOptions["hash"] | undefined = HASHES[reader.u8() - 1];
  demand(hash !== undefined);
  const virtualNodes = reader.u16();
  return { version, ring: { hash, virtualNodes }, nextRoute: reader.u64(), nextGroup: reader.u32() };
}

function decodeGroup(id: number, reader: ByteReader): ShardGroup {
  const flags = reader.u8();
  const group = { id, isRemoved: (flags & IS_REMOVED) !== 0, founders: decodeIds(reader) };
  if ((flags & HAS_REPLICAS) === 0) return group;
  const [epoch, settledEpoch] = [reader.u32(), reader.u32()];
  const [voters, learners, leaving] = [decodeIds(reader), decodeIds(reader), decodeIds(reader)];
  return { ...group, replicas: { epoch, settledEpoch, voters, learners, leaving } };
}

function decodeIds(reader: ByteReader): number[] {
  const count = reader.u16();
  demand(reader.remaining >= count * 8);
  return Array.from({ length: count }, () => reader.replicaId());
}

function decodeRoute(id: number, reader: ByteReader): Route {
  const state = decodeState(reader);
  const [start, end, group, parent] = [reader.u16(), reader.u16(), reader.u32(), reader.u64()];
  return { id, state, start, end, group, parent, splitAt: { ms: reader.u48(), counter: reader.u16() } };
}

function decodeOrderedRoute(id: number, reader: ByteReader, value: ByteString): OrderedRoute {
  const [state, group, parent] = [decodeState(reader), reader.u32(), reader.u64()];
  const splitAt = { ms: reader.u48(), counter: reader.u16() };
  const key = (): ByteString => {
    const length = reader.u32();
    const at = reader.skip(length);
    return value.slice(at, at + length);
  };
  const [start, end] = [key(), key()];
  return { id, state, start, end, group, parent, splitAt };
}

function decodeState(reader: ByteReader): RouteState {
  const state = reader.u8();
  demand(state === 1 || state === 2 || state === 3 || state === 4);
  return state;
}

/** Reads behind the format byte. */
function readerOf(value: ByteString): ByteReader {
  const reader = new ByteReader(bytesOf(value));
  demand(reader.u8() === FORMAT);
  return reader;
}

function demand(condition: boolean): asserts condition {
  if (condition) return;
  throw new BasaltError(
    "CORRUPT_ROW",
    "The stored catalog of shards cannot be decoded. Restore this node from another copy.",
  );
}

// The catalog as rows of group 1. README.md describes the formats.
//
// Each change is also stored as one row, which repeats the rows that it has written and deleted. Nodes follow the catalog by these rows.
import { Layout, StoredFormat, prefixEnd } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { MetaField, metaKey } from "../../../storage/engine/index";
import { FIRST_ORDERED_ROUTE, RouteState, checked } from "../../../database/routing/index";
import type { Catalog, CatalogChange } from "../../../database/routing/index";

const { u8, u16, u32, u48, u64, varint } = Layout;
const SUBJECT = "The stored catalog of shards";

const CATALOG = metaKey(MetaField.catalog);
const Kind = { head: "\x01", group: "\x02", route: "\x03", change: "\x04", orderedRoute: "\x05" } as const;

export const HEAD_KEY = CATALOG + Kind.head;
/** All rows of the catalog. Those of changes lie between the others. */
export const CATALOG_ROWS = { lower: HEAD_KEY, upper: prefixEnd(CATALOG + Kind.orderedRoute)! };
export const ALL_CHANGE_ROWS = CATALOG + Kind.change;
export const CHANGE_ROWS_END = prefixEnd(ALL_CHANGE_ROWS)!;

/** A key with its new value; undefined deletes the row. */
export type RowChange = readonly [key: ByteString, value: ByteString | undefined];

type Written = Omit<CatalogChange, "previousVersion"> & Pick<Catalog, "version">;

/** The row of the change that led to this version. */
export const changeKey = (version: number): ByteString => CATALOG + Kind.change + u64.encode(version);

const IDS = Layout.replicaId.list(u16);
const STATE = u8.choice(Object.values(RouteState), RouteState.active);
const ORIGIN = { parent: u64, splitAt: Layout.of({ ms: u48, counter: u16 }) };
const RING = Layout.of({ hash: u8.choice(["murmur3", "xxhash"], 1), virtualNodes: u16 });
const REPLICAS = Layout.of({ epoch: u32, settledEpoch: u32, voters: IDS, learners: IDS, leaving: IDS });

const HEAD = stored(Layout.of({ version: u64, ring: RING, nextRoute: u64, nextGroup: u32 }));
const ROUTE = stored(Layout.of({ state: STATE, start: u16, end: u16, group: u32, ...ORIGIN }));
const ORDERED_ROUTE = stored(
  Layout.of({ state: STATE, group: u32, ...ORIGIN, start: Layout.text(u32), end: Layout.text(u32) }),
);
const GROUP = stored(
  Layout.of({})
    .andBits(u8, { isRemoved: 1, hasReplicas: 2 })
    .and({ founders: IDS })
    .andIf(({ hasReplicas }) => hasReplicas, { replicas: REPLICAS }),
);
/** An empty value stands for a deleted row. */
const CHANGE = stored(Layout.of({ key: Layout.text(varint), value: Layout.text(varint) }).list());

function stored<T>(layout: Layout<T>): StoredFormat<T> {
  return new StoredFormat(layout.format(1), SUBJECT);
}

// ── Writing ───────────────────────────────────────────────────────────────────────────────────────────────────────────

export function rowsOfCatalog(catalog: Catalog): RowChange[] {
  // The first ordered route is implied, so there is no such row until the first split.
  const ordered = catalog.orderedRoutes.filter(({ id }) => id !== FIRST_ORDERED_ROUTE.id);
  return rowsOf({ ...catalog, orderedRoutes: ordered, deletedRoutes: [], deletedOrderedRoutes: [] });
}

export function rowsOfChange(change: CatalogChange): RowChange[] {
  return rowsOf({ ...change, version: change.previousVersion + 1 });
}

function rowsOf(written: Written): RowChange[] {
  const routeRow = (kind: string, id: number, value?: ByteString): RowChange => [
    CATALOG + kind + u64.encode(id),
    value,
  ];
  return [
    [HEAD_KEY, HEAD.encode(written)],
    ...written.groups.map((group): RowChange => [
      CATALOG + Kind.group + u32.encode(group.id),
      GROUP.encode({ ...group, hasReplicas: group.replicas !== undefined }),
    ]),
    ...written.deletedRoutes.map((id) => routeRow(Kind.route, id)),
    ...written.routes.map((route) => routeRow(Kind.route, route.id, ROUTE.encode(route))),
    ...written.deletedOrderedRoutes.map((id) => routeRow(Kind.orderedRoute, id)),
    ...written.orderedRoutes.map((route) =>
      routeRow(Kind.orderedRoute, route.id, ORDERED_ROUTE.encode(route)),
    ),
  ];
}

/** Several changed rows as one value. */
export function encodeChange(rows: readonly RowChange[]): ByteString {
  return CHANGE.encode(rows.map(([key, value = ""]) => ({ key, value })));
}

// ── Reading ───────────────────────────────────────────────────────────────────────────────────────────────────────────

/** Skips the rows of changes. Throws BasaltError CORRUPT_ROW. */
export function decodeCatalog(keys: readonly ByteString[], values: readonly ByteString[]): Catalog {
  const rows = keys.map((key, at): RowChange => [key, values[at]]);
  const current = rows.filter(([key]) => !key.startsWith(CATALOG + Kind.change));
  const { deletedRoutes: _slots, deletedOrderedRoutes: _keys, orderedRoutes, ...rest } = decodeRows(current);
  return checked({
    ...rest,
    orderedRoutes: orderedRoutes.length > 0 ? orderedRoutes : [FIRST_ORDERED_ROUTE],
  });
}

/** Takes the row of a change. Throws BasaltError CORRUPT_ROW. */
export function decodeChange(row: ByteString): CatalogChange {
  const { version, ...rest } = decodeRows(
    CHANGE.decode(row).map(({ key, value }) => [key, value || undefined]),
  );
  return { ...rest, previousVersion: version - 1 };
}

export function versionOf(head: ByteString): number {
  return HEAD.decode(head).version;
}

function decodeRows(rows: readonly RowChange[]): Written {
  const rest = new Set(rows);
  const take = (kind: string, id: Layout<number>, isDeleted = false): { id: number; value: ByteString }[] =>
    rows.flatMap((row) => {
      const [key, value] = row;
      if (!key.startsWith(CATALOG + kind) || isDeleted !== (value === undefined)) return [];
      rest.delete(row);
      return { id: new StoredFormat(id, SUBJECT).decode(key.slice(HEAD_KEY.length)), value: value ?? "" };
    });
  const written = {
    groups: take(Kind.group, u32).map(({ id, value }) => {
      const { hasReplicas: _, ...group } = GROUP.decode(value);
      return { id, ...group };
    }),
    routes: take(Kind.route, u64).map(({ id, value }) => ({ id, ...ROUTE.decode(value) })),
    orderedRoutes: take(Kind.orderedRoute, u64).map(({ id, value }) => ({
      id,
      ...ORDERED_ROUTE.decode(value),
    })),
    deletedRoutes: take(Kind.route, u64, true).map(({ id }) => id),
    deletedOrderedRoutes: take(Kind.orderedRoute, u64, true).map(({ id }) => id),
  };
  // Only the head may be left. Otherwise this decodes nothing, which fails.
  const [[key, head = ""] = []] = rest;
  return { ...HEAD.decode(rest.size === 1 && key === HEAD_KEY ? head : ""), ...written };
}

import { FIRST_ORDERED_ROUTE, splitOrdered } from "../../../../../src/database/routing/index";
import { changed } from "../../../../../src/database/routing/catalog";
import type { Catalog, CatalogChange, Route } from "../../../../../src/database/routing/index";
import {
  changeKey,
  decodeCatalog,
  decodeChange,
  encodeChange,
  rowsOfCatalog,
  rowsOfChange,
} from "../../../../../src/cluster/control/catalog/catalog-rows";

const ROUTE: Route = {
  id: 5,
  start: 0,
  end: 16384,
  group: 2,
  state: 1,
  parent: 4,
  splitAt: { ms: 0x010203040506, counter: 0x0708 },
};
const CATALOG: Catalog = {
  version: 258,
  ring: { hash: "xxhash", virtualNodes: 256 },
  nextRoute: 6,
  nextGroup: 4,
  routes: [ROUTE],
  orderedRoutes: [FIRST_ORDERED_ROUTE],
  groups: [
    { id: 1, founders: [], isRemoved: false },
    { id: 2, founders: [1, 258], isRemoved: false },
    { id: 3, founders: [], isRemoved: true },
  ],
};

const hex = (text: string): string => Buffer.from(text, "latin1").toString("hex");

test("the rows have fixed formats", () => {
  const rows = rowsOfCatalog(CATALOG);
  expect(rows.map(([key, value = ""]) => `${hex(key)} ${hex(value)}`)).toEqual(
    [
      "000701 01 0000000000000102 02 0100 0000000000000006 00000004",
      "000702 00000001 01 00 0000",
      "000702 00000002 01 00 0002 0000000000000001 0000000000000102",
      "000702 00000003 01 01 0000",
      "000703 0000000000000005 01 01 0000 4000 00000002 0000000000000004 010203040506 0708",
    ].map(joined),
  );
  expect(
    decodeCatalog(
      rows.map(([key]) => key),
      rows.map(([, value]) => value!),
    ),
  ).toEqual(CATALOG);
});

/** The key and the value without the spaces that make them readable. */
function joined(text: string): string {
  const keyLength = text.startsWith("000701") ? 1 : 2;
  const parts = text.split(" ");
  return `${parts.slice(0, keyLength).join("")} ${parts.slice(keyLength).join("")}`;
}

test("a change is a row that repeats the rows that it writes and deletes", () => {
  const change: CatalogChange = {
    previousVersion: 258,
    ring: CATALOG.ring,
    nextRoute: 8,
    nextGroup: 4,
    routes: [
      { ...ROUTE, id: 6, end: 100 },
      { ...ROUTE, id: 7, start: 100 },
    ],
    groups: [],
    deletedRoutes: [5],
    orderedRoutes: [],
    deletedOrderedRoutes: [],
  };
  const row = encodeChange(rowsOfChange(change));
  expect(hex(changeKey(259))).toBe("0007040000000000000103");
  const head = "03 000701 18 01 0000000000000103 02 0100 0000000000000008 00000004";
  const deleted = "0b 0007030000000000000005 00";
  expect(hex(row)).toMatch(new RegExp(`^01${head}${deleted}0b000703`.replaceAll(" ", "")));
  expect(decodeChange(row)).toEqual(change);
  expect(changed(CATALOG, decodeChange(row)).routes).toHaveLength(2);
});

function orderedSplit(): CatalogChange {
  const outcome = splitOrdered(CATALOG, FIRST_ORDERED_ROUTE.id, "m\x00\xff", ROUTE.splitAt);
  if (typeof outcome === "string") throw new Error(outcome);
  return outcome.change;
}

test("routes of ordered keys have a fixed format, and are stored from the first split on", () => {
  const change = orderedSplit();
  const [, deleted, ...written] = rowsOfChange(change);
  expect([hex(deleted![0]), deleted![1]]).toEqual(["0007050001000000000000", undefined]);
  expect(written.map(([key, value = ""]) => `${hex(key)} ${hex(value)}`)).toEqual(
    [
      "000705 0000000000000006 01 01 00000001 0001000000000000 010203040506 0708 00000000 00000003 6d00ff",
      "000705 0000000000000007 01 01 00000001 0001000000000000 010203040506 0708 00000003 6d00ff 00000000",
    ].map(joined),
  );
  expect(decodeChange(encodeChange(rowsOfChange(change)))).toEqual(change);
});

test("damage is found", () => {
  const rows = rowsOfCatalog(changed(CATALOG, orderedSplit()));
  const keys = rows.map(([key]) => key);
  for (const [at] of rows.entries()) {
    const values = rows.map(([, value]) => value!);
    for (const damaged of ["", values[at]!.slice(0, -1), `${values[at]}x`, `\x02${values[at]!.slice(1)}`]) {
      expect(() => decodeCatalog(keys, values.with(at, damaged))).toThrow(/catalog of shards/);
    }
  }
  expect(() => decodeChange("")).toThrow(/catalog of shards/);
  expect(() => decodeChange(`${encodeChange(rows)}\x05`)).toThrow(/cannot be decoded/);
});

test("the replica set of a group follows its founders", () => {
  const replicas = {
    epoch: 3,
    settledEpoch: 2,
    voters: [1, 2 ** 53 + 2 * (3 * 2 ** 32 + 4)],
    learners: [],
    leaving: [258],
  };
  const catalog = { ...CATALOG, groups: CATALOG.groups.with(1, { ...CATALOG.groups[1]!, replicas }) };
  const rows = rowsOfCatalog(catalog);
  const founders = "0002 0000000000000001 0000000000000102";
  const set = "00000003 00000002 0002 0000000000000001 0020000600000008 0000 0001 0000000000000102";
  expect(hex(rows[2]![1]!)).toBe(`01 02 ${founders} ${set}`.replaceAll(" ", ""));
  const [keys, values] = [rows.map(([key]) => key), rows.map(([, value]) => value!)];
  expect(decodeCatalog(keys, values)).toEqual(catalog);
  expect(() => decodeCatalog(keys, values.with(2, values[2]!.slice(0, -1)))).toThrow("cannot be decoded");
});

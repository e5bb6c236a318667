import {
  FIRST_CATALOG,
  FIRST_ORDERED_ROUTE,
  addGroup,
  checked,
  distribute,
  orderedRouteOf,
  removeGroup,
  splitOrdered,
} from "../../../../src/database/routing/index";
import { changed } from "../../../../src/database/routing/catalog";
import type { Catalog } from "../../../../src/database/routing/index";

const NOW = { ms: 1000, counter: 2 };

function splitAt(catalog: Catalog, key: string): Catalog {
  const outcome = splitOrdered(catalog, orderedRouteOf(catalog, key).id, key, NOW);
  if (typeof outcome === "string") throw new Error(outcome);
  return changed(catalog, outcome.change);
}

test("keys are routed by their bytes, and a border belongs to the route after it", () => {
  const catalog = ["m", "\xff", "m\x00", "\x00"].reduce(splitAt, FIRST_CATALOG);
  const keys = ["", "\x00", "lzz", "m", "m\x00", "\x80", "\xff\xff"];
  expect(keys.map((key) => orderedRouteOf(catalog, key).start)).toEqual([
    "",
    "\x00",
    "\x00",
    "m",
    "m\x00",
    "m\x00",
    "\xff",
  ]);
  expect(catalog.routes).toEqual(FIRST_CATALOG.routes);
});

test("distributing the slots leaves ordered keys in group 1, and no id is used twice", () => {
  const before = splitAt(FIRST_CATALOG, "m");
  const groups = [1, 2].map((id) => ({ id, founders: [1], isRemoved: false }));
  const after = changed(before, distribute(before, groups, before.ring));
  expect(after.orderedRoutes).toEqual(before.orderedRoutes);
  const ids = [...after.routes, ...after.orderedRoutes].map(({ id }) => id);
  expect(new Set(ids).size).toBe(ids.length);
});

test("the split keys have at most 1 MiB together, and there are at most 16,384 routes", () => {
  const long = Array.from({ length: 16 }, (_, at) => String.fromCharCode(at).repeat(64 * 1024));
  expect(() => splitAt(long.reduce(splitAt, FIRST_CATALOG), "z")).toThrow("tooManyRoutes");
  const bound = (at: number): string => (at % 16_383 === 0 ? "" : String(100_000 + at));
  const orderedRoutes = Array.from({ length: 16_383 }, (_, at) => ({
    ...FIRST_ORDERED_ROUTE,
    id: 100 + at,
    start: bound(at),
    end: bound(at + 1),
  }));
  const full = splitAt({ ...FIRST_CATALOG, orderedRoutes }, "y");
  expect(() => splitAt(full, "z")).toThrow("tooManyRoutes");
});

test("a group that owns ordered keys cannot be removed", () => {
  const catalog = changed(FIRST_CATALOG, addGroup(FIRST_CATALOG, [1]));
  expect(removeGroup(catalog, 2)).toMatchObject({ groups: [{ id: 2, isRemoved: true }] });
  const owning = checked({ ...catalog, orderedRoutes: [{ ...FIRST_ORDERED_ROUTE, group: 2 }] });
  expect(removeGroup(owning, 2)).toBe("ownsOrderedKeys");
});

test.each([
  [
    "a gap",
    [
      ["", "a"],
      ["b", ""],
    ],
  ],
  [
    "an overlap",
    [
      ["", ""],
      ["b", ""],
    ],
  ],
  ["an end", [["", "a"]]],
  ["no beginning", [["a", ""]]],
])("routes with %s are not accepted", (_, ranges) => {
  const orderedRoutes = ranges.map(([start = "", end = ""], id) => ({
    ...FIRST_ORDERED_ROUTE,
    id,
    start,
    end,
  }));
  expect(() => checked({ ...FIRST_CATALOG, orderedRoutes })).toThrow(/ordered key belongs to/);
});

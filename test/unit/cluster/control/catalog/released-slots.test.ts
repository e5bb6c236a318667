// The slots that a group has given up, and how the catalog gives them to another group.
import { ReleasedSlots } from "../../../../../src/cluster/control/catalog/released-slots";
import {
  FIRST_CATALOG,
  addGroup,
  reassign,
  removeGroup,
  routeOf,
} from "../../../../../src/database/routing/index";
import { changed } from "../../../../../src/database/routing/catalog";
import type { Catalog } from "../../../../../src/database/routing/index";

const NOW = { ms: 1000, counter: 2 };
const TWO = changed(FIRST_CATALOG, addGroup(FIRST_CATALOG, [1, 2]));

function given(catalog: Catalog, owners: readonly (readonly [slot: number, group: number])[]): Catalog {
  return changed(catalog, reassign(catalog, new Map(owners), NOW));
}

test("the row has a fixed format, and damage is found", () => {
  const released = new ReleasedSlots(9, 4);
  for (const slot of [0, 9, 16383]) released.add(slot);
  const row = released.encode();
  expect(Buffer.from(row, "latin1").toString("hex")).toBe(
    `01000000000000000900000004${"0102"}${"00".repeat(2045)}80`,
  );
  expect(ReleasedSlots.decode(row)).toEqual(released);
  for (const damaged of ["", `\x02${row.slice(1)}`, row.slice(0, -1)]) {
    expect(() => ReleasedSlots.decode(damaged)).toThrow(/slots of a shard cannot be decoded/);
  }
});

test("a new group owns nothing at first, and then the slots that it is given", () => {
  expect(TWO.groups.at(-1)).toEqual({ id: 2, founders: [1, 2], isRemoved: false });
  expect(TWO.routes).toEqual(FIRST_CATALOG.routes);
  const shared = given(TWO, [
    [7, 2],
    [8, 2],
    [100, 2],
  ]);
  expect(shared.routes.map(({ id, start, end, group }) => [id, start, end, group])).toEqual([
    [2, 0, 7, 1],
    [3, 7, 9, 2],
    [4, 9, 100, 1],
    [5, 100, 101, 2],
    [6, 101, 16384, 1],
  ]);
  expect(removeGroup(shared, 2)).toBe("ownsSlots");
});

test("a leader with an old catalog does not serve a released slot, until the slot comes back", () => {
  const released = new ReleasedSlots(TWO.nextRoute, 2);
  released.add(7);
  const holds = (catalog: Catalog, slot: number): boolean => released.holds(slot, routeOf(catalog, slot));
  expect([holds(FIRST_CATALOG, 7), holds(TWO, 7), holds(TWO, 8)]).toEqual([true, true, false]);
  const back = given(given(TWO, [[7, 2]]), [[7, 1]]);
  expect([holds(back, 7), routeOf(back, 7).group]).toEqual([false, 1]);
  // The group stays the owner, for example because the new group was removed meanwhile.
  expect(holds(given(TWO, [[7, 1]]), 7)).toBe(false);
});

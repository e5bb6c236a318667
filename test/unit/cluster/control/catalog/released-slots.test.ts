// The slots that a group has given up, and how the catalog gives them to another group.
import { AbandonedSlots } from "../../../../../src/cluster/control/index";
import {
  OWNERSHIP_KEY,
  ReleasedSlots,
  markOfCopy,
} from "../../../../../src/cluster/control/catalog/released-slots";
import {
  FIRST_CATALOG,
  addGroup,
  reassign,
  removeGroup,
  routeOf,
} from "../../../../../src/database/routing/index";
import { changed } from "../../../../../src/database/routing/catalog";
import type { Catalog } from "../../../../../src/database/routing/index";
import { u32String } from "../../../../../src/storage/engine/index";
import { LoneRegions, valueOf } from "../../../../sim/standby/lone-regions";

const NOW = { ms: 1000, counter: 2 };
const TWO = changed(FIRST_CATALOG, addGroup(FIRST_CATALOG, [1, 2]));

function given(catalog: Catalog, owners: readonly (readonly [slot: number, group: number])[]): Catalog {
  return changed(catalog, reassign(catalog, new Map(owners), NOW));
}

test("the row has a fixed format, and damage is found", () => {
  const row = Buffer.from(`01000000000000000900000004${"0102"}${"00".repeat(2045)}80`, "hex").toString(
    "latin1",
  );
  const released = ReleasedSlots.decode(row);
  expect(released).toMatchObject({ firstRoute: 9, offeredTo: 4 });
  expect([0, 1, 8, 9, 16383].filter((slot) => released.holds(slot, { id: 8 }))).toEqual([0, 9, 16383]);
  expect(markOfCopy(4)).toBe(`\x01${"\0".repeat(11)}\x04${"\0".repeat(2048)}`);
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
  const released = new ReleasedSlots(TWO.nextRoute, 2, Uint8Array.of(1 << 7, 0));
  const holds = (catalog: Catalog, slot: number): boolean => released.holds(slot, routeOf(catalog, slot));
  expect([holds(FIRST_CATALOG, 7), holds(TWO, 7), holds(TWO, 8)]).toEqual([true, true, false]);
  const back = given(given(TWO, [[7, 2]]), [[7, 1]]);
  expect([holds(back, 7), routeOf(back, 7).group]).toEqual([false, 1]);
  // The group stays the owner, for example because the new group was removed meanwhile.
  expect(holds(given(TWO, [[7, 1]]), 7)).toBe(false);
});

test.each(["nothing else", "a move"])(
  "slots of an interrupted `shards add` below level 4 are served again, beside %s",
  (other) =>
    LoneRegions.run(2, async (regions) => {
      const { primary } = regions;
      const added = valueOf(await regions.administer(({ shards }) => shards.found()));
      await primary.inProcess(({ shards }) => {
        const { nextRoute } = shards.catalog.routes.catalog;
        const allSlots = `\x01\0\0\0\0${u32String(nextRoute)}${u32String(added)}${"\xff".repeat(2048)}`;
        for (const { evaluator } of shards.groups.all.slice(0, 2)) {
          evaluator.beginLatest().put(OWNERSHIP_KEY, allSlots);
          evaluator.finish();
        }
        return Promise.resolve();
      });
      await regions.pause(100);
      primary.losePower();
      const start = jest.spyOn(AbandonedSlots.prototype, "start").mockReturnValue();
      await regions.startPrimary();
      start.mockRestore();
      const { shards } = primary.node!;
      const unserved = (): number =>
        Array.from({ length: 16384 }, (_, slot) => shards.placement.siteOf(slot)).filter(
          ({ leader }) => leader === 0,
        ).length;
      expect(unserved()).toBe(16384);
      const adding = other === "a move" ? regions.administer((node) => node.shards.add()) : undefined;
      if (adding !== undefined) await regions.until(() => unserved() < 16384);
      shards["abandonedSlots"].start();
      if (adding !== undefined) valueOf(await adding);
      await regions.until(() => unserved() === 0);
      for (let key = 0; key < 30; key++) expect(await primary.send("SET", `key${key}`, "v")).toBe("OK");
      expect(await primary.send("DBSIZE")).toBe(30);
    }),
);

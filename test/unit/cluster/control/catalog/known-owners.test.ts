import { KnownOwners } from "../../../../../src/cluster/control/catalog/known-owners";
import { FIRST_CATALOG, KeySet, groupOf } from "../../../../../src/database/routing/index";

test("the latest announced move routes a slot, and a stop cancels all timers", () => {
  const cancel = jest.fn();
  const owners = new KnownOwners({} as never, { after: () => cancel } as never, jest.fn());
  const owner = (): number => owners.groupOf((keys) => keys.covers(KeySet.ofSlots(5, 6)), 1);
  owners.hear({ move: 9, group: 3, keys: KeySet.ofSlots(0, 10) });
  owners.hear({ move: 8, group: 2, keys: KeySet.ofSlots(0, 10) });
  expect(owner()).toBe(3);
  owners.stop();
  expect([owner(), cancel.mock.calls.length]).toEqual([1, 2]);
});

test("a group that only an announcement names is not in the catalog", () => {
  expect([1, 2].map((id) => groupOf(FIRST_CATALOG, id)?.id)).toEqual([1, undefined]);
});

import { prefixEnd } from "../../../../src/base/primitives/index";
import { FIRST_TIME } from "../../../../src/database/kv/index";
import { elementPrefix, headerKey, versionBytes } from "../../../../src/storage/engine/index";
import { ReadSet } from "../../../../src/database/transactions/coordinator/read-set";
import { TestScheduler } from "../kv/kv-node";

test("after a move, the elements of a key are still read from the group that watches its header", () => {
  const scheduler = new TestScheduler();
  const asked: number[] = [];
  let owner = 2;
  const rows = new ReadSet({
    scheduler,
    routes: { siteOf: () => ({ group: owner }), groupOfOrderedKey: () => owner },
    allGroups: () => [1, 2],
    hasAllKeys: () => false,
    lockAllKeys: () => undefined,
    read(group, wanted, arrived) {
      asked.push(group);
      arrived({
        kind: "rows",
        clock: FIRST_TIME,
        headers: wanted.keys.map(() => null),
        rows: wanted.rows.map(() => null),
        ranges: wanted.ranges.map(() => ({ keys: [], values: [], isDone: true })),
      });
    },
  });
  const prefix = elementPrefix(0, "k", versionBytes(1, 0));
  rows.fetch([headerKey(0, "k")], () => undefined);
  scheduler.endTurn();
  owner = 1;
  rows.fetch([`${prefix}member`], () => undefined);
  rows.loadScan(0, { lower: prefix, upper: prefixEnd(prefix)!, maxRows: 9, maxBytes: 99 }, () => undefined);
  scheduler.endTurn();
  expect(asked).toEqual([2, 2]);
});

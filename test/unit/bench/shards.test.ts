// Tests the keys of the benchmarks with shards.
import { SlotKeys } from "../../../bench/load/slot-keys";
import { keyName } from "../../../bench/load/workloads/request-template";
import { SeededRandom, slotOf } from "../../../src/base/primitives/index";

test("a client that knows the shards uses all keys of its slots, and no others", () => {
  const slotOfNumber = (number: number): number => slotOf(Buffer.from(keyName(number)), 0, 16);
  const source = new SlotKeys(100, [{ first: 4000, last: 9000, port: 1 }], new SeededRandom(1));
  const used = new Set(Array.from({ length: 2000 }, () => source.next()));
  const own = [...Array(100).keys()].filter((key) => slotOfNumber(key) >= 4000 && slotOfNumber(key) <= 9000);
  expect(own.length).toBeGreaterThan(10);
  expect(used).toEqual(new Set(own));
});

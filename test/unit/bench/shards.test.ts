// Tests the parts from which the capacity of a cluster is derived.
import { SlotKeys } from "../../../bench/load/slot-keys";
import { keyName } from "../../../bench/load/workloads/request-template";
import { figures } from "../../../bench/shards/report";
import { SeededRandom, slotOf } from "../../../src/base/index";

test("capacity counts the CPU time of the busiest node alone", () => {
  const run = { operations: 1000, elapsedUs: 4e6, cpuUs: [1e6, 2e6, 0.5e6] };
  expect(figures.capacity.of(run)).toBe(500);
  expect(figures.throughput.of(run)).toBe(250);
  expect(figures.cpu.of(run)).toBe(3500);
});

test("a client that knows the shards uses all keys of its slots, and no others", () => {
  const slotOfNumber = (number: number): number => slotOf(Buffer.from(keyName(number)), 0, 16);
  const source = new SlotKeys(100, [{ first: 4000, last: 9000, port: 1 }], new SeededRandom(1));
  const used = new Set(Array.from({ length: 2000 }, () => source.next()));
  const own = [...Array(100).keys()].filter((key) => slotOfNumber(key) >= 4000 && slotOfNumber(key) <= 9000);
  expect(own.length).toBeGreaterThan(10);
  expect(used).toEqual(new Set(own));
});

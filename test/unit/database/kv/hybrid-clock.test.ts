// Tests the hybrid clock: every value is greater than all earlier ones, whatever the wall clock does.
import { SeededRandom, assert } from "../../../../src/base/primitives/index";
import { HybridClock } from "../../../../src/database/kv/hybrid-clock";
import { TestClock } from "./kv-node";

function clockAt(wall: number): { wall: TestClock; clock: HybridClock } {
  const source = new TestClock();
  source.wall = wall;
  const clock = new HybridClock(source);
  clock.nowMs();
  return { wall: source, clock };
}

test("the clock takes the wall time as it was last read, or else counts up", () => {
  const { wall, clock } = clockAt(1000);
  clock.advance();
  expect([clock.ms, clock.counter]).toEqual([1000, 0]);
  clock.advance();
  expect([clock.ms, clock.counter]).toEqual([1000, 1]);
  wall.wall = 1001;
  clock.advance();
  // The wall clock has moved on, but nothing has read it since.
  expect([clock.ms, clock.counter]).toEqual([1000, 2]);
  expect(clock.lastReadMs()).toBe(1000);
  expect(clock.nowMs()).toBe(1001);
  clock.advance();
  expect([clock.ms, clock.counter]).toEqual([1001, 0]);
  wall.wall = 500;
  expect(clock.nowMs()).toBe(1001);
  clock.advance();
  expect([clock.ms, clock.counter]).toEqual([1001, 1]);
});

test("a full counter carries into the milliseconds", () => {
  const { clock } = clockAt(1000);
  for (let i = 0; i <= 0x10000; i++) clock.advance();
  expect([clock.ms, clock.counter]).toEqual([1001, 0]);
  expect(clock.nowMs()).toBe(1001);
});

test("an observed value is below every later one and is a lower limit for the time", () => {
  const { wall, clock } = clockAt(1000);
  clock.observe(2000, 7);
  expect(clock.nowMs()).toBe(2000);
  clock.advance();
  expect([clock.ms, clock.counter]).toEqual([2000, 8]);
  clock.observe(1500, 9);
  clock.observe(2000, 3);
  clock.advance();
  expect([clock.ms, clock.counter]).toEqual([2000, 9]);
  wall.wall = 3000;
  expect(clock.nowMs()).toBe(3000);
});

test("values rise while the wall clock jumps at random", () => {
  const random = new SeededRandom(5);
  const { wall, clock } = clockAt(10_000);
  let [lastMs, lastCounter] = [0, 0];
  for (let i = 0; i < 10_000; i++) {
    wall.wall += random.between(-50, 52);
    if (random.chance(0.5)) clock.nowMs();
    if (random.chance(0.05)) clock.observe(wall.wall + random.between(-100, 100), random.below(3));
    clock.advance();
    assert(clock.ms > lastMs || (clock.ms === lastMs && clock.counter > lastCounter), "values rise");
    assert(
      clock.counter < 0x10000 && clock.nowMs() >= clock.ms,
      "the counter has 16 bits; the time is not below it",
    );
    [lastMs, lastCounter] = [clock.ms, clock.counter];
  }
});

// A machine that is alone sets a time back by itself. test/integration/protocols/http/manager/health.test.ts has a real server.
import { ERA_MS, eraOf } from "../../../../src/base/primitives/index";
import { ERAS, GroupTimes } from "../../../../src/cluster/control/time/group-times";
import type { GroupTimesOptions } from "../../../../src/cluster/control/time/group-times";
import type { Evaluator } from "../../../../src/database/kv/index";
import { HybridClock } from "../../../../src/database/kv/hybrid-clock";

const START_MS = 1_800_000_000_000;
const DAY_MS = 86_400_000;

/** The groups have last written at these distances from the start. */
function machine(leadsMs: readonly number[], given: Partial<GroupTimesOptions> = {}) {
  const state = { nowMs: 0, errorMs: 0, row: null as string | null, warnings: 0 };
  const clock = { wallMs: () => START_MS + state.nowMs + state.errorMs, monotonicMs: () => state.nowMs };
  const groups = leadsMs.map((leadMs, at) => {
    const evaluator = {
      group: at + 1,
      available: true,
      hlc: new HybridClock(clock),
      finish: () => 1,
      waitFor: jest.fn(),
      whenFree: (task: () => void) => task(),
      beginLatest: () => ({
        put: (_key: string, row: string) => {
          state.row = row;
        },
      }),
    };
    evaluator.hlc.observe(START_MS + leadMs, 0);
    return { group: at + 1, evaluator };
  });
  const times = new GroupTimes({
    clock,
    groups: () => groups,
    isOneMachine: () => true,
    isAheadElsewhere: () => false,
    storage: { get: () => state.row, readApplied: (id: number) => ({ hlcMs: START_MS + leadsMs[id - 1]! }) },
    logger: { warn: () => state.warnings++, error: jest.fn() },
    level: { isKnown: true },
    ...given,
  } as unknown as GroupTimesOptions);
  const pass = (seconds: number): number[] => {
    for (let second = 0; second < seconds; second++, state.nowMs += 1000) times["poll"]();
    return groups.map(({ evaluator }) => eraOf(evaluator.hlc.ms));
  };
  return { state, times, pass, evaluators: groups.map(({ evaluator }) => evaluator as unknown as Evaluator) };
}

test("one era heals all shards, also if the first was not ahead", () => {
  const { state, times, pass } = machine([0, DAY_MS, 2 * DAY_MS, 0]);
  expect([pass(20), times.groupsAhead, state.warnings]).toEqual([[1, 1, 1, 1], [], 2]);
});

test("a report of another core begins one era, although it is repeated for a while", () => {
  expect(machine([0], { isAheadElsewhere: () => true }).pass(4)).toEqual([1]);
});

test("a cluster of several machines waits for its operator", () => {
  const { times, pass } = machine([DAY_MS], { isOneMachine: () => false });
  expect([pass(5), times.groupsAhead]).toEqual([[0], [1]]);
});

test("a clock that has lost its time is not followed", () => {
  const { state, pass } = machine([0]);
  state.errorMs = DAY_MS - START_MS;
  expect(pass(5)).toEqual([0]);
});

test("the correction of a clock that was behind does not age the data from before", () => {
  const { state, times, pass } = machine([0]);
  state.errorMs = -30 * DAY_MS;
  expect(pass(5)).toEqual([1]);
  state.errorMs = 0;
  expect(times.stampAt(START_MS - DAY_MS)).toBe(START_MS - DAY_MS);
  pass(1);
  expect(ERAS.decode(state.row!)).toEqual([START_MS]);
  expect(times.stampAt(START_MS + 1)).toBe(ERA_MS + START_MS + 1);
});

test("a shard that leads before group 1 has applied the row of an era follows with the next election", () => {
  const { state, times, evaluators } = machine([ERA_MS, 0]);
  const [first, second] = evaluators;
  times.catchUp(second!);
  state.row = ERAS.encode([START_MS]);
  times.catchUp(first!);
  expect(eraOf(second!.hlc.ms)).toBe(1);
});

test("all shards follow the operator's reset at once", () => {
  const { times, evaluators } = machine([0, 0]);
  void times.reset();
  expect(evaluators.map(({ hlc }) => eraOf(hlc.ms))).toEqual([1, 1]);
});

// How long background work rests, by the clients and the spare time of the machine.
import { Pacer } from "../../../../src/base/primitives/index";
import { ManualTime } from "../../cluster/control/manual-time";

const USUAL = { perSecond: 5000, elsewhere: 0, busyShare: 0.1, idleCores: 0.6 };

/** A pacer that has watched this load for a second. */
function pacerUnder(given: Partial<typeof USUAL> = {}) {
  const load = { ...USUAL, ...given };
  const time = new ManualTime();
  const pacer = new Pacer(time, {
    requests: () => (load.perSecond * time.monotonicMs()) / 1000,
    requestsPerSecondElsewhere: () => load.elsewhere,
    busyMs: () => load.busyShare * time.monotonicMs(),
    idleMs: () => load.idleCores * time.monotonicMs(),
  });
  pacer.restMs(0);
  time.pass(1000);
  return { pacer, time, load };
}

test.each([
  ["monitoring alone", { perSecond: 20, idleCores: 0 }, 0],
  ["clients", {}, 4],
  ["clients of other nodes", { perSecond: 0, elsewhere: 5000 }, 4],
  ["clients on a roomy machine", { idleCores: 12 }, 1],
  ["clients on a full machine", { idleCores: 0 }, 10],
  ["clients that saturate the JavaScript thread of a roomy machine", { idleCores: 12, busyShare: 1 }, 10],
])("with %s, a step of 1 ms gets its rest", (_, load, restMs) => {
  const { pacer } = pacerUnder(load);
  expect(pacer.restMs(1)).toBeCloseTo(restMs);
  expect(pacer.yields).toBe(restMs > 0);
});

test("jobs share their part of the time, and save none up", () => {
  const { pacer, time } = pacerUnder();
  expect(pacer.restMs(1)).toBeCloseTo(4);
  expect(pacer.restMs(2)).toBeCloseTo(12);
  time.pass(100);
  expect(pacer.restMs(1)).toBeCloseTo(4);
});

test("a step that has waited for long rests for half a second", () => {
  expect(pacerUnder().pacer.restMs(60_000)).toBe(500);
});

test("rests end with the clients", () => {
  const { pacer, time, load } = pacerUnder({ perSecond: 0, elsewhere: 5000 });
  expect(pacer.restMs(1000)).toBe(500);
  load.elsewhere = 0;
  time.pass(200);
  expect(pacer.restMs(1)).toBe(0);
});

test.each([
  [{ perSecond: 20, idleCores: 0 }, 10],
  [{ idleCores: 1 }, 10],
  [{ idleCores: 0.5 }, 16],
  [{ idleCores: 0 }, 30],
])("with %j, a wait of 10 ms for more work takes %i ms", (load, waitMs) => {
  expect(pacerUnder(load).pacer.stretch(10)).toBe(waitMs);
});

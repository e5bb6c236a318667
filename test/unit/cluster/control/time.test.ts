// The time of a node that is alone, eras in the hybrid clock, and their row. test/sim/shards/wrong-clocks.test.ts has whole clusters.
import { ERA_MS } from "../../../../src/base/primitives/index";
import { ERAS } from "../../../../src/cluster/control/time/group-times";
import { HybridClock } from "../../../../src/database/kv/hybrid-clock";
import { nextTime } from "../../../../src/database/kv/index";
import { NodeTime } from "../../../../src/raft/host/time/node-time";
import { PeerClocks } from "../../../../src/raft/host/time/peer-clocks";
import { Timekeeper } from "../../../../src/raft/host/time/timekeeper";

const START_MS = 1_800_000_000_000;
const HOUR_MS = 3_600_000;

function loneNode() {
  const machine = { nowMs: 0, errorMs: 0 };
  const clock = {
    wallMs: () => START_MS + machine.nowMs + machine.errorMs,
    monotonicMs: () => machine.nowMs,
  };
  const time = new NodeTime(clock);
  const events: string[] = [];
  const keeper = new Timekeeper({
    nodeId: 1,
    time,
    peers: new PeerClocks(1, clock),
    probe: () => events.push("probe"),
    loggedTimes: () => [],
    tell: ({ kind }) => events.push(kind),
  });
  /** Returns the error of the node's time. */
  const pass = (ms: number): number => {
    for (const endMs = machine.nowMs + ms; machine.nowMs < endMs;) {
      machine.nowMs += 50;
      keeper.tick({ voters: [1], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false });
    }
    return time.wallMs() - START_MS - machine.nowMs;
  };
  pass(50);
  return { machine, events, pass };
}

test.each([HOUR_MS, -HOUR_MS])(
  "a node that is alone takes a step of %d ms only after a whole minute",
  (stepMs) => {
    const { machine, events, pass } = loneNode();
    machine.errorMs = stepMs;
    expect(pass(59_000)).toBe(0);
    machine.errorMs = 0;
    expect(pass(50)).toBe(0);
    machine.errorMs = stepMs;
    expect(pass(59_000)).toBe(0);
    expect(pass(2000)).toBe(stepMs);
    expect(events).toEqual(["clockIsWrong", "clockIsRight", "clockIsWrong", "stepped", "clockIsRight"]);
  },
);

test("small steps are followed at a tenth of the time's speed, so many of them cannot drag it along", () => {
  const { machine, pass } = loneNode();
  machine.errorMs = 400;
  expect([pass(1000), pass(5000)]).toEqual([100, 400]);
  for (let step = 0; step < 1000; step++, pass(50)) machine.errorMs += 400;
  expect(pass(0)).toBeLessThan(500);
});

test.each<[string, (time: NodeTime) => unknown]>([
  ["at a tick", (time) => time.follow(time.readMachine(), Infinity)],
  ["on an idle node", (time) => time.followDrift()],
])(
  "a small step back %s lets the time stand still, so that writes to two shards keep their order",
  (_, follow) => {
    const machine = { nowMs: 0, errorMs: 0 };
    const time = new NodeTime({
      wallMs: () => START_MS + machine.nowMs + machine.errorMs,
      monotonicMs: () => machine.nowMs,
    });
    Object.assign(machine, { nowMs: 50, errorMs: -4 });
    follow(time);
    const times = [50, 52, 56].map((nowMs) => {
      machine.nowMs = nowMs;
      return time.wallMs() - START_MS;
    });
    expect(times).toEqual([50, 50, 52]);
  },
);

test("a new era takes back a time that is far ahead, keeps one that is right, and never lowers a timestamp", () => {
  const clock = { wallMs: () => START_MS, monotonicMs: () => 0 };
  for (const [leadMs, keptMs] of [
    [HOUR_MS, 0],
    [300, 300],
  ] as const) {
    const hlc = new HybridClock(clock);
    expect(hlc.wouldLeap(START_MS + leadMs)).toBe(keptMs === 0);
    hlc.observe(START_MS + leadMs, 7);
    expect([hlc.isFarAhead, hlc.wouldLeap(START_MS + leadMs + 1)]).toEqual([keptMs === 0, false]);
    hlc.observe(ERA_MS, 0);
    // A new leader finds the last entry of the old era in its log.
    hlc.observe(START_MS + leadMs, 7);
    expect([hlc.nowMs(), hlc.read().ms, hlc.isFarAhead]).toEqual([
      START_MS + keptMs,
      ERA_MS + START_MS + keptMs,
      false,
    ]);
  }
});

test("the counter of a moment stays within 16 bits", () => {
  expect(nextTime({ ms: 5, counter: 0xfffe })).toEqual({ ms: 5, counter: 0xffff });
  expect(nextTime({ ms: 5, counter: 0xffff })).toEqual({ ms: 6, counter: 0 });
});

test("the row of eras is as in its vector, and a damaged one is refused", () => {
  const row = Buffer.from("01" + "7f" + "808080808040", "hex").toString("latin1");
  expect(ERAS.encode([127, 2 ** 41])).toBe(row);
  expect(ERAS.decode(row)).toEqual([127, 2 ** 41]);
  expect(() => ERAS.decode(row.slice(0, -1))).toThrow(/cannot be decoded/);
});

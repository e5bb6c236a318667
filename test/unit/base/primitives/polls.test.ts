import { Polls } from "../../../../src/base/primitives/index";
import { ManualTime } from "../../cluster/control/manual-time";

function newPolls(lateMs = () => 0) {
  const time = new ManualTime();
  const polls = new Polls(time, (delayMs, run) => time.after(delayMs + lateMs(), run));
  /** Returns the times of its runs. */
  const repeat = (intervalMs: number, idleMs = intervalMs): number[] => {
    const runs: number[] = [];
    const run = (): void => {
      runs.push(time.monotonicMs());
      polls.add(run, intervalMs, idleMs);
    };
    polls.add(run, intervalMs, idleMs);
    return runs;
  };
  return { time, polls, repeat };
}

test("polls that began at different times share their moments and one timer", () => {
  const { time, repeat } = newPolls();
  const often = repeat(200);
  time.pass(37);
  const seldom = repeat(1000);
  time.pass(700);
  expect([often, seldom, time.timerCount]).toEqual([[100, 300, 500, 700], [500], 1]);
});

test("an idle node polls seldom, but as soon as ever after an event", () => {
  const { time, polls, repeat } = newPolls();
  const runs = repeat(200, 10_000);
  time.pass(23_000);
  polls.stir();
  time.pass(400);
  expect(runs.slice(-6)).toEqual([4900, 5100, 10_500, 20_500, 23_100, 23_300]);
});

test("an event that is only found by asking ends the idle time, too", () => {
  const { time, polls, repeat } = newPolls();
  const changes: boolean[] = [];
  polls.onChange = (isIdle) => changes.push(isIdle);
  repeat(1000);
  time.pass(10_000);
  polls.isBusy = () => true;
  time.pass(10_000);
  expect(changes).toEqual([true, false]);
});

test("a pause of the process makes it neither idle nor repeat the missed polls", () => {
  const lateMs = [0, 60_000];
  const { time, polls, repeat } = newPolls(() => lateMs.shift() ?? 0);
  const runs = repeat(200, 10_000);
  time.pass(60_600);
  expect([runs, polls.isIdle]).toEqual([[100, 60_300, 60_500], false]);
});

test.each([-3_600_070, 3_600_070])("a wall clock that jumps by %i ms delays no poll", (jumpMs) => {
  const { time, repeat } = newPolls();
  const runs = repeat(200);
  const wallMs = time.wallMs() + jumpMs;
  time.wallMs = () => wallMs + time.monotonicMs();
  time.pass(1000);
  expect(runs).toEqual(jumpMs < 0 ? [100, 170, 370, 570, 770, 970] : [100, 230, 430, 630, 830]);
});

test("no timer is left when all polls are cancelled", () => {
  const { time, polls } = newPolls();
  for (const cancel of [100, 100, 700].map((ms) => polls.add(() => undefined, ms, ms))) cancel();
  expect(time.timerCount).toBe(0);
});

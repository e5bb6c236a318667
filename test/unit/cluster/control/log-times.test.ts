// The lag of a member in time.
import { LogTimes } from "../../../../src/cluster/control/log-times";

function grown(seconds: number): LogTimes {
  const times = new LogTimes();
  for (let second = 0; second <= seconds; second++) times.add(second * 10, second * 1000);
  return times;
}

test("a member lags by the age of the oldest entry that it lacks", () => {
  const times = grown(5);
  expect(times.msBehind(50, 5200)).toBe(0);
  expect(times.msBehind(49, 5200)).toBe(1200);
  expect(times.msBehind(20, 5200)).toBe(3200);
});

test("a write after an idle time does not make the idle time a lag", () => {
  const times = new LogTimes();
  for (let second = 0; second < 60; second++) times.add(7, second * 1000);
  times.add(8, 60_000);
  expect(times.msBehind(7, 60_000)).toBe(1000);
});

test("memory is limited, and a longer lag is shown as the longest known one", () => {
  expect(grown(10_000).msBehind(0, 10_000_000)).toBe(599_000);
});

test("without samples, no lag is known", () => {
  expect(new LogTimes().msBehind(0, 1000)).toBe(0);
});

// A request without a leader waits for an event, and for ten seconds at most.
import { LeaderChanges, LeaderWaits, Retries } from "../../../../src/database/dispatch/index";
import { EventLoopScheduler } from "../../../../src/server/process/event-loop";

function setUp(leader: number) {
  const scheduler = new EventLoopScheduler();
  const after = jest.spyOn(scheduler, "after");
  const changes = new LeaderChanges(scheduler);
  const clock = { wallMs: () => Date.now(), monotonicMs: () => Date.now() };
  const waits = new LeaderWaits({ nodeId: 1, clock, changes });
  const site = { group: 1, leader, term: 1, evaluator: undefined };
  const resume = jest.fn();
  waits.of(site)!(resume);
  return { after, changes, resume, site, waits };
}

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

test("an election ends the wait at once, and nothing has polled for it", () => {
  const { after, changes, resume, site } = setUp(0);
  jest.advanceTimersByTime(5000);
  expect(after).toHaveBeenCalledTimes(1);
  site.leader = 2;
  changes.changed();
  jest.advanceTimersByTime(1);
  expect(resume.mock.calls).toEqual([[true]]);
  expect(jest.getTimerCount()).toBe(0);
});

test("changes of other groups do not prolong the wait, and later requests are refused at once", () => {
  const { changes, resume, site, waits } = setUp(0);
  jest.advanceTimersByTime(6000);
  changes.changed();
  jest.advanceTimersByTime(3990);
  expect(resume).not.toHaveBeenCalled();
  jest.advanceTimersByTime(20);
  expect(resume.mock.calls).toEqual([[false]]);
  expect(waits.of(site)).toBeUndefined();
});

test("a known leader that has refused is asked again without an event", () => {
  const { resume } = setUp(2);
  jest.advanceTimersByTime(10);
  expect(resume.mock.calls).toEqual([[true]]);
});

test("background work asks again after an election, and not before", async () => {
  const { changes, site } = setUp(0);
  const ask = jest.fn(() => Promise.resolve(site.leader === 0 ? null : "answer"));
  const answer = changes.untilAnswered(() => site, ask, jest.fn());
  const isLed = changes.until(() => site.leader !== 0, 5000);
  await jest.advanceTimersByTimeAsync(900);
  site.leader = 2;
  changes.changed();
  await jest.advanceTimersByTimeAsync(1);
  expect([await answer, await isLed, ask.mock.calls.length]).toEqual(["answer", true, 2]);
  expect(jest.getTimerCount()).toBe(0);
});

test.each([
  ["a new term each time", 3, 1],
  ["the same term", 9, 0],
])("slow refusals in %s end a request after %i tries", (_, tries, termStep) => {
  const { site, waits } = setUp(2);
  const retries = new Retries(waits);
  const goesOn = Array.from({ length: tries }, () => {
    site.term += termStep;
    return retries.next(site, Date.now() - 1000) !== undefined;
  });
  expect(goesOn.indexOf(false)).toBe(tries - 1);
});

// A new leader asks the partners of a pending round.
import { RoundQuestions } from "../../../../../src/cluster/control/shards/round-questions";
import type { RoundQuestionsOptions } from "../../../../../src/cluster/control/shards/round-questions";
import { LeaderChanges } from "../../../../../src/database/dispatch/index";
import type { RaftGroup } from "../../../../../src/raft/host/index";
import { EventLoopScheduler } from "../../../../../src/server/process/event-loop";

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

test("a leader on another node is asked again until it answers", () => {
  const scheduler = new EventLoopScheduler();
  const answer = { isLogged: true, clock: { ms: 5, counter: 0 } };
  const outcomes = ["notSent", { output: undefined }, { output: answer }];
  const send = jest.fn((_node: number, _call: object, reached: (outcome: unknown) => void) =>
    reached(outcomes.shift()),
  );
  const options = {
    scheduler,
    logger: { warn: jest.fn() },
    calls: { changes: new LeaderChanges(scheduler), self: { node: 1 }, send },
    siteOf: (group: number) => ({ group, leader: 3 }),
    isRemoved: () => false,
  };
  const done = jest.fn();
  new RoundQuestions(options as unknown as RoundQuestionsOptions)
    .servicesOf({ id: 1 } as RaftGroup)
    .ask({ group: 2, leaderEpoch: { term: 1, sinceMs: 1 }, sequence: 1 }, done);
  jest.advanceTimersByTime(10_000);
  expect([send.mock.calls.map(([node]) => node), done.mock.calls]).toEqual([[3, 3, 3], [[answer]]]);
});

test.each([
  [2000, 0],
  [10_000, 1],
])("a wait of %i ms for the partner's leader is logged %i times", (waitMs, times) => {
  const scheduler = new EventLoopScheduler();
  const changes = new LeaderChanges(scheduler);
  const [warn, done] = [jest.fn(), jest.fn()];
  let isRemoved = false;
  const options = {
    scheduler,
    logger: { warn },
    calls: { changes },
    siteOf: (group: number) => ({ group, leader: 0 }),
    isRemoved: () => isRemoved,
  };
  const services = new RoundQuestions(options as unknown as RoundQuestionsOptions).servicesOf({
    id: 1,
  } as RaftGroup);
  services.ask({ group: 2, leaderEpoch: { term: 1, sinceMs: 1 }, sequence: 1 }, done);
  jest.advanceTimersByTime(waitMs);
  isRemoved = true;
  changes.changed();
  jest.advanceTimersByTime(10_000);
  expect(done).toHaveBeenCalledTimes(1);
  expect(warn.mock.calls.map(([facts]) => facts as unknown)).toEqual(
    new Array(times).fill({ group: 1, awaitedGroup: 2 }),
  );
});

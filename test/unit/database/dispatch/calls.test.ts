// Calls and streams between nodes end exactly once, whatever the other node does.
import { PeerCalls } from "../../../../src/database/dispatch/calls/peer-calls";
import { noLinks } from "../../../../src/database/dispatch/calls/peer-links";
import {
  OpenStreams,
  PeerStream,
  encodePart,
  streamService,
} from "../../../../src/database/dispatch/calls/streams";
import { transactionCalls } from "../../../../src/database/dispatch/calls/transaction-calls";
import type { ForwardAnswer } from "../../../../src/database/dispatch/forwarding";
import { LeaderChanges } from "../../../../src/database/dispatch/leader-changes";
import { EventLoopScheduler } from "../../../../src/server/process/event-loop";

const service = streamService<string, string>("test");
const part = (head: string | null) => ({ head: head as string, strings: [] });

function setUp() {
  const waiting: ((answer: ForwardAnswer) => void)[] = [];
  const scheduler = new EventLoopScheduler();
  const calls = new PeerCalls({ node: 1, process: 1, connection: 0 }, new LeaderChanges(scheduler), {
    ...noLinks(scheduler),
    request: (_node, _request, done) => void waiting.push(done),
    requestTransaction: () => undefined,
  });
  const answer = (head: string | null) =>
    waiting.shift()!({ kind: "answered", reply: encodePart(part(head)), replies: 1, database: 0 });
  return { calls, scheduler, answer, waiting, done: jest.fn() };
}

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

test("an answer after the timeout is dropped", () => {
  const { calls, answer, done } = setUp();
  calls.send(2, { service, input: part("a"), timeoutMs: 50 }, done);
  jest.advanceTimersByTime(50);
  answer("late");
  expect(done.mock.calls).toEqual([["unknown"]]);
});

test("a call to a leader is given up when another node leads", () => {
  const { calls, done } = setUp();
  const site = { group: 1, leader: 2, term: 1, evaluator: undefined };
  calls.send(2, { service, input: part("a"), whileLeading: site }, done);
  site.leader = 0;
  calls.changes.changed();
  jest.advanceTimersByTime(5000);
  expect(done).not.toHaveBeenCalled();
  site.leader = 3;
  calls.changes.changed();
  jest.advanceTimersByTime(200);
  expect(done.mock.calls).toEqual([["unknown"]]);
  expect(jest.getTimerCount()).toBe(0);
});

test("a transaction gives up on a replaced leader", () => {
  const { calls, done } = setUp();
  const site = { leader: 2 };
  const request = { kind: "optimisticRead", keys: [], since: { term: 0, sequence: 0 } } as const;
  transactionCalls(calls, () => site).request(2, 1, request, done);
  site.leader = 3;
  calls.changes.changed();
  jest.advanceTimersByTime(200);
  expect(done.mock.calls).toEqual([[{ kind: "unanswered" }]]);
});

test("one refusal ends all calls of a stream, and later ones are not sent", () => {
  const { calls, answer, waiting, done } = setUp();
  const stream = new PeerStream(calls, service, 2);
  for (const head of ["a", "b", "c"]) stream.pull(part(head), {}, done);
  ["A", null, "C"].forEach(answer);
  stream.pull(part("d"), {}, done);
  jest.advanceTimersByTime(1);
  expect(done.mock.calls).toEqual([[part("A")], [undefined], [undefined], [undefined]]);
  expect(waiting).toEqual([]);
});

test("the state of a stream expires when its reader is silent", () => {
  const { scheduler, done } = setUp();
  const streams = new OpenStreams<string>(scheduler, 100, done);
  for (const name of ["silent", "kept"]) streams.keep(name, name);
  jest.advanceTimersByTime(60);
  streams.keep("kept", "kept");
  jest.advanceTimersByTime(60);
  expect(done.mock.calls).toEqual([["silent"]]);
});

test("a node without a network sends nothing, and says so after the call has returned", () => {
  const { scheduler, done } = setUp();
  const calls = new PeerCalls({ node: 1, process: 1, connection: 0 }, new LeaderChanges(scheduler));
  calls.send(2, { service, input: part("a"), timeoutMs: 50 }, done);
  calls.links.requestTransaction(2, 1, {} as never, done);
  expect([calls.links.tell(2, Buffer.of(1)), done.mock.calls]).toEqual([false, []]);
  jest.advanceTimersByTime(1);
  expect(done.mock.calls).toEqual([["notRun"], [{ kind: "notSent" }]]);
});

// A new leader asks the partners of a pending round.
import { RoundQuestions } from "../../../../../src/cluster/control/shards/round-questions";
import type { RoundQuestionsOptions } from "../../../../../src/cluster/control/shards/round-questions";
import { LeaderChanges } from "../../../../../src/database/dispatch/index";
import type { RaftGroup } from "../../../../../src/raft/host/index";
import { EventLoopScheduler } from "../../../../../src/server/process/event-loop";
import { RemovalChecks } from "../../../../../src/cluster/control/index";
import { headRow } from "../../../../../src/database/kv/rounds/round-rows";
import { BareCluster } from "../../../../sim/recovery/bare-cluster";
import { KvNode } from "../../../database/kv/kv-node";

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

test("a leader that is asked about a part which it has not committed begins a new term", () => {
  jest.useRealTimers();
  return BareCluster.founded({ config: { shards: 2 } }, async (cluster) => {
    const [leader, done] = [cluster.leaderOf(2)!, jest.fn()];
    const { rounds, groups, calls } = leader.node!.shards;
    const { leaderEpoch } = groups.of(2)!.evaluator.leadership;
    await leader.inProcess(async () => {
      for (const group of [2, 9]) rounds.serve({ group, leaderEpoch, sequence: 1e6 }, done, calls.self);
    });
    expect(done.mock.calls).toEqual([[undefined], [undefined]]);
    expect(await cluster.send(leader, "MSET a 1 b 1 c 1")).toBe("OK");
    expect(groups.of(2)!.raft.term).toBeGreaterThan(leaderEpoch.term);
  });
});

test.each([
  [2, "transaction"],
  [3, "none"],
])("with a pending round of shard 2, the need for shard %i is: %s", async (emptied, need) => {
  const node = new KvNode();
  const { evaluator, storage, scheduler } = node;
  const leaderEpoch = { term: 1, sinceMs: 1 };
  const partners = [{ group: 2, leaderEpoch, sequence: 1 }];
  evaluator
    .beginLatest()
    .put(...headRow(leaderEpoch, { sequence: 1, operationCount: 0, pieces: 0, partners, groups: [2] }));
  evaluator.finish();
  node.settle();
  const raft = { hasLease: true, status: { commitIndex: 2, appliedIndex: 2 } };
  const checks = new RemovalChecks(
    { storage, scheduler, replicas: [{ group: 1, raft, evaluator }] } as never,
    () => false,
  );
  expect(await new Promise((done) => checks.serve({ asked: 1, emptied }, done, {} as never))).toBe(need);
});

// Tests how the leadership of several groups spreads over three nodes. The groups only record who leads them.
import { Handovers } from "../../../../../src/cluster/control/balancer/handovers";
import { LeadershipBalance } from "../../../../../src/cluster/control/shards/leadership-balance";
import type { LeadershipBalanceOptions } from "../../../../../src/cluster/control/shards/leadership-balance";
import { TestScheduler } from "../../../database/kv/kv-node";

const LOOK_MS = 2000;
const NODES = [1, 2, 3];

/** `leaders` has the leader of each group, and changes when one is handed over. */
function scene(leaders: number[], down: readonly number[] = [], lag = 0, handedOver = (): void => undefined) {
  let nowMs = 0;
  const looks: (() => void)[] = [];
  const handovers: [at: number, to: number][] = [];
  const scheduler = new TestScheduler();
  scheduler.after = (_ms, look) => {
    looks.push(look);
    return () => undefined;
  };
  const configuration = {
    voters: NODES,
  } as unknown as ReturnType<LeadershipBalanceOptions["groups"]>[number]["configuration"];
  for (const self of NODES.filter((node) => !down.includes(node))) {
    const groups = leaders.map((_, at) => ({
      id: at + 1,
      configuration,
      get leader() {
        return leaders[at]!;
      },
      get status() {
        return { leading: leaders[at] === self, lastIndex: 1000 };
      },
      progress: new Map(NODES.map((node) => [node, { match: 1000 - lag, isAnswering: true }])),
      transferLeadership(to: number): boolean {
        handovers.push([at, to]);
        handedOver();
        return true;
      },
    }));
    const own = () => groups as unknown as ReturnType<LeadershipBalanceOptions["groups"]>;
    const clock = { wallMs: () => nowMs, monotonicMs: () => nowMs };
    new LeadershipBalance({
      self,
      groups: own,
      mayLead: (node) => !down.includes(node),
      isWanted: () => true,
      scheduler,
      handovers: new Handovers({ groups: own, clock, logger: { info: () => undefined } }),
    }).start();
  }
  return (rounds: number): readonly number[] => {
    for (let round = 0; round < rounds; round++) {
      nowMs += LOOK_MS;
      for (const look of looks.splice(0)) look();
      for (const [at, to] of handovers.splice(0)) leaders[at] = to;
    }
    return NODES.map((node) => leaders.filter((leader) => leader === node).length);
  };
}

test("groups that one node leads spread over all nodes, and then stay", () => {
  const leaders = [1, 1, 1, 1, 1, 1, 1];
  const look = scene(leaders);
  expect(look(1)).toEqual([7, 0, 0]);
  const counts = look(20);
  expect(Math.max(...counts) - Math.min(...counts)).toBeLessThan(2);
  const before = [...leaders];
  look(100);
  expect(leaders).toEqual(before);
});

test("nodes that are down or lag get nothing, and nothing moves during an election", () => {
  expect(scene([1, 1, 1, 1], [3])(20)).toEqual([2, 2, 0]);
  expect(scene([1, 1, 1], [], 500)(20)).toEqual([3, 0, 0]);
  expect(scene([1, 1, 1, 0])(20)).toEqual([3, 0, 0]);
});

test.each([
  [[6, 0, 0], 4],
  [[8, 0, 0], 5],
  [[16, 0, 0], 10],
  [[2, 2, 0], 1],
  [[6, 6, 0], 4],
])("nodes that lead %j groups hand over only %i", (before, needed) => {
  const leaders = before.flatMap((count, at) => Array<number>(count).fill(at + 1));
  const handedOver = jest.fn();
  const counts = scene(leaders, [], 0, handedOver)(10);
  expect(handedOver).toHaveBeenCalledTimes(needed);
  expect(Math.max(...counts) - Math.min(...counts)).toBeLessThan(2);
});

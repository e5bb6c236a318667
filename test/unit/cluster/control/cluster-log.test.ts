// The lines that an operator reads when nodes fail, in a cluster of three nodes with 1,000 groups.
import { createLogger } from "../../../../src/base/observability/index";
import { ClusterLog } from "../../../../src/cluster/control/cluster-log";

function settledCluster(isFounded = () => true) {
  const configuration = { voters: [1, 2, 3], learners: [] };
  const groups = Array.from({ length: 1000 }, (_, at) => ({
    id: at + 1,
    leader: 1 + (at % 3),
    configuration,
  }));
  const connected = new Set([2, 3]);
  const lines: object[] = [];
  let nowMs = 0;
  const log = new ClusterLog({
    isOpponent: () => false,
    self: 1,
    groups: () => groups,
    isFounded,
    isConnected: (node) => connected.has(node),
    addressOf: (node) => `db${node}:7379`,
    clock: { monotonicMs: () => nowMs },
    logger: createLogger("info", { write: (line) => lines.push(JSON.parse(line) as object) }),
  });
  /** Returns the lines of this time. */
  const pass = (ms: number): object[] => {
    for (const endMs = nowMs + ms; nowMs < endMs; nowMs += 500) log.poll();
    return lines.splice(0);
  };
  expect(pass(60_000)).toMatchObject([{ msg: "new leaders" }]);
  return { groups, connected, pass };
}

test("a failover of hundreds of groups takes two lines", () => {
  const { groups, connected, pass } = settledCluster();
  connected.delete(3);
  const lines = pass(1000);
  for (const half of [0, 1]) {
    for (const group of groups) if (group.leader === 3 && group.id % 2 === half) group.leader = 2;
    lines.push(...pass(500));
  }
  expect([...lines, ...pass(600_000)]).toMatchObject([
    { level: "warn", msg: "node is unreachable", node: 3, address: "db3:7379" },
    { msg: "new leaders", leaders: "node 2 leads shards 3, 6, 9, 12, 15, 18, 21, 24, … (333 in all)" },
  ]);
});

test("a minute of balancing takes a few lines", () => {
  const { groups, pass } = settledCluster();
  const lines = Array.from({ length: 30 }, (_, step) => {
    groups[3 * step]!.leader = 2;
    return pass(2000);
  });
  expect(lines.flat()).toHaveLength(4);
});

test("a connection that returns at once is not logged, and a second loss is", () => {
  const { groups, connected, pass } = settledCluster();
  for (const group of groups) group.leader = 1;
  pass(5000);
  for (const [absentMs, lines] of [
    [1000, 0],
    [5000, 1],
    [5000, 1],
  ] as const) {
    connected.delete(2);
    expect(pass(absentMs)).toHaveLength(lines);
    connected.add(2);
    pass(500);
  }
});

test.each([
  [
    [2, 3],
    0,
    /reaches 1 of 3 voters.*nodes: 2, 3/,
    /Start these nodes.*were replaced.*no other node serves, run: basalt recover/,
  ],
  [[3], 3, /no connection to the leader, node 3/, /network/],
  [[], 0, /knows no leader/, /raft status/],
])(
  "without the nodes %j, an outage is explained once a minute, and its end is logged",
  (lost, leader, reason, advice) => {
    const { groups, connected, pass } = settledCluster();
    for (const node of lost) connected.delete(node);
    groups[2]!.leader = leader;
    const outage = {
      msg: "this node cannot serve some keys",
      reason: expect.stringMatching(reason),
      advice: expect.stringMatching(advice),
    };
    expect(pass(90_000).slice(lost.length)).toMatchObject([outage, outage]);
    connected.add(2).add(3);
    groups[2]!.leader = 0;
    expect(pass(2000)).toEqual([]);
    groups[2]!.leader = 3;
    expect(pass(5000)).toMatchObject([{ msg: "this node serves all shards", afterMs: 92_000 }]);
  },
);

test("the first election after a slow founding is no outage", () => {
  let isFounded = true;
  const { groups, connected, pass } = settledCluster(() => isFounded);
  isFounded = false;
  for (const group of groups) group.leader = 0;
  connected.clear();
  expect(pass(3500)).toEqual([]);
  isFounded = true;
  expect(pass(1000)).toEqual([]);
});

// A write runs again if its batch is lost with the leadership. The commands behind it in the pipeline must still follow it.
import { slotOfString } from "../../../../../src/base/primitives/index";
import type { Reply } from "../../../../../src/formats/resp/index";
import { COPIED_A_TURN } from "../../../../../src/protocols/redis/commands/pace";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { RedisCluster, newGatheredCluster } from "../redis-cluster";
import type { ClusterNode } from "../redis-cluster";

const [A, B, C] = [0, 1, 2].map((at) => {
  for (let i = 0; ; i++) if (slotOfString(`k${i}`) % 3 === at) return `k${i}`;
}) as [string, string, string];
const LIST = `{${B}}list`;

/** The replies to `later`, which follows a lost write. Another client writes B, C and LIST before that write runs again. */
function repliesBehindLostWrite(cluster: RedisCluster, later: string): Reply[] {
  const client = cluster.connect(1);
  cluster.hosts.isolate(1);
  client.sendAll(["INCR", A], ...later.split("; ").map((command) => command.split(" ")));
  cluster.pass(6 * ELECTION_MS);
  expect(cluster.connect(2).call("RPUSH", LIST, "x")).toBeGreaterThan(0);
  expect(cluster.connect(2).call("MSET", A, 1, B, 1, C, 1)).toBe("OK");
  cluster.hosts.heal();
  cluster.pass(4 * ELECTION_MS);
  const [first, ...replies] = client.taken();
  expect(first).toBe(2);
  return replies;
}

const SELECTING = [`MULTI; SELECT 0; GET ${B}; EXEC`, ["OK", "QUEUED", "QUEUED", ["OK", "1"]]] as const;

test.each<readonly [string, unknown]>([
  [`GET ${B}`, ["1"]],
  [`PEXPIRE ${B} 1000000`, [1]],
  [`MGET ${B} ${C}`, [["1", "1"]]],
  [`SET {${B}}other 1; GET ${B}; GET ${C}`, ["OK", "1", "1"]],
  [`LSET ${LIST} 0 y`, ["OK"]],
  [`BLPOP ${LIST} 0.01`, [[LIST, "x"]]],
  ["SET new 1; KEYS new", ["OK", ["new"]]],
  ["TS.ADD series 1 1 LABELS a b; TS.QUERYINDEX a=b", [1, ["series"]]],
  SELECTING,
])("with several groups, %s follows a lost write", (later, replies) => {
  expect(repliesBehindLostWrite(newGatheredCluster(), later)).toEqual(replies);
});

test.each<readonly [string, unknown]>([
  SELECTING,
  ["HSET doc n 1; FT.SEARCH index * NOCONTENT", [1, [1, "doc"]]],
])("with one group, %s follows a lost write", (later, replies) => {
  const cluster = newLedCluster();
  expect(cluster.connect(1).call("FT.CREATE", "index", "SCHEMA", "n", "NUMERIC")).toBe("OK");
  cluster.pass(ELECTION_MS);
  expect(repliesBehindLostWrite(cluster, later)).toEqual(replies);
});

test.each([
  [`LPOS ${LIST} x`, "longReads", COPIED_A_TURN + 1],
  [`LREM ${LIST} 0 x`, "longWrites", 1],
] as const)("a long %s that has found nothing follows a lost write", (later, form, reply) => {
  const cluster = newGatheredCluster();
  cluster.connect(1).call("RPUSH", LIST, ...Array<string>(COPIED_A_TURN + 1).fill("old"));
  const run = jest.spyOn(cluster.node(1).evaluators[1]![form], "run");
  expect(repliesBehindLostWrite(cluster, later)).toEqual([reply]);
  expect(run).toHaveBeenCalled();
});

test.each<[string, (node: ClusterNode) => boolean]>([
  ["CONFIG SET timeout 77", ({ server }) => server.database.parameters.find("timeout")!.get() === "77"],
  ["ACL SETUSER anna on", ({ server }) => server.access.users.get("anna") !== undefined],
])("%s in a round whose leader is deposed holds on all nodes before its reply", (change, holds) => {
  const cluster = newGatheredCluster();
  const [client, other] = [cluster.connect(1), cluster.connect(1)];
  // Without its rows in memory, the change would miss the round.
  expect(client.call("CONFIG", "SET", "timeout", 76)).toBe("OK");
  // The new leaders cannot end the round at first, although the old one sees that all parts are committed.
  const silences = [2, 3]
    .flatMap((node) => cluster.node(node).evaluators)
    .map(({ leadership }) =>
      jest.spyOn(leadership, "tellOfPart").mockImplementation((_, done) => done(undefined)),
    );
  cluster.hosts.arrives = ({ to }) => to !== 1;
  other.sendAll(["MSET", A, 1, B, 1]);
  client.sendAll(change.split(" "));
  cluster.pass(4 * ELECTION_MS);
  cluster.hosts.arrives = () => true;
  const replies: Reply[] = [];
  for (let ms = 0; replies.length === 0 && ms < 4 * ELECTION_MS; ms += TICK_MS) {
    if (ms >= ELECTION_MS) for (const silence of silences) silence.mockRestore();
    cluster.pass(TICK_MS);
    replies.push(...client.taken());
  }
  expect([replies, other.taken()]).toEqual([["OK"], ["OK"]]);
  expect([...cluster.nodes.values()].map(holds)).toEqual([true, true, true]);
});

test("a command that waits for earlier ones does not wait for the messages behind them", () => {
  const cluster = newGatheredCluster();
  const [client, publisher] = [cluster.connect(1), cluster.connect(1)];
  client.call("HELLO", 3);
  client.call("SUBSCRIBE", "news");
  cluster.hosts.arrives = (batch) => {
    Object.assign(batch, { messages: batch.messages.filter(({ group }) => group !== 2) });
    return true;
  };
  client.sendAll(["INCR", A], ["WAIT", 0, 0], ["SET", C, 1]);
  publisher.sendAll(["INCR", B], ["PUBLISH", "news", "late"]);
  cluster.settle();
  expect(cluster.connect(1).call("GET", C)).toBe("1");
  expect(publisher.taken()).toEqual([]);
});

test("after a PUBLISH behind messages of other groups, a write waits for its own group", () => {
  const cluster = newGatheredCluster();
  const client = cluster.connect(1);
  client.call("HELLO", 3);
  client.call("SUBSCRIBE", "news");
  for (const key of [B, C]) cluster.connect(1).sendAll(["INCR", key], ["PUBLISH", "news", key]);
  const waitFor = jest.spyOn(cluster.node(1).evaluator, "waitFor");
  client.sendAll(["PUBLISH", "other", "text"], ["INCR", A]);
  cluster.settle();
  expect(waitFor).toHaveBeenCalled();
  expect(client.taken().slice(-2)).toEqual([0, 1]);
});

function newLedCluster(): RedisCluster {
  const cluster = new RedisCluster();
  cluster.lead(1);
  return cluster;
}

describe.each([
  ["one group", newLedCluster],
  ["several groups", newGatheredCluster],
])("with %s", (_, newCluster) => {
  test("XREAD takes its $ after a lost XADD has run again", () => {
    const later = "XADD stream * own 1; XREAD BLOCK 0 STREAMS stream $";
    expect(repliesBehindLostWrite(newCluster(), later)).toEqual([expect.any(String)]);
  });

  test("XREAD takes its $ after a lost write of another key has run again", () => {
    const cluster = newCluster();
    const client = cluster.connect(1);
    cluster.hosts.isolate(1);
    client.sendAll(["INCR", A], ["XREAD", "BLOCK", 0, "STREAMS", B, "$"]);
    cluster.pass(6 * ELECTION_MS);
    cluster.connect(2).call("XADD", B, "1-1", "n", 1);
    cluster.connect(2).call("SET", A, 1);
    cluster.hosts.heal();
    cluster.pass(4 * ELECTION_MS);
    cluster.connect(2).call("XADD", B, "2-1", "n", 2);
    cluster.pass(ELECTION_MS);
    expect(client.taken()).toEqual([2, [[B, [["2-1", ["n", "2"]]]]]]);
  });

  test("a command without effects that is too long to run again gives no outdated reply", () => {
    const cluster = newCluster();
    const client = cluster.connect(1);
    cluster.hosts.isolate(1);
    client.sendAll(["INCR", A], ["LPUSHX", LIST, "x".repeat(17 << 20)]);
    cluster.pass(6 * ELECTION_MS);
    cluster.connect(2).call("RPUSH", LIST, "x");
    cluster.connect(2).call("SET", A, 1);
    cluster.hosts.heal();
    cluster.pass(4 * ELECTION_MS);
    expect(String(client.taken()[1])).toMatch(/^TRYAGAIN/);
  });
});

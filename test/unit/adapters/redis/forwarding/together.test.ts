// A client's node forwards to another node that leads several groups.
import { slotOfString } from "../../../../../src/base/index";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import type { Intercepted } from "../in-process-forwarding";
import { gatherLeaders, moveSlot, newShardedCluster } from "../redis-cluster";
import type { RedisCluster } from "../redis-cluster";

const KEYS = [0, 1, 2].map((rest) =>
  Array.from({ length: 30 }, (_, at) => `key ${at}`).find((key) => slotOfString(key) % 3 === rest)!,
);
const [A] = KEYS as [string, string, string];

/** Node 1 leads all groups. The first message of the given kind is held back. */
function ledByOne(held?: "request" | "answer", level = 6) {
  const cluster = newShardedCluster({ level });
  gatherLeaders(cluster, 1);
  const requests: Intercepted[] = [];
  const answers: Intercepted[] = [];
  cluster.forwarding.intercept = (message) => {
    const kind = message.answer === undefined ? "request" : "answer";
    const count = (kind === "request" ? requests : answers).push(message);
    if (kind !== held || count > 1) message.pass();
  };
  return { cluster, requests, answers };
}

/** Each key is counted up by a client of its own, in the same turn. The result gives the replies that have arrived. */
function countEach(cluster: RedisCluster): () => unknown[] {
  const clients = KEYS.map(() => cluster.connect(2));
  clients.forEach((client, at) => client.send("INCRBY", KEYS[at]!, at + 1));
  cluster.pass(2 * TICK_MS);
  return () => clients.flatMap((client) => client.taken());
}

describe("the writes of several clients", () => {
  test.each([
    [6, 1],
    [5, 3],
  ])("at level %i, they need %i requests and answers", (level, count) => {
    const { cluster, requests, answers } = ledByOne(undefined, level);
    expect(countEach(cluster)()).toEqual([1, 2, 3]);
    expect([requests.length, answers.length]).toEqual([count, count]);
  });

  test.each(["request", "answer"] as const)("run once if the %s is lost with its leader", (held) => {
    const { cluster } = ledByOne(held);
    const replies = countEach(cluster);
    cluster.hosts.isolate(1);
    cluster.pass(6 * ELECTION_MS);
    expect(replies()).toEqual([1, 2, 3]);
    expect(cluster.connect(2).call("MGET", ...KEYS)).toEqual(["1", "2", "3"]);
  });

  test.each(["request", "answer"] as const)(
    "run once if one group gets another leader before the %s arrives",
    (held) => {
      const { cluster, requests, answers } = ledByOne(held);
      const replies = countEach(cluster);
      gatherLeaders(cluster, 3, [2]);
      expect(replies()).toEqual([2]);
      (held === "request" ? requests : answers)[0]!.pass();
      cluster.pass(2 * TICK_MS);
      expect(replies()).toEqual([1, 3]);
      expect(cluster.connect(2).call("MGET", ...KEYS)).toEqual(["1", "2", "3"]);
    },
  );

  test("a write does not run under the ticket of the group to which its key has moved", () => {
    const { cluster, requests } = ledByOne("request");
    const replies = countEach(cluster);
    moveSlot(cluster, A, 2);
    cluster.forwarding.intercept = (message) =>
      message.request === requests[0]!.request ? message.lose() : message.pass();
    requests[0]!.pass();
    cluster.pass(ELECTION_MS);
    expect(replies()).toEqual([1, 2, 3]);
  });
});

test("only the stand-ins of clients with state outlast a silence", () => {
  const { cluster } = ledByOne();
  const { server, standIns } = cluster.node(1);
  const [pipelining, watching, waiting] = [cluster.connect(2), cluster.connect(2), cluster.connect(2)];
  pipelining.sendAll(["SET", A, 1], ["GET", A]);
  watching.call("WATCH", "watched");
  waiting.send("BLPOP", "queue", 0);
  cluster.pass(2 * TICK_MS);
  expect(standIns.count).toBe(3);
  for (let second = 0; second < 3; second++) {
    cluster.pass(1000);
    server.tick();
  }
  expect(standIns.count).toBe(2);
  pipelining.sendAll(["INCR", A], ["RPUSH", "queue", "job"]);
  watching.sendAll(["MULTI"], ["EXISTS", "watched"], ["EXEC"]);
  cluster.pass(4 * TICK_MS);
  expect(pipelining.taken()).toEqual(["OK", "1", 2, 1]);
  expect([watching.taken().at(-1), waiting.taken()]).toEqual([[0], [["queue", "job"]]]);
});

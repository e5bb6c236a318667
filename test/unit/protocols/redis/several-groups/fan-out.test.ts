// Pipelines of commands whose groups have different leaders (src/protocols/redis/path/forwarding/fan-out.ts). They run at the same time, and have
// the replies of a single server.
import { SeededRandom, slotOfString } from "../../../../../src/base/primitives/index";
import type { Reply } from "../../../../../src/formats/resp/index";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { moveSlot, newShardedCluster } from "../redis-cluster";
import { RedisNode } from "../redis-node";
import type { Words } from "./spanning-cases";

const GROUPS = [1, 2, 3];

function randomCommand(random: SeededRandom): Words {
  const key = `key ${random.below(12)}`;
  return random.pick<Words>([
    ["SET", key, random.below(100)],
    ["GET", key],
    ["INCR", key],
    ["APPEND", key, "x"],
    ["DEL", key],
    ["RPUSH", `list ${key}`, random.below(100)],
    ["LRANGE", `list ${key}`, 0, -1],
    ["LPUSH", key, "wrong type"],
    ["MSET", key, 1, "key 3", 2],
    ["GET"],
    ["PING"],
    ["SELECT", random.below(2)],
  ]);
}

test.each([1, 2, 3, 4])("random pipelines have the replies of a single server (seed %i)", (seed) => {
  const random = new SeededRandom(seed);
  const cluster = newShardedCluster({ settings: { ordersPipelines: seed % 2 === 0 } });
  const client = cluster.connect(1);
  const single = new RedisNode().connect();
  for (let round = 0; round < 20; round++) {
    const commands = Array.from({ length: random.between(2, 100) }, () => randomCommand(random));
    client.sendAll(...commands);
    cluster.pass(3 * ELECTION_MS);
    expect(client.taken()).toEqual(commands.map((words) => single.call(...words)));
  }
});

test("an unordered pipeline over three nodes needs one request for each of them", () => {
  const cluster = newShardedCluster({ settings: { ordersPipelines: false } });
  const client = cluster.connect(2);
  const { forwarder } = cluster.node(2);
  const before = forwarder.statistics.answered;
  client.sendAll(...Array.from({ length: 100 }, (_, i): Words => ["SET", `key ${i}`, i]));
  cluster.pass(TICK_MS);
  expect(client.taken()).toEqual(Array.from({ length: 100 }, () => "OK"));
  expect(forwarder.statistics.answered - before).toBe(3);
});

test.each([true, false])(
  "refused commands are sent again, and replies keep their order (ordered: %s)",
  (ordersPipelines) => {
    const cluster = newShardedCluster({ settings: { ordersPipelines } });
    const client = cluster.connect(1);
    const replies: Reply[] = [];
    const expected: Reply[] = [];
    for (let round = 0; round < 30; round++) {
      if (round % 5 === 2) {
        // The node that leads now refuses what is on its way to it.
        const to = GROUPS[round % 3]!;
        for (const { host } of cluster.nodes.values())
          for (const group of host.groups) group.transferLeadership(to);
      }
      client.sendAll(...Array.from({ length: 12 }, (_, i): Words => ["INCR", `key ${i}`]));
      for (let i = 0; i < 12; i++) expected.push(round + 1);
      cluster.pass(TICK_MS);
      replies.push(...client.taken());
    }
    cluster.pass(4 * ELECTION_MS);
    replies.push(...client.taken());
    expect(replies).toEqual(expected);
  },
);

test("a command that uses keys without naming them sees the writes before it, and none behind it", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(1);
  const ids = [1, 2, 3, 4, 5, 6];
  const setAll = (value: string): Words[] => ids.map((id) => ["SET", `name ${id}`, value]);
  client.sendAll(
    ["RPUSH", "ids", ...ids],
    ...setAll("before"),
    ["SORT", "ids", "GET", "name *"],
    ...setAll("behind"),
  );
  cluster.pass(ELECTION_MS);
  expect(client.taken()[ids.length + 1]).toEqual(ids.map(() => "before"));
});

test.each([0, 1])("a command whose keys a move divides on its way still runs (position %i)", (position) => {
  const keysOf = (group: number) =>
    Array.from({ length: 30 }, (_, at) => `key ${at}`).filter((key) => slotOfString(key) % 3 === group - 1);
  const [one, other] = keysOf(2) as [string, string];
  const cluster = newShardedCluster();
  const client = cluster.connect(1);
  const commands: Words[] = [
    ["SET", keysOf(3)[0]!, 0],
    ["GET", other],
  ];
  client.sendAll(...commands.toSpliced(position, 0, ["MSET", one, 1, other, 2]));
  moveSlot(cluster, other, 3);
  cluster.pass(ELECTION_MS);
  expect(client.taken()).toEqual(["OK", "OK", "2"]);
});

test("a refused part of a pipeline waits while its key's new group has no leader", () => {
  const cluster = newShardedCluster();
  const [own, moved, other] = GROUPS.map((group) =>
    Array.from({ length: 30 }, (_, at) => `key ${at}`).find((key) => slotOfString(key) % 3 === group - 1)!,
  ) as [string, string, string];
  const client = cluster.connect(1);
  client.call("MSET", own, 1, moved, 2, other, 3);
  const leader = jest.spyOn(cluster.node(1).server.placement.all[0]!, "leader", "get").mockReturnValue(0);
  cluster.forwarding.intercept = (message) => {
    moveSlot(cluster, moved, 1);
    message.pass();
  };
  client.sendAll(["GET", other], ["GET", moved], ["GET", other]);
  cluster.pass(4 * TICK_MS);
  expect(client.taken()).toEqual(["3"]);
  leader.mockRestore();
  cluster.pass(2000);
  expect(client.taken()).toEqual([null, "3"]);
});

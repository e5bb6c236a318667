// Reads of all keys that lose their client or their leader, and waits that outlast an election.
import { slotOfString } from "../../../../../src/base/primitives/index";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { RedisCluster, newShardedCluster, placeGroup } from "../redis-cluster";

const KEYS = Array.from({ length: 600 }, (_, at) => `key:${at}`);
const keyIn = (group: number): string => KEYS.find((key) => slotOfString(key) % 3 === group - 1)!;
const snapshotsOf = ({ nodes }: RedisCluster): unknown[] =>
  [...nodes.values()].map(({ host }) => host.storage.statistics()["pinnedSnapshots"]);

describe("on a node that lacks a group", () => {
  const cluster = newShardedCluster();
  placeGroup(cluster, 3, [2, 3]);
  cluster.connect(2).call("MSET", ...KEYS.flatMap((key) => [key, 1]));

  test.each(["DBSIZE", "KEYS *", "RANDOMKEY", "INFO keyspace", "DEBUG DIGEST"])(
    "%s keeps no snapshot after its client has left",
    (command) => {
      for (let hops = 0; hops < 12; hops++) {
        const client = cluster.connect(1);
        client.send(...command.split(" "));
        for (let hop = 0; hop < hops; hop++) {
          cluster.hop();
          cluster.hosts.settle();
          if (hop > 5) cluster.settle();
        }
        client.close();
        cluster.pass(10 * TICK_MS);
        expect([hops, snapshotsOf(cluster)]).toEqual([hops, [0, 0, 0]]);
      }
    },
  );

  test("RANDOMKEY draws from many keys of all groups", () => {
    const client = cluster.connect(1);
    const drawn = Array.from({ length: 30 }, () => String(client.call("RANDOMKEY")));
    expect(KEYS).toEqual(expect.arrayContaining(drawn));
    expect(new Set(drawn.map((key) => slotOfString(key) % 3)).size).toBe(3);
  });
});

test("a read of all keys outlasts a leader that is cut off, and leaves no snapshot", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(1);
  client.call("SET", keyIn(1), 1);
  client.call("SET", keyIn(2), 1, "PX", TICK_MS);
  cluster.pass(3 * TICK_MS);
  cluster.hosts.isolate(2);
  const cutOff = cluster.connect(2);
  cutOff.send("KEYS", "*");
  expect(client.call("KEYS", "*")).toEqual([keyIn(1)]);
  cutOff.close();
  cluster.pass(4 * ELECTION_MS);
  expect(snapshotsOf(cluster)).toEqual([0, 0, 0]);
});

test("blocked clients keep waiting through a long time without leaders", () => {
  const cluster = newShardedCluster();
  const clients = [[1], [2], [2, 3]].map((groups) => {
    const client = cluster.connect(1);
    client.send("BLPOP", ...groups.map(keyIn), 0);
    cluster.pass(4 * TICK_MS);
    return client;
  });
  cluster.hosts.arrives = () => false;
  cluster.pass(25_000);
  cluster.hosts.arrives = () => true;
  cluster.pass(6 * ELECTION_MS);
  for (const group of [3, 2, 1]) {
    cluster.connect(2).call("RPUSH", keyIn(group), "v");
    cluster.pass(ELECTION_MS);
  }
  expect(clients.map((client) => client.taken())).toEqual([1, 2, 3].map((group) => [[keyIn(group), "v"]]));
});

test("a long read in one group sends nothing if its time is lost with the leadership", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const client = cluster.connect(1);
  client.call("MSET", ...KEYS.flatMap((key) => [key, 1]));
  client.call("PEXPIRE", KEYS[0]!, TICK_MS);
  cluster.pass(3 * TICK_MS);
  cluster.hosts.isolate(1);
  expect(client.call("KEYS", "*")).toMatch(/^(TRYAGAIN|CLUSTERDOWN)/);
  expect(snapshotsOf(cluster)).toEqual([0, 0, 0]);
});

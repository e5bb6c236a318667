// SYNC sends a dump file of one moment, although the keys lie in several groups.
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { RedisCluster, newShardedCluster } from "../redis-cluster";
import type { ClusterClient } from "../redis-cluster";
import { keepPrepared } from "./prepared-transactions";

/** Keys of the groups 1 and 3. */
const [A, B] = ["a", "foo"];

function beginExport(cluster: RedisCluster, node: number): ClusterClient {
  const client = cluster.connect(node);
  expect(client.call("REPLCONF", "rdb-only", 1)).toBe("OK");
  client.send("SYNC");
  return client;
}

/** The values in the file. They are short, so they are not compressed. */
function exported(cluster: RedisCluster, client: ClusterClient): string[] {
  for (let ticks = 0; !client.hasEnded && ticks < 400; ticks++) cluster.pass(TICK_MS);
  const file = Buffer.concat(client.socket.received).toString("latin1");
  expect(file).toMatch(/^\$EOF:(.{40})[^]*\1$/);
  return file.match(/round-\d+;/g) ?? [];
}

test.each([1, 2, 3])(
  "an export through node %i shows no half of a transaction, whenever that comes",
  (node) => {
    const cluster = newShardedCluster();
    const writer = cluster.connect(2);
    writer.call("MSET", A, "round-0;", B, "round-0;");
    for (let round = 1; round <= 12; round++) {
      const client = beginExport(cluster, node);
      for (let hop = 1; hop < round; hop++) {
        cluster.hop();
        cluster.hosts.settle();
      }
      // Group 3 keeps the old value for a while, although the transaction is acknowledged.
      const finish = keepPrepared(cluster);
      writer.send("MSET", A, `round-${round};`, B, `round-${round};`);
      cluster.pass(4 * TICK_MS);
      finish();
      const values = exported(cluster, client);
      expect(values).toEqual([values[0], values[0]]);
      expect([`round-${round - 1};`, `round-${round};`]).toContain(values[0]);
      expect(writer.taken()).toEqual(["OK"]);
    }
  },
);

test("an export whose copy of one group is slow to catch up does not show later writes to another group", () => {
  const cluster = newShardedCluster();
  const writer = cluster.connect(2);
  writer.call("MSET", A, "round-0;", B, "round-0;");
  cluster.pass(ELECTION_MS);
  const { views } = cluster.node(2).evaluators[0]!;
  const whenApplied = views.whenApplied.bind(views);
  const held: (() => void)[] = [];
  views.whenApplied = (index, run) => whenApplied(index, () => void held.push(run));
  const client = beginExport(cluster, 2);
  const finish = keepPrepared(cluster);
  cluster.pass(2 * TICK_MS);
  expect(writer.call("MSET", A, "round-1;", B, "round-1;")).toBe("OK");
  cluster.pass(2 * TICK_MS);
  views.whenApplied = whenApplied;
  for (const run of held) run();
  finish();
  expect(exported(cluster, client)).toEqual(["round-1;", "round-1;"]);
});

test("an export without a leader fails with an error, and leaves no lock behind", () => {
  const cluster = newShardedCluster();
  for (const node of [1, 2, 3]) cluster.hosts.isolate(node);
  cluster.pass(4 * ELECTION_MS);
  const client = beginExport(cluster, 2);
  cluster.pass(12_000);
  expect(client.taken()).toEqual([expect.stringMatching(/^TRYAGAIN/)]);
  cluster.hosts.heal();
  cluster.pass(4 * ELECTION_MS);
  expect(cluster.connect(1).call("MSET", A, 1, B, 1)).toBe("OK");
});

test("with one group, a follower exports all acknowledged writes, or its own data if no node leads", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  cluster.hosts.cut(1, 3);
  cluster.connect(1).call("SET", A, "round-1;");
  const client = beginExport(cluster, 3);
  cluster.pass(2 * TICK_MS);
  cluster.hosts.heal();
  expect(exported(cluster, client)).toEqual(["round-1;"]);
  for (const node of [1, 2, 3]) cluster.hosts.isolate(node);
  cluster.pass(4 * ELECTION_MS);
  expect(exported(cluster, beginExport(cluster, 3))).toEqual(["round-1;"]);
});

test("a client can find out that the file will be of one moment", () => {
  expect(newShardedCluster().connect(1).call("REPLCONF", "one-moment", 1)).toBe("OK");
});

test("an export pins no view on a node that has stopped, because its storage may have failed", () => {
  const cluster = newShardedCluster();
  const { server, evaluators } = cluster.node(3);
  const pin = jest.spyOn(evaluators[0]!.views, "pinApplied");
  void server.database.close();
  beginExport(cluster, 3);
  cluster.pass(4 * TICK_MS);
  expect(pin).not.toHaveBeenCalled();
});

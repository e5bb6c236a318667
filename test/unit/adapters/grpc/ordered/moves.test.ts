// The keys from "bm" up to "c" move from group 2 to group 3, and the catalog does not show that yet.
import { KeySet } from "../../../../../src/routing/index";
import { TICK_MS } from "../../../raft/host/host-cluster";
import { setOwnership } from "../../redis/redis-cluster";
import { OrderedCluster } from "./ordered-cluster";

function release(cluster: OrderedCluster): void {
  setOwnership(cluster.redis, 2, {
    owned: KeySet.ofOrdered("b", "bm"),
    garbage: KeySet.ofOrdered("bm", "c"),
  });
  for (const { server } of cluster.redis.nodes.values())
    server.placement.groupOfOrderedKey = (key) => (key < "b" ? 1 : key < "bm" ? 2 : 3);
}

function own(cluster: OrderedCluster): void {
  setOwnership(cluster.redis, 3, { owned: KeySet.ofOrdered("bm", "") });
}

test("a scan finds the keys at their new owner, in both directions", () => {
  const cluster = new OrderedCluster();
  for (const key of ["a", "ba", "bx", "c"]) cluster.write(key, "old");
  release(cluster);
  own(cluster);
  cluster.write("bx", "new");
  const all = ["a=old", "ba=old", "bx=new", "c=old"];
  expect(cluster.scan()).toEqual(all);
  expect(cluster.scan({ reverse: true })).toEqual(all.toReversed());
  expect(cluster.scan({ start: "b", end: "c" })).toEqual(all.slice(1, 3));
  expect(cluster.scan({ start: "b", end: "bx\0", reverse: true })).toEqual(["bx=new", "ba=old"]);
  expect(cluster.scan({ start: "b", end: "bm", reverse: true })).toEqual(["ba=old"]);
});

test("a timestamp waits until a clock covers every key", () => {
  const cluster = new OrderedCluster();
  release(cluster);
  const call = cluster.begin<bigint>((keys, ...rest) => keys.timestamp(...rest));
  cluster.redis.pass(20 * TICK_MS);
  expect(call.result).toBeUndefined();
  own(cluster);
  expect(cluster.finish(call).kind).toBe("done");
});

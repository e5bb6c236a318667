// The keys from "bm" up to "c" move from group 2 to group 3, and the catalog does not show that yet.
import type { GroupSession } from "../../../../../src/database/kv/index";
import { KeySet } from "../../../../../src/database/routing/index";
import { TICK_MS } from "../../../raft/host/host-cluster";
import { setOwnership } from "../../redis/redis-cluster";
import { OrderedCluster, RETENTION_MS } from "./ordered-cluster";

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

test("the new owner refuses a read at a time whose versions the old owner has deleted", () => {
  const cluster = new OrderedCluster();
  cluster.write("bx", "old");
  const at = cluster.timestamp();
  cluster.write("bx", "new");
  cluster.jump(2 * RETENTION_MS);
  cluster.collect();
  cluster.store = cluster.newStore(100 * RETENTION_MS);
  expect(cluster.get("c", at)).toBeNull();

  const { groupState } = cluster.store;
  let horizon = "";
  setOwnership(cluster.redis, 2, { owned: KeySet.ofOrdered("b", "c") }, (session) => {
    horizon = groupState.factsOf!(session as GroupSession, 2, KeySet.ofOrdered("bm", "c")) as string;
  });
  release(cluster);
  // An earlier horizon from a further move changes nothing.
  for (const facts of [horizon, "\0".repeat(horizon.length)]) {
    const owned = KeySet.ofOrdered("bm", "");
    setOwnership(
      cluster.redis,
      3,
      { owned },
      (session) => void groupState.adopt!(session as GroupSession, 3, facts),
    );
    expect(cluster.get("bx", at)).toBe("refused: compacted");
  }
});

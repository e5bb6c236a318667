// Reads while a slot moves from group 2 to group 3. The tests write the ownership rows themselves, so they can stop between the steps.
import { coverAllSlots } from "../../../../../src/database/routing/coverage";
import { SLOT_COUNT, slotOfString } from "../../../../../src/base/primitives/index";
import type { Session } from "../../../../../src/database/kv/index";
import { FIRST_CATALOG, KeySet } from "../../../../../src/database/routing/index";
import { headerKey } from "../../../../../src/storage/engine/index";
import { TICK_MS } from "../../../raft/host/host-cluster";
import { moveSlot, newShardedCluster, placeGroup, setOwnership } from "../redis-cluster";
import type { ClusterClient } from "../redis-cluster";

const TAG = Array.from({ length: 50 }, (_, at) => `tag${at}`).find((tag) => slotOfString(tag) % 3 === 1)!;
const SLOT = slotOfString(TAG);
const MOVING = KeySet.ofSlots(SLOT, SLOT + 1);
const MOVING_KEYS = Array.from({ length: 12 }, (_, at) => `{${TAG}}${at}`);
const KEYS = [...MOVING_KEYS, ...Array.from({ length: 20 }, (_, at) => `key:${at}`)].sort();
const OWNED = [0, 1, 2].map((rest) => KeySet.ofSlotsWhere((slot) => slot % 3 === rest));

function newMove() {
  const cluster = newShardedCluster();
  const client = cluster.connect(1);
  client.call("MSET", ...KEYS.flatMap((key) => [key, "value"]));
  for (const group of [1, 2, 3]) setOwnership(cluster, group, { owned: OWNED[group - 1]! });
  const { storage } = cluster.node(2).host;
  const putRows = (session: Session): void => {
    for (const key of MOVING_KEYS) {
      const row = headerKey(session.database(0), key);
      session.put(row, storage.get(2, row, "anywhere") as string);
    }
  };
  const receiving = { phase: "receiving", keys: MOVING, attempt: 1, chunks: 1 } as const;
  return {
    cluster,
    client,
    copy: () => setOwnership(cluster, 3, { owned: OWNED[2]!, move: receiving }, putRows),
    release: () => setOwnership(cluster, 2, { owned: OWNED[1]!.without(MOVING), garbage: MOVING }),
    own: () => setOwnership(cluster, 3, { owned: OWNED[2]!.union(MOVING) }),
  };
}

function scanned(client: ClusterClient, between?: () => void): string[] {
  const found: string[] = [];
  let cursor = "0";
  do {
    const [next, keys] = client.call("SCAN", cursor, "COUNT", 3) as [string, string[]];
    found.push(...keys);
    cursor = next;
    between?.();
  } while (cursor !== "0");
  return found.sort();
}

test.each([
  ["replicas", [1, 2, 3]],
  ["remote views", [2, 3]],
])("each key shows once in %s, while two groups have its rows", (_, nodes) => {
  const { cluster, client, copy, release, own } = newMove();
  for (const group of [2, 3]) placeGroup(cluster, group, nodes);
  const digest = client.call("DEBUG", "DIGEST");
  const check = (): void => {
    expect(client.call("DBSIZE")).toBe(KEYS.length);
    expect((client.call("KEYS", "*") as string[]).sort()).toEqual(KEYS);
    expect(scanned(client)).toEqual(KEYS);
    expect(client.call("INFO", "keyspace")).toContain(`keys=${KEYS.length},`);
    expect(client.call("DEBUG", "DIGEST")).toBe(digest);
    expect(client.call("CLUSTER", "COUNTKEYSINSLOT", SLOT)).toBe(MOVING_KEYS.length);
  };
  copy();
  check();
  release();
  own();
  moveSlot(cluster, TAG, 3);
  check();
  client.call("READONLY");
  check();
});

test("a read of all keys waits while a slot has no owner", () => {
  const { cluster, client, copy, release, own } = newMove();
  copy();
  release();
  client.send("DBSIZE");
  cluster.pass(20 * TICK_MS);
  expect(client.taken()).toEqual([]);
  own();
  cluster.pass(4 * TICK_MS);
  expect(client.taken()).toEqual([KEYS.length]);
});

test("a scan returns each key once although the slot moves between its pages", () => {
  const { client, copy, release, own } = newMove();
  const steps = [copy, () => [release(), own()]];
  expect(scanned(client, () => void steps.shift()?.())).toEqual(KEYS);
});

test("after READONLY, a replica that has released a key does not answer for it", () => {
  const { cluster, client, copy, release, own } = newMove();
  const [key] = MOVING_KEYS as [string];
  copy();
  release();
  own();
  const { placement } = cluster.node(1).server;
  const siteOf = placement.siteOf.bind(placement);
  moveSlot(cluster, TAG, 3);
  const current = placement.siteOf.bind(placement);
  placement.siteOf = siteOf;
  cluster.connect(3).call("SET", key, "new");
  client.call("READONLY");
  client.send("GET", key);
  cluster.pass(10 * TICK_MS);
  placement.siteOf = current;
  cluster.pass(10 * TICK_MS);
  expect(client.taken()).toEqual(["new"]);
});

test("rows that a move brings outdate no copy", () => {
  const { cluster, client, copy } = newMove();
  client.call("HELLO", 3);
  client.call("CLIENT", "TRACKING", "ON", "BCAST");
  copy();
  expect(client.taken()).toEqual([]);
  cluster.connect(2).call("SET", MOVING_KEYS[0]!, "new");
  cluster.pass(4 * TICK_MS);
  expect(client.taken()).toHaveLength(1);
});

test("a group that has never moved keys counts with the slots of the earlier catalog", () => {
  const route = (start: number, end: number, group: number) => ({
    ...FIRST_CATALOG.routes[0]!,
    start,
    end,
    group,
  });
  const routes = [route(0, 100, 1), route(100, SLOT_COUNT, 2)];
  const covers = (end: number) =>
    coverAllSlots(
      [
        { group: 1, owned: KeySet.ofSlots(0, end) },
        { group: 2, owned: undefined },
      ],
      routes,
    );
  expect([99, 100, 101].map(covers)).toEqual([false, true, false]);
});

// Fields that expire while a transaction over several groups is under way. No sweeper runs here, so expired fields stay.
import type { TransactionRequest } from "../../../../../src/database/transactions/index";
import { ELECTION_MS } from "../../../raft/host/host-cluster";
import { newShardedCluster } from "../redis-cluster";
import type { RedisCluster } from "../redis-cluster";

/** Keys of group 1 and of group 3. */
const [HASH, OTHER] = ["a", "foo"];
const LIFE_MS = 10_000;
/** Stores whether it has seen the field "late". */
const SCRIPT =
  "local seen = redis.call('HEXISTS', KEYS[1], 'late') redis.call('SET', KEYS[2], seen) return seen";

function advance(cluster: RedisCluster, ms: number): void {
  for (const { host } of cluster.nodes.values()) host.clock.wall += ms;
}

/** The hash has a lasting field, `expired` fields that have expired, and "late", which expires next. */
function withHash(expired: number): RedisCluster {
  const cluster = newShardedCluster();
  const client = cluster.connect(1);
  const pairs = Array.from({ length: expired }, (_, at) => [`field${at}`, at]).flat();
  client.call("HSET", HASH, "lasting", 1);
  client.call("HSETEX", HASH, "PX", 2 * LIFE_MS, "FIELDS", 1, "late", 1);
  if (expired > 0) client.call("HSETEX", HASH, "PX", LIFE_MS, "FIELDS", expired, ...pairs);
  advance(cluster, LIFE_MS + 1000);
  return cluster;
}

/** Calls `before` for each request of a transaction to the hash's group. If it returns true, the request waits for the result. */
function intercept(cluster: RedisCluster, before: (request: TransactionRequest) => boolean): () => void {
  const { transactions } = cluster.node(1);
  const serve = transactions.serve.bind(transactions);
  const waiting: (() => void)[] = [];
  transactions.serve = (group, request, done) => {
    if (before(request)) waiting.push(() => serve(group, request, done));
    else serve(group, request, done);
  };
  return () => {
    transactions.serve = serve;
    for (const go of waiting) go();
    cluster.pass(4 * ELECTION_MS);
  };
}

describe.each([0, 3, 2000])("beside %i expired fields,", (expired) => {
  test("a transaction runs again if a field expires between its read and its prepare", () => {
    const cluster = withHash(expired);
    const client = cluster.connect(2);
    const resume = intercept(cluster, ({ kind }) => kind === "prepare");
    client.send("EVAL", SCRIPT, 2, HASH, OTHER);
    cluster.pass(ELECTION_MS);
    advance(cluster, LIFE_MS);
    resume();
    expect(client.taken()).toEqual([0]);
    expect(client.call("GET", OTHER)).toBe("0");
  });

  test.each([
    ["the hash", [HASH]],
    ["keys of two groups", [HASH, OTHER]],
  ])("EXEC fails if a field has expired since WATCH of %s", (_name, keys) => {
    const cluster = withHash(expired);
    const client = cluster.connect(1);
    const exec = (): unknown => {
      client.call("MULTI");
      client.call("SET", keys.length === 1 ? `{${HASH}}near` : OTHER, 1);
      return client.call("EXEC");
    };
    client.call("WATCH", ...keys);
    expect(exec()).toEqual(["OK"]);
    client.call("WATCH", ...keys);
    advance(cluster, LIFE_MS);
    expect(exec()).toBeNull();
  });
});

test("a transaction gets its turn although a field expires during each of its attempts", () => {
  const cluster = withHash(0);
  const client = cluster.connect(2);
  for (let at = 1; at <= 50; at++) client.call("HSETEX", HASH, "EX", 100 * at, "FIELDS", 1, `field${at}`, at);
  let prepares = 0;
  intercept(cluster, ({ kind }) => {
    if (kind !== "prepare") return false;
    prepares++;
    advance(cluster, 100_000);
    return false;
  });
  expect(client.call("EVAL", SCRIPT, 2, HASH, OTHER)).toBe(0);
  expect(prepares).toBe(3);
});

test("a long read cannot see a field expire while a transaction that has locked the hash sees it alive", () => {
  const cluster = withHash(2000);
  const [client, reader] = [cluster.connect(2), cluster.connect(1)];
  let prepares = 0;
  const resume = intercept(cluster, ({ kind }) => {
    if (kind !== "prepare" || ++prepares === 3) return kind === "prepare";
    reader.send("HINCRBY", HASH, "lasting", 1);
    return false;
  });
  client.send("EVAL", SCRIPT, 2, HASH, OTHER);
  cluster.pass(2 * ELECTION_MS);
  expect([prepares, reader.taken()]).toEqual([3, [2, 3]]);
  advance(cluster, LIFE_MS);
  reader.send("HKEYS", HASH);
  cluster.pass(ELECTION_MS);
  expect(reader.taken()).toEqual([]);
  resume();
  expect([client.taken(), reader.taken()]).toEqual([[1], [["lasting"]]]);
});

test("a script that reaches a hash late does not see a field that had expired by then", () => {
  const cluster = withHash(0);
  const client = cluster.connect(2);
  // Each key names the next, so the script runs out of guesses.
  const chain = Array.from({ length: 20 }, (_, at) => `{${OTHER}}${at}`);
  chain.forEach((key, at) => client.call("SET", key, chain[at + 1] ?? HASH));
  intercept(cluster, (request) => {
    if (request.kind === "read" && request.keys.some(({ userKey }) => userKey === HASH))
      advance(cluster, LIFE_MS);
    return false;
  });
  const script = `local key = KEYS[1]
    for i = 1, ${chain.length} do key = redis.call('GET', key) or KEYS[1] end
    return key == KEYS[1] and -1 or redis.call('HEXISTS', key, 'late')`;
  expect(client.call("EVAL", script, 2, chain[0]!, `{${HASH}}near`)).toBe(0);
});

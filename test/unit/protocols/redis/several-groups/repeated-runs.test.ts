// A command over several leaders runs again when it has missed a row. It must end, whatever it chooses in each run.
import { TICK_MS } from "../../../raft/host/host-cluster";
import { newShardedCluster } from "../redis-cluster";

/** Keys of groups 1 and 3. */
const KEYS = ["a", "foo"] as const;

function scene() {
  const cluster = newShardedCluster();
  const [client, other] = [cluster.connect(1), cluster.connect(2)];
  client.call("SADD", KEYS[0], "tea", "jazz");
  client.call("SADD", KEYS[1], "tea");
  client.call("SADD", "names", ...Array.from({ length: 2000 }, (_, at) => `name${at}`));
  const { transactions } = cluster.node(1);
  const request = transactions.request.bind(transactions);
  const seen = { locksOfAllKeys: 0, refusesPrepares: false };
  transactions.request = (node, group, message, done): void => {
    if (message.kind === "read" && message.locksAll) seen.locksOfAllKeys++;
    if (message.kind !== "prepare" || !seen.refusesPrepares) return request(node, group, message, done);
    request(node, group, { kind: "abort", attempt: message.attempt }, () =>
      done({ kind: "refused", floor: message.attempt.started }),
    );
  };
  return { cluster, client, other, seen };
}

const usingKey = (name: string): string => `
  local name = 'scratch:' .. ${name}
  local count = redis.call('SINTERSTORE', name, KEYS[1], KEYS[2])
  redis.call('SET', name .. ':blind', string.rep('x', 100000))
  return {count, name}`;

function expectOneRun({ client, other }: ReturnType<typeof scene>, reply: unknown): void {
  const [count, name] = reply as [number, string];
  expect(count).toBe(1);
  expect(other.call("SMEMBERS", name)).toEqual(["tea"]);
  expect(other.call("STRLEN", `${name}:blind`)).toBe(100_000);
  expect(other.call("KEYS", "scratch:*")).toHaveLength(2);
  expect(client.call("SADD", KEYS[0], "cake")).toBe(1);
}

test.each([
  "math.random(1e9)",
  "table.concat(redis.call('TIME'))",
  "redis.call('SPOP', 'names')",
  "redis.call('SRANDMEMBER', 'names') .. math.random(1e9)",
])("a script that names a key by %s makes the same choice in each run", (name) => {
  const made = scene();
  expectOneRun(made, made.client.call("EVAL", usingKey(name), 2, ...KEYS));
  expect(made.seen.locksOfAllKeys).toBe(0);
});

test("a function that names another key in each run locks all keys, and takes effect once", () => {
  const made = scene();
  const library = `#!lua name=counting
    local runs = 0
    redis.register_function('count', function(KEYS) runs = runs + 1 ${usingKey("runs")} end)`;
  made.client.call("FUNCTION", "LOAD", library);
  made.seen.locksOfAllKeys = 0;
  const reply = made.client.call("FCALL", "count", 2, ...KEYS);
  expect(made.seen.locksOfAllKeys).toBe(3);
  expectOneRun(made, reply);
});

test("scripts draw different numbers, on all nodes and in transactions", () => {
  const { cluster } = scene();
  const code = "redis.call('SET', KEYS[#KEYS] .. 'x', 1) return math.random(1e9)";
  const drawn = [1, 2, 3].flatMap((node) =>
    [["{a}"], ["{k1}"], ["{foo}"], KEYS, KEYS].map((keys) =>
      cluster.connect(node).call("EVAL", code, keys.length, ...keys),
    ),
  );
  expect(new Set(drawn).size).toBe(15);
});

test("a blocking command in a script over several leaders does not wait", () => {
  const { client } = scene();
  const code = "return redis.call('BLMOVE', KEYS[1], KEYS[2], 'LEFT', 'LEFT', 0) or 'nothing'";
  expect(client.call("EVAL", code, 2, "{a}from", "{foo}to")).toBe("nothing");
  client.call("RPUSH", "{a}from", "job");
  expect(client.call("EVAL", code, 2, "{a}from", "{foo}to")).toBe("job");
});

test("a command that is always refused gives up after 30 seconds, and frees its keys", () => {
  const { cluster, client, other, seen } = scene();
  seen.refusesPrepares = true;
  client.send("SMOVE", ...KEYS, "jazz");
  cluster.pass(29_000);
  expect(client.taken()).toEqual([]);
  cluster.pass(2000);
  expect(client.taken()).toEqual([
    "TRYAGAIN The keys of this command belong to several shards of the cluster, and it has not got them all for 30 seconds. The command was not run, so send it again",
  ]);
  expect(other.call("SREM", KEYS[0], "jazz")).toBe(1);
});

test("SCRIPT KILL ends a script between two of its runs", () => {
  const { cluster, client, other, seen } = scene();
  seen.refusesPrepares = true;
  client.send("EVAL", usingKey("1"), 2, ...KEYS);
  cluster.pass(20 * TICK_MS);
  expect(other.call("SCRIPT", "KILL")).toBe("OK");
  cluster.pass(20 * TICK_MS);
  expect(client.taken()).toEqual([expect.stringMatching(/Script killed/)]);
  expect(other.call("SCRIPT", "KILL")).toMatch(/^NOTBUSY/);
  expect(other.call("KEYS", "scratch:*")).toEqual([]);
});

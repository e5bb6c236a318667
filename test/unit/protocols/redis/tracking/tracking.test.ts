// Tests parts of CLIENT TRACKING that test/compat/tracking.test.ts cannot compare with redis-server, or not in a cluster.
import { PushReply } from "../../../../../src/formats/resp/index";
import type { Reply } from "../../../../../src/formats/resp/index";
import { RedisCluster } from "../redis-cluster";
import type { ClusterClient } from "../redis-cluster";
import { RedisNode } from "../redis-node";
import type { CommandClient } from "../redis-node";

/** The keys of the invalidation messages that have arrived; null for all keys. */
function outdated(client: Pick<CommandClient | ClusterClient, "taken">): (Reply | undefined)[] {
  return client.taken().flatMap((reply) => (reply instanceof PushReply ? [reply.items[1]] : []));
}

function tracking(node: RedisNode, ...options: readonly (string | number)[]): CommandClient {
  const client = node.connect();
  client.pipeline(["HELLO", 3], ["CLIENT", "TRACKING", "ON", ...options]);
  return client;
}

test("beyond tracking-table-max-keys, the oldest key counts as changed", () => {
  const node = new RedisNode();
  const client = tracking(node);
  client.call("CONFIG", "SET", "tracking-table-max-keys", 2);
  client.send(["GET", "a"], ["GET", "b"], ["GET", "c"]);
  expect(outdated(client)).toEqual([["a"]]);
  expect(client.call("INFO", "stats")).toMatch(/tracking_total_keys:2\r\ntracking_total_items:2\r\n/);
});

test("keys that expire are reported", () => {
  const node = new RedisNode();
  const [client, other] = [tracking(node), node.connect()];
  other.call("SET", "a", 1, "PX", 10);
  client.call("GET", "a");
  node.advance(20);
  expect(other.call("GET", "a")).toBeNull();
  node.turn();
  expect(outdated(client)).toEqual([["a"]]);
});

test("the keys of a transaction count, and those of a long read", () => {
  const node = new RedisNode();
  const [client, other] = [tracking(node, "OPTIN"), node.connect()];
  other.call("SET", "long", "x".repeat(2_000_000));
  client.pipeline(
    ["CLIENT", "CACHING", "YES"],
    ["MULTI"],
    ["GET", "a"],
    ["GET", "b"],
    ["EXEC"],
    ["GET", "c"],
  );
  client.pipeline(["CLIENT", "CACHING", "YES"], ["GET", "long"]);
  other.pipeline(["MSET", "a", 1, "b", 1, "c", 1], ["APPEND", "long", "x"]);
  node.turn();
  expect(outdated(client)).toEqual([["a"], ["b"], ["long"]]);
});

test("a client learns that the connection for its messages has ended", () => {
  const node = new RedisNode();
  const receiver = node.connect();
  const client = tracking(node, "REDIRECT", Number(receiver.call("CLIENT", "ID")));
  client.call("GET", "a");
  receiver.close();
  node.connect().call("SET", "a", 1);
  node.turn();
  const [message] = client.taken();
  expect(message).toEqual(new PushReply(["tracking-redir-broken", 1]));
  expect(client.call("CLIENT", "LIST")).toMatch(/ flags=tR .* redir=1 /);
});

test("a client that does not read its messages gets one for all of them", () => {
  const node = new RedisNode({ outputLimitBytes: 1000 });
  const [client, other] = [tracking(node, "BCAST"), node.connect()];
  client.socket.takesAll = false;
  for (let i = 0; i < 100; i++) other.call("SET", `key ${i}`, 1);
  node.turn();
  expect(client.socket.bufferedBytes).toBeLessThan(1100);
  client.drain();
  expect(outdated(client).length).toBeLessThan(50);
  other.call("SET", "key", 1);
  node.server.tracking.catchUp();
  client.drain();
  node.turn();
  client.drain();
  expect(outdated(client)).toEqual([null]);
});

test("nothing is remembered when the last client has left", () => {
  const node = new RedisNode();
  const client = tracking(node, "BCAST");
  client.close();
  const other = tracking(node);
  other.call("GET", "a");
  other.call("RESET");
  expect(node.server.tracking).toMatchObject({ clientCount: 0, keyCount: 0, prefixCount: 0 });
});

describe("in a cluster", () => {
  const connect = (cluster: RedisCluster, node: number, ...options: readonly string[]): ClusterClient => {
    const client = cluster.connect(node);
    client.call("HELLO", 3);
    client.call("CLIENT", "TRACKING", "ON", ...options);
    return client;
  };

  test("clients of every node hear of changes, but with NOLOOP not of their own", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const clients = [1, 2, 3].map((node) => connect(cluster, node, "NOLOOP"));
    for (const client of clients) client.call("GET", "a");
    clients[1]!.call("SET", "a", 1);
    cluster.pass(200);
    expect(clients.map(outdated)).toEqual([[["a"]], [], [["a"]]]);
  });

  test("all copies count as outdated when the leader is lost, and again when there is a new one", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const client = connect(cluster, 3);
    client.call("GET", "a");
    cluster.lead(2);
    cluster.settle();
    expect(outdated(client)).toEqual([null, null]);
  });
});

test("a reply with LATEST is outdated at once, because it depends on another series", () => {
  const client = tracking(new RedisNode());
  client.pipeline(["TS.CREATE", "sums"], ["TS.ADD", "source", 1, 1]);
  client.call("TS.CREATERULE", "source", "sums", "AGGREGATION", "sum", 10);
  client.send(["TS.GET", "sums"], ["TS.GET", "source"]);
  expect(outdated(client)).toEqual([]);
  client.send(["TS.GET", "sums", "LATEST"]);
  expect(client.taken().map((reply) => reply instanceof PushReply)).toEqual([false, true]);
  client.send(["MULTI"], ["TS.RANGE", "sums", "-", "+", "latest"], ["EXEC"]);
  expect(client.taken().at(-1)).toMatchObject({ items: ["invalidate", ["sums"]] });
});

// Tests clients that wait for data: who is served, in which order, and how a wait ends without data. The same for clients
// of nodes that do not lead, and through changes of leadership.
import { ERR_NOT_PROPOSED, ERR_UNKNOWN_OUTCOME } from "../../../../../src/protocols/redis/dispatch-errors";
import { ELECTION_MS } from "../../../raft/host/host-cluster";
import { RedisCluster } from "../redis-cluster";
import { RedisNode } from "../redis-node";
import type { CommandClient } from "../redis-node";

function pass(node: RedisNode, ms: number): void {
  node.advance(ms);
  node.kv.scheduler.pass(ms);
  node.turn();
}

/** Clients that have sent the same command, one after another. */
function waiting(node: RedisNode, count: number, ...words: (string | number)[]): CommandClient[] {
  return Array.from({ length: count }, () => {
    const client = node.connect();
    client.send(words);
    node.turn();
    return client;
  });
}

describe("on the leader", () => {
  test("clients are served in the order of their waiting, before the next command runs", () => {
    const node = new RedisNode();
    const [first, second, third] = waiting(node, 3, "BLPOP", "other", "l", 0);
    const pusher = node.connect();
    expect(pusher.pipeline(["RPUSH", "l", "a", "b"], ["LLEN", "l"], ["RPUSH", "other", "c", "d"])).toEqual([
      2, 0, 2,
    ]);
    node.turn();
    expect([first, second, third].map((client) => client!.taken())).toEqual([
      [["l", "a"]],
      [["l", "b"]],
      [["other", "c"]],
    ]);
    expect(pusher.call("LRANGE", "other", 0, -1)).toEqual(["d"]);
    expect(node.kv.evaluator.keyWaits.isEmpty).toBe(true);
  });

  test("clients that wait for a sorted set get its lowest or highest elements, and no list", () => {
    const node = new RedisNode();
    const [lowest] = waiting(node, 1, "BZPOPMIN", "k", 0);
    const [both] = waiting(node, 1, "BZMPOP", 0, 2, "other", "k", "MAX", "COUNT", 2);
    const client = node.connect();
    expect(client.pipeline(["RPUSH", "k", "a"], ["DEL", "k"])).toEqual([1, 1]);
    expect(client.pipeline(["ZADD", "k", 1, "a", 2, "b", 3, "c", 4, "d"], ["ZRANGE", "k", 0, -1])).toEqual([
      4,
      ["b"],
    ]);
    node.turn();
    expect(lowest!.taken()).toEqual([["k", "a", "1"]]);
    expect(both!.taken()).toEqual([
      [
        "k",
        [
          ["d", "4"],
          ["c", "3"],
        ],
      ],
    ]);
  });

  test("a client that waits for several keys gets its element from the key that was changed first", () => {
    const node = new RedisNode();
    const clients = [
      ["BLPOP", "a", "b", 0],
      ["BLMPOP", 0, 2, "a", "b", "LEFT"],
    ].flatMap((words) => waiting(node, 1, ...words));
    const other = node.connect();
    other.pipeline(["MULTI"], ["RPUSH", "b", 1, 2], ["RPUSH", "a", 3], ["EXEC"]);
    node.turn();
    expect(clients.map((client) => client.taken())).toEqual([[["b", "1"]], [["b", ["2"]]]]);
    // Without a wait, the first key in the command's order counts.
    other.call("RPUSH", "b", 4);
    expect(clients[0]!.call("BLPOP", "a", "b", 0)).toEqual(["a", "3"]);
  });

  test("a client that comes later does not overtake, and a new wait begins at the end", () => {
    const node = new RedisNode();
    const [a, b] = waiting(node, 2, "BRPOP", "l", 0);
    const pusher = node.connect();
    pusher.call("RPUSH", "l", 1);
    a!.send(["BRPOP", "l", 0]);
    pusher.call("RPUSH", "l", 2);
    pusher.call("RPUSH", "l", 3);
    expect([a!.taken(), b!.taken()]).toEqual([
      [
        ["l", "1"],
        ["l", "3"],
      ],
      [["l", "2"]],
    ]);
  });

  test("an element that is moved to an awaited list goes on to the client that waits there", () => {
    const node = new RedisNode();
    const [end] = waiting(node, 1, "BLPOP", "c", 0);
    const [second] = waiting(node, 1, "BLMOVE", "b", "c", "LEFT", "LEFT", 0);
    const [first] = waiting(node, 1, "BRPOPLPUSH", "a", "b", 0);
    expect(node.connect().call("LPUSH", "a", "x")).toBe(1);
    node.turn();
    expect([first, second, end].map((client) => client!.taken())).toEqual([["x"], ["x"], [["c", "x"]]]);
    expect(node.connect().call("EXISTS", "a", "b", "c")).toBe(0);
  });

  test("clients see the effects of a whole transaction, and do not wait within one", () => {
    const node = new RedisNode();
    const [client] = waiting(node, 1, "BLPOP", "l", 0);
    const other = node.connect();
    other.pipeline(["MULTI"], ["RPUSH", "l", "a"], ["LPUSH", "l", "b"], ["DEL", "l"], ["EXEC"]);
    expect(client!.taken()).toEqual([]);
    other.pipeline(["MULTI"], ["RPUSH", "l", "a"], ["LPUSH", "l", "b"], ["EXEC"]);
    node.turn();
    expect(client!.taken()).toEqual([["l", "b"]]);
    const replies = other.pipeline(
      ["MULTI"],
      ["BLPOP", "none", 0],
      ["BLMOVE", "none", "l", "LEFT", "LEFT", 0],
      ["BLMPOP", 0, 1, "l", "LEFT"],
      ["EXEC"],
    );
    expect(replies.at(-1)).toEqual([null, null, ["l", ["a"]]]);
  });

  test("a wait ends by its timeout, also if other data arrived, and costs nothing afterwards", () => {
    const node = new RedisNode();
    const [popper] = waiting(node, 1, "BLPOP", "l", "1.5");
    const [mover] = waiting(node, 1, "BLMOVE", "l", "m", "LEFT", "LEFT", 2);
    node.connect().call("SET", "l", "no list");
    pass(node, 1499);
    expect(popper!.taken()).toEqual([]);
    pass(node, 1);
    expect([popper!.taken(), mover!.taken()]).toEqual([[null], []]);
    pass(node, 500);
    expect(mover!.taken()).toEqual([null]);
    expect(node.kv.evaluator.keyWaits.isEmpty).toBe(true);
    expect(popper!.call("PING")).toBe("PONG");
  });

  test("lists that appear by RENAME, COPY, MOVE or SWAPDB are served, too", () => {
    const node = new RedisNode();
    const other = node.connect();
    for (const [prepare, appear] of [
      [
        ["RPUSH", "from", "x"],
        ["RENAME", "from", "l"],
      ],
      [
        ["RPUSH", "from", "x"],
        ["COPY", "from", "l"],
      ],
    ] as const) {
      const [client] = waiting(node, 1, "BLPOP", "l", 0);
      other.pipeline(prepare, appear, ["DEL", "from"]);
      expect(client!.taken()).toEqual([["l", "x"]]);
    }
    other.pipeline(["SELECT", 5], ["RPUSH", "l", "y", "z"]);
    const clients = waiting(node, 2, "BLPOP", "l", 0);
    other.call("SWAPDB", 0, 5);
    node.turn();
    expect(clients.map((client) => client.taken())).toEqual([[["l", "y"]], [["l", "z"]]]);
  });

  test("CLIENT UNBLOCK ends a wait, and CLIENT LIST and INFO show it", () => {
    const node = new RedisNode();
    const client = node.connect();
    const id = client.call("CLIENT", "ID") as number;
    const other = node.connect();
    for (const [reason, reply] of [
      ["TIMEOUT", null],
      ["ERROR", "UNBLOCKED client unblocked via CLIENT UNBLOCK"],
    ] as const) {
      client.send(["BLPOP", "l", 0], ["PING"]);
      node.turn();
      expect(other.call("CLIENT", "LIST", "ID", id)).toMatch(/ flags=b .* cmd=blpop /);
      expect(other.call("INFO", "clients")).toMatch(/blocked_clients:1\r/);
      expect(other.call("CLIENT", "UNBLOCK", id, reason)).toBe(1);
      node.turn();
      expect(client.taken()).toEqual([reply, "PONG"]);
      expect(other.call("CLIENT", "UNBLOCK", id)).toBe(0);
    }
  });

  test("a client that has left takes no element, whether it disconnected or closed its side", () => {
    const node = new RedisNode();
    const [left, closed, stays] = waiting(node, 3, "BLPOP", "l", 0);
    expect(left!.socket.paused).toBe(false);
    left!.close();
    closed!.endInput();
    expect(closed!.socket.ended).toBe(true);
    node.connect().call("RPUSH", "l", "x");
    node.turn();
    expect([left!.taken(), closed!.taken(), stays!.taken()]).toEqual([[], [], [["l", "x"]]]);
  });

  test("BLMOVE to a key that has become another type replies with the error and leaves the element", () => {
    const node = new RedisNode();
    const [mover] = waiting(node, 1, "BLMOVE", "l", "s", "LEFT", "LEFT", 0);
    const [popper] = waiting(node, 1, "BLPOP", "l", 0);
    node.connect().pipeline(["SET", "s", 1], ["RPUSH", "l", "x"]);
    expect(mover!.taken()).toEqual(["WRONGTYPE Operation against a key holding the wrong kind of value"]);
    expect(popper!.taken()).toEqual([["l", "x"]]);
  });

  test("thousands of waiting clients keep no buffers, and one push serves one of them", () => {
    const node = new RedisNode({ limits: { maxClients: 5000 } });
    const clients = waiting(node, 2000, "BLPOP", "l", 0);
    node.connect().call("RPUSH", "l", "x");
    const served = clients.map((client) => client.taken().length);
    expect(served).toEqual([1, ...Array.from({ length: 1999 }, () => 0)]);
  });
});

describe("on a node that does not lead", () => {
  test("clients of all nodes are served in the order of their waiting", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const clients = [2, 1, 3, 1].map((id) => {
      const client = cluster.connect(id);
      client.send("BLPOP", "l", 0);
      for (let i = 0; i < 3; i++) cluster.settle();
      return client;
    });
    expect(cluster.connect(3).call("RPUSH", "l", 1, 2, 3)).toBe(3);
    for (let i = 0; i < 4; i++) cluster.settle();
    const replies = clients.map((client) => client.taken());
    expect(replies.map(({ length }) => length)).toEqual([1, 1, 1, 0]);
    // A client of another node comes a little later for its element, so it may get a later one.
    expect(replies.flat().sort()).toEqual([1, 2, 3].map((element) => ["l", String(element)]));
    expect(cluster.connect(2).call("LLEN", "l")).toBe(0);
    cluster.connect(2).call("RPUSH", "l", 4);
    expect(clients[3]!.taken()).toEqual([["l", "4"]]);
  });

  test("a wait ends by its timeout or by CLIENT UNBLOCK, and the leader then serves the next client", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const [client, unblocked, next] = [2, 2, 3].map((id) => cluster.connect(id));
    const id = unblocked!.call("CLIENT", "ID") as number;
    client!.send("BLMOVE", "l", "m", "LEFT", "LEFT", 1);
    cluster.pass(50);
    unblocked!.send("BLPOP", "l", 0);
    cluster.pass(50);
    next!.send("BLPOP", "l", 0);
    cluster.pass(50);
    expect(client!.taken()).toEqual([]);
    cluster.pass(1000);
    expect(client!.taken()).toEqual([null]);
    expect(cluster.connect(2).call("CLIENT", "UNBLOCK", id, "ERROR")).toBe(1);
    cluster.settle();
    expect(unblocked!.taken()).toEqual(["UNBLOCKED client unblocked via CLIENT UNBLOCK"]);
    cluster.connect(1).call("RPUSH", "l", "x");
    for (let i = 0; i < 4; i++) cluster.settle();
    expect(next!.taken()).toEqual([["l", "x"]]);
  });

  test.each([
    [1, 300],
    [100, 900],
  ])("if the node of %d clients has died, the next client gets the element within %d ms", (count, ms) => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    for (let i = 0; i < count; i++) cluster.connect(2).send("BLPOP", "l", 0);
    for (let i = 0; i < 3; i++) cluster.settle();
    const [live] = [cluster.connect(1)];
    live.send("BLPOP", "l", 0);
    cluster.settle();
    cluster.forwarding.detach(2);
    cluster.hosts.isolate(2);
    const node = cluster.node(2);
    node.server.forwarder!.send = () => undefined;
    cluster.connect(3).call("RPUSH", "l", "x");
    cluster.pass(ms);
    expect(live.taken()).toEqual([["l", "x"]]);
  });

  test("clients that wait are not lost when leadership changes, whatever node they are connected to", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const clients = [1, 2, 3].map((id) => {
      const client = cluster.connect(id);
      client.send("BLPOP", "l", 0);
      for (let i = 0; i < 3; i++) cluster.settle();
      return client;
    });
    cluster.lead(2);
    cluster.pass(300);
    expect(clients.map((client) => client.taken())).toEqual([[], [], []]);
    cluster.connect(3).call("RPUSH", "l", 1, 2, 3);
    cluster.pass(300);
    const elements = clients.flatMap((client) => client.taken().map((reply) => (reply as string[])[1]));
    expect(elements.sort()).toEqual(["1", "2", "3"]);
  });

  test.each([
    ["BLPOP k 0", "RPUSH k x", ["k", "x"]],
    ["BLMPOP 0 2 other k LEFT", "RPUSH k x", ["k", ["x"]]],
    ["BLMOVE k l LEFT LEFT 0", "RPUSH k x", "x"],
    ["BZPOPMIN k other 0", "ZADD k 1 x", ["k", "x", "1"]],
    ["XREAD BLOCK 0 STREAMS k 0", "XADD k 1-1 f x", [["k", [["1-1", ["f", "x"]]]]]],
  ])("%s goes on waiting at the next leader, although its key has got another type", (wait, push, reply) => {
    for (const id of [1, 2, 3]) {
      const cluster = new RedisCluster();
      cluster.lead(1);
      const client = cluster.connect(id);
      client.send(...wait.split(" "));
      cluster.pass(300);
      cluster.connect(1).call("SET", "k", "text");
      cluster.lead(2);
      cluster.pass(300);
      expect(client.taken()).toEqual([]);
      cluster.connect(2).call("DEL", "k");
      cluster.connect(2).call(...push.split(" "));
      cluster.pass(300);
      expect(client.taken()).toEqual([reply]);
    }
  });

  test("if the leader dies, a client of a live node gets an element that is pushed later", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const client = cluster.connect(2);
    client.send("BLPOP", "l", 0);
    for (let i = 0; i < 3; i++) cluster.settle();
    cluster.hosts.isolate(1);
    cluster.forwarding.detach(1);
    cluster.pass(10 * ELECTION_MS);
    expect(client.taken()).toEqual([]);
    let reply = cluster.connect(3).call("RPUSH", "l", "x");
    while (reply === ERR_NOT_PROPOSED) reply = cluster.connect(3).call("RPUSH", "l", "x");
    cluster.pass(300);
    expect(client.taken()).toEqual([["l", "x"]]);
  });

  test.each([1, 2])(
    "a wait on node %i does not end in vain because of a deletion that was never committed",
    (id) => {
      const cluster = new RedisCluster();
      cluster.lead(1);
      cluster.connect(1).call("RPUSH", "l", "x");
      const [deleting, waiting] = [cluster.connect(1), cluster.connect(id)];
      cluster.hosts.isolate(1);
      deleting.send("DEL", "l");
      waiting.send("BLPOP", "l", 0.1);
      cluster.pass(200);
      expect(waiting.taken()).toEqual([]);
      cluster.pass(4 * ELECTION_MS);
      cluster.hosts.heal();
      cluster.pass(4 * ELECTION_MS);
      // Both commands run again, in either order.
      expect([
        [0, ["l", "x"]],
        [1, null],
      ]).toContainEqual([...deleting.taken(), ...waiting.taken()]);
    },
  );

  test.each([
    ["ends only when that is committed", 0],
    ["has an unknown outcome if no leader comes", 30_000],
  ])("a wait that has run again and made its consumer %s", (_, leaderlessMs) => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const [swapping, waiting] = [cluster.connect(1), cluster.connect(1)];
    for (const database of [0, 1]) {
      swapping.call("SELECT", database);
      swapping.call("XGROUP", "CREATE", "s", "g", "$", "MKSTREAM");
    }
    waiting.send("XREADGROUP", "GROUP", "g", "c", "BLOCK", 100, "STREAMS", "s", ">");
    cluster.pass(50);
    cluster.hosts.isolate(1);
    swapping.send("SWAPDB", 0, 1);
    cluster.pass(100);
    expect(waiting.taken()).toEqual([]);
    cluster.pass(leaderlessMs);
    cluster.hosts.heal();
    cluster.pass(4 * ELECTION_MS);
    if (leaderlessMs > 0) expect(waiting.taken()).toEqual([ERR_UNKNOWN_OUTCOME]);
    else expect([...swapping.taken(), ...waiting.taken()]).toEqual(["OK", null]);
    expect(waiting.call("XINFO", "CONSUMERS", "s", "g")).toHaveLength(1);
  });
});

test("a client of another node goes on waiting at the next leader, although its leader changes before it has asked for data", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const { forwarding } = cluster;
  const request = forwarding.request.bind(forwarding);
  let arrive: (() => void) | undefined;
  forwarding.request = (...given) => {
    if (given[1].command.includes("AWAIT")) arrive ??= () => request(...given);
    else request(...given);
  };
  const client = cluster.connect(2);
  client.send("BLPOP", "list", 0);
  while (arrive === undefined) cluster.settle();
  cluster.lead(3);
  forwarding.request = request;
  arrive();
  cluster.pass(1000);
  expect(cluster.connect(3).call("RPUSH", "list", "element")).toBe(1);
  cluster.pass(1000);
  expect(client.taken()).toEqual([["list", "element"]]);
});

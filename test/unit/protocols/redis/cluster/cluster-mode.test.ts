// Tests what clients see of a cluster: redirections to the leader, reads from followers, and the commands that describe the
// members. Also asserts the errors that only a cluster gives.
import { slotOfString } from "../../../../../src/base/primitives/index";
import { RedisCluster } from "../redis-cluster";
import type { ClusterClient } from "../redis-cluster";

const CROSS_SLOT = "CROSSSLOT Keys in request don't hash to the same slot";

function inClusterMode(): RedisCluster {
  return new RedisCluster({ settings: { clusterMode: true } });
}

describe("in cluster mode", () => {
  test("a follower redirects commands with keys to the leader, and runs all others itself", () => {
    const cluster = inClusterMode();
    cluster.lead(1);
    const follower = cluster.connect(2);
    const moved = `MOVED ${slotOfString("key")} 10.0.0.1:6379`;
    expect(follower.call("SET", "key", 1)).toBe(moved);
    expect(follower.call("GET", "key")).toBe(moved);
    expect(follower.call("WATCH", "key")).toBe(moved);
    expect(follower.call("OBJECT", "ENCODING", "key")).toBe(moved);
    expect(follower.call("GET", "a", "b")).toBe("ERR wrong number of arguments for 'get' command");
    expect(follower.call("PING")).toBe("PONG");
    expect(follower.call("DBSIZE")).toBe(0);
    expect(follower.call("SPUBLISH", "channel", "message")).toBe(0);
    expect(cluster.connect(1).call("SET", "key", 1)).toBe("OK");
  });

  test("all keys of a command must have one slot, on every node", () => {
    const cluster = inClusterMode();
    cluster.lead(1);
    for (const client of [cluster.connect(1), cluster.connect(2)]) {
      expect(client.call("MSET", "a", 1, "b", 2)).toBe(CROSS_SLOT);
      expect(client.call("SSUBSCRIBE", "a", "b")).toBe(CROSS_SLOT);
    }
    expect(cluster.connect(1).call("MSET", "{x}a", 1, "{x}b", 2)).toBe("OK");
  });

  test("an option allows commands and transactions with keys of several slots, on every node", () => {
    for (const groups of [[1], [1, 2, 3]]) {
      const cluster = new RedisCluster({ groups, settings: { clusterMode: true, allowsCrossSlot: true } });
      cluster.lead(1);
      cluster.pass(1000);
      for (const client of [cluster.connect(1), cluster.connect(2)]) {
        expect(client.call("MSET", "a", 1, "b", 2, "c", 3)).toBe("OK");
        expect(client.call("MGET", "a", "b", "c")).toEqual(["1", "2", "3"]);
        expect(client.call("SSUBSCRIBE", "a", "b")).toBe(CROSS_SLOT);
        client.call("MULTI");
        for (const key of ["a", "b", "c"]) client.call("INCR", key);
        expect(client.call("EXEC")).toEqual([2, 3, 4]);
      }
    }
  });

  test("a client with TLS is sent to ports with TLS, and its commands are forwarded if the leader has none", () => {
    const cluster = inClusterMode();
    cluster.lead(1);
    const plain = cluster.connect(2);
    const encrypted = cluster.connect(2);
    Object.defineProperty(encrypted.socket, "isEncrypted", { value: true });
    expect(encrypted.call("SET", "key", 1)).toBe("OK");
    cluster.node(2).view.endpointOf = () => ({ host: "a", redisPort: 6379, redisTlsPort: 6380 });
    expect(encrypted.call("GET", "key")).toMatch(/ a:6380$/);
    expect(plain.call("GET", "key")).toMatch(/ a:6379$/);
    expect(encrypted.call("CLUSTER", "SLOTS")).toEqual([
      expect.arrayContaining([0, 16383, ["a", 6380, expect.any(String), []]]),
    ]);
    expect(plain.call("CLUSTER", "SHARDS")).toEqual([
      expect.arrayContaining([
        expect.arrayContaining([expect.arrayContaining(["port", 6379, "tls-port", 6380])]),
      ]),
    ]);
  });

  test("SORT refuses patterns that lead to other keys", () => {
    const cluster = inClusterMode();
    cluster.lead(1);
    const client = cluster.connect(1);
    expect(client.call("SORT", "s", "BY", "w*")).toBe("ERR BY option of SORT denied in cluster mode.");
    expect(client.call("SORT_RO", "s", "GET", "#")).toBe("ERR GET option of SORT denied in cluster mode.");
    expect(client.call("SORT", "s", "BY", "nosort")).toEqual([]);
  });

  test("a redirected command ends its transaction, and a transaction has one slot", () => {
    const cluster = inClusterMode();
    cluster.lead(1);
    const follower = cluster.connect(2);
    expect(follower.call("MULTI")).toBe("OK");
    expect(follower.call("SET", "a", 1)).toMatch(/^MOVED /);
    expect(follower.call("EXEC")).toMatch(/^EXECABORT/);

    const leader = cluster.connect(1);
    leader.call("MULTI");
    expect(leader.call("SET", "a", 1)).toBe("QUEUED");
    expect(leader.call("SET", "b", 1)).toBe("QUEUED");
    expect(leader.call("EXEC")).toBe(CROSS_SLOT);
    expect(leader.call("EXEC")).toBe("ERR EXEC without MULTI");
    expect(leader.call("EXISTS", "a")).toBe(0);
  });

  test("a transaction that was queued before a change of leader is redirected as a whole", () => {
    const cluster = inClusterMode();
    cluster.lead(1);
    const client = cluster.connect(1);
    client.call("MULTI");
    client.call("SET", "a", 1);
    cluster.lead(2);
    expect(client.call("EXEC")).toBe(`MOVED ${slotOfString("a")} 10.0.0.2:6379`);
    expect(cluster.connect(2).call("EXISTS", "a")).toBe(0);
  });

  test("without a leader, commands with keys are refused as not run", () => {
    const cluster = inClusterMode();
    const client = cluster.connect(2);
    client.send("SET", "key", 1);
    expect(client.taken()).toEqual(["CLUSTERDOWN The cluster is down"]);
    client.send("CLUSTER", "INFO");
    expect(client.taken()[0]).toMatch(/^cluster_state:fail\r\n/);
    client.send("CLUSTER", "SLOTS");
    expect(client.taken()).toEqual([[]]);
  });

  test("there is only one database", () => {
    const cluster = inClusterMode();
    cluster.lead(1);
    const leader = cluster.connect(1);
    expect(leader.call("SELECT", 0)).toBe("OK");
    expect(leader.call("SELECT", 1)).toBe("ERR SELECT is not allowed in cluster mode");
    expect(leader.call("SWAPDB", 0, 1)).toBe("ERR SWAPDB is not allowed in cluster mode");
    expect(leader.call("MOVE", "a", 1)).toBe("ERR MOVE is not allowed in cluster mode");
    expect(leader.call("COPY", "{a}", "{a}b", "DB", 1)).toBe(
      "ERR Copying to another database is not allowed in cluster mode",
    );
    expect(leader.call("INFO", "cluster")).toBe("# Cluster\r\ncluster_enabled:1\r\n");
    expect(leader.call("CONFIG", "GET", "cluster-enabled")).toEqual(["cluster-enabled", "yes"]);
  });
});

describe("a connection in READONLY mode", () => {
  /** Values of every type and size, and commands that read them. */
  const WRITES = [
    ["SET", "s", "text"],
    ["SET", "long", "x".repeat(200_000)],
    ["SETEX", "ttl", 1000, 7],
    ["HSET", "h", "f", "v", "g", "w"],
    ["PFADD", "p", "a", "b", "c"],
  ] as const;
  const ACROSS_SLOTS: readonly string[] = ["MGET", "EXISTS"];
  const READS = [
    ["GET", "s"],
    ["GET", "long"],
    ["GET", "absent"],
    ["MGET", "s", "long", "absent", "h"],
    ["STRLEN", "long"],
    ["GETRANGE", "long", 65_530, 65_540],
    ["LCS", "s", "s"],
    ["GETBIT", "s", 3],
    ["GETBIT", "long", 800_001],
    ["BITCOUNT", "long"],
    ["BITPOS", "s", 1],
    ["BITFIELD_RO", "s", "GET", "u8", 0],
    ["PFCOUNT", "p"],
    ["PFCOUNT", "p", "{p}absent"],
    ["HGET", "h", "f"],
    ["HLEN", "h"],
    ["HGETALL", "h"],
    ["HSCAN", "h", 0],
    ["EXISTS", "s", "absent", "h"],
    ["TOUCH", "s"],
    ["TYPE", "h"],
    ["TTL", "ttl"],
    ["EXPIRETIME", "ttl"],
    ["KEYS", "*"],
    ["DBSIZE"],
    ["SCAN", 0],
    ["OBJECT", "ENCODING", "h"],
    ["MEMORY", "USAGE", "s"],
    ["CLUSTER", "COUNTKEYSINSLOT", slotOfString("s")],
    ["CLUSTER", "GETKEYSINSLOT", slotOfString("s"), 10],
    ["HLEN", "s"],
    ["GET", "h"],
  ] as const;

  test.each([false, true])(
    "a follower answers all reads from its own data (cluster mode: %s)",
    (clusterMode) => {
      const cluster = new RedisCluster({ settings: { clusterMode } });
      cluster.lead(1);
      const leader = cluster.connect(1);
      for (const words of WRITES) leader.call(...words);
      const reads = READS.filter(([name]) => !clusterMode || !ACROSS_SLOTS.includes(name));
      const expected = reads.map((words) => leader.call(...words));
      cluster.pass(100);
      // The network is down, so nothing can be forwarded.
      cluster.forwarding.detach(1);
      const follower = cluster.connect(2);
      expect(follower.call("READONLY")).toBe("OK");
      expect(reads.map((words) => follower.call(...words))).toEqual(expected);
      expect(follower.call("RANDOMKEY")).toMatch(/^(s|long|ttl|h|p)$/);
    },
  );

  test("its reads may be old, but its writes and transactions run on the leader", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const leader = cluster.connect(1);
    leader.call("SET", "key", "old");
    cluster.pass(100);
    const follower = cluster.connect(2);
    follower.call("READONLY");
    cluster.hosts.isolate(2);
    leader.call("SET", "key", "new");
    expect(follower.call("GET", "key")).toBe("old");
    expect(follower.call("READWRITE")).toBe("OK");
    expect(follower.call("GET", "key")).toBe("new");
    follower.call("READONLY");
    expect(follower.call("SET", "key", "newer")).toBe("OK");
    expect(follower.call("GET", "key")).toBe("old");
    expect(readTwice(follower)).toEqual(["newer", "newer"]);
    expect(follower.call("CLIENT", "INFO")).toMatch(/ flags=r /);
    follower.call("RESET");
    expect(follower.call("GET", "key")).toBe("newer");
  });

  function readTwice(client: ClusterClient): unknown {
    client.call("MULTI");
    client.call("GET", "key");
    client.call("GET", "key");
    return client.call("EXEC");
  }
});

describe("descriptions of the cluster", () => {
  test("the leader is the master of all slots, and the others are its replicas", () => {
    const cluster = new RedisCluster();
    cluster.lead(2);
    const ids = [1, 2, 3].map((node) => String(cluster.connect(node).call("CLUSTER", "MYID")));
    expect(new Set(ids).size).toBe(3);
    for (const id of ids) expect(id).toMatch(/^[0-9a-f]{40}$/);
    for (const node of [1, 2, 3]) {
      const client = cluster.connect(node);
      const lines = String(client.call("CLUSTER", "NODES")).trimEnd().split("\n");
      const { term } = cluster.node(node).server.topology.view;
      expect(lines.map((line) => line.replace("myself,", ""))).toEqual([
        `${ids[0]} 10.0.0.1:6379@7379 slave ${ids[1]} 0 0 ${term} connected`,
        `${ids[1]} 10.0.0.2:6379@7379 master - 0 0 ${term} connected 0-16383`,
        `${ids[2]} 10.0.0.3:6379@7379 slave ${ids[1]} 0 0 ${term} connected`,
      ]);
      expect(lines[node - 1]).toContain("myself,");
      expect(client.call("CLUSTER", "SLOTS")).toEqual([
        [
          0,
          16383,
          ["10.0.0.2", 6379, ids[1], []],
          ["10.0.0.1", 6379, ids[0], []],
          ["10.0.0.3", 6379, ids[2], []],
        ],
      ]);
      expect(client.call("CLUSTER", "REPLICAS", ids[1]!)).toHaveLength(2);
      expect(client.call("CLUSTER", "REPLICAS", ids[0]!)).toBe("ERR The specified node is not a master");
      expect(client.call("CLUSTER", "LINKS")).toHaveLength(2);
      expect(client.call("CLUSTER", "INFO")).toMatch(/^cluster_state:ok\r\n.*cluster_known_nodes:3\r\n/s);
    }
  });

  test("while no node leads, the last leader is shown as a failed master", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const client = cluster.connect(2);
    expect(client.call("CLUSTER", "NODES")).toMatch(/ master - .* 0-16383\n/);
    cluster.hosts.isolate(2);
    cluster.pass(2000);
    expect(client.call("CLUSTER", "NODES")).toMatch(/10.0.0.1:6379@7379 master,fail - .* 0-16383\n/);
    expect(client.call("ROLE")).toEqual(["slave", "10.0.0.1", 6379, "connect", -1]);
    expect(client.call("HELLO", "2")).toContain("slave");
    expect(client.call("SENTINEL", "MASTER", "mymaster")).toContain("master,s_down,o_down");
  });

  test("members without a connection are shown as failed", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const client = cluster.connect(1);
    cluster.node(1).view.unreachable.add(2);
    expect(client.call("CLUSTER", "NODES")).toMatch(/10.0.0.2:6379@7379 slave,fail .* disconnected\n/);
    expect(client.call("CLUSTER", "SLOTS")).toEqual([[0, 16383, expect.anything(), expect.anything()]]);
    expect(client.call("CLUSTER", "LINKS")).toHaveLength(1);
    expect(client.call("SENTINEL", "REPLICAS", "mymaster")).toEqual([
      expect.arrayContaining(["10.0.0.2:6379", "slave,s_down,disconnected"]),
      expect.arrayContaining(["10.0.0.3:6379", "slave"]),
    ]);
    expect(client.call("SENTINEL", "CKQUORUM", "mymaster")).toMatch(/^OK 2 /);
    cluster.node(1).view.unreachable.add(3);
    expect(client.call("SENTINEL", "CKQUORUM", "mymaster")).toBe(
      "NOQUORUM 1 usable Sentinels. Not enough available Sentinels to reach the majority and authorize a failover",
    );
  });

  test("REPLICAOF NO ONE succeeds on the leader alone", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    expect(cluster.connect(1).call("REPLICAOF", "NO", "ONE")).toBe("OK");
    expect(cluster.connect(2).call("SLAVEOF", "NO", "ONE")).toBe(
      "ERR This node follows the leader of its cluster. Use `basalt raft transfer` to make it the leader",
    );
  });

  test("ROLE and INFO give log indexes as offsets", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    cluster.connect(1).call("SET", "key", 1);
    cluster.pass(500);
    const { lastIndex } = cluster.node(1).server.topology.view;
    expect(lastIndex).toBeGreaterThan(0);
    const replicas = [2, 3].map((node) => [`10.0.0.${node}`, "6379", String(lastIndex)]);
    expect(cluster.connect(1).call("ROLE")).toEqual(["master", lastIndex, replicas]);
    expect(cluster.connect(2).call("ROLE")).toEqual(["slave", "10.0.0.1", 6379, "connected", lastIndex]);
    expect(cluster.connect(1).call("INFO", "replication")).toMatch(
      new RegExp(
        `^# Replication\r\nrole:master\r\nconnected_slaves:2\r\nslave0:ip=10.0.0.2,port=6379,state=online,offset=${lastIndex}\r\n`,
      ),
    );
    expect(cluster.connect(2).call("INFO", "replication")).toMatch(
      /role:slave\r\nmaster_host:10.0.0.1\r\nmaster_port:6379\r\nmaster_link_status:up\r\n/,
    );
  });
});

describe("WAIT", () => {
  test("counts the members that have the client's writes on disk", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    for (const node of [1, 2]) {
      const client = cluster.connect(node);
      client.call("SET", "key", node);
      expect(client.call("WAIT", 2, 0)).toBe(2);
      expect(client.call("WAITAOF", 1, 2, 0)).toEqual([1, 2]);
    }
  });

  test("ends without a member that does not answer", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const client = cluster.connect(1);
    cluster.hosts.isolate(3);
    client.send("SET", "key", 1);
    client.send("WAIT", 2, 300);
    cluster.pass(200);
    expect(client.taken()).toEqual(["OK"]);
    cluster.pass(200);
    expect(client.taken()).toEqual([1]);
    expect(client.call("WAIT", 1, 0)).toBe(1);
  });

  test("CLIENT UNBLOCK ends it, and a transaction does not wait", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const client = cluster.connect(1);
    const id = Number(client.call("CLIENT", "ID"));
    const other = cluster.connect(1);
    client.send("WAIT", 3, 0);
    expect(other.call("CLIENT", "UNBLOCK", id)).toBe(1);
    cluster.pass(100);
    expect(client.taken()).toEqual([2]);
    client.send("WAIT", 3, 0);
    expect(other.call("CLIENT", "UNBLOCK", id, "ERROR")).toBe(1);
    cluster.pass(100);
    expect(client.taken()).toEqual(["UNBLOCKED client unblocked via CLIENT UNBLOCK"]);
    client.call("MULTI");
    client.call("WAIT", 3, 0);
    expect(client.call("EXEC")).toEqual([2]);
  });
});

// Node 1 has no replica of groups 2 and 3. Its clients must not notice.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { VIEW_EXPIRY_MS, VIEW_SERVICE } from "../../../../../src/protocols/redis/keyspace/view-messages";
import { CHANGE_SERVICE } from "../../../../../src/protocols/redis/tracking/change-feeds";
import { slotOfString } from "../../../../../src/base/primitives/index";
import { decodePart, encodePart } from "../../../../../src/database/dispatch/calls/streams";
import type { Reply } from "../../../../../src/formats/resp/index";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { vectorsFolder } from "../../../vectors";
import { newShardedCluster, placeGroup } from "../redis-cluster";
import type { ClusterClient, RedisCluster, RedisClusterOptions } from "../redis-cluster";

const KEYS = Array.from({ length: 30 }, (_, at) => `key:${at}`).sort();
const keyIn = (group: number): string => KEYS.find((key) => slotOfString(key) % 3 === group - 1)!;

function newCluster(options: RedisClusterOptions = {}): RedisCluster {
  const cluster = newShardedCluster(options);
  for (const group of [2, 3]) placeGroup(cluster, group, [2, 3]);
  for (const key of KEYS) cluster.connect((slotOfString(key) % 3) + 1).call("SET", key, `\xff${key}`);
  return cluster;
}

function openViews(cluster: RedisCluster): number {
  return [2, 3].reduce((sum, node) => sum + cluster.node(node).server["viewService"].views.size, 0);
}

function kindOf(command: Buffer): string {
  return decodePart<{ kind: string }>(command).head.kind;
}

describe("reads of all keys", () => {
  test("give the replies that a node with all groups gives", () => {
    const cluster = newCluster();
    const [lacking, whole] = [cluster.connect(1), cluster.connect(2)];
    whole.call("HSET", `{${keyIn(2)}}hash`, "field", "");
    whole.call("SET", `{${keyIn(3)}}brief`, "value", "PX", 1);
    cluster.pass(2 * TICK_MS);
    const slot = slotOfString(keyIn(2));
    const commands = [
      ["DBSIZE"],
      ["KEYS", "*"],
      ["SCAN", 0, "COUNT", 7],
      ["SCAN", 0, "COUNT", 100],
      ["INFO", "keyspace"],
      ["DEBUG", "DIGEST"],
      ["DEBUG", "DIGEST-VALUE", keyIn(3)],
      ["DEBUG", "OBJECT", keyIn(3)],
      ["CLUSTER", "COUNTKEYSINSLOT", slot],
      ["CLUSTER", "GETKEYSINSLOT", slot, 10],
      ["EVAL", "return #redis.call('keys', '*')", 0],
      ["REPLCONF", "ordered-keys", 1],
    ];
    for (const mode of ["READWRITE", "READONLY"]) {
      lacking.call(mode);
      for (const words of commands)
        expect([words, lacking.call(...words)]).toEqual([words, whole.call(...words)]);
    }
    expect(lacking.call("DBSIZE")).toBe(KEYS.length + 1);
    expect(lacking.call("CLUSTER", "COUNTKEYSINSLOT", slot)).toBe(2);
    const drawn = Array.from({ length: 30 }, () => slotOfString(String(lacking.call("RANDOMKEY"))) % 3);
    expect(new Set(drawn).size).toBe(3);
    cluster.settle();
    expect(openViews(cluster)).toBe(0);
  });

  test("an export has the keys of all groups", () => {
    const cluster = newCluster();
    const client = cluster.connect(1);
    client.call("REPLCONF", "rdb-only", 1);
    client.send("SYNC");
    cluster.pass(20 * TICK_MS);
    const file = Buffer.concat(client.socket.received).toString("latin1");
    expect(KEYS.filter((key) => !file.includes(`\xff${key}`))).toEqual([]);
    expect(file.slice(-40)).toBe(file.slice(5, 45));
  });

  test.each(["open", "scan", "count", "rows"])("begin again if the answer to `%s` is lost", (kind) => {
    const cluster = newCluster();
    cluster.connect(2).call("SET", keyIn(2), "x".repeat(200_000));
    const words =
      kind === "count" ? ["DBSIZE"] : kind === "rows" ? ["DEBUG", "DIGEST-VALUE", keyIn(2)] : ["KEYS", "*"];
    const expected = cluster.connect(2).call(...words);
    let losses = 0;
    cluster.forwarding.intercept = ({ request, answer, pass, lose }) => {
      const isChosen =
        request.operation === VIEW_SERVICE.name && answer !== undefined && kindOf(request.command) === kind;
      return isChosen && losses++ === 0 ? lose() : pass();
    };
    expect(cluster.connect(1).call(...words)).toEqual(expected);
    expect(losses).toBeGreaterThan(1);
    cluster.settle();
    expect(openViews(cluster)).toBe(0);
  });

  test("a view outlives its expiry while its reader is there, and no longer", () => {
    const cluster = newCluster();
    const held: (() => void)[] = [];
    let silenced = "count";
    cluster.forwarding.intercept = ({ request, pass }) =>
      request.operation === VIEW_SERVICE.name && kindOf(request.command) === silenced
        ? void held.push(pass)
        : pass();
    const client = cluster.connect(1);
    client.send("DBSIZE");
    cluster.pass(VIEW_EXPIRY_MS + 1000);
    silenced = "close";
    for (const pass of held.splice(0)) pass();
    cluster.pass(4 * TICK_MS);
    expect([client.taken(), openViews(cluster)]).toEqual([[KEYS.length], 2]);
    cluster.pass(VIEW_EXPIRY_MS + 1000);
    expect(openViews(cluster)).toBe(0);
  });

  test("go to the next leader if the node with the view falls silent", () => {
    const cluster = newCluster();
    const client = cluster.connect(1);
    let isSilent = true;
    cluster.forwarding.intercept = ({ request, pass }) =>
      isSilent && request.operation === VIEW_SERVICE.name && kindOf(request.command) !== "open"
        ? undefined
        : pass();
    client.send("DBSIZE");
    cluster.pass(VIEW_EXPIRY_MS / 4);
    cluster.node(2).host.groups[1]!.transferLeadership(3);
    isSilent = false;
    cluster.pass(VIEW_EXPIRY_MS / 4);
    expect(client.taken()).toEqual([KEYS.length]);
  });

  test("leave out a replica that has not caught up yet, and so does READONLY", () => {
    const cluster = newShardedCluster();
    const { server, evaluators } = cluster.node(1);
    server.placement.nodesOf = (group) => (group === 2 ? { voters: [2, 3], learners: [] } : undefined);
    const pins = jest.spyOn(evaluators[1]!.views, "pinApplied");
    const client = cluster.connect(1);
    client.call("SET", keyIn(2), "value");
    client.call("READONLY");
    expect([client.call("DBSIZE"), client.call("GET", keyIn(2))]).toEqual([1, "value"]);
    expect(pins).not.toHaveBeenCalled();
  });
});

test("a connection uses the replica that has arrived since its last command", () => {
  const cluster = newCluster();
  const client = cluster.connect(1);
  const { server, evaluators, host } = cluster.node(1);
  client.call("GET", keyIn(2));
  Object.assign(server.placement.all[1]!, { evaluator: evaluators[1] });
  cluster.node(2).host.groups[1]!.transferLeadership(1);
  cluster.pass(2 * ELECTION_MS);
  expect(host.groups[1]!.leader).toBe(1);
  expect(client.call("APPEND", keyIn(2), "!")).toBe(keyIn(2).length + 2);
  expect(cluster.connect(3).call("GET", keyIn(2))).toBe(`\xff${keyIn(2)}!`);
});

describe("cached keys", () => {
  function tracking(cluster: RedisCluster, ...options: string[]): ClusterClient {
    const client = cluster.connect(1);
    client.call("HELLO", 3);
    expect(client.call("CLIENT", "TRACKING", "ON", ...options)).toBe("OK");
    return client;
  }

  /** The keys of each invalidation. */
  function heard(cluster: RedisCluster, client: ClusterClient, ms = 4 * TICK_MS): unknown[] {
    cluster.pass(ms);
    return client.taken().map((push) => JSON.stringify(push).match(/key:\d+/g));
  }

  test("a client hears of each change once, of nothing else, and not of its own", () => {
    const cluster = newCluster();
    const [client, other] = [tracking(cluster, "NOLOOP"), cluster.connect(3)];
    for (const group of [1, 2, 3]) {
      const key = keyIn(group);
      client.call("GET", key);
      client.call("SET", key, "own");
      expect(heard(cluster, client, 1200)).toEqual([]);
      other.call("SET", key, "other");
      expect(heard(cluster, client)).toEqual([[key]]);
    }
    other.call("FLUSHALL");
    expect(heard(cluster, client)).toEqual([null]);
  });

  test("a client hears of its prefixes, and the feeds end when it leaves", () => {
    const cluster = newCluster();
    const client = tracking(cluster, "BCAST", "PREFIX", "key:");
    cluster.connect(2).call("MSET", keyIn(2), "new", `{${keyIn(2)}}other`, "new");
    expect(heard(cluster, client)).toEqual([[keyIn(2)]]);
    client.close();
    cluster.pass(6000);
    expect(cluster.node(2).server["changeFeeds"].feeds.size).toBe(0);
  });

  test.each(["lost", "kept back"])(
    "all copies are outdated if an answer is %s, and later changes arrive",
    (fate) => {
      const cluster = newCluster();
      const [client, other] = [tracking(cluster), cluster.connect(2)];
      client.call("GET", keyIn(2));
      cluster.forwarding.intercept = ({ request, answer, pass, lose }) => {
        if (
          request.operation !== CHANGE_SERVICE.name ||
          answer?.kind !== "answered" ||
          !answer.reply.includes(keyIn(2))
        )
          return pass();
        cluster.forwarding.intercept = undefined;
        if (fate === "lost") lose();
      };
      other.call("SET", keyIn(2), "missed");
      expect(new Set(heard(cluster, client, 2500))).toEqual(new Set([null]));
      client.call("GET", keyIn(2));
      other.call("SET", keyIn(2), "told");
      expect(heard(cluster, client)).toEqual([[keyIn(2)]]);
    },
  );

  test("the feed follows the leader", () => {
    const cluster = newCluster();
    const client = tracking(cluster);
    cluster.node(2).host.groups[1]!.transferLeadership(3);
    expect(heard(cluster, client, 2 * ELECTION_MS)).toContain(null);
    client.call("GET", keyIn(2));
    cluster.connect(2).call("SET", keyIn(2), "new");
    expect(heard(cluster, client)).toEqual([[keyIn(2)]]);
  });
});

describe("cluster mode", () => {
  test("READONLY is redirected by a node without a replica", () => {
    const cluster = newCluster({ settings: { clusterMode: true } });
    const replies = [1, 3].map((node) => {
      const client = cluster.connect(node);
      client.call("READONLY");
      cluster.pass(2 * TICK_MS);
      return client.call("GET", keyIn(2));
    });
    expect(replies).toEqual([`MOVED ${slotOfString(keyIn(2))} 10.0.0.2:6379`, `\xff${keyIn(2)}`]);
  });

  test("CLUSTER SLOTS names only the nodes that have a range", () => {
    const ranges = newCluster().connect(1).call("CLUSTER", "SLOTS") as Reply[][];
    const hosts = ranges.slice(0, 3).map((range) =>
      range
        .slice(2)
        .map((node) => String((node as Reply[])[0]).at(-1))
        .join(),
    );
    expect(hosts).toEqual(["1,2,3", "2,3", "3,2"]);
  });

  test.each([
    [[2, 3], "master", "slave"],
    [[1, 2], "master", "master"],
  ])(
    "with group 2 on %j, a node that leads nothing is a replica only of a master whose groups it has",
    (nodes, ...roles) => {
      const cluster = newShardedCluster();
      cluster.node(3).host.groups[2]!.transferLeadership(1);
      cluster.pass(2 * ELECTION_MS);
      placeGroup(cluster, 2, nodes);
      placeGroup(cluster, 3, [1, 2]);
      const lines = String(cluster.connect(2).call("CLUSTER", "NODES"))
        .trim()
        .split("\n")
        .map((line) => line.split(" "));
      expect([lines[0]![2], lines[2]![2]]).toEqual(roles);
      expect(lines[2]![3]).toBe(roles[1] === "slave" ? lines[1]![0] : "-");
    },
  );
});

test("messages have the bytes of their vectors", () => {
  const path = join(vectorsFolder(), "remote-reads.json");
  const vectors = JSON.parse(readFileSync(path, "utf8")) as {
    head: unknown;
    strings: string[];
    bytes: string;
  }[];
  for (const { head, strings, bytes } of vectors) {
    expect(encodePart({ head, strings }).toString("hex")).toBe(bytes);
    expect(decodePart(Buffer.from(bytes, "hex"))).toEqual({ head, strings });
  }
  expect(() => decodePart(Buffer.from([2]))).toThrow("unknown format");
});

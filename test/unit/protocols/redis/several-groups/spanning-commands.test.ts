// Commands whose keys lie in several groups, led by different nodes. Each reply and all data must be the same as on a server with one
// group.
import { slotOfString } from "../../../../../src/base/primitives/index";
import type { Reply } from "../../../../../src/formats/resp/index";
import { ELECTION_MS } from "../../../raft/host/host-cluster";
import { RedisCluster } from "../redis-cluster";
import { RedisNode } from "../redis-node";
import { spanningCases } from "./spanning-cases";
import type { Words } from "./spanning-cases";

const GROUPS = [1, 2, 3];

/** A key of the given group. */
function keyOf(group: number, name: string): string {
  for (let i = 0; ; i++) {
    const key = `${name}${i}`;
    if (slotOfString(key) % GROUPS.length === group - 1) return key;
  }
}

/** Each group is led by the node with its number. */
function newCluster(): RedisCluster {
  const cluster = new RedisCluster({ groups: GROUPS });
  cluster.pass(2 * ELECTION_MS);
  for (const group of GROUPS) {
    for (const { host } of cluster.nodes.values()) host.groups[group - 1]!.transferLeadership(group);
  }
  cluster.pass(2 * ELECTION_MS);
  for (const group of GROUPS) expect(cluster.node(group).evaluators[group - 1]!.available).toBe(true);
  return cluster;
}

const [A, B, C] = GROUPS.map((group) => keyOf(group, "k")) as [string, string, string];

const { data: DATA, cases: CASES } = spanningCases(A, B, C);

describe("a command over several groups does the same as in one group", () => {
  const cluster = newCluster();
  const alone = new RedisNode();
  const single = alone.connect();
  // Each case uses the next node.
  let nodes = 0;
  test.each(Object.keys(CASES))("%s", (name) => {
    const client = cluster.connect((nodes++ % GROUPS.length) + 1);
    for (const words of [...CASES[name]!, ...DATA, ["FLUSH"]]) {
      if (words[0] === "FLUSH") {
        for (const key of [A, B, C]) expect(client.call("DEL", key)).toEqual(single.call("DEL", key));
        continue;
      }
      const expected: Reply = single.call(...words);
      expect([words, client.call(...words)]).toEqual([words, expected]);
    }
  });
});

describe("WATCH over several groups", () => {
  const cluster = newCluster();
  const other = cluster.connect(1);
  const exec = (client: ReturnType<RedisCluster["connect"]>, ...commands: readonly Words[]): Reply => {
    for (const words of [["MULTI"], ...commands]) client.call(...words);
    return client.call("EXEC");
  };

  test.each(GROUPS)("EXEC runs only if no watched key has changed (client of node %i)", (node) => {
    const client = cluster.connect(node);
    const watches: readonly Words[][] = [
      [["WATCH", A, B, C]],
      [
        ["WATCH", A],
        ["WATCH", B],
        ["WATCH", C],
      ],
      [
        ["WATCH", B, A],
        ["WATCH", C],
      ],
    ];
    for (const watch of watches) {
      for (const changed of [undefined, A, B, C]) {
        for (const words of watch) expect(client.call(...words)).toBe("OK");
        if (changed !== undefined) other.call("SET", changed, "changed");
        const ran = changed === undefined;
        expect(exec(client, ["SET", A, node], ["GET", A])).toEqual(ran ? ["OK", `${node}`] : null);
        // Nothing is watched any more.
        other.call("SET", A, "changed");
        expect(exec(client, ["SET", A, node], ["SET", B, node])).toEqual(["OK", "OK"]);
      }
    }
  });

  test.each(GROUPS)(
    "a transaction over several groups respects keys of one group (client of node %i)",
    (node) => {
      const client = cluster.connect(node);
      for (const key of [A, B, C]) {
        client.call("WATCH", key);
        expect(exec(client, ["SET", A, 1], ["SET", B, 1], ["INCR", C])).toHaveLength(3);
        client.call("WATCH", key);
        other.call("SET", key, 5);
        expect(exec(client, ["SET", A, 1], ["SET", B, 1])).toBeNull();
        client.call("WATCH", key);
        client.call("UNWATCH");
        other.call("SET", key, 5);
        expect(exec(client, ["SET", A, 1], ["SET", B, 1])).toEqual(["OK", "OK"]);
      }
    },
  );

  test.each<readonly [string, readonly Words[], Reply]>([
    ["stops if its absent key was created and flushed", [["SET", B, 1], ["FLUSHDB"]], null],
    ["stops if that happened behind another flush", [["FLUSHDB"], ["SET", B, 1], ["FLUSHALL"]], null],
    ["runs if only another key was created and flushed", [["SET", C, 1], ["FLUSHDB"]], ["OK"]],
  ])("EXEC %s in one transaction", (_name, commands, reply) => {
    const client = cluster.connect(2);
    client.call("DEL", B);
    client.call("WATCH", B);
    expect(exec(other, ...commands)).toEqual(commands.map(() => "OK"));
    expect(exec(client, ["SET", B, 2])).toEqual(reply);
  });

  test("a key that was created and flushed does not take along its namesake in a swapped database", () => {
    other.call("SET", B, "kept");
    const swap = ["SWAPDB", 0, 1];
    exec(other, swap, ["SET", B, "flushed"], ["FLUSHDB"], swap);
    expect(other.call("GET", B)).toBe("kept");
  });
});

describe("blocking commands over several groups", () => {
  const cluster = newCluster();
  const other = cluster.connect(1);

  test.each(GROUPS)("a client of node %i gets what arrives in any group", (node) => {
    const client = cluster.connect(node);
    for (const key of [A, B, C]) {
      client.send("BLPOP", A, B, C, 0);
      cluster.pass(ELECTION_MS);
      expect(client.taken()).toEqual([]);
      other.call("RPUSH", key, "first", "second");
      cluster.pass(ELECTION_MS);
      expect(client.taken()).toEqual([[key, "first"]]);
      expect(client.call("BLPOP", C, B, A, 0)).toEqual([key, "second"]);
    }
    client.send("BLMOVE", A, B, "LEFT", "RIGHT", 0);
    cluster.pass(ELECTION_MS);
    other.call("RPUSH", A, "moved");
    cluster.pass(ELECTION_MS);
    expect(client.taken()).toEqual(["moved"]);
    expect(client.call("LPOP", B)).toBe("moved");
  });

  test("a wait ends after its time, and takes no data afterwards", () => {
    const client = cluster.connect(2);
    client.send("BLPOP", A, B, 0.2);
    cluster.pass(2 * ELECTION_MS);
    expect(client.taken()).toEqual([null]);
    client.send("BLPOP", A, B, 0);
    cluster.pass(ELECTION_MS);
    client.close();
    other.call("RPUSH", A, 1);
    cluster.pass(ELECTION_MS);
    expect(other.call("LPOP", A)).toBe("1");
  });

  test("a stream is read from where the client began to wait", () => {
    const client = cluster.connect(3);
    other.call("XADD", A, "1-1", "old", 1);
    client.send("XREAD", "BLOCK", 0, "STREAMS", A, B, "$", "$");
    cluster.pass(ELECTION_MS);
    other.call("XADD", A, "1-2", "new", 1);
    cluster.pass(ELECTION_MS);
    expect(client.taken()).toEqual([[[A, [["1-2", ["new", "1"]]]]]]);
  });
});

// Queries over labels, and their index.
import { deleteOrphans } from "../../../../../../src/database/kv/sweeper/orphans";
import type { Reply } from "../../../../../../src/formats/resp/index";
import { Space, elementPrefixLength } from "../../../../../../src/storage/engine/index";
import { ReadSet } from "../../../../../../src/database/transactions/coordinator/read-set";
import { newGatheredCluster, newShardedCluster, placeGroup } from "../../redis-cluster";
import { RedisNode } from "../../redis-node";
import type { CommandClient } from "../../redis-node";
import { ask } from "../documents/stored-rows";

const SERIES = [
  "TS.ADD a 1 1 LABELS kind heat room hall",
  "TS.ADD b 1 2 LABELS kind heat room attic floor 2",
  "TS.ADD c 2 4 LABELS kind heat room hall floor 1",
  "TS.ADD d 1 8 LABELS kind light",
  "TS.ADD z 1 8 LABELS place x,y",
].join("; ");

function withoutReplicas(): unknown {
  const cluster = newShardedCluster();
  for (const group of [2, 3]) placeGroup(cluster, group, [2, 3]);
  return cluster.connect(1);
}

describe.each([
  ["one node", () => new RedisNode().connect()],
  ["shards with one leader", () => newGatheredCluster().connect(1)],
  ["shards with several leaders", () => newShardedCluster().connect(2)],
  ["a node without their replicas", withoutReplicas],
])("on %s", (_, connect) => {
  const filled = (): CommandClient => {
    const client = connect() as CommandClient;
    ask(client, SERIES);
    return client;
  };

  test("each form of filter finds its series, also within MULTI", () => {
    const client = filled();
    const cases = {
      "kind=heat": "abc",
      "kind=(light,heat) room=": "d",
      "kind=heat floor!=": "bc",
      "kind=heat floor!=1": "ab",
      'room=("hall",attic) floor!=(1,2)': "a",
      "kind=heat room=cellar": "",
      'place=(x,"x,y",y)': "z",
    };
    for (const [filters, keys] of Object.entries(cases)) {
      const replies = ask(client, `TS.QUERYINDEX ${filters}; MULTI; TS.QUERYINDEX ${filters}; EXEC`);
      expect([filters, replies[0], replies[3]]).toEqual([filters, [...keys], [[...keys]]]);
    }
  });

  test("a transaction finds its own changes, and reads no other keys", () => {
    const client = filled();
    const scans = jest.spyOn(ReadSet.prototype, "scan");
    const query = "TS.QUERYINDEX kind=heat";
    const changes = `TS.ADD e 1 1 LABELS kind heat; DEL a; TS.ALTER b LABELS; ${query}; FLUSHDB; ${query}`;
    const replies = ask(client, `MULTI; TS.MGET FILTER kind=light; ${changes}; EXEC`).at(-1);
    expect(replies).toEqual([[["d", [], [1, "8"]]], 1, 1, "OK", ["c", "e"], "OK", []]);
    expect(scans.mock.calls.filter(([, { lower }]) => lower.charCodeAt(0) === Space.header)).toEqual([]);
  });

  test("the index follows every command that changes a key", () => {
    const client = filled();
    const heat = (lines: string): string =>
      (ask(client, `${lines}; TS.QUERYINDEX kind=heat`).at(-1) as string[]).join("");
    expect(heat("TS.ALTER d LABELS kind heat; TS.ALTER a LABELS")).toBe("bcd");
    expect(heat("RENAME b e; COPY c f; SET d text")).toBe("cef");
    expect(heat("DEL c; TS.CREATE c LABELS kind heat; MOVE e 1")).toBe("cf");
    client.call("RESTORE", "g", 0, client.call("DUMP", "f") as string);
    expect(heat("PEXPIREAT f 1")).toBe("cg");
    expect(heat("SWAPDB 0 1")).toBe("e");
    expect(heat("FLUSHDB")).toBe("");
  });

  test("groups reduce their series at each time", () => {
    const rooms = ask(
      filled(),
      "TS.MREVRANGE - + WITHLABELS FILTER kind=(heat,light) GROUPBY room REDUCE sum",
    )[0];
    const labels = (room: string, keys: string): Reply => [
      ["room", room],
      ["__reducer__", "sum"],
      ["__source__", keys],
    ];
    expect(rooms).toEqual([
      ["room=attic", labels("attic", "b"), [[1, "2"]]],
      [
        "room=hall",
        labels("hall", "a,c"),
        [
          [2, "4"],
          [1, "1"],
        ],
      ],
    ]);
  });

  test("a user must be allowed to read all series that match", () => {
    const client = filled();
    ask(client, "ACL SETUSER some on nopass ~a ~c +@all; AUTH some any");
    expect(ask(client, "TS.MGET SELECTED_LABELS floor FILTER room=hall")).toEqual([
      [
        ["a", [["floor", null]], [1, "1"]],
        ["c", [["floor", "1"]], [2, "4"]],
      ],
    ]);
    for (const reply of ask(
      client,
      "TS.MGET FILTER kind=heat; TS.MRANGE - + FILTER kind=heat GROUPBY kind REDUCE max",
    ))
      expect(reply).toMatch(/read permission/);
  });
});

test("in cluster mode, every node answers for all shards", () => {
  const cluster = newShardedCluster({ settings: { clusterMode: true } });
  // Two of the three nodes redirect each command.
  for (const node of [1, 2, 3]) ask(cluster.connect(node), SERIES);
  for (const node of [1, 2, 3]) {
    const queries = ["TS.QUERYINDEX", "TS.MGET FILTER", "TS.MRANGE - + FILTER", "TS.MREVRANGE - + FILTER"];
    const replies = ask(
      cluster.connect(node),
      queries.map((query) => `${query} kind=(heat,light)`).join("; "),
    );
    expect(replies.map((reply) => (reply as Reply[]).length)).toEqual([4, 4, 4, 4]);
  }
});

test("the sweeper deletes the rows of the index with their incarnation", () => {
  const node = new RedisNode();
  const client = node.connect();
  ask(client, `${SERIES}; SET a text; DEL b; RENAME c e`);
  const { evaluator } = node.kv;
  for (const row of node.page(String.fromCharCode(Space.element)).keys) {
    evaluator.beginLatest(3);
    deleteOrphans(evaluator, row.slice(0, elementPrefixLength(row)));
    evaluator.finish();
  }
  client.call("SET", "later", 1);
  expect(node.page(String.fromCharCode(Space.label)).keys).toHaveLength(5);
  expect(client.call("TS.QUERYINDEX", "kind=(heat,light)")).toEqual(["d", "e"]);
});

test("a narrow filter does not pay for a wide one", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.pipeline(
    ...Array.from({ length: 3000 }, (_, at) => ["TS.CREATE", `k${at}`, "LABELS", "kind", "all", "id", at]),
  );
  node.limits.maxResultBytes = 100_000;
  expect(ask(client, "TS.QUERYINDEX kind=all id=7; TS.QUERYINDEX kind=all")).toEqual([
    ["k7"],
    expect.stringMatching(/^ERR .*result/),
  ]);
});

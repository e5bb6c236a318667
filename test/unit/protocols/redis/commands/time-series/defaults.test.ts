// The parameters `ts-*`, and the series that get their settings and rules from them.
import { Level } from "../../../../../../src/base/primitives/index";
import type { Reply } from "../../../../../../src/formats/resp/index";
import { newGatheredCluster, newShardedCluster } from "../../redis-cluster";
import { RedisNode } from "../../redis-node";
import type { CommandClient } from "../../redis-node";
import { ask } from "../documents/stored-rows";

type Caller = Pick<CommandClient, "call">;

function factsOf(client: Caller, key: string): Record<string, Reply> {
  const facts = client.call("TS.INFO", key) as Reply[];
  return Object.fromEntries(
    facts.flatMap((name, at) => (at % 2 === 0 ? [[name as string, facts[at + 1]!]] : [])),
  );
}

test.each([
  ["ts-retention-policy", "0", "60000", "retentionTime", "RETENTION 0"],
  ["ts-chunk-size-bytes", "4096", "128", "chunkSize", "CHUNK_SIZE 4096"],
  ["ts-duplicate-policy", "block", "last", "duplicatePolicy", "DUPLICATE_POLICY BLOCK"],
  ["ts-ignore-max-time-diff", "0", "10", "ignoreMaxTimeDiff", "IGNORE 0 0"],
  ["ts-ignore-max-val-diff", "0", "0.5", "ignoreMaxValDiff", "IGNORE 0 0"],
])("%s counts for each new series without that option", (name, usual, value, fact, option) => {
  const client = new RedisNode().connect();
  expect(
    ask(client, `TS.CREATE old; CONFIG GET ${name}; CONFIG SET ${name} ${value}; CONFIG GET ${name}`),
  ).toEqual(["OK", [name, usual], "OK", [name, value]]);
  ask(client, `TS.CREATE a; TS.ADD b 1 1; TS.INCRBY c 1; TS.DECRBY d 1; TS.ADD own 1 1 ${option}`);
  const shown = ["old", "own", ..."abcd"].map((key) =>
    JSON.stringify(factsOf(client, key)[fact]).replaceAll('"', ""),
  );
  expect(shown).toEqual([usual, usual, value, value, value, value]);
});

test.each([
  "ts-retention-policy -1",
  "ts-chunk-size-bytes 100",
  "ts-chunk-size-bytes 40",
  "ts-duplicate-policy newest",
  "ts-encoding zip",
  "ts-ignore-max-val-diff inf",
  ...["max:1M", "mode:1M:1h", "max:0s:1h", "max:1w:1h", "max:1s:1s:1s:1s", "max:1M:1h;max:60s:1d"].map(
    (policy) => `ts-compaction-policy ${policy}`,
  ),
])("%s is refused", (pair) => {
  expect(ask(new RedisNode().connect(), `CONFIG SET ${pair}`)).toEqual([
    expect.stringMatching(/^ERR CONFIG SET failed/),
  ]);
});

test("durations of 64 bits are as good as the longest one", () => {
  const client = new RedisNode().connect();
  const long = "9223372036854775807";
  ask(
    client,
    `CONFIG SET ts-retention-policy ${long} ts-ignore-max-time-diff ${long} ts-duplicate-policy LAST`,
  );
  expect(ask(client, "TS.ADD k 1 5; TS.ADD k 900 5; TS.ADD k 901 6; TS.RANGE k - + COUNT 1")).toEqual([
    1,
    1,
    901,
    [[1, "5"]],
  ]);
});

describe.each([
  ["one node", () => [new RedisNode().connect()]],
  ["shards with one leader", () => [newGatheredCluster().connect(1)]],
  [
    "shards with several leaders",
    () => ((cluster) => [cluster.connect(1), cluster.connect(3)])(newShardedCluster()),
  ],
])("the compaction policy on %s", (_, connect) => {
  const configured = (): Caller => {
    const clients = connect();
    const pairs =
      "ts-compaction-policy max:10m:1h;std.p:1M:0d:5s ts-encoding UNCOMPRESSED ts-retention-policy 999";
    expect(ask(clients[0]!, `CONFIG SET ${pairs}`)).toEqual(["OK"]);
    return clients.at(-1)!;
  };

  test("gives rules to the series that a sample creates", () => {
    const client = configured();
    ask(client, "TS.CREATE plain; TS.INCRBY count 1; TS.ADD k 1 7 LABELS room hall; TS.MADD k 2 9 k 11 1");
    expect(ask(client, "TS.RANGE k_MAX_10 - +; TS.GET k_STD.P_60000_5000 LATEST; DBSIZE")).toEqual([
      [[0, "9"]],
      [0, expect.stringMatching(/^3\.39/)],
      7,
    ]);
    expect(factsOf(client, "k")).toMatchObject({ retentionTime: 999, chunkType: "compressed" });
    expect(factsOf(client, "k_MAX_10")).toMatchObject({
      retentionTime: 3_600_000,
      chunkType: "uncompressed",
      sourceKey: "k",
    });
    expect(client.call("TS.QUERYINDEX", "room=hall", "aggregation=MAX", "time_bucket=10")).toEqual([
      "k_MAX_10",
    ]);
  });

  test("replaces no key, and goes on with the destinations of a deleted series", () => {
    const client = configured();
    ask(
      client,
      "SET a_MAX_10 text; TS.CREATE b_MAX_10; MULTI; TS.ADD a 1 1; TS.ADD b 1 1; TS.ADD c 1 1; EXEC",
    );
    ask(client, "TS.MADD a 11 2 b 11 2 c 11 2; DEL c; TS.ADD c 21 3; TS.ADD c 31 4");
    expect(ask(client, "GET a_MAX_10; TS.RANGE b_MAX_10 - +; TS.RANGE c_MAX_10 - +")).toEqual([
      "text",
      [],
      [
        [0, "1"],
        [20, "3"],
      ],
    ]);
  });
});

test("nodes of an earlier level get no other value than the usual one", () => {
  const client = newShardedCluster({ level: Level.seriesDefaults - 1 }).connect(1);
  expect(ask(client, "CONFIG SET ts-duplicate-policy last; CONFIG SET ts-duplicate-policy BLOCK")).toEqual([
    expect.stringContaining(`needs cluster level ${Level.seriesDefaults}`),
    "OK",
  ]);
});

// The options and errors of time series, their retention, and what other commands do to their rules.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import { PAYLOAD_END_BYTES } from "../../../../../../src/formats/rdb/index";
import type { Reply } from "../../../../../../src/formats/resp/index";
import { Space } from "../../../../../../src/storage/engine/index";
import { textOf, vectorsFolder } from "../../../../vectors";
import { newGatheredCluster, newShardedCluster } from "../../redis-cluster";
import { RedisNode } from "../../redis-node";
import type { CommandClient } from "../../redis-node";
import { ask, changedRows, pausesOf, storedRows } from "../documents/stored-rows";

const error = (text: RegExp | string): unknown => expect.stringMatching(text);

function fill(client: CommandClient, key: string, from: number, to: number): void {
  client.pipeline([
    "TS.MADD",
    ...Array.from({ length: to - from }, (_, at) => [key, from + at, (from + at) % 7]).flat(),
  ]);
}

function factOf(client: Pick<CommandClient, "call">, key: string, name: string): Reply {
  const facts = client.call("TS.INFO", key) as Reply[];
  return facts[facts.indexOf(name) + 1]!;
}

test.each([
  ["BLOCK", "5"],
  ["FIRST", "5"],
  ["LAST", "3"],
  ["MIN", "3"],
  ["MAX", "5"],
  ["SUM", "8"],
])("the policy %s keeps %s of 5 and 3, in the header and in a chunk", (policy, kept) => {
  const client = new RedisNode().connect();
  ask(client, `TS.CREATE k DUPLICATE_POLICY ${policy}; TS.ADD k 5 5`);
  fill(client, "k", 100, 200);
  const expected = (time: number): unknown[] => [
    policy === "BLOCK" ? error(/BLOCK mode/) : time,
    [[time, kept]],
  ];
  expect(ask(client, "TS.ADD k 5 3; TS.RANGE k 5 5")).toEqual(expected(5));
  expect(ask(client, "TS.ADD k 300 5; TS.ADD k 300 3; TS.RANGE k 300 +").slice(1)).toEqual(expected(300));
  expect(ask(client, "TS.ADD k 5 9 ON_DUPLICATE LAST; TS.RANGE k 5 5")).toEqual([5, [[5, "9"]]]);
});

test("extreme times, durations and alignments give replies with valid times", () => {
  const MAX = Number.MAX_SAFE_INTEGER;
  const edges = [0, 1, 1.7e12, 2 ** 52 + 1, MAX - 1, MAX];
  const random = new SeededRandom(1);
  const edge = (from = 0): number => random.pick(edges.slice(from));
  const client = new RedisNode().connect();
  for (let round = 0; round < 300; round++) {
    const buckets = (): string => `AGGREGATION ${random.pick(["avg", "twa", "last"])} ${edge(1)}`;
    const read = (): string =>
      `${edge()} ${random.pick(["+", edge()])} LATEST COUNT 9 ALIGN ${edge()} ${buckets()} ` +
      `BUCKETTIMESTAMP ${random.pick(["-", "~", "+"])}${random.pick(["", " EMPTY"])}`;
    const commands = [
      `DEL k d; TS.CREATE k RETENTION ${random.pick([0, edge()])} LABELS a b; TS.CREATE d LABELS a b`,
      `TS.CREATERULE k d ${buckets()} ${edge()}; TS.MADD k ${edge()} 1 k ${edge()} 2 k ${edge()} 3`,
      `TS.RANGE k ${read()}; TS.REVRANGE d ${read()}; TS.MRANGE ${read()} FILTER a=b GROUPBY a REDUCE max`,
      `TS.GET d LATEST; TS.DEL k ${edge()} ${edge()}; TS.INFO k DEBUG; TS.INFO d`,
    ].join("; ");
    const replies: unknown[] = ask(client, commands);
    const numbers = replies.flat(5).filter((part) => typeof part === "number" || typeof part === "bigint");
    expect([commands, numbers.filter((number) => number < 0 || number > MAX)]).toEqual([commands, []]);
  }
});

test("options may follow the labels, as some clients send them", () => {
  const client = new RedisNode().connect();
  ask(client, "TS.ADD k 10 1 DUPLICATE_POLICY LAST LABELS encoding utf8 IGNORE 5 2");
  expect(
    ask(client, "TS.ADD k 15 3; TS.ADD k 15 3.5; TS.ADD k 16 nan; TS.ADD k 15 1 LABELS a b ON_DUPLICATE SUM"),
  ).toEqual([10, 15, 16, 15]);
  expect(client.call("TS.RANGE", "k", "-", "9223372036854775807")).toEqual([
    [10, "1"],
    [15, "4.5"],
    [16, "NaN"],
  ]);
  expect(factOf(client, "k", "labels")).toEqual([["encoding", "utf8"]]);
});

test.each([
  ["TS.CREATE k", /already exists/],
  ["TS.CREATE new CHUNK_SIZE 50", /multiple of 8/],
  ["TS.CREATE new RETENTION -1", /invalid RETENTION/],
  ["TS.CREATE new LABELS a", /LABELS/],
  ["TS.CREATE new IGNORE 1", "IGNORE needs two numbers that are not negative"],
  ["TS.ALTER k ENCODING COMPRESSED", /unknown option 'ENCODING'/],
  ["TS.ADD new 1 inf", /invalid value/],
  ["TS.ADD new 1700000000000000000 1", /invalid timestamp, must be .* to 9007199254740991/],
  ["TS.ADD text 1 1", /^WRONGTYPE/],
  ["TS.ADD k 10 nan ON_DUPLICATE MAX", /NaN/],
  ["TS.INCRBY k 1 TIMESTAMP 9", /equal to or higher/],
  ["TS.INCRBY k 1.7e308", /infinite/],
  ["TS.INCRBY new nan", /invalid/],
  ["TS.INCRBY new 1 TIMESTAMP", /invalid timestamp/],
  ["TS.MADD k 11 1 k", /wrong number/],
  ["TS.GET new", /does not exist/],
  ["TS.RANGE k - + EMPTY", /only be used with AGGREGATION/],
  ["TS.RANGE k - + ALIGN + AGGREGATION avg 1", /explicit end/],
  ["TS.RANGE k - + AGGREGATION avg, 1", /Unknown aggregation/],
  ["TS.RANGE k - + AGGREGATION avg 0", /bucketDuration/],
  ["TS.RANGE wide - + AGGREGATION avg 1 EMPTY", /more than 10000000 buckets/],
  ["TS.MRANGE - + AGGREGATION avg 1 EMPTY FILTER a=b", /more than 10000000 buckets/],
  ["TS.MRANGE - + FILTER a!=b", /at least one matcher/],
  ["TS.MRANGE - + FILTER a=(b", /failed parsing/],
  ["TS.MRANGE - + FILTER a=b GROUPBY a REDUCE twa", /reducer/],
  ["TS.MRANGE - + FILTER a=b GROUPBY a", "GROUPBY needs a label, REDUCE and a reducer"],
  [
    "TS.MRANGE - + AGGREGATION min,max 1 FILTER a=b GROUPBY a REDUCE max",
    "GROUPBY is not allowed with multiple aggregators",
  ],
  [`TS.RANGE k - + AGGREGATION ${"min,".repeat(16)}max 1`, "AGGREGATION takes up to 16 aggregators"],
  ["TS.MGET WITHLABELS SELECTED_LABELS a FILTER a=b", /together/],
  ["TS.CREATERULE k k AGGREGATION avg 1", /should be different/],
  ["TS.DELETERULE k wide", /rule does not exist/],
])("%s is refused, and changes nothing", (line, text) => {
  const client = new RedisNode().connect();
  ask(client, "TS.ADD k 10 1e308; SET text 1; TS.ADD wide 0 1 LABELS a b; TS.ADD wide 1800000000000 1");
  const digest = client.call("DEBUG", "DIGEST");
  expect([...ask(client, line), client.call("DEBUG", "DIGEST")]).toEqual([error(text), digest]);
});

test("most additions write only the header, and a retention bounds the rows", () => {
  const node = new RedisNode();
  const client = node.connect();
  ask(client, "TS.CREATE k RETENTION 2000");
  fill(client, "k", 0, 20_000);
  expect(changedRows(node, "k", () => client.call("TS.ADD", "k", 20_001, 1)).length).toBeLessThanOrEqual(1);
  expect(changedRows(node, "k", () => client.call("TS.ADD", "k", 20_002, 1))).toEqual([]);
  expect(storedRows(node, "k").rows.size).toBeLessThanOrEqual(4);
  expect(ask(client, "TS.ALTER k RETENTION 0; TS.RANGE k - + COUNT 1")).toEqual(["OK", [[18_002, "5"]]]);
  expect(factOf(client, "k", "totalSamples")).toBe(2000);
});

test("a range that is too long to keep is counted first, and long reads pause", () => {
  const node = new RedisNode();
  const client = node.connect();
  ask(client, "TS.CREATE k");
  fill(client, "k", 0, 70_000);
  const rows = client.call("TS.RANGE", "k", "-", "+") as Reply[];
  expect([rows.length, rows.at(-1)]).toEqual([70_000, [69_999, "6"]]);
  expect(pausesOf(node, ["TS.RANGE", "k", "-", "+", "AGGREGATION", "twa", "2"])).toBeGreaterThan(10);
  const chunks = (client.call("TS.INFO", "k", "DEBUG") as Reply[][][]).at(-1)!;
  expect(chunks.reduce((sum, chunk) => sum + Number(chunk[5]), 0)).toBe(70_000);
  client.call("RESTORE", "copy", 0, client.call("DUMP", "k") as string);
  const [one, other] = client.call("DEBUG", "DIGEST-VALUE", "k", "copy") as Reply[];
  expect(one).toBe(other);
});

test("a rule leaves out the samples before it, until a late one changes their bucket", () => {
  const client = new RedisNode().connect();
  ask(
    client,
    "TS.ADD k 1 1; TS.ADD k 11 2; TS.CREATE sums; TS.CREATERULE k sums AGGREGATION sum 10; TS.ADD k 12 4; TS.ADD k 20 8",
  );
  expect(ask(client, "TS.RANGE sums - +; TS.MADD k 10 16 k 2 32; TS.RANGE sums - +")).toEqual([
    [[10, "4"]],
    [10, 2],
    [
      [0, "33"],
      [10, "22"],
    ],
  ]);
});

describe.each([
  ["one node", () => new RedisNode().connect()],
  ["shards with one leader", () => newGatheredCluster().connect(2)],
  ["shards with several leaders", () => newShardedCluster().connect(1)],
])("on %s", (_, connect) => {
  const RULE =
    "TS.CREATE a LABELS kind raw; TS.CREATE b LABELS kind sums; TS.CREATERULE a b AGGREGATION sum 10; TS.ADD a 1 5";

  test("a rule follows RENAME of either series, also within MULTI and scripts", () => {
    const client = connect() as CommandClient;
    ask(client, `${RULE}; RENAME a c; MULTI; RENAME b d; TS.ADD c 10 1; EXEC`);
    client.call("EVAL", "return redis.call('TS.ADD', KEYS[1], 20, 2)", 1, "c");
    expect(client.call("TS.RANGE", "d", "-", "+")).toEqual([
      [0, "5"],
      [10, "1"],
    ]);
    expect([factOf(client, "c", "rules"), factOf(client, "d", "sourceKey")]).toEqual([
      [["d", 10, "SUM", 0]],
      "c",
    ]);
    expect(ask(client, "TS.MGET LATEST FILTER kind=sums")).toEqual([[["d", [], [20, "2"]]]]);
  });

  test.each(["DEL b", "SET b text; DEL b", "TS.DELETERULE a b; DEL b"])(
    "%s ends a rule, and a copy has none",
    (lines) => {
      const client = connect() as CommandClient;
      ask(client, `${RULE}; COPY a copy; TS.ADD copy 50 1`);
      expect([client.call("TS.GET", "b"), factOf(client, "copy", "rules")]).toEqual([[], []]);
      ask(client, `${lines}; TS.CREATE b; TS.ADD a 10 1`);
      expect([client.call("TS.GET", "b"), factOf(client, "a", "rules")]).toEqual([[], []]);
    },
  );

  test("rules form no chains", () => {
    const client = connect() as CommandClient;
    ask(client, `${RULE}; TS.CREATE c`);
    const replies = ask(
      client,
      ["b c", "c a", "c b", "a b", "a c"].map((keys) => `TS.CREATERULE ${keys} AGGREGATION max 5`).join("; "),
    );
    expect(replies).toEqual([
      error(/source key already/),
      error(/dst rule/),
      error(/src rule/),
      error(/src rule/),
      "OK",
    ]);
  });
});

test("an unordered pipeline over several leaders follows rules", () => {
  const cluster = newShardedCluster({ settings: { ordersPipelines: false } });
  const client = cluster.connect(1);
  const keys = ["a", "b", "c", "d", "e", "f"];
  for (const key of keys)
    ask(client, `TS.CREATE ${key}; TS.CREATE ${key}:max; TS.CREATERULE ${key} ${key}:max AGGREGATION max 10`);
  client.sendAll(...[1, 11].flatMap((time) => keys.map((key) => ["TS.ADD", key, time, time])));
  client.sendAll(...keys.map((key) => ["TS.RANGE", `${key}:max`, "-", "+", "LATEST"]));
  cluster.pass(3000);
  expect(client.taken().slice(12)).toEqual(
    keys.map(() => [
      [0, "1"],
      [10, "11"],
    ]),
  );
});

interface Vector {
  readonly commands: readonly string[];
  readonly length: number;
  readonly rest: string;
  readonly rows: Readonly<Record<string, string>>;
  readonly index: readonly string[];
  readonly serialized: string;
}

test.each(JSON.parse(readFileSync(join(vectorsFolder(), "time-series.json"), "utf8")) as Vector[])(
  "$commands writes the rows of the vectors",
  ({ commands, index, length, rest, rows, serialized }) => {
    const node = new RedisNode();
    const client = node.connect();
    ask(client, commands.join("; "));
    expect(storedRows(node, "k")).toEqual({
      header: expect.objectContaining({ type: 13, encoding: 2, length, rest: textOf(rest) }) as object,
      rows: new Map(Object.entries(rows).map(([key, row]) => [textOf(key), textOf(row)])),
    });
    const withoutVersion = (key: string): string => key.slice(0, -10) + key.slice(-2);
    expect(node.page(String.fromCharCode(Space.label)).keys.map(withoutVersion)).toEqual(index.map(textOf));
    expect((client.call("DUMP", "k") as string).slice(0, -PAYLOAD_END_BYTES)).toBe(textOf(serialized));
  },
);

test.each([
  ["closes a bucket", "TS.CREATERULE k d AGGREGATION sum 10; TS.ADD k 5 1; TS.ADD k 15 1", 1],
  [
    "closes a bucket from before the rule",
    "TS.ADD k 5 1; TS.CREATERULE k d AGGREGATION sum 10; TS.ADD k 15 1",
    0,
  ],
  ["adds to the open bucket", "TS.CREATERULE k d AGGREGATION twa 10; TS.ADD k 5 1; TS.ADD k 3 1", 0],
  [
    "deletes from the open bucket",
    "TS.CREATERULE k d AGGREGATION sum 10; TS.MADD k 3 1 k 5 1; TS.DEL k 3 3",
    0,
  ],
])("a destination has an event only with a sample, if a write %s", (_, commands, count) => {
  const node = new RedisNode();
  const [client, listener] = [node.connect(), node.connect()];
  listener.call("SUBSCRIBE", "__keyevent@0__:ts.add:dest");
  ask(client, `CONFIG SET notify-keyspace-events Ed; TS.CREATE k; TS.CREATE d; ${commands}`);
  expect(factOf(client, "d", "totalSamples")).toBe(count);
  expect(listener.taken()).toHaveLength(count);
});

// Late samples and wide queries: their results, and the work and memory that they take.
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import { Bucket } from "../../../../../../src/protocols/redis/commands/time-series/buckets";
import { ChunkCache } from "../../../../../../src/protocols/redis/commands/time-series/chunk-cache";
import { ROWS_A_SERIES } from "../../../../../../src/protocols/redis/commands/time-series/reduced-rows";
import { PinnedReader } from "../../../../../../src/database/kv/long/pinned-reader";
import { ReplyError } from "../../../../../../src/formats/resp/index";
import type { Reply } from "../../../../../../src/formats/resp/index";
import { newShardedCluster } from "../../redis-cluster";
import { RedisNode } from "../../redis-node";
import type { CommandClient } from "../../redis-node";
import { ask } from "../documents/stored-rows";

afterEach(() => jest.restoreAllMocks());

describe.each(["twa", "std.s", "avg"])("late samples in a closed bucket of %s", (aggregator) => {
  const SAMPLES = 4000;
  const late = Array.from({ length: 20 }, (_, at) => ["k", 1001 + 2 * at, at]);

  function filled(): CommandClient {
    const client = new RedisNode().connect();
    ask(
      client,
      `TS.CREATE k CHUNK_SIZE 280; TS.CREATE d; TS.CREATERULE k d AGGREGATION ${aggregator} ${2 * SAMPLES}`,
    );
    // The summary of a chunk with NaN is of no use.
    const samples = Array.from({ length: SAMPLES + 1 }, (_, at) => [
      "k",
      2 * at,
      at % 50 === 7 ? "nan" : at % 9,
    ]);
    client.pipeline(["TS.MADD", ...samples.flat()]);
    return client;
  }

  test.each([
    ["TS.ADD", late.map((sample) => ["TS.ADD", ...sample])],
    ["TS.DEL", late.map((_, at) => ["TS.DEL", "k", 1000 + 2 * at, 1000 + 2 * at])],
  ])("%s adds up only the chunks that it changes", (_, commands) => {
    const client = filled();
    const added = jest.spyOn(Bucket.prototype, "add");
    for (const words of commands) client.call(...words);
    expect(added.mock.calls.length).toBeLessThan((commands.length * SAMPLES) / 10);
    const [stored, computed] = ask(
      client,
      `TS.RANGE d - +; TS.RANGE k - + AGGREGATION ${aggregator} ${2 * SAMPLES} COUNT 1`,
    );
    expect(stored).toEqual(computed);
  });

  test.each([
    ["TS.MADD", [["TS.MADD", ...late.flat()]]],
    [
      "a script that fails at its end",
      [["EVAL", "for i = 1, 20 do redis.call('TS.ADD', 'k', 1001 + 2 * i, i) end error('late')", 0]],
    ],
    [
      "EXEC",
      [
        ["MULTI"],
        ...late.flatMap((sample) => [
          ["TS.ADD", ...sample],
          ["TS.DEL", "k", 0, sample[2]!],
        ]),
        ["EXEC"],
      ],
    ],
  ])("%s computes the bucket once", (_, commands) => {
    const client = filled();
    const visited = jest.spyOn(ChunkCache.prototype, "keep");
    client.call("TS.ADD", "k", 5001, 1);
    const one = visited.mock.calls.length;
    for (const words of commands) client.call(...words);
    expect(one).toBeGreaterThan(0);
    expect(visited.mock.calls.length).toBeLessThan(5 * one);
    const [stored, computed] = ask(
      client,
      `TS.RANGE d - +; TS.RANGE k - + AGGREGATION ${aggregator} ${2 * SAMPLES} COUNT 1`,
    );
    expect(stored).toEqual(computed);
  });
});

test("TS.MADD writes to a destination after the results of its earlier samples", () => {
  const client = new RedisNode().connect();
  ask(client, "TS.CREATE k; TS.CREATE d DUPLICATE_POLICY SUM; TS.CREATERULE k d AGGREGATION sum 10");
  ask(client, "TS.MADD k 1 1 k 11 2 d 0 100 k 21 4 k 12 8");
  expect(client.call("TS.RANGE", "d", "-", "+")).toEqual([
    [0, "101"],
    [10, "10"],
  ]);
});

test.each([1, 2, 3, 4])("commands in EXEC give what they give one by one (seed %i)", (seed) => {
  const random = new SeededRandom(seed);
  const [alone, together] = [new RedisNode().connect(), newShardedCluster().connect(1)];
  const setup =
    `TS.CREATE k RETENTION ${seed % 2 ? 0 : 90} CHUNK_SIZE 48 DUPLICATE_POLICY LAST; TS.CREATE d DUPLICATE_POLICY SUM; ` +
    "TS.CREATE e; TS.CREATERULE k d AGGREGATION sum 20; TS.CREATERULE k e AGGREGATION twa 30";
  for (const client of [alone, together]) ask(client, setup);
  const textsOf = (replies: Reply[]): Reply[] =>
    replies.map((each) => (each instanceof ReplyError ? each.message : each));
  for (let now = 100; now < 900; now += 20) {
    const time = (): number => now - random.below(80);
    const lines = Array.from({ length: 12 }, () => {
      const [from, add] = [time(), `TS.ADD k ${time()} ${random.below(9)}`];
      const rare = [
        `TS.DEL k ${from} +`,
        `TS.ADD d ${from - (from % 20)} 1`,
        "TS.RANGE e - +",
        "TS.INCRBY d 1 TIMESTAMP " + from,
      ];
      return random.chance(0.2)
        ? random.pick(rare)
        : random.pick([add, add, add, `TS.DEL k ${from} ${from + 9}`]);
    }).join("; ");
    expect(textsOf(ask(together, `MULTI; ${lines}; EXEC`).at(-1) as Reply[])).toEqual(
      textsOf(ask(alone, lines)),
    );
    const state = "TS.RANGE d - +; TS.RANGE e - +";
    expect([lines, ask(together, state)]).toEqual([lines, ask(alone, state)]);
  }
});

test("GROUPBY reduces more rows than fit into memory at once", () => {
  const node = new RedisNode();
  const client = node.connect();
  const random = new SeededRandom(1);
  const END = 20_000;
  // Series c has only NaN at first.
  for (const [key, stepMs] of Object.entries({ a: 3, b: 4, c: 2500 })) {
    client.call("TS.CREATE", key, "LABELS", "all", "yes");
    const valueAt = (at: number): string | number => (key === "c" && at !== 7 ? "nan" : random.below(50));
    const samples = Array.from({ length: END / stepMs }, (_, at) => [key, at * stepMs, valueAt(at)]);
    client.pipeline(["TS.MADD", ...samples.flat()]);
  }
  node.limits.maxResultBytes = 10_000;
  for (const [query, reducer] of [
    ["TS.MRANGE - +", "count"],
    [`TS.MREVRANGE 7 + COUNT ${ROWS_A_SERIES.most + 5}`, "count"],
    ["TS.MREVRANGE - + ALIGN 1 AGGREGATION twa 4 BUCKETTIMESTAMP ~", "max"],
    ["TS.MRANGE - + AGGREGATION countall 4 EMPTY", "count"],
    ["TS.MREVRANGE - + AGGREGATION countall 4 EMPTY", "count"],
  ] as const) {
    const [plain, grouped] = ask(
      client,
      `${query} FILTER all=yes; ${query} FILTER all=yes GROUPBY all REDUCE ${reducer}`,
    ) as [string, Reply, [number, string][]][][];
    const byTime = new Map<number, number>();
    for (const [time, text] of plain!.flatMap(([, , rows]) => rows)) {
      const [before, value] = [byTime.get(time) ?? 0, Number(text)];
      byTime.set(
        time,
        Number.isNaN(value) ? before : reducer === "max" ? Math.max(before, value) : before + 1,
      );
    }
    const rows = [...byTime].sort(([one], [other]) => (query.includes("REV") ? other - one : one - other));
    const expected = rows.slice(0, query.includes("COUNT") ? ROWS_A_SERIES.most + 5 : undefined);
    expect(expected.length).toBeGreaterThan(ROWS_A_SERIES.most);
    const actual = grouped![0]![2].map(([time, text]) => [time, Number(text)]);
    expect([query, actual.length, actual.find((row, at) => row.join() !== expected[at]?.join())]).toEqual([
      query,
      expected.length,
      undefined,
    ]);
  }
});

test("wide filters are decided by scans, which leave out series that are gone", () => {
  const client = new RedisNode().connect();
  const ids = Array.from({ length: 2400 }, (_, id) => id);
  const labelsOf = (id: number): (string | number)[] => [
    "all",
    "yes",
    "half",
    id % 2,
    ...(id % 3 ? ["some", id % 3] : []),
  ];
  client.pipeline(...ids.map((id) => ["TS.CREATE", `k${id}`, "LABELS", ...labelsOf(id)]));
  ask(
    client,
    "DEL k0 k1; TS.CREATE k1 LABELS other yes; SET k2 text; PEXPIREAT k3 1; TS.ALTER k4 LABELS other yes",
  );
  const lookups = jest.spyOn(PinnedReader.prototype, "get");
  const check = (filters: string, matches: (id: number) => boolean): void => {
    const keys = ids.filter((id) => id > 4 && matches(id)).map((id) => `k${id}`);
    expect([filters, ask(client, `TS.QUERYINDEX ${filters}`)[0]]).toEqual([filters, keys.sort()]);
  };
  check("all=yes", () => true);
  check("all=yes half=1", (id) => id % 2 === 1);
  check("all=yes some!=1", (id) => id % 3 !== 1);
  check("all=yes some!=", (id) => id % 3 !== 0);
  expect(lookups).not.toHaveBeenCalled();
  check("half=(0,1) some=", (id) => id % 3 === 0);
  check("all=yes some=(,2)", (id) => id % 3 !== 1);
  client.call("MSET", ...Array.from({ length: 9000 }, (_, at) => [`text${at}`, 1]).flat());
  check("half=0", (id) => id % 2 === 0);
});

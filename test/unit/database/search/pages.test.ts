// Sorted pages, late pages and cursors on several shards, with more documents than a page or an answer holds.
import { SeededRandom } from "../../../../src/base/primitives/index";
import type { Reply } from "../../../../src/formats/resp/index";
import { PAGE } from "../../../../src/database/search/cluster/cluster-queries";
import { Aggregation, tooLarge } from "../../../../src/database/search/index";
import { newShardedCluster } from "../../protocols/redis/redis-cluster";

interface Item {
  readonly key: string;
  readonly n: number | undefined;
  readonly t: string;
  readonly extra: number;
}

const random = new SeededRandom(1);
const LONG = "x".repeat(150);
/** Many values are equal. Some keys and texts are longer than the part that the index sorts. */
const ITEMS = Array.from({ length: 600 }, (_, at): Item => {
  const n = random.chance(0.1) ? undefined : random.chance(0.5) ? 7 : random.between(-40, 40);
  return {
    key: `d:${at % 5 === 0 ? LONG : ""}${at}`,
    n,
    t: `${at % 3 === 0 ? LONG : ""}${random.below(30)}`,
    extra: random.below(50),
  };
}).sort((one, other) => (one.key < other.key ? -1 : 1));

function newCluster(): {
  call: (line: string, node?: number) => Reply[];
  cluster: ReturnType<typeof newShardedCluster>;
} {
  const cluster = newShardedCluster();
  const clients = [1, 2, 3].map((id) => cluster.connect(id));
  const call = (line: string, node = 1): Reply[] => clients[node - 1]!.call(...line.split(" ")) as Reply[];
  call("FT.CREATE i PREFIX 1 d: SCHEMA n NUMERIC t TAG parity TAG");
  for (const { key, n, t, extra } of ITEMS)
    call(`HSET ${key} t ${t} extra ${extra} parity ${extra % 2}${n === undefined ? "" : ` n ${n}`}`);
  return { call, cluster };
}

/** Missing values come last. */
function sorted(
  items: readonly Item[],
  by: (item: Item) => number | string | undefined,
  direction = 1,
): readonly Item[] {
  return items.toSorted((one, other) => {
    const [a, b] = [by(one), by(other)];
    return a === b ? 0 : a === undefined ? 1 : b === undefined ? -1 : a < b ? -direction : direction;
  });
}

const keysOf = (items: readonly Item[]): string[] => items.map(({ key }) => key);
const { call } = newCluster();
const USUAL_PAGE = { ...PAGE };

afterEach(() => Object.assign(PAGE, USUAL_PAGE));

test.each(["n ASC", "n DESC", "t ASC", "t DESC"])("the pages of SORTBY %s", (order) => {
  const all = sorted(
    ITEMS,
    order.startsWith("n") ? ({ n }) => n : ({ t }) => t,
    order.endsWith("ASC") ? 1 : -1,
  );
  for (const [query, items] of [
    ["*", all],
    ["@parity:{1}", all.filter(({ extra }) => extra % 2 === 1)],
  ] as const)
    for (const offset of [0, 30, 200, 530]) {
      const page = items
        .slice(offset, offset + 10)
        .flatMap(({ key, extra }) => [key, ["extra", String(extra)]]);
      const line = `FT.SEARCH i ${query} SORTBY ${order} RETURN 1 extra LIMIT ${offset} 10`;
      expect(call(line)).toEqual([items.length, ...page]);
      expect(call(`${line} WITHOUTCOUNT`).slice(1)).toEqual(page);
    }
});

describe.each([
  ["rows", { rows: 40 }],
  ["bytes", { bytes: 1, leastBytes: 3000 }],
])("a cursor whose pages end by their %s", (_, limits) => {
  const byNumber = sorted(ITEMS, ({ n }) => n);
  test.each([
    ["LOAD 1 @__key", ITEMS],
    ["LOAD 2 @__key @extra FILTER @extra<3", ITEMS.filter(({ extra }) => extra < 3)],
    ["LOAD 1 @__key LIMIT 100 300", ITEMS.slice(100, 400)],
    ["LOAD 1 @__key SORTBY 1 @n", byNumber],
    ["LOAD 1 @__key LOAD * SORTBY 2 @n DESC MAX 550", sorted(ITEMS, ({ n }) => n, -1).slice(0, 550)],
    [
      "LOAD 1 @__key SORTBY 2 @n @t",
      sorted(
        sorted(ITEMS, ({ t }) => t),
        ({ n }) => n,
      ),
    ],
    ["LOAD 2 @__key @extra APPLY -@extra AS e SORTBY 1 @e", sorted(ITEMS, ({ extra }) => -extra)],
    [
      "LOAD 2 @__key @extra SORTBY 1 @n LIMIT 5 200 FILTER @extra>9",
      byNumber.slice(5, 205).filter(({ extra }) => extra > 9),
    ],
    ["LOAD 1 @__key SORTBY 1 @n MAX 90 SORTBY 1 @__key", ITEMS.filter((item) => byNumber.indexOf(item) < 90)],
  ])("reads %s through any node", (steps, items) => {
    Object.assign(PAGE, limits);
    const keys: Reply[] = [];
    for (
      let reply = call(`FT.AGGREGATE i * ${steps} WITHCURSOR COUNT 70`);
      ;
      reply = call(`FT.CURSOR READ i ${reply[1] as number}`, random.between(1, 3))
    ) {
      const rows = (reply[0] as Reply[][]).slice(1);
      keys.push(...rows.map((row) => row[row.indexOf("__key") + 1]!));
      if (reply[1] === 0) break;
    }
    expect(keys).toEqual(keysOf(items));
  });
});

test("a cursor keeps a position, so it sees later changes and repeats no key", () => {
  const own = newCluster();
  Object.assign(PAGE, { rows: 30 });
  const [first, cursor] = own.call("FT.AGGREGATE i * LOAD 1 @__key WITHCURSOR COUNT 5") as [
    Reply[][],
    number,
  ];
  own.call(`DEL ${keysOf(ITEMS.slice(0, 3)).join(" ")} ${ITEMS.at(-1)!.key}`);
  own.call("HSET d:z t new");
  const [rest] = own.call(`FT.CURSOR READ i ${cursor} COUNT 9999`) as [Reply[][]];
  expect([...first.slice(1), ...rest.slice(1)].map((row) => row[1])).toEqual([
    ...keysOf(ITEMS.slice(0, -1)),
    "d:z",
  ]);
});

test.each([
  ["SORTBY 1 @n", 10],
  ["SORTBY 1 @n MAX 12", 12],
  ["SORTBY 1 @n APPLY @n AS m LIMIT 0 14", 14],
  ["GROUPBY 1 @t SORTBY 1 @t", 10],
  ["SORTBY 1 @n GROUPBY 1 @t", 60],
])("%s returns %d rows", (steps, count) => expect(call(`FT.AGGREGATE i * ${steps}`)).toHaveLength(count + 1));

test("DD deletes on each shard only what the index has", () => {
  const own = newCluster();
  own.call("FT.CREATE later PREFIX 1 d: SKIPINITIALSCAN SCHEMA n NUMERIC");
  for (let at = 0; at < 320; at++) own.call(`HSET d:new${at} n ${at < 20 ? "x" : at}`);
  expect([own.call("FT.DROPINDEX later DD", 2), own.call("DBSIZE")]).toEqual(["OK", ITEMS.length + 20]);
  expect([own.call("FT.DROPINDEX i DD", 3), own.call("DBSIZE")]).toEqual(["OK", 20]);
});

test.each(["FT.DROPINDEX i DD", "FT.DROP i"])(
  "%s deletes the documents of all shards, for a user with only that command",
  (line) => {
    const own = newCluster();
    own.call("SET d:text stays");
    own.call(`ACL SETUSER dropper on nopass ~d:* +${line.split(" ")[0]!}`);
    expect([own.call("AUTH dropper any", 2), own.call(line, 2)]).toEqual(["OK", "OK"]);
    expect([own.call("KEYS *"), own.call("FT._LIST")]).toEqual([["d:text"], []]);
  },
);

test("a late window whose earlier rows are too large for one answer is reached page by page", () => {
  const line = "FT.AGGREGATE i * LOAD 1 @__key SORTBY 2 @__key ASC LIMIT 500 20";
  Object.assign(PAGE, { rows: 90 });
  const askShards = jest.spyOn(Aggregation.prototype, "askShards" as never).mockImplementationOnce(() => {
    throw tooLarge();
  });
  expect(call(line).slice(1)).toEqual(ITEMS.slice(500, 520).map(({ key }) => ["__key", key]));
  expect(askShards.mock.calls.length).toBeGreaterThan(5);
});

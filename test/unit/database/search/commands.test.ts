// The search commands on one node.
import type { Reply } from "../../../../src/formats/resp/index";
import { FixedPacer } from "../../../support/fixed-pacer";
import { RedisNode } from "../../protocols/redis/redis-node";
import type { CommandClient } from "../../protocols/redis/redis-node";
import { blobOf } from "./plain-model";

/** Single quotes keep words together. */
function wordsOf(line: string): string[] {
  return line.match(/'[^']*'|\S+/g)!.map((word) => word.replace(/^'(.*)'$/, "$1"));
}

function newShop(): { node: RedisNode; client: CommandClient; run: (line: string) => Reply } {
  const node = new RedisNode();
  const client = node.connect();
  const run = (line: string): Reply => client.call(...wordsOf(line));
  run("HSET b:1 title 'The kings of the north' body 'a long winter' kind novel,saga price 12 year 1990");
  run("HSET b:2 title 'North and south' body 'the king of cotton' kind Novel price 8 year 1854");
  expect(
    run("FT.CREATE books PREFIX 1 b: SCHEMA title TEXT WEIGHT 5 body TEXT kind TAG price NUMERIC SORTABLE"),
  ).toBe("OK");
  run("HSET b:3 title 'Winter recipes' kind cooking price 20 year 2001");
  return { node, client, run };
}

function infoOf(reply: Reply): Record<string, Reply> {
  const list = reply as Reply[];
  return Object.fromEntries(
    list.flatMap((name, at) => (at % 2 === 0 ? [[name as string, list[at + 1]!]] : [])),
  );
}

describe("queries", () => {
  const { run } = newShop();

  test.each([
    ["king", "2 1"],
    ["king VERBATIM", "2"],
    ["winter", "3 1"],
    ["winter INFIELDS 1 body", "1"],
    ["* INKEYS 2 b:3 b:9", "3"],
    ["* FILTER price (8 12", "1"],
    ["'@title|body:(north cotton)'", "2"],
    ["'kings north' SLOP 0 INORDER", "1"],
    ["'north kings' SLOP 0 INORDER", ""],
    ["'-north winter'", "2 3"],
    ["'-north winter' DIALECT 2", "3"],
    ["'\"south north\"=>{$inorder:false}' DIALECT 2", "2"],
    ["'(cotton north | x y)=>{$inorder:true}' DIALECT 2", ""],
    ["'@kind:{cook*|saga}'", "1 3"],
    ["'@price:[$low +inf]' PARAMS 2 low 12 DIALECT 2", "1 3"],
    ["'(@title:winter)=>{$weight:0.01} | @body:winter' DIALECT 2", "1 3"],
    ["* SORTBY title", "2 1 3"],
    ["the", ""],
  ])("FT.SEARCH %s", (words, found) => {
    const keys = found.match(/\d/g)?.map((number) => `b:${number}`) ?? [];
    expect(run(`FT.SEARCH books ${words} NOCONTENT`)).toEqual([keys.length, ...keys]);
  });

  test.each([
    ["GROUPBY 0 REDUCE AVG 1 @price AS a REDUCE MAX 1 @price AS m", "a 13.3333333333 m 20"],
    ["GROUPBY 0 REDUCE QUANTILE 2 @price 0.5 AS q REDUCE STDDEV 1 @price AS s", "q 12 s 6.11010092661"],
    ["GROUPBY 0 REDUCE FIRST_VALUE 4 @kind BY @price DESC AS k", "k cooking"],
    ["APPLY split(lower(@kind)) AS k GROUPBY 1 @k REDUCE COUNT 0 AS n SORTBY 2 @n DESC MAX 1", "k novel n 2"],
    ["LOAD 2 @__key @year FILTER '@year < 1900'", "__key b:2 year 1854"],
    ["SORTBY 1 @price LIMIT 2 1 APPLY 'format(\"%s!\", @price ^ 2)' AS f", "price 20 f 400!"],
    ["LIMIT 0 1 APPLY timefmt(day(90000)) AS t", "t 1970-01-02T00:00:00Z"],
  ])("FT.AGGREGATE %s", (steps, row) => {
    expect(run(`FT.AGGREGATE books * ${steps}`)).toEqual([1, row.split(" ")]);
  });

  test.each([
    ["FT.SEARCH none *", "Unknown index name"],
    ["FT.CREATE books SCHEMA a TEXT", "Index already exists"],
    ["FT.CREATE i TEMPORARY 5 SCHEMA a TEXT", "`TEMPORARY`"],
    ["FT.CREATE i SCHEMA a TEXT PHONETIC dm:de", "`dm:de`"],
    ["FT.SEARCH books king=>{$phonetic:true}", "`PHONETIC`"],
    ["FT.SEARCH books @kind:(king)", "`kind` is no TEXT field"],
    ["FT.PROFILE books AGGREGATE QUERY * WITHCURSOR", "`WITHCURSOR`"],
    ["FT.CONFIG SET MINPREFIX 1", "search-minprefix"],
    ["FT.CONFIG SET DEFAULT_DIALECT 5", "between 1 and 4"],
    ["FT.CREATE i SCHEMA a TEXT a TAG", "Duplicate field"],
    ["FT.CREATE i SCHEMA v VECTOR HNSW 2 DIM 4", "needs TYPE"],
    ["FT.CREATE i ON JSON SCHEMA $.a[ TEXT", "`$.a[`"],
    ["FT.SEARCH books * EXPANDER x", "`EXPANDER`"],
    ["FT.SEARCH books king HIGHLIGHT FIELDS 1 kind", "`kind` is no TEXT field"],
    ["FT.SEARCH books king SUMMARIZE FIELDS 1 text", "Unknown field `text`"],
    ["FT.SEARCH books (king", "Syntax error at offset 5"],
    ["FT.SEARCH books @year:1", "Unknown field `year`"],
    ["FT.SEARCH books $word", "No such parameter"],
    [`FT.SEARCH books ${"(".repeat(5000)}`, "nested too deeply"],
    ["FT.AGGREGATE books * APPLY 1+ AS a", "Syntax error"],
    ["FT.AGGREGATE books * SORTBY 1 @year", "`year` not loaded"],
    ["FT.CURSOR READ books 7", "Cursor not found"],
    ['EVAL \'return redis.call("FT.SEARCH", "books", "*")\' 0', "not allowed from script"],
  ])("refusal %#", (line, error) => {
    expect(run(line)).toContain(error);
    expect(run("FT._LIST")).toEqual(["books"]);
  });
});

test("a command with too many arguments is refused", () => {
  const words = ["FT.SEARCH", "books", "*", ...Array<string>(100_000).fill("VERBATIM")];
  expect(newShop().client.pipeline(words)).toEqual(["ERR A search command has at most 100000 arguments"]);
});

test("a query sees the writes before it in its pipeline", () => {
  const { client } = newShop();
  const count = ["FT.SEARCH", "books", "*", "LIMIT", 0, 0];
  expect(client.pipeline(["HSET", "b:4", "price", 1], count, ["DEL", "b:1", "b:2"], count)).toEqual([
    1,
    [4],
    2,
    [2],
  ]);
});

test("ranks and counts stay right while many documents come, change and go", () => {
  const { run } = newShop();
  const lengths = new Map<string, number>();
  for (let step = 0; step < 1500; step++) {
    const [key, length] = [`m:${String((step * 37) % 600).padStart(3, "0")}`, 1 + ((step * 11) % 7)];
    if (step === 0) run("FT.CREATE many PREFIX 1 m: SCHEMA t TEXT n NUMERIC");
    if (step % 11 === 4) lengths.delete(key);
    else lengths.set(key, length);
    run(
      step % 11 === 4
        ? `DEL ${key}`
        : `HSET ${key} t 'word${" more".repeat(length - 1)} ${key.slice(2)}' n ${length}`,
    );
    if (step % 100 !== 99) continue;
    const shortest = [...lengths]
      .sort(([a, one], [b, other]) => one - other || (a < b ? -1 : 1))
      .map(([each]) => each);
    expect(run("FT.SEARCH many word NOCONTENT")).toEqual([lengths.size, ...shortest.slice(0, 10)]);
    expect(run("FT.SEARCH many * NOCONTENT")).toEqual([
      lengths.size,
      ...[...lengths.keys()].sort().slice(0, 10),
    ]);
    const [first] = shortest;
    expect(
      ["[1 9]", "[(1 9]"].map((range) => run(`FT.SEARCH many '${first!.slice(2)} @n:${range}' NOCONTENT`)),
    ).toEqual([[1, first], [0]]);
  }
});

test("FT.CONFIG sets the dialect of queries that name none", () => {
  const { run } = newShop();
  expect(run("FT.CONFIG SET default_dialect 2")).toBe("OK");
  expect(run("FT.CONFIG GET *")).toEqual([
    ["DEFAULT_DIALECT", "2"],
    ["TIMEOUT", "10000"],
  ]);
  expect(run("CONFIG GET search-default-dialect")).toEqual(["search-default-dialect", "2"]);
  expect(run("FT.SEARCH books '-north winter' NOCONTENT")).toEqual([1, "b:3"]);
  expect(run("FT.SEARCH books '-north winter' NOCONTENT DIALECT 1")).toEqual([2, "b:2", "b:3"]);
});

test("FT.EXPLAINCLI shows the tree of a query", () => {
  expect(newShop().run("FT.EXPLAINCLI books 'kings @title:no* @price:[(1 inf]' DIALECT 2")).toEqual([
    "INTERSECT {",
    "  UNION {",
    "    kings",
    "    +king(expanded)",
    "  }",
    "  @title:PREFIX{no}",
    "  NUMERIC {1.000000 < @price <= inf}",
    "}",
    "",
  ]);
});

test("FT.PROFILE counts the matches of each condition", () => {
  const [found, profile] = newShop().run(
    "FT.PROFILE books SEARCH QUERY 'win* -@price:[20 20]' NOCONTENT DIALECT 2",
  ) as Reply[][];
  const node = (head: Reply[], count: number, ...children: Reply[]): unknown[] => [
    "Type",
    ...head,
    "Time",
    expect.any(String),
    "Counter",
    count,
    ...(children.length === 0 ? [] : ["Child iterators", ...children]),
  ];
  expect(found).toEqual([1, "b:1"]);
  expect(profile![4]).toEqual([
    "Iterators profile",
    node(
      ["INTERSECT"],
      1,
      node(["UNION", "Query type", "PREFIX - win"], 2, [
        "Type",
        "TEXT",
        "Term",
        "winter",
        "Counter",
        2,
      ]) as Reply,
      node(["NOT"], 1, node(["NUMERIC", "Term", "price"], 1) as Reply) as Reply,
    ),
  ]);
});

test("FIRST_VALUE takes the oldest key, or the first row after SORTBY", () => {
  const { run } = newShop();
  const first = (steps: string): Reply =>
    run(`FT.AGGREGATE books * ${steps} GROUPBY 0 REDUCE FIRST_VALUE 1 @price AS p`);
  expect([first(""), first("SORTBY 2 @price DESC")]).toEqual([
    [1, ["p", "12"]],
    [1, ["p", "20"]],
  ]);
  run("RENAME b:1 gone");
  run("HSET b:1 price 5");
  expect(first("")).toEqual([1, ["p", "8"]]);
});

describe("shapes on the sphere", () => {
  const { run } = newShop();
  run("FT.CREATE map PREFIX 1 m: SCHEMA g GEOSHAPE");
  run("HSET m:fiji g 'POLYGON ((177 -19, -178 -19, -178 -16, 177 -16, 177 -19))'");
  run("HSET m:north g 'POINT (0 62)'");
  run("HSET m:ring g 'POLYGON ((10 0, 20 0, 20 10, 10 10, 10 0), (14 4, 16 4, 16 6, 14 6, 14 4))'");
  const find = (relation: string, shape: string): Reply =>
    run(`FT.SEARCH map '@g:[${relation} $s]' NOCONTENT PARAMS 2 s '${shape}'`);

  test.each([
    ["across the date line", "CONTAINS", "POINT (180 -17)", ["m:fiji"]],
    ["and not around the earth", "CONTAINS", "POINT (0 -17)", []],
    [
      "an edge bends towards the pole",
      "WITHIN",
      "POLYGON ((-30 50, 30 50, 30 60, -30 60, -30 50))",
      ["m:north"],
    ],
    ["a hole", "INTERSECTS", "POINT (15 5)", []],
    ["far shapes", "DISJOINT", "POINT (11 5)", ["m:fiji", "m:north"]],
  ])("%s", (_, relation, shape, keys) => expect(find(relation, shape)).toEqual([keys.length, ...keys]));

  test.each([
    ["LINESTRING (0 0, 1 1)", "a POINT or a POLYGON"],
    ["POINT (0 91)", "up to 180 and 90"],
    ["POINT (1)", "two numbers"],
    ["POLYGON ((0 0, 1 0, 1 1, 0 1))", "ends with its first"],
    ["POLYGON ((0 0, 1 1, 1 0, 0 1, 0 0))", "crosses itself"],
    ["POLYGON ((0 0, 90 0, 0 80, 0 0))", "km wide"],
  ])("%s is refused", (shape, problem) => expect(find("WITHIN", shape)).toContain(problem));
});

test("a document with a bad value is left out and counted", () => {
  const { run } = newShop();
  run("HSET b:1 price much");
  expect(run("FT.SEARCH books north NOCONTENT")).toEqual([1, "b:2"]);
  expect(infoOf(run("FT.INFO books"))).toMatchObject({ num_docs: 2, hash_indexing_failures: 1, indexing: 0 });
});

test("a document for which FILTER fails is left out and counted", () => {
  const { run } = newShop();
  run("FT.CREATE f FILTER format(@kind) SCHEMA price NUMERIC");
  run("HSET b:2 kind 100%");
  expect(run("FT.SEARCH f * NOCONTENT")).toEqual([2, "b:1", "b:3"]);
  expect(infoOf(run("FT.INFO f"))["hash_indexing_failures"]).toBe(1);
  expect([run("FT.DROPINDEX f DD"), run("KEYS *")]).toEqual(["OK", ["b:2"]]);
});

// RedisVL compares its schema with that of FT.INFO whenever it opens a cache.
test("FT.INFO lists stop words only if the definition names them", () => {
  const { run } = newShop();
  run("FT.CREATE none STOPWORDS 0 SCHEMA a TEXT");
  expect(["books", "none"].map((name) => infoOf(run(`FT.INFO ${name}`))["stopwords_list"])).toEqual([
    undefined,
    [],
  ]);
});

test("FT.ALTER adds a field to old documents, and aliases and synonyms stay", () => {
  const { run } = newShop();
  for (const line of [
    "FT.ALIASADD shop books",
    "FT.SYNUPDATE shop g cotton wool",
    "FT.ALTER shop SCHEMA ADD year NUMERIC",
  ])
    expect(run(line)).toBe("OK");
  expect(run("FT.SEARCH shop 'wool @year:[0 1900]' NOCONTENT")).toEqual([1, "b:2"]);
  expect(run("FT.ALIASDEL shop")).toBe("OK");
  expect(run("FT.INFO shop")).toBe("Unknown index name");
});

test("DD deletes only the documents of the index", () => {
  const { run } = newShop();
  run("SET b:text a");
  run("FT.CREATE cheap PREFIX 1 b: FILTER @price<15 SCHEMA price NUMERIC");
  expect(run("FT.DROPINDEX cheap DD")).toBe("OK");
  expect((run("KEYS *") as string[]).sort()).toEqual(["b:3", "b:text"]);
  expect(run("FT.SEARCH books * NOCONTENT")).toEqual([1, "b:3"]);
});

test("an index follows SWAPDB, and ends with FLUSHDB of its database", () => {
  const { run } = newShop();
  for (const line of ["SELECT 1", "FLUSHDB", "HSET b:9 price 1", "SELECT 0"]) run(line);
  expect(run("FT.SEARCH books * NOCONTENT")).toEqual([3, "b:1", "b:2", "b:3"]);
  run("SWAPDB 0 1");
  expect(run("FT.SEARCH books * NOCONTENT")).toEqual([1, "b:9"]);
  run("FLUSHDB");
  expect(run("FT._LIST")).toEqual([]);
});

test("a user finds, counts and deletes no key that he may not", () => {
  const { run } = newShop();
  run("ACL SETUSER reader on nopass +@search %R~b:[23] '(+get ~*)'");
  const [, cursor] = run("FT.AGGREGATE books * LOAD * WITHCURSOR COUNT 1") as [Reply, number];
  expect(run("AUTH reader any")).toBe("OK");
  expect(run("FT.SEARCH books north NOCONTENT")).toEqual([1, "b:2"]);
  expect(run("FT.AGGREGATE books * GROUPBY 0 REDUCE SUM 1 @price AS s")).toEqual([1, ["s", "28"]]);
  expect(run("FT.TAGVALS books kind")).toEqual(["cooking", "novel"]);
  expect(run(`FT.CURSOR READ books ${cursor}`)).toContain("Cursor not found");
  expect(run("FT.DROPINDEX books DD")).toMatch(/^NOPERM/);
});

test("FT.PROFILE and FT.INFO show a user the same as if the forbidden keys did not exist", () => {
  const [whole, part] = [newShop(), newShop()];
  whole.run("ACL SETUSER reader on nopass +@search %R~b:[23]");
  whole.run("AUTH reader any");
  part.run("DEL b:1");
  for (const query of ["lo*", "%winter%", "long north", "-cotton", "@kind:{sa*}|@price:[0 99]"]) {
    const [seen, wanted] = [whole, part].map(({ run }) =>
      JSON.stringify(run(`FT.PROFILE books SEARCH QUERY '${query}' NOCONTENT DIALECT 2`)).replace(
        /(ime",)"[^"]*"/g,
        "$1",
      ),
    );
    expect(seen).toBe(wanted);
  }
  const { num_docs, num_records } = infoOf(part.run("FT.INFO books"));
  expect(infoOf(whole.run("FT.INFO books"))).toMatchObject({ num_docs, num_records });
});

test("the names of RETURN count for the size of an answer", () => {
  const name = "n".repeat(22 * 2 ** 20);
  const reply = newShop().client.pipeline(["FT.SEARCH", "books", "*", "RETURN", 3, "price", "AS", name])[0];
  expect(typeof reply === "string" && reply).toContain("The result exceeds");
});

test("SORTBY takes the first value of an array", () => {
  const { run } = newShop();
  run("FT.CREATE j ON JSON SCHEMA $.sizes AS size NUMERIC");
  for (const [key, sizes] of ["[10,1]", "[null,9]", "20", "[]"].entries())
    run(`JSON.SET ${key} $ {"sizes":${sizes}}`);
  expect(run("FT.SEARCH j * SORTBY size NOCONTENT")).toEqual([4, "1", "0", "2", "3"]);
});

test.each([
  ["*=>[KNN 1 @v $v EF_RUNTIME 5]", 1, "`EF_RUNTIME`"],
  ["*=>[KNN 1 @v $v HYBRID_POLICY BATCHES]", 1, "`BATCHES`"],
  ["*=>[KNN 1 @v $v]", 1e30, "too long"],
  ["*", 1, "`v` cannot be sorted"],
])("a FLAT field refuses %s with %d", (query, number, error) => {
  const { client, run } = newShop();
  run("FT.CREATE v SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC IP");
  expect(client.call("FT.SEARCH", "v", query, "SORTBY", "v", "PARAMS", 2, "v", blobOf([number]))).toContain(
    error,
  );
});

test("a null of JSON is not returned as the text null", () => {
  const { run } = newShop();
  run("FT.CREATE j ON JSON PAYLOAD_FIELD $.a SCHEMA $.a AS a TEXT $.n AS n NUMERIC");
  run('JSON.SET k $ {"a":null,"n":null,"other":null,"text":"null"}');
  expect(run("FT.SEARCH j * WITHPAYLOADS RETURN 4 a n $.other $.text")).toEqual([
    1,
    "k",
    null,
    ["$.text", "null"],
  ]);
  expect(run("FT.SEARCH j * RETURN 1 a DIALECT 3")).toEqual([1, "k", ["a", "[null]"]]);
});

test("FT.INFO has the type, the prefixes and the score at the positions where go-redis reads them", () => {
  const { run } = newShop();
  run("FT.CREATE i PREFIX 1 b: FILTER @price>1 LANGUAGE german SCORE 0.5 SCHEMA price NUMERIC");
  const definition = infoOf(run("FT.INFO i"))["index_definition"] as Reply[];
  expect(definition.slice(0, 6)).toEqual(["key_type", "HASH", "prefixes", ["b:"], "default_score", "0.5"]);
});

test.each(["SEARCH none *", "AGGREGATE none *", "EXPLAIN none *", "PROFILE none SEARCH QUERY *"])(
  "FT.%s fails with both phrases by which clients recognise a missing index",
  (line) => expect(newShop().run(`FT.${line}`)).toBe("Unknown index name: no such index"),
);

test("a cursor keeps the rows of its moment, until it is idle for too long", () => {
  const { node, run } = newShop();
  const [first, cursor] = run("FT.AGGREGATE books * SORTBY 1 @price WITHCURSOR COUNT 1 MAXIDLE 500") as [
    Reply,
    number,
  ];
  run("DEL b:1");
  expect([first, run(`FT.CURSOR READ books ${cursor}`)]).toEqual([
    [1, ["price", "8"]],
    [[1, ["price", "12"]], cursor],
  ]);
  node.kv.scheduler.pass(501);
  expect(run(`FT.CURSOR READ books ${cursor}`)).toContain("Cursor not found");
});

test.each([
  ["L2", "1", "5"],
  ["IP", "-1", "1"],
  ["COSINE", "0", "1"],
])("the distances of %s", (metric, near, far) => {
  const { client, run } = newShop();
  run(`FT.CREATE v PREFIX 1 v: SCHEMA v VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC ${metric}`);
  client.call("HSET", "v:1", "v", blobOf([0, 2]));
  client.call("HSET", "v:2", "v", blobOf([2, 0]));
  const ask = (query: string): Reply =>
    client.call("FT.SEARCH", "v", query, "RETURN", 1, "d", "PARAMS", 2, "v", blobOf([1, 0]), "DIALECT", 2);
  expect(ask("*=>[KNN 5 @v $v AS d]")).toEqual([2, "v:2", ["d", near], "v:1", ["d", far]]);
  expect(ask(`@v:[VECTOR_RANGE ${near} $v]=>{$yield_distance_as:d}`)).toEqual([1, "v:2", ["d", near]]);
});

describe("FT.HYBRID", () => {
  const { client, run } = newShop();
  run("FT.ALTER books SCHEMA ADD v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2");
  for (const [at, number] of [3, 0, 1].entries()) client.call("HSET", `b:${at + 1}`, "v", blobOf([number]));
  const ask = (line: string): Reply =>
    client.call("FT.HYBRID", "books", ...wordsOf(line), "PARAMS", 2, "v", blobOf([0]));

  // The text finds b:3 and then b:1. The distances are 0 for b:2, 1 for b:3, and 9 for b:1.
  test.each([
    [
      "KNN 2 K 2 COMBINE RRF 2 CONSTANT 0",
      "__key b:3 __score 1.5, __key b:2 __score 1, __key b:1 __score 0.5",
    ],
    ["COMBINE RRF 2 WINDOW 1 LOAD 3 @__key AS k", "k b:2, k b:3"],
    ["COMBINE LINEAR 6 ALPHA 0 BETA 2 YIELD_SCORE_AS s LIMIT 1 2", "__key b:3 s 1, __key b:1 s 0.2"],
    ["RANGE 2 RADIUS 1 FILTER '@price > 8' YIELD_SCORE_AS s LOAD 1 @year", "year 2001 s 0.5, year 1990"],
    ["LOAD 1 @price SORTBY 2 @price DESC", "price 20, price 12, price 8"],
    ["LOAD 1 @price GROUPBY 0 REDUCE SUM 1 @price AS s", "s 40"],
  ])("%s", (options, rows) => {
    expect(infoOf(ask(`SEARCH winter VSIM @v $v ${options}`))["results"]).toEqual(
      rows.split(", ").map((row) => row.split(" ")),
    );
  });

  test.each([
    ["LIMIT 0 1", 3],
    ["LOAD 1 @price APPLY @price>9 AS high GROUPBY 1 @high LIMIT 0 1", 2],
    ["LOAD 1 @price GROUPBY 1 @price GROUPBY 0 REDUCE COUNT 0", 1],
  ])("the total of %s counts the documents, or else the last groups", (steps, total) => {
    expect(infoOf(ask(`SEARCH winter VSIM @v $v ${steps}`))["total_results"]).toBe(total);
  });

  test.each([
    ["SEARCH winter VSIM @v $v WITHCURSOR", "`WITHCURSOR`"],
    ["SEARCH winter VSIM @v $v COMBINE RRF 2 ALPHA 1", "`ALPHA`"],
    ["SEARCH winter VSIM @v $v SORTBY 1 @price", "`price` is not loaded"],
    ["SEARCH winter VSIM @v $w", "must be a parameter"],
    ["SEARCH winter VSIM @price $v", "no VECTOR field"],
    ["SEARCH '*=>[KNN 1 @v $v]' VSIM @v $v", "belong to VSIM"],
  ])("refuses %s", (line, error) => expect(ask(line)).toContain(error));

  test("a user finds no key that he may not read", () => {
    run("ACL SETUSER reader on nopass +@search %R~b:1");
    run("AUTH reader any");
    expect(infoOf(ask("SEARCH winter VSIM @v $v LOAD 1 @__key"))["results"]).toEqual([["__key", "b:1"]]);
  });
});

test("arrays of JSON give several values, and paths can be returned", () => {
  const { run } = newShop();
  run(`JSON.SET j $ '{"tags":["a,b","c"],"sizes":[1,9],"inner":{"name":"Ann"}}'`);
  run("FT.CREATE j ON JSON SCHEMA $.tags[*] AS tag TAG $.sizes AS size NUMERIC");
  expect(run("FT.SEARCH j '@tag:{a\\,b} @size:[9 9]' RETURN 3 $..name AS name")).toEqual([
    1,
    "j",
    ["name", "Ann"],
  ]);
  expect(run("FT.SEARCH j @tag:{c} RETURN 1 tag DIALECT 3")).toEqual([1, "j", ["tag", '["a,b","c"]']]);
  expect(run("FT.SEARCH j *")).toEqual([1, "j", ["$", run("JSON.GET j")]]);
  expect(run("FT.SEARCH j * RETURN 1 $[")).toMatch(/^ERR .*`\$\[`/);
});

test.each([
  ["king HIGHLIGHT", "One <b>King</b>, two, three, four, five <b>kings</b>."],
  ["'tw* -six' DIALECT 2 HIGHLIGHT FIELDS 1 body TAGS [ ]", "One King, [two], three, four, five kings."],
  ["king HIGHLIGHT FIELDS 1 title", "One King, two, three, four, five kings."],
  ["king SUMMARIZE LEN 3 HIGHLIGHT", "One <b>King</b>, two... five <b>kings</b>... "],
  ["'one|four|five' SUMMARIZE FRAGS 1 LEN 2 SEPARATOR /", "four, five/"],
  ["* SUMMARIZE LEN 2", "One King... "],
])("FT.SEARCH %s", (words, shown) => {
  const { run } = newShop();
  run("HSET b:4 body 'One King, two, three, four, five kings.'");
  expect(run(`FT.SEARCH books ${words} INKEYS 1 b:4`)).toEqual([1, "b:4", ["body", shown]]);
});

test("FT.SPELLCHECK suggests words of visible documents, and of dictionaries", () => {
  const { run } = newShop();
  run("HSET b:4 title ring");
  expect(["FT.DICTADD d sing ping long", "FT.DICTDEL d ping x", "FT.DICTDUMP d"].map(run)).toEqual([
    3,
    1,
    ["long", "sing"],
  ]);
  expect(run("FT.SPELLCHECK books 'winter xing' TERMS INCLUDE d")).toEqual([
    [
      "TERM",
      "xing",
      [
        ["0.25", "king"],
        ["0.25", "ring"],
        ["0", "sing"],
      ],
    ],
  ]);
  expect(run("FT.SPELLCHECK books sing TERMS EXCLUDE d")).toEqual([]);
  expect(run("FT.SPELLCHECK books sing TERMS EXCLUDE none")).toContain("Dict does not exist");
  run("ACL SETUSER reader on nopass +@search ~b:4");
  run("AUTH reader any");
  expect(run("FT.SPELLCHECK books king")).toEqual([["TERM", "king", [["1", "ring"]]]]);
});

test("FT.GET and FT.DEL reach only the documents of the index", () => {
  const { run } = newShop();
  for (const key of ["b:4", "other"]) run(`HSET ${key} price 1`);
  expect(run("FT.MGET books other b:4 b:5")).toEqual([null, ["price", "1"], null]);
  expect(["FT.DEL books other", "FT.DEL books b:4", "FT.GET books b:4", "DBSIZE"].map(run)).toEqual([
    0,
    1,
    null,
    4,
  ]);
});

test.each([0, 2000])("suggestions among %d others", (others) => {
  const { node, client, run } = newShop();
  client.pipeline(...Array.from({ length: others }, (_, at) => ["FT.SUGADD", "s", `other${at}`, 1]), [
    "PING",
  ]);
  let reads = 0;
  node.isInMemory = () => ++reads % 3 !== 0;
  const added = ["Help 2 PAYLOAD p", "hello 1", "helicopter 1", "kelp 1", "Help 2 INCR"].map((words) =>
    run(`FT.SUGADD s ${words}`),
  );
  expect(added).toEqual([1, 2, 3, 4, 4].map((count) => others + count));
  expect(run("FT.SUGGET s HEL")).toEqual(["Help", "hello", "helicopter"]);
  expect(run("FT.SUGGET s help FUZZY MAX 2 WITHSCORES WITHPAYLOADS")).toEqual([
    "Help",
    "4",
    "p",
    "kelp",
    "0.5",
    null,
  ]);
  expect(["FT.SUGDEL s help", "FT.SUGDEL s Help", "FT.SUGLEN s", "FT.SUGGET none a"].map(run)).toEqual([
    0,
    1,
    others + 3,
    [],
  ]);
  expect(run("FT.SUGADD b:1 a 1")).toMatch(/^WRONGTYPE/);
});

test("FT.DROP keeps the documents only with KEEPDOCS, also in a transaction", () => {
  const { run } = newShop();
  for (const name of ["a", "b"]) run(`FT.CREATE ${name} SCHEMA price NUMERIC`);
  expect(["FT.DROP a KEEPDOCS", "DBSIZE", "MULTI", "FT.DROP b", "EXEC", "DBSIZE"].map(run)).toEqual([
    "OK",
    3,
    "OK",
    "QUEUED",
    ["OK"],
    0,
  ]);
  expect(["FT.DROP a", "FT.DROPINDEX a DD"].map(run)).toEqual(["Unknown index name", "Unknown index name"]);
});

test.each([
  ["alone", ["FT.DROPINDEX books DD"]],
  ["within MULTI", ["MULTI", "FT.DROP books", "EXEC"]],
  ["during a build", ["FT.ALTER books SCHEMA ADD year NUMERIC", "FT.DROPINDEX books DD"]],
])("DD %s keeps a document that the index has left out", (_, lines) => {
  const { node, run } = newShop();
  run("HSET b:1 price much");
  run("FT.SEARCH books *");
  const [thread] = node.server.search.loaded.indexes["threads"].all;
  const call = thread!.call.bind(thread);
  // No build finds room on the disk.
  thread!.call = (name, input, done) =>
    call(name, input, (outcome) => {
      if ("output" in outcome && ["open", "update", "chore"].includes(name))
        Object.assign(outcome.output as object, { isDiskShort: true });
      done(outcome);
    });
  lines.forEach(run);
  expect(["FT._LIST", "KEYS *"].map(run)).toEqual([[], ["b:1"]]);
});

test("with SKIPINITIALSCAN, DD keeps the older keys", () => {
  const { run } = newShop();
  run("FT.CREATE later SKIPINITIALSCAN SCHEMA price NUMERIC");
  run("HSET b:2 year 1855");
  run("HSET b:4 price 1");
  expect(JSON.stringify(["MULTI", "FT.DROP later", "EXEC"].map(run)[2])).toContain("within MULTI");
  expect(run("FT.DROPINDEX later DD")).toBe("OK");
  expect((run("KEYS *") as string[]).sort()).toEqual(["b:1", "b:3"]);
});

test("with SKIPINITIALSCAN, an index has the keys that are written after it", () => {
  const { run } = newShop();
  run("FT.CREATE later SKIPINITIALSCAN SCHEMA price NUMERIC");
  run("HSET b:2 year 1855");
  run("HSET b:4 price 1");
  expect(run("FT.SEARCH later * NOCONTENT")).toEqual([2, "b:2", "b:4"]);
  expect(run("FT.ALTER later SKIPINITIALSCAN SCHEMA ADD year NUMERIC")).toBe("OK");
  expect(run("FT.SEARCH later * LIMIT 0 0")).toEqual([4]);
});

test("the earlier definition answers until an altered index is built", () => {
  const { node, run } = newShop();
  run("FT.SEARCH books *");
  const { indexes } = node.server.search.loaded;
  const [thread] = indexes["threads"].all;
  const call = thread!.call.bind(thread);
  let isDiskShort = true;
  // The new definition finds no room on the disk.
  thread!.call = (name, input, done) =>
    call(name, input, (outcome) => {
      if ("output" in outcome && ["open", "update", "chore"].includes(name))
        Object.assign(outcome.output as object, { isDiskShort });
      done(outcome);
    });
  for (const line of [
    "FT.ALTER books SCHEMA ADD year NUMERIC",
    "FT.INFO books",
    "FT.ALTER books SCHEMA ADD x TAG",
    "HSET b:4 title north",
  ])
    run(line);
  expect(run("FT.SEARCH books @title:north LIMIT 0 0")).toEqual([3]);
  expect(run("FT.SEARCH books '@year:[0 1900]'")).toMatch(/^TRYAGAIN .* paused .* min-free-disk/);
  expect(infoOf(run("FT.INFO books"))).toMatchObject({ num_docs: 4, indexing: 1, indexing_paused: 1 });
  expect(indexes.figures.map(({ state }) => state)).toEqual(["replaced", "paused"]);
  isDiskShort = false;
  node.advance(5000);
  indexes.tick();
  node.kv.scheduler.pass(1);
  expect(run("FT.SEARCH books '@year:[0 1900]' NOCONTENT")).toEqual([1, "b:2"]);
  indexes.tick();
  expect(indexes.figures.map(({ state }) => state)).toEqual(["ready"]);
});

test("a build rests for clients between short pages, follows changes meanwhile, and hurries for a query", () => {
  const { node, client, run } = newShop();
  const { indexes } = node.server.search.loaded;
  const pacer = new FixedPacer(100_000);
  Object.assign(indexes["surroundings"], { pacer });
  client.pipeline(...Array.from({ length: 1100 }, (_, at) => ["HSET", `p:${at}`, "n", at]));
  run("FT.CREATE paced PREFIX 1 p: SCHEMA n NUMERIC");
  const documentsAfter = (ms: number): number => {
    node.kv.scheduler.pass(ms);
    for (let turn = 0; turn < 50; turn++) node.turn();
    return infoOf(run("FT.INFO paced"))["num_docs"] as number;
  };
  documentsAfter(0);
  const first = documentsAfter(0);
  expect(documentsAfter(0)).toBe(first);
  const second = documentsAfter(100_000);
  expect(second - first).toBeGreaterThan(20);
  expect(second - first).toBeLessThan(40);
  run("HSET p:new n 1");
  expect(documentsAfter(0)).toBe(second + 1);
  expect(run("FT.SEARCH paced * LIMIT 0 0")).toEqual([1101]);
  expect(pacer.rests).toBe(2);
});

test("while there are clients, the build of a large index rests before it starts a thread", () => {
  const { node, client, run } = newShop();
  const { indexes } = node.server.search.loaded;
  Object.assign(indexes["surroundings"], { pacer: new FixedPacer(100_000) });
  const thread = Object.assign(indexes.leastBusy("stores"), { isUnstarted: true });
  client.pipeline(...Array.from({ length: 1100 }, (_, at) => ["HSET", `p:${at}`, "n", at]));
  const call = jest.spyOn(thread, "call");
  const opensAfter = (ms: number): number => {
    indexes.tick();
    node.kv.scheduler.pass(ms);
    for (let turn = 0; turn < 50; turn++) node.turn();
    return call.mock.calls.filter(([name]) => name === "open").length;
  };
  run("FT.CREATE paced PREFIX 1 p: SCHEMA n NUMERIC");
  // The index of the shop has not been opened either.
  expect([opensAfter(5000), opensAfter(5000), opensAfter(100_000)]).toEqual([0, 0, 2]);
  expect(run("FT.SEARCH paced * LIMIT 0 0")).toEqual([1100]);
});

test("from dialect 3 on, LOAD shows all values of a path, and steps use the first", () => {
  const { run } = newShop();
  run(`JSON.SET j $ '{"sizes":[4,9],"names":["a","b"]}'`);
  run("FT.CREATE j ON JSON SCHEMA $.sizes[*] AS size NUMERIC");
  const steps = "LOAD 4 @size $.names[*] AS name APPLY @size*2 AS double";
  expect(run(`FT.AGGREGATE j * ${steps} DIALECT 3`)).toEqual([
    1,
    ["size", "[4,9]", "name", '["a","b"]', "double", "8"],
  ]);
  expect(run(`FT.AGGREGATE j * ${steps} DIALECT 2`)).toEqual([1, ["size", "4", "name", "a", "double", "8"]]);
});

describe.each(["FLAT", "HNSW"])("%s vectors", (algorithm) => {
  test.each(["$.parts[*]", "$.parts", "$..parts[*]"])(
    "a document is as near as the nearest of those in %s",
    (path) => {
      const { client, run } = newShop();
      run(
        `FT.CREATE j ON JSON SCHEMA ${path} AS v VECTOR ${algorithm} 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2`,
      );
      for (const [key, parts] of Object.entries({
        a: "[[9,9],[0,1],[1,0]]",
        b: "[[2,0]]",
        c: "[[3,0],null]",
        d: "[]",
      }))
        run(`JSON.SET ${key} $ {"parts":${parts}}`);
      const ask = (query: string): Reply =>
        client.call(
          "FT.SEARCH",
          "j",
          query,
          "RETURN",
          1,
          "d",
          "PARAMS",
          2,
          "v",
          blobOf([0, 0]),
          "DIALECT",
          2,
        );
      const policy = algorithm === "HNSW" ? "BATCHES" : "ADHOC_BF";
      expect(ask(`*=>[KNN 2 @v $v AS d HYBRID_POLICY ${policy}]`)).toEqual([
        2,
        "a",
        ["d", "1"],
        "b",
        ["d", "4"],
      ]);
      expect(ask("@v:[VECTOR_RANGE 1 $v]=>{$yield_distance_as:d}")).toEqual([1, "a", ["d", "1"]]);
      expect(infoOf(run("FT.INFO j"))).toMatchObject({ num_docs: 4, hash_indexing_failures: 0 });
    },
  );

  test.each([
    ["FLOAT64", Buffer.from(Float64Array.of(4, 0).buffer)],
    ["FLOAT16", Buffer.from([0, 0x44, 0, 0])],
    ["BFLOAT16", Buffer.from([0x80, 0x40, 0, 0])],
    ["INT8", Buffer.from([4, 0])],
    ["UINT8", Buffer.from([4, 0])],
  ])("the type %s has the distances of its numbers", (type, query) => {
    const { client, run } = newShop();
    run(`JSON.SET j $ [${type === "UINT8" ? 3 : -3},4]`);
    const distances = ["L2", "IP", "COSINE"].map((metric) => {
      run(
        `FT.CREATE ${metric} ON JSON SCHEMA $ AS v VECTOR ${algorithm} 6 TYPE ${type} DIM 2 DISTANCE_METRIC ${metric}`,
      );
      const reply = client.call(
        "FT.SEARCH",
        metric,
        "*=>[KNN 1 @v $v AS d]",
        "RETURN",
        1,
        "d",
        "PARAMS",
        2,
        "v",
        query.toString("latin1"),
      ) as Reply[][];
      return Number(Number(reply[2]![1]).toFixed(5));
    });
    expect(distances).toEqual(type === "UINT8" ? [17, -11, 0.4] : [65, 13, 1.6]);
  });
});

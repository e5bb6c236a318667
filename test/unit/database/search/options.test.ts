// The rarer options of indexes, queries and aggregations.
import type { Reply } from "../../../../src/formats/resp/index";
import { RedisNode } from "../../protocols/redis/redis-node";

const client = new RedisNode().connect();

/** A tilde stands for a space within a word. */
function run(line: string): Reply {
  return client.call(...line.split(" ").map((word) => word.replaceAll("~", " ")));
}

beforeAll(() => {
  const options = "SCORE 0.5 SCORE_FIELD score PAYLOAD_FIELD payload LANGUAGE_FIELD language";
  run(
    `FT.CREATE i ${options} SCHEMA t TEXT name TEXT PHONETIC dm:en g GEO n NUMERIC SORTABLE tag TAG INDEXEMPTY`,
  );
  run("HSET a t running~Kindern language german g 179.99,0 n 1 score 0.25 payload one name Jon tag x");
  run("HSET b t running~the~houses g -179.99,0 n inf name John tag ");
  run("HSET c t other g 10,85 n 1 score 1");
  run("HSET d t other g -170,85 tag \x01y");
});

test.each([
  ["@g:[180~0~5~km]", "ab"],
  ["@g:[179.99~0~1~km]", "a"],
  ["@g:[10~85~1200~km]", "cd"],
  ["-@g:[10~85~1000~km]", "abd"],
  ["* GEOFILTER g -179.99 0 3000 m", "ab"],
  ["kinder LANGUAGE german", "a"],
  ["run", "b"],
  ["the~houses", "b"],
  ["the~houses NOSTOPWORDS", ""],
  ["(running~houses)=>{$slop:0}", "b"],
  ["@name:jon", "ab"],
  ['@tag:{""} DIALECT 2', "b"],
  ["* SORTBY n LIMIT 0 1 WITHOUTCOUNT", "a"],
])("%s finds %p", (query, keys) => {
  expect((run(`FT.SEARCH i ${query} NOCONTENT`) as string[]).slice(1).sort().join("")).toBe(keys);
});

test.each<[string, unknown]>([
  [
    "FT.SEARCH i @name:jon SCORER DOCSCORE WITHSCORES WITHPAYLOADS NOCONTENT",
    [2, "b", "0.5", null, "a", "0.25", "one"],
  ],
  [
    "FT.SEARCH i * SORTBY n DESC WITHSORTKEYS NOCONTENT WITHCOUNT",
    [4, "b", "#inf", "a", "#1", "c", "#1", "d", null],
  ],
  ['FT.SEARCH i @t:"" DIALECT 2', expect.stringContaining("INDEXEMPTY")],
  [
    "FT.AGGREGATE i other ADDSCORES SCORER DOCSCORE SORTBY 2 @__score DESC",
    [2, ["__score", "1"], ["__score", "0.5"]],
  ],
  ["FT.TAGVALS i tag", ["", "\x01y", "x"]],
  ["FT.SPELLCHECK i ohter DISTANCE 2", [["TERM", "ohter", [["0.5", "other"]]]]],
  ["INFO search", expect.stringContaining("search_number_of_indexes:1\r\n")],
])("%s", (line, expected) => {
  expect(run(line)).toEqual(expected);
});

test.each([
  ["COUNT_DISTINCT 1 @n", ["2"]],
  ["COUNT_DISTINCTISH 1 @n", ["2"]],
  ["TOLIST 1 @n", ["1", "inf"]],
  ["RANDOM_SAMPLE 2 @n 9", ["1", "1", "inf"]],
  ["RANDOM_SAMPLE 2 @n 1", [expect.stringMatching(/^(1|inf)$/)]],
])("the reducer %s leaves out missing values, and keeps infinite ones", (reducer, expected) => {
  const [, [, result]] = run(`FT.AGGREGATE i * GROUPBY 0 REDUCE ${reducer}`) as [
    number,
    [string, string | string[]],
  ];
  expect([result].flat().sort()).toEqual(expected);
});

test("FT.ALIASUPDATE creates an alias that does not exist", () => {
  expect([run("FT.ALIASUPDATE alias i"), run("FT.SEARCH alias run NOCONTENT")]).toEqual(["OK", [1, "b"]]);
});

describe("in a second index", () => {
  const vector = (value: number): string => Buffer.from(Float32Array.of(value).buffer).toString("latin1");
  const origin = `PARAMS 2 v ${vector(0)}`;
  const other = new RedisNode().connect();
  const ask = (line: string): Reply =>
    other.call(...line.split(" ").map((word) => word.replaceAll("~", " ")));

  beforeAll(() => {
    const graph = "HNSW 12 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2 INITIAL_CAP 9 BLOCK_SIZE 9 EPSILON 0.1";
    ask(`FT.CREATE j SCHEMA t TEXT tag TAG v VECTOR ${graph}`);
    ask("FT.CREATE plain NOHL SCHEMA t TEXT");
    ask(`HSET a t red~fox~fox tag x[1] size 2 v ${vector(1)}`);
    ask(`HSET b t red~red tag x1 size 3.5 v ${vector(2)}`);
    ask(`HSET c t AB\xffCD tag AB\xff size big v ${vector(3)}`);
  });

  test.each<[string, unknown]>([
    ["FT.SEARCH j @tag:{w'x[?]'} NOCONTENT DIALECT 2", [1, "a"]],
    ["FT.SEARCH j ab\xffcd NOCONTENT", [1, "c"]],
    ["FT.SEARCH j fox RETURN 3 t AS text HIGHLIGHT", [1, "a", ["text", "red <b>fox</b> <b>fox</b>"]]],
    ["FT.AGGREGATE j fox APPLY lower('AB\xff') AS low", [1, ["low", "ab\xff"]]],
    ["FT.SEARCH plain fox HIGHLIGHT", expect.stringContaining("NOHL has no HIGHLIGHT")],
    ["FT.AGGREGATE j * WITHOUTCOUNT LOAD 1 @size GROUPBY 0 REDUCE SUM 1 @size AS s", [1, ["s", "5.5"]]],
    ["FT.AGGREGATE j fox APPLY timefmt(0,'%Y~%Z') AS y", [1, ["y", "1970 GMT"]]],
  ])("%s", (line, expected) => {
    expect(ask(line)).toEqual(expected);
  });

  test.each([
    "FT.SEARCH j *=>[KNN~2~@v~$v~EF_RUNTIME~5] NOCONTENT DIALECT 2",
    "FT.SEARCH j @v:[VECTOR_RANGE~4~$v]=>{$EPSILON:0.5} NOCONTENT DIALECT 2",
    "FT.PROFILE j SEARCH QUERY red=>[KNN~3~@v~$v~HYBRID_POLICY~ADHOC_BF] NOCONTENT DIALECT 2",
    "FT.PROFILE j SEARCH QUERY red=>[KNN~3~@v~$v~HYBRID_POLICY~BATCHES] NOCONTENT DIALECT 2",
    "FT.HYBRID j SEARCH fox SCORER TFIDF VSIM @v $v KNN 4 K 2 EF_RUNTIME 5",
    "FT.HYBRID j SEARCH fox VSIM @v $v RANGE 4 RADIUS 4 EPSILON 0.5",
  ])("%s finds the two nearest", (line) => {
    expect(
      JSON.stringify(ask(`${line} ${origin}`))
        .match(/"[abc]"/g)
        ?.sort(),
    ).toEqual(['"a"', '"b"']);
  });

  test("TFIDF divides by the count of a document's most frequent word", () => {
    const [, first, high, second, low] = ask("FT.SEARCH j red SCORER TFIDF WITHSCORES NOCONTENT") as string[];
    expect([first, second]).toEqual(["b", "a"]);
    expect(Number(high) / Number(low)).toBeCloseTo(2);
  });

  test("FT.SPELLCHECK answers with maps in RESP3", () => {
    ask("HELLO 3");
    other.send(["FT.SPELLCHECK", "j", "fix"]);
    const write = jest.spyOn(other.socket.received, "push");
    other.call("HELLO", 2);
    expect(write.mock.calls.join("").replaceAll("\r\n", " ")).toMatch(
      /^%1 \$7 results %1 \$3 fix \*1 %1 \$3 fox ,0\.33/,
    );
  });
});

test("a late page of thousands of matches is in order", () => {
  const many = new RedisNode().connect();
  many.call("FT.CREATE", "m", "SCHEMA", "n", "NUMERIC");
  many.pipeline(...Array.from({ length: 4200 }, (_, at) => ["HSET", `k${at}`, "n", at]));
  const page = ["SORTBY", "n", "DESC", "LIMIT", 3000, 2, "NOCONTENT", "TIMEOUT", 60_000];
  expect(many.call("FT.SEARCH", "m", "*", ...page)).toEqual([4200, "k1199", "k1198"]);
});

test("RETURN knows the alias of an added field while the index is built again", () => {
  const other = new RedisNode().connect();
  other.call("FT.CREATE", "m", "SCHEMA", "n", "NUMERIC");
  other.pipeline(...Array.from({ length: 600 }, (_, at) => ["HSET", `k${at}`, "n", at, "colour", "red"]));
  other.call("FT.SEARCH", "m", "*");
  expect(
    other.pipeline(
      ["FT.ALTER", "m", "SCHEMA", "ADD", "colour", "AS", "c", "TAG"],
      ["FT.SEARCH", "m", "@n:[7 7]", "RETURN", 1, "c"],
    ),
  ).toEqual(["OK", [1, "k7", ["c", "red"]]]);
});

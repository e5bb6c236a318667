// The rarer options of indexes, queries and aggregations.
import type { Reply } from "../../../src/resp/index";
import { RedisNode } from "../adapters/redis/redis-node";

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

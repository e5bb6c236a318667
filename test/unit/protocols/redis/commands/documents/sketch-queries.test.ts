// The replies of filters and sketches that are so small that they are exact.
import type { Reply } from "../../../../../../src/formats/resp/index";
import { RedisNode } from "../../redis-node";
import { ask } from "./stored-rows";

const BLOOM = "BF.RESERVE k 0.01 2 EXPANSION 3; BF.MADD k a b c";
const TOP_K = "TOPK.RESERVE k 1 50 3 0.9; TOPK.INCRBY k a 5 b 2";
const digestOf = (values: string): string => `TDIGEST.CREATE k COMPRESSION 1000; TDIGEST.ADD k ${values}`;
const DISTINCT = digestOf("10 20 30 40 50 60");
const REPEATED = digestOf("10 10 10 20");

function lastReply(lines: string): Reply {
  return ask(new RedisNode().connect(), lines).at(-1)!;
}

test.each([
  ["BF.CARD k", BLOOM, 3],
  ["BF.CARD absent", BLOOM, 0],
  ["BF.MEXISTS absent a b", BLOOM, [0, 0]],
  ["BF.INSERT absent NOCREATE ITEMS a", BLOOM, "ERR not found"],
  ["BF.RESERVE huge 0.0001 1000000000", BLOOM, "ERR a filter or sketch may have at most 500 MB"],
  [
    "BF.DEBUG k",
    BLOOM,
    ["size:3", expect.stringMatching(/capacity:2 size:2$/), expect.stringMatching(/capacity:6 size:1$/)],
  ],
  ["OBJECT ENCODING k", BLOOM, "raw"],
  ["CF.INSERTNX k NOCREATE ITEMS a b b", "CF.ADD k a", [0, 1, 0]],
  ["TOPK.QUERY k a b", TOP_K, [1, 0]],
  ["TOPK.COUNT k a b c", TOP_K, [5, 2, 0]],
  ["TDIGEST.RANK k 0 10 15 60 70", DISTINCT, [-1, 0, 1, 5, 6]],
  ["TDIGEST.REVRANK k 0 10 60 70", DISTINCT, [6, 5, 0, -1]],
  ["TDIGEST.TRIMMED_MEAN k 0 0.5", DISTINCT, "20"],
  ["TDIGEST.TRIMMED_MEAN k 0.4 0.9", DISTINCT, "45"],
  ["TDIGEST.BYRANK k 0 2 3 4", REPEATED, ["10", "10", "20", "inf"]],
  ["TDIGEST.BYREVRANK k 0 1 4", REPEATED, ["20", "10", "-inf"]],
  ["TDIGEST.CDF k 9 10 21", REPEATED, ["0", "0.375", "1"]],
  ["TDIGEST.RESET k; TDIGEST.RANK k 10", REPEATED, [-2]],
  ["TDIGEST.RESET k; TDIGEST.MIN k", REPEATED, "nan"],
])("%s", (query, fill, expected) => {
  expect(lastReply(`${fill}; ${query}`)).toEqual(expected);
});

test.each([
  [
    "BF.INFO k",
    BLOOM,
    { Capacity: 8, "Number of filters": 2, "Number of items inserted": 3, "Expansion rate": 3 },
  ],
  ["CMS.INFO k", "CMS.INITBYDIM k 10 2; CMS.INCRBY k a 3", { width: 10, depth: 2, count: 3 }],
  ["TOPK.INFO k", TOP_K, { k: 1, width: 50, depth: 3, decay: "0.9" }],
  [
    "TDIGEST.INFO k",
    `${DISTINCT}; TDIGEST.MERGE k 1 k COMPRESSION 50 OVERRIDE`,
    { Compression: 50, Observations: 6 },
  ],
])("%s", (query, fill, expected) => {
  const facts = lastReply(`${fill}; ${query}`) as Reply[];
  expect(Object.keys(expected).map((name) => facts[facts.indexOf(name) + 1])).toEqual(
    Object.values(expected),
  );
});

test.each([
  [BLOOM, "BF.ADD k d"],
  ["JSON.SET k $ [1]", "JSON.ARRAPPEND k $ 2"],
  ["TS.ADD k 1 1", "TS.ADD k 2 nan"],
  ["HSET k f v g w; HEXPIRE k 99 FIELDS 2 f g", "HPERSIST k FIELDS 1 f"],
])("after %s, a copy has the same digest until %s", (fill, change) => {
  const digests = "DEBUG DIGEST-VALUE k copy";
  const distinct = (lines: string): number => new Set(lastReply(lines) as Reply[]).size;
  expect(distinct(`${fill}; COPY k copy; ${digests}`)).toBe(1);
  expect(distinct(`${fill}; COPY k copy; ${change}; ${digests}`)).toBe(2);
});

// The options of FT.HYBRID. It is two searches, and the steps of an aggregation for their fused results.

import type { ByteString } from "../../../base/primitives/index";
import { MAX_BREADTH } from "./definition";
import { parseAggregate } from "./requests";
import type { AggregateRequest } from "./requests";
import { Words, refusal } from "./words";

/** The node fuses the results in one turn. */
const MAX_WINDOW = 10_000;
const LATER_OPTIONS = ["LOAD", "GROUPBY", "APPLY", "SORTBY", "FILTER", "LIMIT", "PARAMS", "TIMEOUT"];
const VECTOR_PARAMETER = "__hybrid_vector";
/** The name of the distance in the hits of the second search. */
export const HYBRID_DISTANCE = "__hybrid_distance";

interface Fusion {
  readonly method: "RRF" | "LINEAR";
  /** The most results of each search. */
  window: number;
  constant: number;
  /** Of the text and of the vector. */
  readonly weights: [number, number];
  scoreName: ByteString;
}

export interface HybridRequest {
  /** The words of FT.SEARCH for the text and for the vector. */
  readonly searches: readonly [readonly ByteString[], readonly ByteString[]];
  /** The properties that get their scores. */
  readonly scoreNames: readonly (ByteString | undefined)[];
  readonly vectorField: ByteString;
  readonly fusion: Fusion;
  /** The words of FT.AGGREGATE for the fused rows, and their meaning. */
  readonly laterWords: readonly ByteString[];
  readonly later: AggregateRequest;
}

/** `list` has the words after the name of the index. Throws a refusal. */
export function parseHybrid(list: readonly ByteString[], timeoutMs: number): HybridRequest {
  const words = new Words(list);
  const scoreNames: ByteString[] = [];
  const yields = (side: number) => (option: string) => {
    scoreNames[side] = words.next(option);
  };
  words.choice("FT.HYBRID", ["SEARCH"]);
  const text = [words.next("SEARCH")];
  words.options(
    { SCORER: (option) => text.push(option, words.next(option)), YIELD_SCORE_AS: yields(0) },
    "VSIM",
  );
  words.choice("FT.HYBRID", ["VSIM"]);
  const [vectorField, vector] = [words.next("VSIM").replace(/^@/, ""), words.next("VSIM")];
  const field = `@${vectorField.replace(/\W/g, "\\$&")}`;
  const { count, range, hints } = parseNeighbours(words, field);
  const conditions = range === undefined ? [] : [range];
  for (;;) {
    if (words.take("FILTER")) conditions.push(`(${words.next("FILTER")})`);
    else if (words.take("YIELD_SCORE_AS")) yields(1)("YIELD_SCORE_AS");
    else break;
  }
  const fusion = parseFusion(words);

  const given = ["", "TIMEOUT", String(timeoutMs), ...words.rest()];
  const later = parseAggregate(given, LATER_OPTIONS);
  if (later.loadsAll === true && later.loaded.length > 0)
    throw refusal("FT.HYBRID has either LOAD * or a list");
  const blob = vector.startsWith("$") ? later.parameters.get(vector.slice(1)) : undefined;
  if (blob === undefined) throw refusal("The vector of VSIM must be a parameter, such as `$vector`");
  const parameters = [...later.parameters, [VECTOR_PARAMETER, blob]].flat();
  const loaded = later.loaded.flatMap(({ source, name }) => [source, "AS", name]);
  const shared = [
    "DIALECT",
    "2",
    "LIMIT",
    "0",
    String(fusion.window),
    "PARAMS",
    String(parameters.length),
    ...parameters,
    ...(later.loadsAll === true ? [] : ["RETURN", String(loaded.length), ...loaded]),
  ];
  const nearest = `KNN ${Math.min(count, fusion.window)} ${field} $${VECTOR_PARAMETER} ${hints} AS ${HYBRID_DISTANCE}`;
  return {
    searches: [
      [...text, ...shared],
      [`(${conditions.join(" ") || "*"})=>[${nearest}]`, ...shared],
    ],
    scoreNames,
    vectorField,
    fusion,
    laterWords: later.steps.some(({ kind }) => kind === "limit") ? given : [...given, "LIMIT", "0", "10"],
    later,
  };
}

/** KNN or RANGE, as parts of a query. */
function parseNeighbours(outer: Words, field: ByteString): { count: number; range?: string; hints: string } {
  if (outer.take("RANGE")) {
    const words = new Words(outer.counted("RANGE"));
    let radius: number | undefined;
    words.options({
      RADIUS: (option) => {
        radius = words.number(option, 0);
      },
      // A range is searched exactly, which satisfies every tolerance.
      EPSILON: (option) => words.number(option, 0),
    });
    if (radius === undefined) throw refusal("RANGE needs a RADIUS");
    const range = `${field}:[VECTOR_RANGE ${radius} $${VECTOR_PARAMETER}]`;
    return { count: MAX_WINDOW, range, hints: "HYBRID_POLICY ADHOC_BF" };
  }
  const words = new Words(outer.take("KNN") ? outer.counted("KNN") : []);
  const neighbours = { count: 10, hints: "" };
  words.options({
    K: (option) => {
      neighbours.count = words.integer(option, 1);
    },
    EF_RUNTIME: (option) => {
      neighbours.hints = `${option} ${words.integer(option, 1, MAX_BREADTH)}`;
    },
  });
  return neighbours;
}

function parseFusion(outer: Words): Fusion {
  const isGiven = outer.take("COMBINE");
  const method = isGiven ? outer.choice("COMBINE", ["RRF", "LINEAR"]) : "RRF";
  const words = new Words(isGiven ? outer.counted(method) : []);
  const fusion: Fusion = { method, window: 20, constant: 60, weights: [0.3, 0.7], scoreName: "__score" };
  const weight = (side: number) => (option: string) => {
    fusion.weights[side] = words.number(option, -1e9, 1e9);
  };
  words.options({
    WINDOW: (option) => {
      fusion.window = words.integer(option, 1, MAX_WINDOW);
    },
    YIELD_SCORE_AS: (option) => {
      fusion.scoreName = words.next(option);
    },
    ...(method === "RRF"
      ? {
          CONSTANT: (option) => {
            fusion.constant = words.number(option, 0, 1e9);
          },
        }
      : { ALPHA: weight(0), BETA: weight(1) }),
  });
  return fusion;
}

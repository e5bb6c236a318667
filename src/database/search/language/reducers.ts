// The reducers of GROUPBY. Each has a state that can be merged, so every shard reduces its own rows, and only states travel.

import { keyHashOfString } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { asNumber, asText, compareValues, encodeJson, isList } from "./values";
import type { Row, Value } from "./values";
import { Words, refusal, shown } from "./words";

/** The property of a row that has its document's key, or the values of its group. It breaks ties, and is never sent. */
export const ROW_ID = "\0id";

/** When the row's key was created. Without BY, FIRST_VALUE takes the oldest key, so that shards and replicas do not matter. SORTBY removes it. */
export const ROW_BIRTH = "\0birth";

/** A state is JSON. */
interface Reducer<State> {
  /** The state of a group with only this row. */
  of(row: Row): State;
  /** May change and return the first state. */
  merge(one: State, other: State): State;
  result(state: State): Value;
}

export interface NamedReducer extends Reducer<unknown> {
  readonly name: ByteString;
  /** The properties that it reads. */
  readonly names: readonly ByteString[];
}

/** `property` reads the next argument as the name of a property, unless it gets one. */
type Maker = (property: (name?: ByteString) => (row: Row) => Value, words: Words) => Reducer<unknown>;

const MAX_SAMPLE = 1000;

function numbersIn(value: Value): number[] {
  if (typeof value === "number") return Number.isNaN(value) ? [] : [value];
  return (isList(value) ? value : [value]).map(asNumber).filter((each) => !Number.isNaN(each));
}

function folded(fold: (one: number, other: number) => number, start: number): Maker {
  return (property): Reducer<number> => {
    const read = property();
    return {
      of: (row) => numbersIn(read(row)).reduce((all, each) => fold(all, each), start),
      merge: fold,
      result: (all) => all,
    };
  };
}

type Moments = readonly [count: number, sum: number, squaredDeviations: number];

/** The parallel variance of Chan, Golub and LeVeque. */
function mergeMoments(one: Moments, other: Moments): Moments {
  if (one[0] === 0 || other[0] === 0) return one[0] === 0 ? other : one;
  const count = one[0] + other[0];
  const difference = other[1] / other[0] - one[1] / one[0];
  return [count, one[1] + other[1], one[2] + other[2] + (difference ** 2 * one[0] * other[0]) / count];
}

function ofMoments(result: (moments: Moments) => number): Maker {
  return (property): Reducer<Moments> => {
    const read = property();
    const add = (all: Moments, each: number): Moments => mergeMoments(all, [1, each, 0]);
    return { of: (row) => numbersIn(read(row)).reduce(add, [0, 0, 0]), merge: mergeMoments, result };
  };
}

function ofDistinct(result: (values: readonly Value[]) => Value): Maker {
  return (property): Reducer<Record<string, Value>> => {
    const read = property();
    const entries = (value: Value): [string, Value][] =>
      isList(value) ? value.flatMap(entries) : value === null ? [] : [[`=${encodeJson(value)}`, value]];
    return {
      of: (row) => Object.fromEntries(entries(read(row))),
      merge: (one, other) => Object.assign(one, other),
      result: (state) => result(Object.values(state)),
    };
  };
}

const MAKERS: Readonly<Record<string, Maker>> = {
  COUNT: (): Reducer<number> => ({
    of: () => 1,
    merge: (one, other) => one + other,
    result: (count) => count,
  }),
  SUM: folded((one, other) => one + other, 0),
  MIN: folded(Math.min, Infinity),
  MAX: folded(Math.max, -Infinity),
  AVG: ofMoments(([count, sum]) => sum / count),
  STDDEV: ofMoments(([count, , squares]) => (count > 1 ? Math.sqrt(squares / (count - 1)) : 0)),
  COUNT_DISTINCT: ofDistinct((values) => values.length),
  COUNT_DISTINCTISH: ofDistinct((values) => values.length),
  TOLIST: ofDistinct((values) => values),
  QUANTILE(property, words): Reducer<number[]> {
    const [read, share] = [property(), words.number("QUANTILE", 0, 1)];
    return {
      of: (row) => numbersIn(read(row)),
      merge(one, other) {
        for (const each of other) one.push(each);
        return one;
      },
      result: (all) => Float64Array.from(all).sort()[Math.max(0, Math.ceil(share * all.length) - 1)] ?? NaN,
    };
  },
  FIRST_VALUE(property, words): Reducer<readonly [value: Value, by: Value]> {
    const read = property();
    const by = words.take("BY") ? property() : property(ROW_BIRTH);
    const isDescending = !words.take("ASC") && words.take("DESC");
    return {
      of: (row) => [read(row), by(row)],
      merge: (one, other) => (compareValues(other[1], one[1], isDescending) < 0 ? other : one),
      result: ([value]) => value,
    };
  },
  // The rows with the lowest hashes are a fair sample, however they are divided among the shards.
  RANDOM_SAMPLE(property, words): Reducer<(readonly [rank: number, value: Value])[]> {
    const [read, size] = [property(), words.integer("RANDOM_SAMPLE", 1, MAX_SAMPLE)];
    const idOf = property(ROW_ID);
    return {
      of: (row) => (read(row) === null ? [] : [[keyHashOfString(asText(idOf(row))), read(row)]]),
      merge: (one, other) =>
        one.length === size && other.every(([rank]) => rank >= one[size - 1]![0])
          ? one
          : [...one, ...other].sort(([a], [b]) => a - b).slice(0, size),
      result: (sample) => sample.map(([, value]) => value),
    };
  },
};

/** Reads the words after REDUCE. */
export function parseReducer(outer: Words): NamedReducer {
  const kind = outer.next("REDUCE").toUpperCase();
  if (!Object.hasOwn(MAKERS, kind)) throw refusal(`Unknown or unsupported reducer ${shown(kind)}`);
  const list = outer.counted(kind).map((word) => word.replace(/^@/, ""));
  const words = new Words(list);
  const names: ByteString[] = [];
  const property = (name = words.next(kind)): ((row: Row) => Value) => {
    names.push(name);
    return (row) => row.get(name) ?? null;
  };
  const reducer = MAKERS[kind]!(property, words);
  if (!words.isOver) throw refusal(`Bad arguments for ${kind}: there are too many`);
  const name = outer.take("AS") ? outer.next("AS") : `__generated_alias${kind}${list.join()}`.toLowerCase();
  return { ...reducer, name, names };
}

// Random documents and queries, and what a query must find. It shares no code with src/: it tests every document with a plain function.
import type { SeededRandom } from "../../../../src/base/primitives/index";

/** A field may be absent. */
export interface Item {
  title?: string;
  name?: string;
  color?: string;
  price?: number;
  place?: string;
  /** A square with a side of 2. */
  area?: string;
  vector?: readonly [number, number];
}

export interface RandomQuery {
  readonly text: string;
  readonly holds: (item: Item) => boolean;
}

/** Each word with its stem. */
const STEMS: Readonly<Record<string, string>> = {
  king: "king",
  kings: "king",
  kingdom: "kingdom",
  run: "run",
  running: "run",
  runs: "run",
  apple: "appl",
  apples: "appl",
  bread: "bread",
  broad: "broad",
};
const WORDS = Object.keys(STEMS);
const COLORS = ["red", "green", "dark blue"];
const NAMES = [
  ...["jon", "john"].map((name) => ({ name, sound: 1 })),
  ...["smith", "smyth"].map((name) => ({ name, sound: 2 })),
];

function squareAt(at: number, side: number): string {
  return `POLYGON ((${at} ${at}, ${at + side} ${at}, ${at + side} ${at + side}, ${at} ${at + side}, ${at} ${at}))`;
}

/** The shapes that random queries name. */
export const SHAPE_PARAMETERS = ["wide", squareAt(1, 4), "point", "POINT (3 3)"];

export function schemaOf(on: "HASH" | "JSON"): readonly string[] {
  const fields = [
    "title TEXT",
    "name TEXT PHONETIC dm:en",
    "area GEOSHAPE FLAT",
    "color TAG SEPARATOR , INDEXMISSING",
    "price NUMERIC SORTABLE",
    "place GEO",
  ];
  return [...fields, "vector VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2"].flatMap((field) =>
    (on === "HASH" ? field : field.replace(/^\w+/, "$$.$& AS $&")).split(" "),
  );
}

export function blobOf(vector: readonly number[]): string {
  return Buffer.from(Float32Array.from(vector).buffer).toString("latin1");
}

export function randomVector(random: SeededRandom): readonly [number, number] {
  return [random.between(-4, 4), random.between(-4, 4)];
}

/** Has at least one field. */
export function randomItem(random: SeededRandom): Item {
  const several = (choices: readonly string[], most: number): string[] =>
    Array.from({ length: random.between(1, most) }, () => random.pick(choices));
  const all: Required<Item> = {
    title: several([...WORDS, "The", "KING"], 5).join(random.pick([" ", ", "])),
    color: several([...COLORS, "Red"], 2).join(),
    price: random.between(-5, 20) / 2,
    place: `0,${random.below(5)}`,
    name: random.pick(NAMES).name,
    area: squareAt(random.below(6), 2),
    vector: randomVector(random),
  };
  const kept = random.pick(Object.keys(all));
  return Object.fromEntries(Object.entries(all).filter(([name]) => name === kept || random.chance(0.7)));
}

/** The arguments of HSET. */
export function hashOf(item: Item): string[] {
  return Object.entries(item).flatMap(([name, value]) => [
    name,
    name === "vector" ? blobOf(item.vector!) : String(value),
  ]);
}

export function squaredDistance(one: readonly number[], other: readonly number[]): number {
  return (one[0]! - other[0]!) ** 2 + (one[1]! - other[1]!) ** 2;
}

function wordsOf({ title = "" }: Item): readonly string[] {
  return title
    .toLowerCase()
    .split(/[ ,]+/)
    .filter((word) => word !== "" && word !== "the");
}

function leaf(random: SeededRandom): RandomQuery {
  const [word, next, color] = [random.pick(WORDS), random.pick(WORDS), random.pick(COLORS)];
  const [low, high, latitude] = [random.between(-3, 5), random.between(0, 10), random.below(5)];
  const byWord = (text: string, fits: (word: string) => boolean): RandomQuery => ({
    text,
    holds: (item) => wordsOf(item).some(fits),
  });
  const { name, sound } = random.pick(NAMES);
  const byCorner = (text: string, corners: readonly number[]): RandomQuery => ({
    text: `@area:[${text}]`,
    holds: ({ area }) => corners.includes(Number(area?.charAt(10))),
  });
  return random.pick<RandomQuery>([
    {
      text: `@name:${name}`,
      holds: (item) => NAMES.some((each) => each.name === item.name && each.sound === sound),
    },
    { text: `(@name:${name})=>{$phonetic:false}`, holds: (item) => item.name === name },
    random.pick([
      byCorner("WITHIN $wide", [1, 2, 3]),
      byCorner("CONTAINS $point", [2]),
      byCorner("INTERSECTS $point", [1, 2, 3]),
      byCorner("DISJOINT $point", [0, 4, 5]),
    ]),
    byWord(word, (each) => STEMS[each] === STEMS[word]),
    byWord(`@title:"${word}"`, (each) => each === word),
    byWord(`${word.slice(0, 3)}*`, (each) => each.startsWith(word.slice(0, 3))),
    byWord(`*${word.slice(-2)}`, (each) => each.endsWith(word.slice(-2))),
    byWord("%brxad%", (each) => /^br.ad$/.test(each)),
    {
      text: `"${word} ${next}"`,
      holds: (item) => ` ${wordsOf(item).join(" ")} `.includes(` ${word} ${next} `),
    },
    {
      text: `@color:{${color}}`,
      holds: (item) => item.color?.toLowerCase().split(",").includes(color) === true,
    },
    { text: "ismissing(@color)", holds: (item) => item.color === undefined },
    { text: `@price:[${low} (${high}]`, holds: ({ price = NaN }) => price >= low && price < high },
    { text: `@price>${low}`, holds: ({ price = NaN }) => price > low },
    // A degree of latitude has 111 km.
    {
      text: `@place:[0 ${latitude} 150 km]`,
      holds: ({ place }) => Math.abs(Number(place?.slice(2)) - latitude) <= 1,
    },
  ]);
}

/** In dialect 2, and with `SHAPE_PARAMETERS`. */
export function randomQuery(random: SeededRandom, depth = 3): RandomQuery {
  if (depth === 0 || random.chance(0.3)) return leaf(random);
  const [one, other] = [randomQuery(random, depth - 1), randomQuery(random, depth - 1)];
  return random.pick<RandomQuery>([
    { text: `(${one.text} ${other.text})`, holds: (item) => one.holds(item) && other.holds(item) },
    { text: `(${one.text} | ${other.text})`, holds: (item) => one.holds(item) || other.holds(item) },
    { text: `(-${one.text})`, holds: (item) => !one.holds(item) },
    { text: `(${one.text} ~${other.text})`, holds: one.holds },
  ]);
}

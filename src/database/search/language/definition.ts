// The definition of an index, as FT.CREATE gives it.

import type { ByteString } from "../../../base/primitives/index";
import { parseExpression } from "./expression";
import { COORDINATE_SYSTEMS } from "./shapes";
import type { CoordinateSystem } from "./shapes";
import { DEFAULT_STOPWORDS, languageOf, lowerCase } from "./text";
import { normalText } from "./tokenizer";
import { Words, refusal, shown } from "./words";

const MAX_FIELDS = 1024;
const MAX_TEXT_FIELDS = { usual: 32, extended: 128 };
const MAX_PREFIXES = 1024;
export const MAX_BREADTH = 10_000;

export const VECTOR_TYPES = ["FLOAT32", "FLOAT64", "FLOAT16", "BFLOAT16", "INT8", "UINT8"] as const;

export interface VectorSpec {
  algorithm: "FLAT" | "HNSW";
  type: (typeof VECTOR_TYPES)[number];
  dimensions: number;
  metric: "L2" | "IP" | "COSINE";
  /** M, EF_CONSTRUCTION and EF_RUNTIME. */
  links: number;
  buildBreadth: number;
  searchBreadth: number;
}

const PHONETICS = ["DM:EN", "DM:FR", "DM:PT", "DM:ES"] as const;
const COMMON_FLAGS = ["SORTABLE", "UNF", "NOINDEX", "INDEXMISSING"] as const;
const FLAGS = {
  TEXT: [...COMMON_FLAGS, "NOSTEM", "WITHSUFFIXTRIE", "INDEXEMPTY"],
  TAG: [...COMMON_FLAGS, "CASESENSITIVE", "WITHSUFFIXTRIE", "INDEXEMPTY"],
  NUMERIC: COMMON_FLAGS,
  GEO: COMMON_FLAGS,
  GEOSHAPE: ["NOINDEX", "INDEXMISSING"],
  VECTOR: ["INDEXMISSING"],
} as const;
export type FieldType = keyof typeof FLAGS;

export interface Field {
  /** Its position among the fields, and that of its values in a document. */
  readonly number: number;
  /** The field of a hash, or a path in a JSON document. */
  readonly source: ByteString;
  readonly name: ByteString;
  readonly type: FieldType;
  readonly flags: (typeof FLAGS)[FieldType][number][];
  weight: number;
  /** "" if tags are not divided. */
  separator: ByteString;
  readonly vector: VectorSpec | undefined;
  readonly coordinates: CoordinateSystem | undefined;
  /** Words that sound alike match. All languages use the same rules. */
  phonetic?: (typeof PHONETICS)[number];
}

/** Plain data, so that it can be sent to a thread. */
export interface Definition {
  on: "HASH" | "JSON";
  prefixes: readonly ByteString[];
  filter?: ByteString;
  language: string;
  languageField?: ByteString;
  score: number;
  scoreField?: ByteString;
  payloadField?: ByteString;
  /** NOOFFSETS and its like. */
  readonly options: string[];
  stopwords: readonly ByteString[];
  /** Those of STOPWORDS, as FT.INFO shows them. */
  givenStopwords?: readonly ByteString[];
  readonly fields: Field[];
  /** The sources to read from a document: those of the fields in their order, then those that the options name. */
  readonly sources: ByteString[];
}

/** `list` has the words after the name of the index. Throws a refusal. */
export function parseDefinition(list: readonly ByteString[]): Definition {
  const words = new Words(list);
  const definition: Definition = {
    on: "HASH",
    prefixes: [],
    language: "english",
    score: 1,
    options: [],
    stopwords: DEFAULT_STOPWORDS,
    fields: [],
    sources: [],
  };
  const note = (option: string): number => definition.options.push(option);
  words.options(
    {
      ON: (option) => {
        definition.on = words.choice(option, ["HASH", "JSON"]);
      },
      PREFIX: (option) => {
        definition.prefixes = words.counted(option);
      },
      FILTER: (option) => {
        definition.filter = words.next(option);
      },
      LANGUAGE: (option) => {
        definition.language = languageOf(words.next(option));
      },
      LANGUAGE_FIELD: (option) => {
        definition.languageField = words.next(option);
      },
      SCORE: (option) => {
        definition.score = words.number(option, 0, 1);
      },
      SCORE_FIELD: (option) => {
        definition.scoreField = words.next(option);
      },
      PAYLOAD_FIELD: (option) => {
        definition.payloadField = words.next(option);
      },
      STOPWORDS: (option) => {
        definition.givenStopwords = words.counted(option).map(lowerCase);
        definition.stopwords = definition.givenStopwords.map(normalText);
      },
      MAXTEXTFIELDS: note,
      NOOFFSETS: note,
      NOHL: note,
      NOFREQS: note,
      SKIPINITIALSCAN: note,
    },
    "SCHEMA",
  );
  if (definition.prefixes.length === 0) definition.prefixes = [""];
  if (definition.prefixes.length > MAX_PREFIXES)
    throw refusal(`An index has at most ${MAX_PREFIXES} prefixes`);
  if (!words.take("SCHEMA") || words.isOver) throw refusal("Fields arguments are missing");
  while (!words.isOver) addField(definition, words);

  const { fields, filter, languageField, scoreField, sources } = definition;
  const filtered = filter === undefined ? [] : parseExpression(filter).names;
  const others = filtered.filter((name) => name !== "__key" && fieldNamed(definition, name) === undefined);
  sources.push(
    ...fields.map(({ source }) => source),
    ...new Set([languageField ?? [], scoreField ?? [], others].flat()),
  );
  return definition;
}

export function fieldNamed({ fields }: Definition, name: ByteString): Field | undefined {
  return fields.find((field) => field.name === name);
}

export function coversKey({ prefixes }: Definition, key: ByteString): boolean {
  return prefixes.some((prefix) => key.startsWith(prefix));
}

function addField(definition: Definition, words: Words): void {
  const { fields, on, options } = definition;
  const source = words.next("SCHEMA");
  const name = words.take("AS") ? words.next("AS") : source;
  const type = words.choice(`the type of ${shown(name)}`, Object.keys(FLAGS) as FieldType[]);
  const vector = type === "VECTOR" ? parseVector(words) : undefined;
  const coordinates =
    type === "GEOSHAPE" ? (COORDINATE_SYSTEMS.find((each) => words.take(each)) ?? "SPHERICAL") : undefined;
  const separator = on === "HASH" ? "," : "";
  const field: Field = {
    number: fields.length,
    source,
    name,
    type,
    flags: [],
    weight: 1,
    separator,
    vector,
    coordinates,
  };
  for (;;) {
    const flag = FLAGS[type].find((each) => words.take(each));
    if (flag !== undefined) field.flags.push(flag);
    else if (type === "TEXT" && words.take("WEIGHT")) field.weight = words.number("WEIGHT", 0, 1e9);
    else if (type === "TEXT" && words.take("PHONETIC")) field.phonetic = words.choice("PHONETIC", PHONETICS);
    else if (type === "TAG" && words.take("SEPARATOR")) field.separator = words.next("SEPARATOR");
    else break;
  }
  if (field.separator.length > 1) throw refusal("The SEPARATOR of a tag must be one character");
  if (fieldNamed(definition, name) !== undefined) throw refusal(`Duplicate field in schema - ${shown(name)}`);
  if (fields.push(field) > MAX_FIELDS) throw refusal(`Schema is limited to ${MAX_FIELDS} fields`);
  const maxTexts = options.includes("MAXTEXTFIELDS") ? MAX_TEXT_FIELDS.extended : MAX_TEXT_FIELDS.usual;
  if (type === "TEXT" && fields.filter((each) => each.type === type).length > maxTexts)
    throw refusal(`Schema is limited to ${maxTexts} TEXT fields`);
}

function parseVector(outer: Words): VectorSpec {
  const algorithm = outer.choice("the algorithm of a vector", ["FLAT", "HNSW"]);
  const words = new Words(outer.counted("the attributes of a vector"));
  const given: Partial<VectorSpec> = {};
  words.options({
    TYPE: (option) => {
      given.type = words.choice(option, VECTOR_TYPES);
    },
    DIM: (option) => {
      given.dimensions = words.integer(option, 1, 32_768);
    },
    DISTANCE_METRIC: (option) => {
      given.metric = words.choice(option, ["L2", "IP", "COSINE"]);
    },
    // Hints about the growth of memory, which change no result.
    INITIAL_CAP: (option) => words.integer(option),
    BLOCK_SIZE: (option) => words.integer(option),
    ...(algorithm === "HNSW" && {
      M: (option) => {
        given.links = words.integer(option, 2, 512);
      },
      EF_CONSTRUCTION: (option) => {
        given.buildBreadth = words.integer(option, 1, 4096);
      },
      EF_RUNTIME: (option) => {
        given.searchBreadth = words.integer(option, 1, MAX_BREADTH);
      },
      // A range is searched exactly, which satisfies every tolerance.
      EPSILON: (option) => words.number(option, 0),
    }),
  });
  const { type, dimensions, metric } = given;
  if (type === undefined || dimensions === undefined || metric === undefined)
    throw refusal("A vector needs TYPE, DIM and DISTANCE_METRIC");
  return { algorithm, links: 16, buildBreadth: 200, searchBreadth: 64, ...given, type, dimensions, metric };
}

// The options of FT.SEARCH and FT.AGGREGATE. They can be read without the definition of the index.

import type { ByteString } from "../../../base/primitives/index";
import { parseExpression } from "./expression";
import type { Expression } from "./expression";
import { MAX_RESULTS } from "./field-conditions";
import type { QueryText } from "./query-scanner";
import { parseReducer } from "./reducers";
import type { NamedReducer } from "./reducers";
import { languageOf } from "./text";
import { Words, refusal } from "./words";
import type { OptionTable } from "./words";

/** TIMEOUT 0 means this. */
const MAX_TIMEOUT_MS = 120_000;
const MAX_IDLE_MS = 300_000;
const MAX_STEPS = 100;
const SCORERS = ["BM25", "BM25STD", "TFIDF", "TFIDF.DOCNORM", "DISMAX", "DOCSCORE"] as const;

export interface QueryOptions extends QueryText {
  timeoutMs: number;
  scorer: (typeof SCORERS)[number];
  language?: string;
  isVerbatim: boolean;
  keepsStopwords: boolean;
  slop?: number;
  isInOrder?: boolean;
  inFields?: readonly ByteString[];
  inKeys?: readonly ByteString[];
  /** The words of each FILTER and GEOFILTER of FT.SEARCH. */
  readonly ranges: (readonly ByteString[])[];
  readonly circles: (readonly ByteString[])[];
}

/** A property of a document, and its name in the reply. */
export interface Wanted {
  readonly source: ByteString;
  readonly name: ByteString;
}

export interface SortKey {
  readonly name: ByteString;
  readonly isDescending: boolean;
}

/** Without `fields`, these concern all TEXT fields. */
export interface Highlight {
  fields: readonly ByteString[];
  open: ByteString;
  close: ByteString;
}

export interface Summary {
  fields: readonly ByteString[];
  /** The most passages, and the words of each. */
  count: number;
  length: number;
  separator: ByteString;
}

export interface SpellRequest extends QueryOptions {
  distance: number;
  /** Names of dictionaries. */
  readonly included: ByteString[];
  readonly excluded: ByteString[];
}

export interface SearchRequest extends QueryOptions {
  offset: number;
  count: number;
  sort?: SortKey;
  /** undefined: the whole document. An empty list: only its key. */
  returned?: readonly Wanted[];
  highlight?: Highlight;
  summary?: Summary;
  withScores?: boolean;
  withPayloads?: boolean;
  withSortKeys?: boolean;
  /** The total may leave out matches after the page. */
  skipsCount?: boolean;
}

export type Step =
  | { readonly kind: "apply"; readonly expression: Expression; readonly name: ByteString }
  | { readonly kind: "filter"; readonly expression: Expression }
  | { readonly kind: "sort"; readonly keys: readonly SortKey[]; readonly max: number | undefined }
  | { readonly kind: "limit"; readonly offset: number; readonly count: number }
  | {
      readonly kind: "group";
      readonly by: readonly ByteString[];
      readonly reducers: readonly NamedReducer[];
    };

export interface AggregateRequest extends QueryOptions {
  readonly loaded: Wanted[];
  loadsAll?: boolean;
  addsScores?: boolean;
  readonly steps: Step[];
  cursor?: { count: number; idleMs: number };
}

/** The time that TIMEOUT allows. */
export function limitOf(timeoutMs: number): number {
  return Math.min(timeoutMs || Infinity, MAX_TIMEOUT_MS);
}

function queryOptions(words: Words): QueryOptions {
  return {
    text: words.next("the query"),
    parameters: new Map(),
    dialect: 1,
    timeoutMs: MAX_TIMEOUT_MS,
    scorer: "BM25",
    isVerbatim: false,
    keepsStopwords: false,
    ranges: [],
    circles: [],
  };
}

/** The options for which the node has defaults. */
function settingOptions(words: Words, request: QueryOptions): OptionTable {
  return {
    DIALECT: (option) => {
      request.dialect = words.integer(option, 1, 4);
    },
    TIMEOUT: (option) => {
      request.timeoutMs = limitOf(words.integer(option));
    },
  };
}

/** Reads the options of one command, and those that both have. */
function readOptions(words: Words, request: QueryOptions, own: OptionTable, only?: readonly string[]): void {
  const shared: OptionTable = {
    VERBATIM: () => {
      request.isVerbatim = true;
    },
    NOSTOPWORDS: () => {
      request.keepsStopwords = true;
    },
    SCORER: (option) => {
      request.scorer = words.choice(option, SCORERS);
    },
    LANGUAGE: (option) => {
      request.language = languageOf(words.next(option));
    },
    SLOP: (option) => {
      request.slop = words.integer(option);
    },
    INORDER: () => {
      request.isInOrder = true;
    },
    PARAMS(option) {
      const pairs = new Words(words.counted(option));
      while (!pairs.isOver) request.parameters.set(pairs.next(option), pairs.next(option));
    },
  };
  const tables = [own, shared, settingOptions(words, request)];
  const kept = (table: OptionTable): OptionTable =>
    Object.fromEntries(Object.entries(table).filter(([option]) => only!.includes(option)));
  words.options(only === undefined ? tables : tables.map(kept));
}

function property(word: ByteString): ByteString {
  return word.startsWith("@") ? word.slice(1) : word;
}

function wantedOf(list: readonly ByteString[]): Wanted[] {
  const wanted: Wanted[] = [];
  for (const words = new Words(list); !words.isOver;) {
    const source = property(words.next("a property"));
    wanted.push({ source, name: words.take("AS") ? words.next("AS") : source });
  }
  return wanted;
}

function sortKeyOf(words: Words): SortKey {
  return { name: property(words.next("SORTBY")), isDescending: !words.take("ASC") && words.take("DESC") };
}

/** `list` has the words after the name of the index. Throws a refusal. */
export function parseSearch(list: readonly ByteString[]): SearchRequest {
  const words = new Words(list);
  const request: SearchRequest = Object.assign(queryOptions(words), { offset: 0, count: 10 });
  const several = (option: string, length: number): ByteString[] =>
    Array.from({ length }, () => words.next(option));
  let hasContent = true as boolean;
  readOptions(words, request, {
    NOCONTENT: () => {
      hasContent = false;
    },
    WITHSCORES: () => {
      request.withScores = true;
    },
    WITHPAYLOADS: () => {
      request.withPayloads = true;
    },
    WITHSORTKEYS: () => {
      request.withSortKeys = true;
    },
    WITHCOUNT: () => {
      request.skipsCount = false;
    },
    WITHOUTCOUNT: () => {
      request.skipsCount = true;
    },
    FILTER: (option) => request.ranges.push(several(option, 3)),
    GEOFILTER: (option) => request.circles.push(several(option, 5)),
    INKEYS: (option) => {
      request.inKeys = words.counted(option);
    },
    INFIELDS: (option) => {
      request.inFields = words.counted(option);
    },
    RETURN: (option) => {
      request.returned = wantedOf(words.counted(option));
    },
    SORTBY: () => {
      request.sort = sortKeyOf(words);
    },
    HIGHLIGHT() {
      const highlight: Highlight = { fields: [], open: "<b>", close: "</b>" };
      request.highlight = highlight;
      if (words.take("FIELDS")) highlight.fields = words.counted("FIELDS");
      if (words.take("TAGS")) [highlight.open, highlight.close] = [words.next("TAGS"), words.next("TAGS")];
    },
    SUMMARIZE() {
      const summary: Summary = { fields: [], count: 3, length: 20, separator: "... " };
      request.summary = summary;
      for (;;) {
        if (words.take("FIELDS")) summary.fields = words.counted("FIELDS");
        else if (words.take("FRAGS")) summary.count = words.integer("FRAGS", 1, 1000);
        else if (words.take("LEN")) summary.length = words.integer("LEN", 1, MAX_RESULTS);
        else if (words.take("SEPARATOR")) summary.separator = words.next("SEPARATOR");
        else break;
      }
    },
    LIMIT(option) {
      request.offset = words.integer(option, 0, MAX_RESULTS);
      request.count = words.integer(option, 0, MAX_RESULTS);
    },
  });
  if (!hasContent) request.returned = [];
  return request;
}

/** The same for FT.SPELLCHECK. */
export function parseSpellCheck(list: readonly ByteString[]): SpellRequest {
  const words = new Words(list);
  const request: SpellRequest = { ...queryOptions(words), distance: 1, included: [], excluded: [] };
  words.options({
    ...settingOptions(words, request),
    DISTANCE: (option) => {
      request.distance = words.integer(option, 1, 4);
    },
    TERMS: (option) =>
      request[words.choice(option, ["INCLUDE", "EXCLUDE"]) === "INCLUDE" ? "included" : "excluded"].push(
        words.next(option),
      ),
  });
  return request;
}

/** The same for FT.AGGREGATE. With `only`, all other options are refused. */
export function parseAggregate(list: readonly ByteString[], only?: readonly string[]): AggregateRequest {
  const words = new Words(list);
  const request: AggregateRequest = Object.assign(queryOptions(words), { loaded: [], steps: [] });
  // Expressions may use parameters that come later.
  const steps: (() => Step)[] = [];
  const add = (step: Step): number => steps.push(() => step);
  const own: OptionTable = {
    ADDSCORES: () => {
      request.addsScores = true;
    },
    // An aggregation never counts more than the rows of its reply.
    WITHOUTCOUNT: () => undefined,
    LOAD(option) {
      if (words.take("*")) request.loadsAll = true;
      else for (const each of wantedOf(words.counted(option))) request.loaded.push(each);
    },
    APPLY(option) {
      const text = words.next(option);
      const name = words.take("AS") ? words.next("AS") : text;
      steps.push(() => ({ kind: "apply", expression: parseExpression(text, request.parameters), name }));
    },
    FILTER(option) {
      const text = words.next(option);
      steps.push(() => ({ kind: "filter", expression: parseExpression(text, request.parameters) }));
    },
    SORTBY(option) {
      const keys: SortKey[] = [];
      for (const given = new Words(words.counted(option)); !given.isOver;) keys.push(sortKeyOf(given));
      add({ kind: "sort", keys, max: words.take("MAX") ? words.integer("MAX") || Infinity : undefined });
    },
    LIMIT: (option) => add({ kind: "limit", offset: words.integer(option), count: words.integer(option) }),
    GROUPBY(option) {
      const by = words.counted(option).map(property);
      const reducers: NamedReducer[] = [];
      while (words.take("REDUCE")) reducers.push(parseReducer(words));
      add({ kind: "group", by, reducers });
    },
    WITHCURSOR() {
      const cursor = { count: 1000, idleMs: MAX_IDLE_MS };
      request.cursor = cursor;
      for (;;) {
        if (words.take("COUNT")) cursor.count = words.integer("COUNT", 1);
        else if (words.take("MAXIDLE")) cursor.idleMs = Math.min(words.integer("MAXIDLE", 1), MAX_IDLE_MS);
        else break;
      }
    },
  };
  readOptions(words, request, own, only);
  if (steps.length > MAX_STEPS) throw refusal(`An aggregation has at most ${MAX_STEPS} steps`);
  request.steps.push(...steps.map((make) => make()));
  return request;
}

/** Without MAX, LIMIT or a cursor, a SORTBY after the last GROUPBY returns ten rows. Returns the words of FT.AGGREGATE that say so. */
export function withDefaultLimit(list: readonly ByteString[]): readonly ByteString[] {
  const { steps, cursor } = parseAggregate(list);
  const last = steps.slice(steps.findLastIndex(({ kind }) => kind === "group") + 1);
  const isBounded = last.some(
    (step) => step.kind === "limit" || (step.kind === "sort" && step.max !== undefined),
  );
  const needsLimit = cursor === undefined && !isBounded && last.some(({ kind }) => kind === "sort");
  return needsLimit ? [...list, "LIMIT", "0", "10"] : list;
}

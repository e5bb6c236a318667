// Makes the first rows of FT.AGGREGATE from the matches of a shard. The index has the fields of its schema. Any other property must be
// read from the documents, which only the node's own thread can do.

import type { ByteString } from "../../../base/primitives/index";
import { fieldNamed } from "../language/definition";
import type { Definition, Field } from "../language/definition";
import type { Query } from "../language/query";
import { ROW_BIRTH, ROW_ID } from "../language/reducers";
import type { AggregateRequest, Wanted } from "../language/requests";
import type { Row } from "../language/values";
import { refusal } from "../language/words";
import { comparePositions, isRowByRow, pagingOf } from "../results/paging";
import type { PageRequest, Position } from "../results/paging";
import { ROW_DISTANCE, ROW_SHOWN, propertiesRead } from "../results/pipeline";
import { firstValue } from "../store/document";
import type { Found, Pairs } from "../store/document";
import { partsOf } from "./matches";
import type { Matches } from "./matches";
import { firstMatches, keyWalk, sortWalk } from "./ordered-walk";
import type { QueryRun } from "./query-run";

/** The loaded parts of one document: the values of some sources, and the whole document if that was asked for. */
export interface Loaded {
  readonly found: readonly Found[];
  readonly whole: Pairs;
}

/** The matches of which rows are made, with a score each. */
export interface Chosen {
  readonly ids: Float64Array;
  readonly scores: Float64Array;
  /** They are in the order of their positions. */
  readonly areOrdered: boolean;
  /** Only for a page: further matches come after this position. */
  readonly upTo?: Position | undefined;
}

/** `source` may be the name of a field of the schema. */
export function sourceOf(definition: Definition, source: ByteString): ByteString {
  return fieldNamed(definition, source)?.source ?? source;
}

export class AggregationRows {
  /** Those that LOAD names, and the fields that the steps use. */
  private readonly wanted: readonly Wanted[];
  /** Those of the wanted properties. */
  private readonly fields: readonly (Field | undefined)[];
  private readonly needsBirths: boolean;
  private readonly needsKeys: boolean;
  /** From dialect 3 on, LOAD shows all values of a path as an array. Steps use the first one. */
  private readonly showsLists: boolean;

  /** Throws a refusal. */
  constructor(
    private readonly definition: Definition,
    private readonly request: AggregateRequest,
    { distances, nearest }: Query,
    private readonly page: PageRequest | undefined,
    knowsLists: boolean,
  ) {
    const { loaded, loadsAll, addsScores } = request;
    const given = new Set([
      ...loaded.map(({ name }) => name),
      ...distances,
      ...(addsScores === true ? ["__score"] : []),
    ]);
    const read = propertiesRead(request);
    this.needsBirths = read.includes(ROW_BIRTH);
    const used = read.filter((name) => !given.has(name) && name !== ROW_BIRTH && name !== ROW_ID);
    const isKnown = (name: ByteString): boolean =>
      name === "__key" || fieldNamed(definition, name) !== undefined;
    const unknown = used.find((name) => !isKnown(name));
    if (unknown !== undefined && loadsAll !== true)
      throw refusal(`Property \`${unknown}\` not loaded nor in schema`);
    this.wanted = [
      ...loaded.filter(({ source }) => !distances.includes(source)),
      ...used.filter(isKnown).map((name) => ({ source: name, name })),
    ];
    this.fields = this.wanted.map(({ source }) =>
      source === "__key" ? undefined : fieldNamed(definition, source),
    );
    // Keys break the ties of a sort, until a GROUPBY replaces the rows.
    const isSorted = request.steps.find(({ kind }) => kind === "sort" || kind === "group")?.kind === "sort";
    this.needsKeys =
      isSorted ||
      (nearest ?? page) !== undefined ||
      read.includes(ROW_ID) ||
      this.wanted.some(({ source }) => source === "__key");
    this.showsLists = knowsLists && definition.on === "JSON" && request.dialect >= 3;
  }

  /** The sources that the node has to read. undefined if the index has everything. */
  get sources(): readonly ByteString[] | undefined {
    const { definition, request, wanted } = this;
    const isStored = ({ source }: Wanted): boolean =>
      source === "__key" || (fieldNamed(definition, source)?.type ?? "VECTOR") !== "VECTOR";
    if (request.loadsAll !== true && wanted.every(isStored)) return undefined;
    return wanted
      .filter(({ source }) => source !== "__key")
      .map(({ source }) => sourceOf(definition, source));
  }

  /** If the index can tell the order of the rows, only the first matches are chosen. */
  choose(run: QueryRun): Chosen {
    const { definition, page, request } = this;
    const { steps } = request;
    const all = (most = Infinity): Chosen => {
      const { ids, scores } = run.matches;
      return { ids: ids.subarray(0, Math.min(most, ids.length)), scores, areOrdered: false };
    };
    const paging = run.query.nearest === undefined ? pagingOf(steps) : undefined;
    if (paging === undefined)
      return all(
        run.query.nearest === undefined && steps[0]?.kind === "limit"
          ? steps[0].offset + steps[0].count
          : Infinity,
      );
    const { keys, window, rest } = paging;
    const before = steps.slice(0, rest - 1).filter(isRowByRow);
    const count = page?.rows ?? (before.some(({ kind }) => kind === "filter") ? Infinity : window[1]);
    if (page === undefined && (keys.length === 0 || count === Infinity)) return all(count);
    const named = keys.map(({ name }) =>
      before.some((step) => step.kind === "apply" && step.name === name)
        ? undefined
        : this.fields[this.wanted.findLastIndex((each) => each.name === name)],
    );
    // LOAD * may bring a property of that name where the field has no value.
    const isHidden = (field: Field, at: number): boolean =>
      request.loadsAll === true && definition.on === "HASH" && field.source !== keys[at]!.name;
    const fields = named.filter(
      (field, at): field is Field => field !== undefined && field.type !== "VECTOR" && !isHidden(field, at),
    );
    if (fields.length < keys.length) return all();

    const { store } = run;
    const after = page?.after;
    const numbers = fields.map(({ number }) => number);
    function* placed({ ids, scores }: Matches): Generator<{ id: number; score: number; position: Position }> {
      const contents = fields.length === 0 ? undefined : store.contentsOf(ids, numbers);
      for (const [at, key] of store.keysOf(ids).entries()) {
        const content = contents?.next().value;
        const position = [
          ...fields.map((field) => firstValue(definition, field, content![field.number])),
          key,
        ];
        if (after === undefined || comparePositions(keys, position, after) > 0)
          yield { id: ids[at]!, score: scores[at]!, position };
      }
    }
    const [field] = fields;
    const afterKey = after?.at(-1) as ByteString | undefined;
    const order = {
      isDescending: keys[0]?.isDescending === true,
      isTiedByKey: keys.length === 1,
      from: after && ([after[0]!, afterKey!] as const),
    };
    const isWalkable = field?.type === "NUMERIC" && !store.state.listFields.includes(field.number);
    const walk =
      field === undefined
        ? keyWalk(store, afterKey)
        : isWalkable
          ? sortWalk(store, { field, ...order })
          : undefined;
    const first = firstMatches(run, walk, count + 1, placed, (one, other) =>
      comparePositions(keys, one.position, other.position),
    );
    const upTo = page !== undefined && first.length > count ? first[count - 1]!.position : undefined;
    first.length = Math.min(first.length, count);
    return {
      ids: Float64Array.from(first, ({ id }) => id),
      scores: Float64Array.from(first, ({ score }) => score),
      areOrdered: true,
      upTo,
    };
  }

  /** If there are `sources`, the rows lack their properties until `withLoaded`. */
  *of(run: QueryRun, chosen: Chosen): Generator<Row> {
    const { store, query } = run;
    const numbers = this.fields.flatMap((field) => field?.number ?? []);
    const isStored = this.sources === undefined;
    let position = 0;
    for (const ids of partsOf(chosen.ids, run.check)) {
      const contents = isStored && numbers.length > 0 ? store.contentsOf(ids, numbers) : undefined;
      const keys = this.needsKeys ? store.keysOf(ids) : undefined;
      const births = this.needsBirths ? store.columnOf("birth", ids) : undefined;
      for (let at = 0; at < ids.length; at++) {
        const row: Row = new Map();
        if (keys !== undefined) row.set(ROW_ID, keys[at]!);
        if (births !== undefined) row.set(ROW_BIRTH, births[at]!);
        if (this.request.addsScores === true) row.set("__score", chosen.scores[position++]!);
        for (const [name, distances] of run.distances)
          if (distances.has(ids[at]!)) row.set(name, distances.get(ids[at]!)!);
        if (query.nearest !== undefined) row.set(ROW_DISTANCE, row.get(query.nearest.name!)!);
        const content = contents?.next().value;
        if (isStored)
          this.fill(
            row,
            numbers.map((number) => content![number]!),
          );
        yield row;
      }
    }
  }

  *withLoaded(rows: Iterable<Row>, documents: readonly Loaded[]): Generator<Row> {
    let at = 0;
    for (const row of rows) {
      const { found, whole } = documents[at++]!;
      for (const [name, value] of whole) row.set(name, this.showsLists ? `[${value}]` : value);
      this.fill(row, found);
      yield row;
    }
  }

  /** `found` has the values of the wanted properties other than the key. */
  private fill(row: Row, found: readonly Found[]): void {
    const { definition, fields, request, wanted } = this;
    for (let each = 0, at = 0; each < wanted.length; each++) {
      const { source, name } = wanted[each]!;
      const values = source === "__key" ? undefined : found[at++]!;
      const value = values === undefined ? row.get(ROW_ID)! : firstValue(definition, fields[each], values);
      const isList =
        this.showsLists &&
        values !== undefined &&
        values.length > 0 &&
        request.loaded.includes(wanted[each]!);
      if (value !== null || isList) row.set(name, value);
      if (isList) row.set(ROW_SHOWN + name, `[${values.join()}]`);
    }
  }
}

// Makes the first rows of FT.AGGREGATE from the matches of a shard. The index has the fields of its schema. Any other property must be
// read from the documents, which only the node's own thread can do.

import type { ByteString } from "../../base/index";
import { fieldNamed } from "../language/definition";
import type { Definition, Field } from "../language/definition";
import type { Query } from "../language/query";
import { ROW_BIRTH, ROW_ID } from "../language/reducers";
import type { AggregateRequest, Wanted } from "../language/requests";
import type { Row } from "../language/values";
import { refusal } from "../language/words";
import { ROW_DISTANCE, propertiesRead } from "../results/pipeline";
import { firstValue } from "./document";
import type { Found, Pairs } from "./document";
import { partsOf } from "./query-run";
import type { QueryRun } from "./query-run";

/** The loaded parts of one document: the values of some sources, and the whole document if that was asked for. */
export interface Loaded {
  readonly found: readonly Found[];
  readonly whole: Pairs;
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

  /** Throws a refusal. */
  constructor(
    private readonly definition: Definition,
    private readonly request: AggregateRequest,
    { distances, nearest }: Query,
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
      nearest !== undefined ||
      read.includes(ROW_ID) ||
      this.wanted.some(({ source }) => source === "__key");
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

  /** If there are `sources`, the rows lack their properties until `withLoaded`. */
  *of(run: QueryRun, most: number): Generator<Row> {
    const { store, matches, query } = run;
    const isStored = this.sources === undefined && this.wanted.length > 0;
    const numbers = this.fields.flatMap((field) => field?.number ?? []);
    let position = 0;
    for (const ids of partsOf(matches.ids.subarray(0, Math.min(most, matches.ids.length)), run.check)) {
      const contents = isStored ? store.contentsOf(ids) : undefined;
      const keys = this.needsKeys ? store.keysOf(ids) : undefined;
      const births = this.needsBirths
        ? store.database.numbers("SELECT birth FROM docs WHERE id = ?", ids)
        : undefined;
      for (let at = 0; at < ids.length; at++) {
        const row: Row = new Map();
        if (keys !== undefined) row.set(ROW_ID, keys[at]!);
        if (births !== undefined) row.set(ROW_BIRTH, births[at]!);
        if (this.request.addsScores === true) row.set("__score", matches.scores[position++]!);
        for (const [name, distances] of run.distances)
          if (distances.has(ids[at]!)) row.set(name, distances.get(ids[at]!)!);
        if (query.nearest !== undefined) row.set(ROW_DISTANCE, row.get(query.nearest.name!)!);
        if (contents !== undefined)
          this.fill(
            row,
            numbers.map((number) => contents[at]![number]!),
          );
        yield row;
      }
    }
  }

  *withLoaded(rows: Iterable<Row>, documents: Iterator<readonly [unknown, number]>): Generator<Row> {
    for (const row of rows) {
      const [{ found, whole }] = documents.next().value as [Loaded];
      for (const [name, value] of whole) row.set(name, value);
      this.fill(row, found);
      yield row;
    }
  }

  /** `found` has the values of the wanted properties other than the key. */
  private fill(row: Row, found: readonly Found[]): void {
    const { definition, fields, wanted } = this;
    for (let each = 0, at = 0; each < wanted.length; each++) {
      const { source, name } = wanted[each]!;
      const value = source === "__key" ? row.get(ROW_ID)! : firstValue(definition, fields[each], found[at++]);
      if (value !== null) row.set(name, value);
    }
  }
}

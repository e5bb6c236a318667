// Runs the steps of FT.AGGREGATE. Each shard runs them up to the first one that needs all rows, and does its share of that:
//
//   step       on each shard                 on the client's node
//   APPLY      runs it
//   GROUPBY    the states of its groups      merges the states
//   SORTBY                                   runs it

import { bytesOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { ROW_BIRTH, ROW_ID } from "../language/reducers";
import type { AggregateRequest, SortKey, Step } from "../language/requests";
import { compareValues, encodeJson, isList, isTrue } from "../language/values";
import type { Row, Value } from "../language/values";
import { refusal } from "../language/words";
import { firstOf } from "./hits";
import { MAX_ROWS, linesIn, rowsIn, toLines, tooLarge } from "./lines";
import { comparePositions, isRowByRow, lowestPosition, pagingOf, positionIn } from "./paging";
import type { PageRequest, Position } from "./paging";

/** The distance of KNN. */
export const ROW_DISTANCE = "\0distance";
/** Before the name of a property: the text that the reply shows in place of its value. */
export const ROW_SHOWN = "\0shown";

/** Lines of rows, or of groups. */
export interface Lines {
  readonly lines: Uint8Array;
  /** Only for a page: further rows may come after this position. */
  readonly upTo?: Position | undefined;
}

type Grouping = Extract<Step, { kind: "group" }>;
type Group = readonly [values: readonly Value[], states: unknown[]];

/** The properties that the steps read from documents, in the order of their first use. Throws a refusal for one that a GROUPBY has dropped. */
export function propertiesRead({ steps }: AggregateRequest): readonly ByteString[] {
  const read = new Set<ByteString>();
  let [made, isGrouped] = [new Set<ByteString>(), false];
  for (const step of steps) {
    const used =
      "expression" in step
        ? step.expression.names
        : step.kind === "sort"
          ? step.keys.map(({ name }) => name)
          : [];
    for (const name of step.kind === "group"
      ? [...step.by, ...step.reducers.flatMap(({ names }) => names)]
      : used) {
      if (made.has(name) || (isGrouped && (name === ROW_BIRTH || name === ROW_ID))) continue;
      if (isGrouped) throw refusal(`Property \`${name}\` not loaded nor in schema`);
      read.add(name);
    }
    if (step.kind === "apply") made.add(step.name);
    if (step.kind === "group")
      [made, isGrouped] = [new Set([...step.by, ...step.reducers.map(({ name }) => name)]), true];
  }
  return [...read];
}

export class Pipeline {
  /** The number of rows that the last GROUPBY has made. */
  groupCount: number | undefined;
  private readonly steps: readonly Step[];
  /** The first step that needs the rows of all shards. */
  private readonly joint: number;

  /** `nearest` is the count of KNN. `check` throws when the time is over. */
  constructor(
    { steps }: AggregateRequest,
    nearest: number | undefined,
    private readonly check: () => void,
  ) {
    const keys = [{ name: ROW_DISTANCE, isDescending: false }];
    this.steps = nearest === undefined ? steps : [{ kind: "sort", keys, max: nearest }, ...steps];
    const joint = this.steps.findIndex((step) => !isRowByRow(step));
    this.joint = joint < 0 ? this.steps.length : joint;
  }

  /** `earlier` is the result for the rows that came before these. */
  onShard(source: Iterable<Row>, earlier: Uint8Array = new Uint8Array()): Buffer {
    const own = this.run(source, 0, this.joint);
    const step = this.steps[this.joint];
    if (step?.kind === "group")
      return toLines(this.mergedGroups(step, chained(groupsIn([earlier]), groupsOf(step, own))));
    const rows = chained(rowsIn([earlier]), own);
    if (step?.kind === "limit") return toLines(limited(rows, 0, step.offset + step.count));
    return toLines(step === undefined ? rows : this.run(rows, this.joint, this.joint + 1));
  }

  /** The same for a page. Rows after `earlier.upTo` do not count. Those that `areOrdered` are read only as far as they are needed. */
  pageOnShard(source: Iterable<Row>, page: PageRequest, earlier: Lines, areOrdered: boolean): Lines {
    const { keys } = pagingOf(this.steps)!;
    const isWithin = (row: Row): boolean =>
      (page.after === undefined || comparePositions(keys, positionIn(keys, row), page.after) > 0) &&
      (earlier.upTo === undefined || comparePositions(keys, positionIn(keys, row), earlier.upTo) <= 0);
    const all = chained(rowsIn([earlier.lines]), kept(this.run(source, 0, this.joint), isWithin));
    const lines: ByteString[] = [];
    let [bytes, last]: [number, Row | undefined] = [0, undefined];
    for (const row of areOrdered ? all : firstOf(all, page.rows + 1, this.orderOf(keys))) {
      if (lines.length === page.rows || bytes >= page.bytes)
        return { lines: bytesOf(lines.join("")), upTo: positionIn(keys, last!) };
      lines.push(`${encodeJson([...row])}\n`);
      bytes += lines.at(-1)!.length;
      last = row;
    }
    return { lines: bytesOf(lines.join("")), upTo: earlier.upTo };
  }

  /** The rows of the reply for one page. `passed` counts the rows of earlier pages, also those before the window. */
  finishPage(parts: readonly Lines[], passed: number): Lines & { readonly passed: number } {
    const { keys, window, rest } = pagingOf(this.steps)!;
    const upTo = lowestPosition(
      keys,
      parts.map((part) => part.upTo),
    );
    const isKnown = (row: Row): boolean =>
      upTo === undefined || comparePositions(keys, positionIn(keys, row), upTo) <= 0;
    const known = [...kept(rowsIn(parts.map(({ lines }) => lines)), isKnown)].sort(this.orderOf(keys));
    let rows: Iterable<Row> = known.slice(Math.max(0, window[0] - passed), window[1] - passed);
    for (const step of this.steps.slice(rest).filter(isRowByRow)) rows = this.step(step, Infinity, rows);
    return {
      lines: toLines(shown(rows)),
      upTo: passed + known.length < window[1] ? upTo : undefined,
      passed: passed + known.length,
    };
  }

  /** The rows of the reply. */
  finish(parts: readonly Uint8Array[]): Buffer {
    const { joint, steps } = this;
    const step = steps[joint];
    if (step?.kind !== "group") return toLines(shown(this.run(rowsIn(parts), joint, steps.length)));
    return toLines(shown(this.run(this.groupRows(step, groupsIn(parts)), joint + 1, steps.length)));
  }

  private run(source: Iterable<Row>, from: number, to: number): Iterable<Row> {
    let rows = source;
    for (let at = from; at < to; at++) {
      const next = this.steps.slice(at + 1).find(({ kind }) => kind !== "apply");
      rows = this.step(this.steps[at]!, next?.kind === "limit" ? next.offset + next.count : Infinity, rows);
    }
    return rows;
  }

  /** Later steps use only the first `most` rows. */
  private *step(step: Step, most: number, rows: Iterable<Row>): Generator<Row, void> {
    if (step.kind === "limit") return yield* limited(rows, step.offset, step.count);
    if (step.kind === "group") return yield* this.groupRows(step, groupsOf(step, rows));
    if (step.kind === "sort") {
      const wanted = Math.min(step.max ?? Infinity, most);
      for (const row of firstOf(wanted > MAX_ROWS ? bounded(rows) : rows, wanted, this.orderOf(step.keys))) {
        row.delete(ROW_BIRTH);
        yield row;
      }
      return;
    }
    for (const row of rows) {
      this.check();
      const value = step.expression.evaluate(row);
      if (step.kind === "apply") row.set(step.name, value).delete(ROW_SHOWN + step.name);
      if (step.kind === "apply" || isTrue(value)) yield row;
    }
  }

  private orderOf(keys: readonly SortKey[]): (one: Row, other: Row) => number {
    return (one, other) => {
      this.check();
      for (const { name, isDescending } of keys) {
        const order = compareValues(one.get(name) ?? null, other.get(name) ?? null, isDescending);
        if (order !== 0) return order;
      }
      return compareValues(one.get(ROW_ID)!, other.get(ROW_ID)!);
    };
  }

  private mergedGroups({ reducers }: Grouping, groups: Iterable<Group>): readonly Group[] {
    const merged = new Map<ByteString, Group>();
    for (const group of groups) {
      this.check();
      const only = group[0].length === 1 ? group[0][0] : undefined;
      const name = typeof only === "string" ? `"${only}` : encodeJson(group[0]);
      const states = merged.get(name)?.[1];
      if (states !== undefined)
        reducers.forEach((reducer, at) => {
          states[at] = reducer.merge(states[at], group[1][at]);
        });
      else if (merged.set(name, group).size > MAX_ROWS) throw tooLarge();
    }
    return [...merged.values()];
  }

  private *groupRows(step: Grouping, groups: Iterable<Group>): Generator<Row, void> {
    const merged = this.mergedGroups(step, groups);
    this.groupCount = merged.length;
    for (const [values, states] of merged) {
      const row: Row = new Map(step.by.map((name, at) => [name, values[at]!]));
      step.reducers.forEach((reducer, at) => row.set(reducer.name, reducer.result(states[at])));
      yield row.set(ROW_ID, values);
    }
  }
}

/** A row with a list belongs to a group for each of its items. */
function* groupsOf({ by, reducers }: Grouping, rows: Iterable<Row>): Generator<Group> {
  for (const row of rows) {
    const own = by.map((name) => row.get(name) ?? null);
    for (const values of own.some(isList) ? combinations(own, []) : [own])
      yield [values, reducers.map((reducer) => reducer.of(row))];
  }
}

function* combinations(
  all: readonly Value[],
  chosen: readonly Value[],
): Generator<readonly Value[], void, void> {
  if (chosen.length === all.length) return yield chosen;
  const value = all[chosen.length]!;
  for (const item of isList(value) ? value : [value]) yield* combinations(all, [...chosen, item]);
}

function* groupsIn(parts: readonly Uint8Array[]): Generator<Group> {
  for (const part of parts) for (const group of linesIn(part)) yield group as Group;
}

function* chained<Item>(first: Iterable<Item>, second: Iterable<Item>): Generator<Item> {
  yield* first;
  yield* second;
}

function* kept(rows: Iterable<Row>, keeps: (row: Row) => boolean): Generator<Row> {
  for (const row of rows) if (keeps(row)) yield row;
}

function* limited(rows: Iterable<Row>, offset: number, count: number): Generator<Row, void> {
  let seen = 0;
  for (const row of rows) {
    if (seen >= offset + count) return;
    if (seen++ >= offset) yield row;
  }
}

function* bounded(rows: Iterable<Row>): Generator<Row> {
  let seen = 0;
  for (const row of rows) {
    if (++seen > MAX_ROWS) throw tooLarge();
    yield row;
  }
}

function* shown(rows: Iterable<Row>): Generator<Row> {
  for (const row of rows) {
    row.delete(ROW_ID);
    row.delete(ROW_DISTANCE);
    for (const [name, text] of row)
      if (name.startsWith(ROW_SHOWN)) row.set(name.slice(ROW_SHOWN.length), text).delete(name);
    yield row;
  }
}

// Runs the steps of FT.AGGREGATE. Each shard runs them up to the first one that needs all rows, and does its share of that:
//
//   step       on each shard                 on the client's node
//   APPLY      runs it
//   GROUPBY    the states of its groups      merges the states
//   SORTBY                                   runs it
//
// Rows travel as lines of JSON, so that only threads parse many of them.

import { bytesOf } from "../../base/index";
import type { ByteString } from "../../base/index";
import { ROW_BIRTH, ROW_ID } from "../language/reducers";
import type { AggregateRequest, SortKey, Step } from "../language/requests";
import { compareValues, decodeJson, encodeJson, isList, isTrue } from "../language/values";
import type { Row, Value } from "../language/values";
import { refusal } from "../language/words";
import { firstOf } from "./hits";

/** For the rows that are sorted, and for groups. */
const MAX_ROWS = 1_000_000;
export const MAX_ANSWER_BYTES = 64 * 1024 * 1024;
/** The distance of KNN. */
export const ROW_DISTANCE = "\0distance";

type Grouping = Extract<Step, { kind: "group" }>;
type Group = readonly [values: readonly Value[], states: unknown[]];

export function tooLarge(): Error {
  return refusal(
    `The result exceeds ${MAX_ROWS} rows or ${MAX_ANSWER_BYTES} bytes. Narrow the query, or add LIMIT`,
  );
}

export function toLines(items: Iterable<unknown>): Buffer {
  let text = "";
  for (const item of items) {
    text += `${encodeJson(item instanceof Map ? [...item] : item)}\n`;
    if (text.length > MAX_ANSWER_BYTES) throw tooLarge();
  }
  return bytesOf(text);
}

/** The lines from this offset on, each with the offset after it. */
export function* linesIn(bytes: Uint8Array, from = 0): Generator<readonly [item: unknown, end: number]> {
  const lines = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  for (let end = lines.indexOf(10, from); end >= 0; end = lines.indexOf(10, from))
    yield [decodeJson(lines.toString("latin1", from, end)), (from = end + 1)];
}

export function* rowsIn(parts: readonly Uint8Array[]): Generator<Row> {
  for (const part of parts)
    for (const [entries] of linesIn(part)) yield new Map(entries as [ByteString, Value][]);
}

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
    const joint = this.steps.findIndex((step) => !("expression" in step));
    this.joint = joint < 0 ? this.steps.length : joint;
  }

  /** How many matches the steps can use. */
  get mostRows(): number {
    const [first] = this.steps;
    return first?.kind === "limit" ? first.offset + first.count : Infinity;
  }

  onShard(source: Iterable<Row>): Buffer {
    const rows = this.run(source, 0, this.joint);
    const step = this.steps[this.joint];
    if (step?.kind === "group") return toLines(this.mergedGroups(step, groupsOf(step, rows)));
    if (step?.kind === "limit") return toLines(limited(rows, 0, step.offset + step.count));
    return toLines(step === undefined ? rows : this.run(rows, this.joint, this.joint + 1));
  }

  /** The rows of the reply. */
  finish(parts: readonly Uint8Array[]): Buffer {
    const { joint, steps } = this;
    const step = steps[joint];
    if (step?.kind !== "group") return toLines(shown(this.run(rowsIn(parts), joint, steps.length)));
    const groups = parts.flatMap((part) => Array.from(linesIn(part), ([group]) => group as Group));
    return toLines(shown(this.run(this.groupRows(step, groups), joint + 1, steps.length)));
  }

  private run(source: Iterable<Row>, from: number, to: number): Iterable<Row> {
    let rows = source;
    for (let at = from; at < to; at++) rows = this.step(this.steps[at]!, this.steps[at + 1], rows);
    return rows;
  }

  private *step(step: Step, next: Step | undefined, rows: Iterable<Row>): Generator<Row, void> {
    if (step.kind === "limit") return yield* limited(rows, step.offset, step.count);
    if (step.kind === "group") return yield* this.groupRows(step, groupsOf(step, rows));
    if (step.kind === "sort") {
      const wanted = Math.min(step.max, next?.kind === "limit" ? next.offset + next.count : Infinity);
      for (const row of firstOf(wanted > MAX_ROWS ? bounded(rows) : rows, wanted, this.orderOf(step.keys))) {
        row.delete(ROW_BIRTH);
        yield row;
      }
      return;
    }
    for (const row of rows) {
      this.check();
      const value = step.expression.evaluate(row);
      if (step.kind === "apply") yield row.set(step.name, value);
      else if (isTrue(value)) yield row;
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

  private mergedGroups({ reducers }: Grouping, groups: Iterable<Group>): Iterable<Group> {
    const merged = new Map<ByteString, Group>();
    for (const group of groups) {
      this.check();
      const only = group[0].length === 1 ? group[0][0] : undefined;
      const name = typeof only === "string" ? `"${only}` : encodeJson(group[0]);
      const states = merged.get(name)?.[1];
      if (states !== undefined)
        reducers.forEach((reducer, at) => (states[at] = reducer.merge(states[at], group[1][at])));
      else if (merged.set(name, group).size > MAX_ROWS) throw tooLarge();
    }
    return merged.values();
  }

  private *groupRows(step: Grouping, groups: Iterable<Group>): Generator<Row, void> {
    for (const [values, states] of this.mergedGroups(step, groups)) {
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
    yield row;
  }
}

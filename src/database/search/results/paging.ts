// Divides the result of an aggregation into pages, so that a cursor keeps a position in place of its rows.
//
// The *position* of a row is the values of its SORTBY, and then its key. Each shard returns its first rows after a position, and says up
// to which position it has looked. The node takes the rows up to the lowest of these, and the next page begins there:
//
//   shard 1   a c e | up to e        the page has a b c d e
//   shard 2   b d g | up to g        g comes again with the next page
//
// A position names no shard, so it stays valid when keys move or a leader changes.

import { ROW_ID } from "../language/reducers";
import type { SortKey, Step } from "../language/requests";
import { compareValues } from "../language/values";
import type { Row, Value } from "../language/values";

export type Position = readonly Value[];

/** The request of a node to each shard. */
export interface PageRequest {
  readonly after: Position | undefined;
  /** A page ends with either of these, but it has at least one row. */
  readonly rows: number;
  readonly bytes: number;
}

export interface Paging {
  readonly keys: readonly SortKey[];
  /** Of all rows in this order, those from the first up to, but without, the second go on to the remaining steps. */
  readonly window: readonly [from: number, to: number];
  /** The first of those steps. They only apply and filter. */
  readonly rest: number;
}

export function isRowByRow(step: Step): step is Extract<Step, { kind: "apply" | "filter" }> {
  return step.kind === "apply" || step.kind === "filter";
}

/** undefined unless the steps have at most one SORTBY and then one LIMIT, with only APPLY between them, and no GROUPBY. */
export function pagingOf(steps: readonly Step[]): Paging | undefined {
  const joints = steps.filter((step) => !isRowByRow(step));
  const sort = joints[0]?.kind === "sort" ? joints[0] : undefined;
  const last = joints.at(-1);
  const limit = last?.kind === "limit" ? last : undefined;
  if (joints.length > Number(sort !== undefined) + Number(limit !== undefined)) return undefined;
  const first = joints[0] === undefined ? steps.length : steps.indexOf(joints[0]);
  if (limit !== undefined && steps.slice(first, steps.indexOf(limit)).some(({ kind }) => kind === "filter"))
    return undefined;
  const { offset = 0, count = Infinity } = limit ?? {};
  return {
    keys: sort?.keys ?? [],
    window: [offset, Math.min(sort?.max ?? Infinity, offset + count)],
    rest: first + 1,
  };
}

export function positionIn(keys: readonly SortKey[], row: Row): Position {
  return [...keys.map(({ name }) => row.get(name) ?? null), row.get(ROW_ID)!];
}

export function comparePositions(keys: readonly SortKey[], one: Position, other: Position): number {
  for (let at = 0; at < one.length; at++) {
    const order = compareValues(one[at]!, other[at]!, keys[at]?.isDescending);
    if (order !== 0) return order;
  }
  return 0;
}

/** undefined stands for the end of all rows. */
export function lowestPosition(
  keys: readonly SortKey[],
  all: readonly (Position | undefined)[],
): Position | undefined {
  return all.filter((each) => each !== undefined).sort((one, other) => comparePositions(keys, one, other))[0];
}

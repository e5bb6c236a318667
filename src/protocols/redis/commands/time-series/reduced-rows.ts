// The rows of one group of GROUPBY: for each time, one number from the rows that the group's series have at that time.
//
// The series are merged by time. Each has a buffer of its next rows, so memory does not grow with the range.
//
//   series a   1   3   5 │ …        when its buffer is empty, the series is read again, after the last time in it
//   series b     2 3 4   │ …
//   reduced    1 2 3 4 …
import type { Aggregator } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import { eachInSteps, isPauseDue } from "../many-arguments";
import { Bucket, bucketStart } from "./buckets";
import { rowTimeOf } from "./range-reads";
import type { RangeQuery, RowVisitor } from "./range-reads";

/** The series of a group share this many rows of 16 bytes. */
const BUFFERED_ROWS = 1024 * 1024;
export const ROWS_A_SERIES = { least: 16, most: 4096 } as const;

/** Visits the rows of each of these series in turn. `visitorOf` receives the position of a series among them. */
export type GroupRead<Member> = (
  members: readonly Member[],
  query: RangeQuery,
  visitorOf: (at: number) => RowVisitor,
) => Steps;

/** The rows of a series that were read and are not reduced yet. */
class Lookahead {
  /** The time of the next row. It is negated in a reversed read. */
  rank = Infinity;
  at = 0;
  /** Times and values in turn. */
  numbers: number[] = [];

  constructor(readonly position: number) {}
}

export function* eachReducedRow<Member>(
  members: readonly Member[],
  read: GroupRead<Member>,
  query: RangeQuery,
  reducer: Aggregator,
  visit: RowVisitor,
): Steps {
  const { aggregation, maxRows = Infinity } = query;
  const sign = query.isReversed === true ? -1 : 1;
  const share = Math.max(ROWS_A_SERIES.least, Math.floor(BUFFERED_ROWS / members.length));
  const bufferRows = Math.min(ROWS_A_SERIES.most, share, maxRows);
  const part = {
    ...query,
    maxRows: bufferRows,
    aggregation: aggregation && { ...aggregation, rowTime: undefined },
  };
  const fillerOf =
    ({ numbers }: Lookahead): RowVisitor =>
    (timeMs, values) =>
      void numbers.push(timeMs, values[0]!);
  const heap = members.map((_, at) => new Lookahead(at));
  yield* read(members, part, (at) => fillerOf(heap[at]!));
  const advanced = (at: number): void => {
    const series = heap[at]!;
    series.rank = series.at < series.numbers.length ? sign * series.numbers[series.at]! : Infinity;
    sink(heap, at);
  };
  yield* eachInSteps(members, (_, at) => advanced(members.length - 1 - at));
  for (let rows = 0, taken = 0; rows < maxRows && heap[0]!.rank !== Infinity; rows++) {
    const { rank } = heap[0]!;
    const timeMs = Math.abs(rank);
    const bucket = new Bucket(timeMs);
    for (let series = heap[0]!; series.rank === rank; series = heap[0]!) {
      bucket.add(timeMs, series.numbers[series.at + 1]!);
      series.at += 2;
      if (series.at === 2 * bufferRows && rows + 1 < maxRows) {
        [series.at, series.numbers] = [0, []];
        yield* read([members[series.position]!], { ...part, afterRowMs: timeMs }, () => fillerOf(series));
      }
      advanced(0);
      if (isPauseDue(taken++)) yield "pause";
    }
    visit(aggregation ? rowTimeOf(aggregation, bucketStart(aggregation, timeMs)) : timeMs, [
      reducer === "sum" && bucket.count === 0 ? NaN : bucket.valueOf(reducer),
    ]);
  }
}

/** Moves a series down the heap to its place. Equal times keep the order of the series, so a sum does not depend on the buffers. */
function sink(heap: Lookahead[], from: number): void {
  const series = heap[from]!;
  let at = from;
  for (let child = 2 * at + 1; child < heap.length; at = child, child = 2 * at + 1) {
    if (child + 1 < heap.length && precedes(heap[child + 1]!, heap[child]!)) child++;
    if (!precedes(heap[child]!, series)) break;
    heap[at] = heap[child]!;
  }
  heap[at] = series;
}

function precedes(one: Lookahead, other: Lookahead): boolean {
  return one.rank < other.rank || (one.rank === other.rank && one.position < other.position);
}

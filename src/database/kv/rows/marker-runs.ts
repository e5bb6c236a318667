// Lets scans jump over runs of deletion markers: plain rows that only say when their key was deleted. Ordered keys keep them for the
// time of their old versions, so a queue has thousands of them before its first entry.
//
// A scan notes each run that it has passed, unless a change in it is not committed yet. So a run holds in both views. Every later
// change is cut out of it before the next scan. The runs live in the leader's memory, and may be forgotten at any time.
import { bytesOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { RowRange } from "../../../storage/engine/index";
import { notReady } from "../steps";
import type { NotReady, Page } from "../steps";
import type { ScanLimits } from "./scan";

const MIN_MARKERS = 4;
const MAX_RUNS = 1024;
const MAX_BORDER_BYTES = 1024;
/** Writes pay for the runs, so these are dropped after this many changes without a scan. */
const MAX_UNUSED_CHANGES = 100_000;
/** A page is put together from at most this many reads, plus one for each row that it may have. */
const SPARE_READS = 8;

export interface Markers {
  /** The time of the deletion, as bytes that sort. undefined if the row is no marker. */
  timeOf(value: ByteString): ByteString | undefined;
  /** Later markers must be returned. undefined if none has to be. */
  readonly upTo: ByteString | undefined;
}

interface Run extends RowRange {
  /** Of its newest marker. */
  readonly time: ByteString;
  /** Contains all rows that have changed since the last scan. */
  changed?: RowRange;
}

interface Scanner {
  scan(lower: ByteString, upper: ByteString, limits: ScanLimits): Page | NotReady;
}

const least = (one: ByteString, other: ByteString): ByteString => (one < other ? one : other);
const most = (one: ByteString, other: ByteString): ByteString => (one > other ? one : other);
/** A slice would keep its whole page alive. */
const copyOf = (text: ByteString): ByteString => bytesOf(text).toString("latin1");

export class MarkerRuns {
  /** In order. They do not overlap. */
  private runs: Run[] = [];
  private unusedChanges = 0;
  private hasChanges = false;

  /** `isCommitted` tells whether all changes in a range are. */
  constructor(private readonly isCommitted: (lower: ByteString, upper: ByteString) => boolean) {}

  get isEmpty(): boolean {
    return this.runs.length === 0;
  }

  clear(): void {
    this.runs = [];
  }

  /** An evaluation has changed this plain row, or some other row. */
  touch(key?: ByteString): void {
    if (this.isEmpty) return;
    if (++this.unusedChanges > MAX_UNUSED_CHANGES) this.clear();
    if (key === undefined) return;
    const run = this.runs[this.firstWhere(({ upper }) => upper > key)];
    if (run === undefined || run.lower > key) return;
    if (key.length > MAX_BORDER_BYTES) run.changed = run;
    else
      run.changed = {
        lower: least(key, run.changed?.lower ?? key),
        upper: most(`${key}\0`, run.changed?.upper ?? key),
      };
    this.hasChanges = true;
  }

  /** The same as a scan of the session, but it may leave out markers. The caller has checked the locks of the whole range. */
  scan(session: Scanner, range: RowRange, limits: ScanLimits, markers: Markers): Page | NotReady {
    this.cutOutChanges();
    const reverse = limits.reverse === true;
    const [keys, values]: [ByteString[], ByteString[]] = [[], []];
    let [rest, { maxRows, maxBytes }] = [range, limits];
    const after = (border: ByteString): RowRange =>
      reverse ? { ...rest, upper: border } : { ...rest, lower: border };
    for (let reads = maxRows + SPARE_READS; rest.lower < rest.upper; reads--) {
      if (Math.min(reads, maxRows, maxBytes) <= 0)
        return { keys, values, next: reverse ? rest.upper : rest.lower };
      const run = this.nextRun(rest, reverse, markers);
      const part = reverse
        ? { ...rest, lower: run?.upper ?? rest.lower }
        : { ...rest, upper: run?.lower ?? rest.upper };
      if (part.lower < part.upper) {
        const page = session.scan(part.lower, part.upper, { ...limits, maxRows, maxBytes });
        if (page === notReady) return notReady;
        this.learn(part, page, reverse, markers);
        page.keys.forEach((key, at) => {
          keys.push(key);
          values.push(page.values[at]!);
          maxBytes -= key.length + page.values[at]!.length;
        });
        maxRows -= page.keys.length;
        if (page.next !== undefined) return { keys, values, next: page.next };
      }
      if (run === undefined) break;
      rest = after(reverse ? run.lower : run.upper);
    }
    return { keys, values, next: undefined };
  }

  private nextRun({ lower, upper }: RowRange, reverse: boolean, { upTo }: Markers): Run | undefined {
    const run =
      this.runs[
        reverse
          ? this.firstWhere((each) => each.lower >= upper) - 1
          : this.firstWhere((each) => each.upper > lower)
      ];
    if (run === undefined || run.lower >= upper || run.upper <= lower) return undefined;
    return upTo === undefined || run.time <= upTo ? run : undefined;
  }

  private learn(part: RowRange, { keys, values, next }: Page, reverse: boolean, markers: Markers): void {
    let [lower, time, count] = [reverse ? (next ?? part.lower) : part.lower, "", 0];
    for (let step = 0; step < keys.length; step++) {
      const at = reverse ? keys.length - 1 - step : step;
      const deleted = markers.timeOf(values[at]!);
      if (deleted === undefined) {
        if (count > 0) this.add({ lower, upper: keys[at]!, time }, count);
        [lower, time, count] = [`${keys[at]!}\0`, "", 0];
      } else [time, count] = [most(time, deleted), count + 1];
    }
    this.add({ lower, upper: reverse ? part.upper : (next ?? part.upper), time }, count);
  }

  /** A short run is kept only as a part of its neighbour. */
  private add(run: Run, markers: number): void {
    const from = this.firstWhere(({ upper }) => upper >= run.lower);
    const joined = this.runs.slice(
      from,
      this.firstWhere(({ lower }) => lower > run.upper),
    );
    if (run.lower >= run.upper || (markers < MIN_MARKERS && joined.length === 0)) return;
    if (
      Math.max(run.lower.length, run.upper.length) > MAX_BORDER_BYTES ||
      !this.isCommitted(run.lower, run.upper)
    )
      return;
    const all = (field: "lower" | "upper" | "time"): ByteString[] => [
      copyOf(run[field]),
      ...joined.map((each) => each[field]),
    ];
    this.runs.splice(from, joined.length, {
      lower: all("lower").reduce(least),
      upper: all("upper").reduce(most),
      time: all("time").reduce(most),
    });
  }

  private cutOutChanges(): void {
    this.unusedChanges = 0;
    if (this.runs.length > MAX_RUNS) this.clear();
    if (!this.hasChanges) return;
    this.hasChanges = false;
    this.runs = this.runs.flatMap((run) => {
      const { lower, upper, time, changed } = run;
      if (changed === undefined) return run;
      return [
        { lower, upper: changed.lower, time },
        { lower: changed.upper, upper, time },
      ].filter((part) => part.lower < part.upper);
    });
  }

  /** A binary search. Returns the number of runs if none matches. */
  private firstWhere(matches: (run: Run) => boolean): number {
    let [low, high] = [0, this.runs.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (matches(this.runs[middle]!)) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}

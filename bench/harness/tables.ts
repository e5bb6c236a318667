// The tables of reports, as Markdown.
import { median, spread } from "./statistics";
import type { Spread } from "./statistics";
import { ratioOf } from "./turns";
import type { Comparison, Limits, Results, Sample } from "./turns";

/** A number is rounded to three digits or to a whole. */
export type Cell = string | number | undefined;

/** 64210 becomes `64,210`. */
export function thousands(figure: number): string {
  return Math.round(figure).toLocaleString("en-US");
}

function cellText(cell: Cell): string {
  if (typeof cell === "string") return cell;
  if (cell === undefined || !Number.isFinite(cell)) return "–";
  return Math.abs(cell) >= 100 ? thousands(cell) : String(Number(cell.toPrecision(3)));
}

/** A ratio with its range. */
function times(ratio: Spread | undefined): string {
  if (ratio === undefined) return "–";
  const range = ratio.count === 1 ? "" : ` (${ratio.lowest.toFixed(2)}–${ratio.highest.toFixed(2)})`;
  return `${ratio.median.toFixed(2)} ×${range}`;
}

/** Columns without any value are left out. Without rows, the table is empty. */
export function table(head: readonly string[], rows: readonly (readonly Cell[])[]): string {
  if (rows.length === 0) return "";
  const texts = rows.map((row) => head.map((_, at) => cellText(row[at])));
  const line = (cells: readonly string[]): string =>
    `| ${cells.filter((_, at) => texts.some((row) => row[at] !== "–")).join(" | ")} |`;
  return [head, head.map((_, at) => (at === 0 ? "---" : "---:")), ...texts].map(line).join("\n");
}

function verdict(value: number, { floor, aim }: Limits, isMoreBetter: boolean): Cell[] {
  if (floor === undefined) return [undefined, undefined, undefined];
  const reaches = (limit = NaN): boolean => (isMoreBetter ? value >= limit : value <= limit);
  return [floor, aim, reaches(aim) ? "aim" : reaches(floor) ? "floor" : "**no**"];
}

/** A row for each comparison whose loads have run. The judged ratio is bold. */
export function ratioTable<Name extends string>(
  comparisons: readonly Comparison<Name>[],
  results: Results<Name>,
): string {
  const rows = comparisons.flatMap((comparison) => {
    const { title, pair, judged } = comparison;
    if (!pair.every((name) => results.has(name))) return [];
    const cells = (["speed", "cost", "p99Ms"] as const).map((figure) => {
      const text = times(ratioOf(results, pair, figure));
      return figure === judged ? `**${text}**` : text;
    });
    const value = ratioOf(results, pair, judged)?.median ?? NaN;
    return [[title, ...cells, ...verdict(value, comparison, judged === "speed")]];
  });
  return table(["ratio", "throughput", "CPU time", "p99", "floor", "aim", "reached"], rows);
}

/** Further figures of a run, by the titles of their columns. */
export type Columns<Run> = Readonly<Record<string, (run: Run) => number | undefined>>;

/** The medians of each load. */
export function loadTable<Name extends string, Run extends Sample>(
  results: Results<Name, Run>,
  titleOf: (name: Name) => string,
  more: Columns<Run>,
): string {
  const columns: Columns<Run> = {
    "p50, ms": (run) => run.p50Ms,
    "p99, ms": (run) => run.p99Ms,
    "CPU, µs": (run) => run.cost,
    ...more,
  };
  const rows = [...results].map(([name, runs]) => {
    const speed = spread(runs.map((run) => run.speed));
    const range = `${thousands(speed.lowest)}–${thousands(speed.highest)}`;
    const others = Object.values(columns).map((of) => median(runs.map((run) => of(run) ?? NaN)));
    return [titleOf(name), speed.median, range, runs.length, ...others];
  });
  return table(["load", "per second", "range", "runs", ...Object.keys(columns)], rows);
}

/** A figure that is no ratio of two loads. Less is better, unless the aim is above the floor. */
export interface Figure extends Limits {
  /** It ends with the unit. */
  readonly title: string;
  readonly values: readonly number[];
  readonly detail?: string;
}

export function figureTable(figures: readonly Figure[]): string {
  const rows = figures.flatMap((figure) => {
    const { title, values, floor = 0, aim = 0, detail } = figure;
    if (values.length === 0) return [];
    const { median, lowest, highest, count } = spread(values);
    const range = count === 1 ? undefined : `${cellText(lowest)}–${cellText(highest)}, ${count} runs`;
    return [[title, median, range, ...verdict(median, figure, aim > floor), detail]];
  });
  return table(["figure", "measured", "range", "floor", "aim", "reached", "details"], rows);
}

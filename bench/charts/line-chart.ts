// Draws a line chart as SVG. Points that cannot be drawn (negative, NaN, or 0 on a logarithmic axis) are skipped, and the line continues at the next point.
import { figureText } from "./figure-text";
import { logScaleOf, scaleOf } from "./scales";
import type { Scale } from "./scales";
import { FAINT, MUTED, SHADE, drawing, element, legend, seriesColor, textElement } from "./svg";

export interface Axis {
  readonly title: string;
  readonly isLogarithmic?: boolean;
  /** The text of a mark, if it is not the figure. */
  readonly markText?: (mark: number) => string;
}

export interface Series {
  readonly name: string;
  readonly points: readonly (readonly [x: number, y: number])[];
}

export interface LineChart {
  readonly title: string;
  readonly x: Axis;
  readonly y: Axis;
  readonly series: readonly Series[];
  /** Named ranges of x, such as events. They are shaded. */
  readonly spans?: readonly { readonly name: string; readonly from: number; readonly to: number }[];
  /** Named values of y, such as a budget. They are dashed lines. */
  readonly levels?: readonly { readonly name: string; readonly y: number }[];
}

const WIDTH = 760;
const HEIGHT = 420;
const PLOT = { left: 78, right: 716, top: 66, bottom: 360 };

/** Returns a complete SVG file. If there are no points to draw, the chart says so. */
export function lineChart(chart: LineChart): string {
  const series = chart.series.map(({ name, points }) => ({
    name,
    points: points.filter(([x, y]) => hasPlace(chart.x, x) && hasPlace(chart.y, y)),
  }));
  const points = series.flatMap((each) => each.points);
  const names = legend(
    chart.series.map(({ name }) => name),
    PLOT.left,
    48,
  );
  if (points.length === 0) {
    return drawing(WIDTH, HEIGHT, chart.title, [
      ...names,
      textElement("no figures", PLOT.left, PLOT.top + 20),
    ]);
  }
  const { spans = [], levels = [] } = chart;
  const x = scaleFor(chart.x, [...points.map((point) => point[0]), ...spans.map(({ to }) => to)]);
  const y = scaleFor(chart.y, [...points.map((point) => point[1]), ...levels.map((level) => level.y)]);
  return drawing(WIDTH, HEIGHT, chart.title, [
    ...names,
    ...spans.flatMap(({ name, from, to }) => shaded(name, across(x, from), across(x, to))),
    ...xMarks(chart.x, x),
    ...yMarks(chart.y, y),
    ...levels.flatMap((level) => dashed(level.name, up(y, level.y))),
    ...series.flatMap((each, index) => drawnSeries(each, index, x, y)),
  ]);
}

function hasPlace({ isLogarithmic }: Axis, figure: number): boolean {
  return Number.isFinite(figure) && (isLogarithmic === true ? figure > 0 : figure >= 0);
}

function scaleFor({ isLogarithmic }: Axis, figures: readonly number[]): Scale {
  return isLogarithmic === true ? logScaleOf(figures) : scaleOf(figures);
}

/** The name runs downwards, so that it fits a short span. */
function shaded(name: string, left: number, right: number): string[] {
  const width = Math.max(1, right - left);
  const [x, y] = [Math.round(left + 4), PLOT.top + 6];
  return [
    element("rect", { x: left, y: PLOT.top, width, height: PLOT.bottom - PLOT.top, fill: SHADE }),
    textElement(name, x, y, { transform: `rotate(90 ${x} ${y})`, "font-size": 11, fill: MUTED }),
  ];
}

function dashed(name: string, y: number): string[] {
  return [
    element("line", {
      x1: PLOT.left,
      y1: y,
      x2: PLOT.right,
      y2: y,
      stroke: MUTED,
      "stroke-dasharray": "5 4",
    }),
    textElement(name, PLOT.left + 6, y - 5, { "font-size": 11, fill: MUTED }),
  ];
}

function xMarks(axis: Axis, scale: Scale): string[] {
  const marks = scale.marks.flatMap((mark) => {
    const x = across(scale, mark);
    return [
      element("line", { x1: x, y1: PLOT.top, x2: x, y2: PLOT.bottom, stroke: FAINT }),
      textElement((axis.markText ?? figureText)(mark), x, PLOT.bottom + 18, { "text-anchor": "middle" }),
    ];
  });
  const middle = (PLOT.left + PLOT.right) / 2;
  return [...marks, textElement(axis.title, middle, PLOT.bottom + 42, { "text-anchor": "middle" })];
}

function yMarks(axis: Axis, scale: Scale): string[] {
  const marks = scale.marks.flatMap((mark) => {
    const y = up(scale, mark);
    return [
      element("line", { x1: PLOT.left, y1: y, x2: PLOT.right, y2: y, stroke: FAINT }),
      textElement((axis.markText ?? figureText)(mark), PLOT.left - 8, y + 4, { "text-anchor": "end" }),
    ];
  });
  const middle = (PLOT.top + PLOT.bottom) / 2;
  const turned = { "text-anchor": "middle", transform: `rotate(-90 20 ${middle})` };
  const frame = {
    x: PLOT.left,
    y: PLOT.top,
    width: PLOT.right - PLOT.left,
    height: PLOT.bottom - PLOT.top,
    fill: "none",
    stroke: FAINT,
  };
  return [...marks, textElement(axis.title, 20, middle, turned), element("rect", frame)];
}

function drawnSeries({ points }: Series, index: number, x: Scale, y: Scale): string[] {
  const stroke = seriesColor(index);
  const places = points.map(([right, high]) => [across(x, right), up(y, high)] as const);
  const path = places.map((place) => place.map((at) => at.toFixed(1)).join(",")).join(" ");
  const dots = places.length > 60 ? [] : places;
  return [
    element("polyline", { points: path, fill: "none", stroke, "stroke-width": 2 }),
    ...dots.map(([cx, cy]) => element("circle", { cx, cy, r: 2.5, fill: stroke })),
  ];
}

function across(scale: Scale, figure: number): number {
  return PLOT.left + scale.place(figure) * (PLOT.right - PLOT.left);
}

function up(scale: Scale, figure: number): number {
  return PLOT.bottom - scale.place(figure) * (PLOT.bottom - PLOT.top);
}

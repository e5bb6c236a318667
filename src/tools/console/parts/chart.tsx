// A chart over time. Its legend shows the values under the pointer. Without one, it shows the latest values, or those of the whole range.
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import UPlot from "uplot";
import { clockTime, joined, moment } from "../model/index";
import type { Tone } from "../model/index";

export interface Series {
  readonly name: string;
  readonly tone: Tone;
  /** null leaves a gap. */
  readonly values: readonly (number | null)[];
  /** The figure for the whole range. Without it, the legend shows the latest value. */
  readonly overall?: number | null;
  /** The legend names it only if the chart has a value of it. */
  readonly isRare?: boolean;
}

interface ChartProps {
  readonly title: string;
  /** In seconds since 1970. */
  readonly times: readonly number[];
  /** The first is the headline. */
  readonly series: readonly Series[];
  readonly format: (value: number) => string;
  /** The axis reaches at least this far, so that an idle cluster has a calm chart. Without it, the chart shows stored data: both axes fit them. */
  readonly leastTop?: number;
  readonly isBytes?: boolean;
  readonly note?: string | undefined;
}

const HEIGHT = 132;
const STORED_DATA_HEIGHT = 260;
/** The first label of the time is centred on its tick, which may lie at the edge. */
const LEFT_PADDING = 22;
const LEAST_SECONDS = 30;
const DAY_SECONDS = 86_400;
const FONT = "11px Geist, system-ui, sans-serif";
const POWERS_OF_TWO = Array.from({ length: 56 }, (_, power) => 2 ** power);

export function Chart(props: ChartProps): JSX.Element {
  const { title, times, series, format } = props;
  const figure = useRef<HTMLElement>(null);
  const plot = useRef<UPlot>(null);
  const [pointed, setPointed] = useState<number>();
  useEffect(() => {
    const holder = figure.current!.querySelector<HTMLElement>(".plot")!;
    const chart = new UPlot(optionsOf(props, figure.current!, setPointed), [[]], holder);
    plot.current = chart;
    const height = props.leastTop === undefined ? STORED_DATA_HEIGHT : HEIGHT;
    const sizes = new ResizeObserver(() => chart.setSize({ width: holder.clientWidth, height }));
    const redraw = (): void => chart.redraw();
    sizes.observe(holder);
    addEventListener("themechange", redraw);
    return () => {
      removeEventListener("themechange", redraw);
      sizes.disconnect();
      chart.destroy();
    };
  }, []);
  useEffect(() => plot.current!.setData([[...times], ...series.map(({ values }) => [...values])]), [times]);

  const time = pointed === undefined ? undefined : times[pointed];
  return (
    <figure class="card chart" ref={figure} aria-label={title}>
      <figcaption>
        <h2>{title}</h2>
        <span class="soft">
          {time === undefined
            ? joined(series[0]?.overall === undefined ? "Latest" : "Whole range", props.note)
            : props.leastTop === undefined
              ? moment(time * 1000)
              : clockTime(time * 1000, true)}
        </span>
      </figcaption>
      <p class="readings">
        {series.map(({ name, tone, values, overall, isRare }) => {
          const value =
            (pointed === undefined && overall !== undefined ? overall : values.at(pointed ?? -1)) ??
            undefined;
          return (
            <span key={name} hidden={isRare === true && values.every((each) => each === null)}>
              <strong>{value === undefined ? "–" : format(value)}</strong>
              <span class={`status ${tone}`}>{name}</span>
            </span>
          );
        })}
      </p>
      <div class="plot" aria-hidden="true" />
    </figure>
  );
}

/** A node that has just started has few samples. They begin at the right edge, instead of being stretched. */
function spanOf(first: number | null, last: number | null): [number, number] {
  const end = last ?? Date.now() / 1000;
  return [Math.min(first ?? end, end - LEAST_SECONDS), end];
}

/** A tick at midnight names its day. */
function tickText(ms: number, stepSeconds: number): string {
  const time = clockTime(ms, stepSeconds < 60);
  if (stepSeconds < DAY_SECONDS && time !== "00:00") return time;
  return new Date(ms).toLocaleDateString("en-GB", {
    month: "short",
    [stepSeconds < 28 * DAY_SECONDS ? "day" : "year"]: "numeric",
  });
}

function widthOfLabels({ ctx }: UPlot, labels: readonly string[] | null): number {
  ctx.save();
  ctx.font = FONT;
  const widest = Math.max(0, ...(labels ?? []).map((label) => ctx.measureText(label).width));
  ctx.restore();
  return Math.ceil(widest) + 12;
}

/** A value between two gaps makes no line. */
function lonePoints({ data }: UPlot, series: number): number[] {
  const has = (at: number): boolean => typeof data[series]![at] === "number";
  return Array.from(data[0], (_, at) => at).filter((at) => has(at) && !has(at - 1) && !has(at + 1));
}

function optionsOf(
  { series, format, leastTop, isBytes }: ChartProps,
  figure: HTMLElement,
  point: (index: number | undefined) => void,
): UPlot.Options {
  // A canvas knows no CSS variables, so the colours are read from elements that have them.
  const inkOf = (at: number): string =>
    getComputedStyle(figure.querySelectorAll(".status")[at]!, "::before").backgroundColor;
  const axis = {
    font: FONT,
    stroke: () => getComputedStyle(figure.querySelector(".soft")!).color,
    ticks: { show: false },
  };
  const wash = ({ ctx, bbox }: UPlot): CanvasGradient => {
    const gradient = ctx.createLinearGradient(0, bbox.top, 0, bbox.top + bbox.height);
    gradient.addColorStop(0, inkOf(0).replace(")", ", 0.26)"));
    gradient.addColorStop(1, inkOf(0).replace(")", ", 0.02)"));
    return gradient;
  };
  return {
    width: 300,
    height: HEIGHT,
    padding: [8, 0, 0, LEFT_PADDING],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, points: { show: false }, sync: { key: "charts" } },
    ...(leastTop !== undefined && {
      scales: {
        x: { range: (_, first, last) => spanOf(first, last) },
        y: { range: (_, __, most) => [0, Math.max(leastTop, (most ?? 0) * 1.15)] },
      },
    }),
    axes: [
      {
        ...axis,
        size: 24,
        space: 68,
        grid: { show: false },
        values: (_, ticks, __, ___, step) => ticks.map((tick) => tickText(tick * 1000, step)),
      },
      {
        ...axis,
        side: 1,
        size: widthOfLabels,
        space: 34,
        ...(isBytes === true && { incrs: POWERS_OF_TWO }),
        grid: { width: 1, stroke: () => getComputedStyle(figure).borderTopColor },
        values: (_, ticks) => ticks.map(format),
      },
    ],
    series: [
      {},
      ...series.map((_, at) => ({
        stroke: () => inkOf(at),
        width: 1.5,
        points: { show: false, size: 4, width: 0, fill: () => inkOf(at), filter: lonePoints },
        ...(at === 0 && { fill: wash }),
      })),
    ],
    hooks: { setCursor: [({ cursor }) => point(cursor.idx ?? undefined)] },
  };
}

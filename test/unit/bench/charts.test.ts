// Tests the charts by their text: positions, order and labels. A golden file would bury a wrong label under a thousand
// coordinates.
import {
  figureText,
  lineChart,
  overTimeChart,
  percentileChart,
  ratioChart,
} from "../../../bench/charts/index";
import { logScaleOf, scaleOf } from "../../../bench/charts/scales";

/** The points of every line, as numbers. */
function linesOf(svg: string): number[][][] {
  return [...svg.matchAll(/<polyline points="([^"]*)"/g)].map(([, points = ""]) =>
    points.split(" ").map((point) => point.split(",").map(Number)),
  );
}

function textsOf(svg: string): string[] {
  return [...svg.matchAll(/<text[^>]*>([^<]*)<\/text>/g)].map(([, text = ""]) => text);
}

describe("scales", () => {
  test("a linear scale begins at 0 and ends at a round number", () => {
    const scale = scaleOf([3, 47]);
    expect(scale.marks).toEqual([0, 10, 20, 30, 40, 50]);
    expect([0, 25, 50].map((figure) => scale.place(figure))).toEqual([0, 0.5, 1]);
    expect(scaleOf([0.7]).marks).toEqual([0, 0.2, 0.4, 0.6, 0.8]);
    expect(scaleOf([]).marks[0]).toBe(0);
  });

  test("a logarithmic scale gives each power of ten the same room", () => {
    const scale = logScaleOf([0.13, 10]);
    expect(scale.marks).toEqual([0.1, 0.2, 0.5, 1, 2, 5, 10]);
    expect(scale.place(1)).toBeCloseTo(0.5);
    expect(logScaleOf([2]).marks).toEqual([2, 5]);
  });
});

describe("a line chart", () => {
  const chart = {
    title: "Latency <of> a & b",
    x: { title: "rate" },
    y: { title: "ms" },
    series: [
      {
        name: "one",
        points: [
          [0, 0],
          [10_000, 50],
          [20_000, 100],
        ],
      },
      {
        name: "two",
        points: [
          [0, 0],
          [10_000, -1],
          [20_000, NaN],
        ],
      },
    ],
  } as const;

  test("points are placed by both scales, with larger values higher up", () => {
    const [one, two] = linesOf(lineChart(chart));
    const [first, middle, last] = one ?? [];
    expect(first).toEqual([78, 360]);
    expect(last).toEqual([716, 66]);
    expect(middle?.[0]).toBeCloseTo((78 + 716) / 2, 0);
    expect(middle?.[1]).toBeCloseTo((360 + 66) / 2, 0);
    // An axis has no place for -1 or NaN, so these points are left out.
    expect(two).toEqual([[78, 360]]);
  });

  test("title, series, axes and marks are labelled, and special characters are escaped", () => {
    const svg = lineChart(chart);
    expect(textsOf(svg)).toEqual(
      expect.arrayContaining(["Latency &lt;of&gt; a &amp; b", "one", "two", "rate", "ms", "20k", "100"]),
    );
    expect(svg).not.toContain("NaN");
    expect(svg.match(/<svg /g)).toHaveLength(1);
    expect(svg.endsWith("</svg>\n")).toBe(true);
  });

  test("a chart without points says so", () => {
    expect(textsOf(lineChart({ ...chart, series: [{ name: "none", points: [] }] }))).toContain("no figures");
  });
});

test("a chart over time shades its events, and has room for the budget", () => {
  const points = [[1, 1] as const, [2, 0] as const, [3, 2] as const];
  const svg = overTimeChart("p99", [{ name: "SET", points }], {
    spans: [{ name: "backup", from: 1, to: 3 }],
    levels: [{ name: "budget", y: 10 }],
  });
  expect(textsOf(svg)).toEqual(expect.arrayContaining(["backup", "budget", "10"]));
  const [first, last] = linesOf(svg)[0]!;
  const [, left, width] = /<rect x="(\S+)" y="66" width="(\S+)"/.exec(svg)!;
  expect(Number(left)).toBe(first![0]);
  expect(Number(left) + Number(width)).toBeCloseTo(last![0]!, 0);
});

test("a chart by percentile ends where fewer than five requests are slower", () => {
  const latencies = { count: 5000, percentileMs: (percentile: number) => percentile };
  const texts = textsOf(percentileChart("GET", [{ name: "one", latencies }]));
  expect(texts.filter((text) => text.endsWith("%"))).toEqual(
    expect.arrayContaining(["50 %", "99 %", "99.9 %"]),
  );
  expect(texts).not.toContain("99.99 %");
});

test("bars are proportional to their ratios, and the line at 1 divides their colours", () => {
  const bars = [
    ["SET", 0.5],
    ["GET", 2],
  ] as const;
  const svg = ratioChart({ title: "Peers", footnote: "Medians", groups: [{ title: "Redis", bars }] });
  const [slower, faster] = svg.matchAll(/<rect x="(\S+)" y="\S+" width="(\S+)" height="14" fill="(\S+)"/g);
  expect(Number(faster![2])).toBeCloseTo(4 * Number(slower![2]));
  expect(faster![3]).not.toBe(slower![3]);
  const [, line] = /<line x1="(\S+)"[^>]*#222222/.exec(svg)!;
  expect(Number(line)).toBeCloseTo(Number(slower![1]) + 2 * Number(slower![2]));
  expect(textsOf(svg)).toEqual(
    expect.arrayContaining(["Peers", "Redis", "SET", "0.50", "2.00", "1 ×", "Medians"]),
  );
});

test("numbers are shortened to about three digits and a unit", () => {
  expect([0, 0.05, 12.34, 999, 1234, 45_678, 1_234_567].map(figureText)).toEqual([
    "0",
    "0.05",
    "12.3",
    "999",
    "1.23k",
    "45.7k",
    "1.23M",
  ]);
});

// Draws ratios as horizontal bars in groups, with a line at 1. All bars start at 0, so that their lengths can be compared.
import { scaleOf } from "./scales";
import { FAINT, INK, drawing, element, legend, seriesColor, textElement } from "./svg";

export interface RatioChart {
  readonly title: string;
  readonly footnote: string;
  readonly groups: readonly {
    readonly title: string;
    readonly bars: readonly (readonly [name: string, ratio: number])[];
  }[];
}

const ROW_PX = 18;
const HEADING_PX = 28;
const TOP = 76;
const LEFT = 230;
const BARS_PX = 480;
const WIDTH = 770;

/** Returns a complete SVG file. */
export function ratioChart({ title, footnote, groups }: RatioChart): string {
  const scale = scaleOf([1, ...groups.flatMap(({ bars }) => bars.map(([, ratio]) => ratio))]);
  const across = (ratio: number): number => LEFT + scale.place(ratio) * BARS_PX;
  const parts = legend(["Basalt is at least as fast", "Basalt is slower"], 16, 48);
  for (const mark of new Set([...scale.marks, 1]))
    parts.push(textElement(`${mark} ×`, across(mark), TOP, { "text-anchor": "middle" }));
  let y = TOP;
  for (const group of groups) {
    parts.push(textElement(group.title, 16, y + HEADING_PX - 7, { "font-weight": "bold" }));
    y += HEADING_PX;
    const span = { y1: y - 2, y2: y + group.bars.length * ROW_PX };
    const line = (mark: number, stroke: string): string =>
      element("line", { x1: across(mark), x2: across(mark), ...span, stroke });
    parts.push(...scale.marks.map((mark) => line(mark, FAINT)));
    for (const [name, ratio] of group.bars) {
      parts.push(
        textElement(name, LEFT - 8, y + 12, { "text-anchor": "end" }),
        element("rect", {
          x: LEFT,
          y: y + 1,
          width: across(ratio) - LEFT,
          height: ROW_PX - 4,
          fill: seriesColor(ratio >= 1 ? 0 : 1),
        }),
        // The line at 1 would cross a figure at the end of a shorter bar.
        textElement(ratio.toFixed(2), across(Math.max(1, ratio)) + 6, y + 12),
      );
      y += ROW_PX;
    }
    parts.push(line(1, INK));
  }
  return drawing(WIDTH, y + 40, title, [...parts, textElement(footnote, 16, y + 26, { "font-size": 11 })]);
}

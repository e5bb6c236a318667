// A scale maps a figure to a position between 0 and 1 on an axis, and chooses the figures that get a mark.

export interface Scale {
  /** Returns 0 for the low end of the axis and 1 for the high end. */
  place(figure: number): number;
  readonly marks: readonly number[];
}

const LINEAR_MARKS = 6;

/** A scale that begins at 0 and contains all the figures. */
export function scaleOf(figures: readonly number[]): Scale {
  const highest = Math.max(0, ...figures);
  const step = roundStep((highest > 0 ? highest : 1) / LINEAR_MARKS);
  const steps = Math.max(1, Math.ceil(highest / step - 1e-9));
  const top = steps * step;
  return {
    place: (figure) => figure / top,
    marks: Array.from({ length: steps + 1 }, (_, index) => Number((index * step).toPrecision(12))),
  };
}

/** A logarithmic scale that contains all the figures, which must be positive. Its marks are 1, 2 and 5 times a power of ten. */
export function logScaleOf(figures: readonly number[]): Scale {
  const stepAt = (index: number): number =>
    Number(`${[1, 2, 5][((index % 3) + 3) % 3]}e${Math.floor(index / 3)}`);
  const [lowest, highest] = [Math.min(...figures), Math.max(...figures)];
  let first = 3 * Math.floor(Math.log10(lowest));
  while (stepAt(first + 1) <= lowest) first++;
  const marks = [stepAt(first)];
  do marks.push(stepAt(first + marks.length));
  while (marks.at(-1)! < highest);
  return { place: (figure) => Math.log(figure / marks[0]!) / Math.log(marks.at(-1)! / marks[0]!), marks };
}

/** The smallest step of 1, 2, 2.5, 5 or 10 times a power of ten that is at least `least`. */
function roundStep(least: number): number {
  const power = 10 ** Math.floor(Math.log10(least));
  return power * (([1, 2, 2.5, 5] as const).find((factor) => factor * power >= least * (1 - 1e-9)) ?? 10);
}

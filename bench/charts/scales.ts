// A linear scale maps a figure to a position between 0 and 1 on an axis, and chooses the figures that get a mark.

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

/** The smallest step of 1, 2, 2.5, 5 or 10 times a power of ten that is at least `least`. */
function roundStep(least: number): number {
  const power = 10 ** Math.floor(Math.log10(least));
  return power * (([1, 2, 2.5, 5] as const).find((factor) => factor * power >= least * (1 - 1e-9)) ?? 10);
}

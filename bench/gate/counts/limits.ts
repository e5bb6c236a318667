// The recorded counts, and the decision whether new ones exceed them.

export const FIGURES = [
  "sourceCharacters",
  "allocatedBytes",
  "addonCalls",
  "syncs",
  "messages",
  "loggedBytes",
] as const;
export type Figure = (typeof FIGURES)[number];
/** For one request, on all nodes together. */
export type Counts = Readonly<Record<Figure, number>>;

export interface Recorded {
  /** The major version. Objects have other sizes in another one. */
  readonly node: number;
  readonly loads: Readonly<Record<string, Counts>>;
}

/** Half of the slow-down that the gate must find. */
const MAX_GROWTH = 1.16;
/** A stray sync or heartbeat in a slice does not count. */
const NEGLIGIBLE = 0.02;

export function exceeded(counts: Counts, recorded: Counts, isSameNode: boolean): Figure[] {
  return FIGURES.filter(
    (name) =>
      (isSameNode || name !== "allocatedBytes") &&
      counts[name] > Math.max(recorded[name] * MAX_GROWTH, recorded[name] + NEGLIGIBLE),
  );
}

/** One figure of each kind, from those of several slices. */
export function summary(slices: readonly Counts[], pick: (values: number[]) => number): Counts {
  return Object.fromEntries(FIGURES.map((name) => [name, pick(slices.map((each) => each[name]))])) as Counts;
}

export function rounded(counts: Counts): Counts {
  return Object.fromEntries(FIGURES.map((name) => [name, Number(counts[name].toPrecision(3))])) as Counts;
}

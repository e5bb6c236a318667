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

/** 16 % is half of the slow-down that the gate must find. On a busy machine, timers and heartbeats add to the other figures. */
const MAX_GROWTH: Counts = {
  sourceCharacters: 1.16,
  allocatedBytes: 1.3,
  addonCalls: 1.3,
  syncs: 1.16,
  messages: 1.6,
  loggedBytes: 1.16,
};
/** With leaders apart, timing decides which clients share a transaction, and which entries share a sync. */
const MAX_APART_GROWTH: Counts = {
  ...MAX_GROWTH,
  addonCalls: 1.6,
  syncs: 1.6,
  messages: 1.9,
  loggedBytes: 1.6,
};
/** A stray sync or heartbeat in a slice does not count. */
const NEGLIGIBLE = 0.02;

export function exceeded(
  counts: Counts,
  recorded: Counts,
  isSameNode: boolean,
  areLeadersApart = false,
): Figure[] {
  const maxGrowth = areLeadersApart ? MAX_APART_GROWTH : MAX_GROWTH;
  return FIGURES.filter(
    (name) =>
      (isSameNode || name !== "allocatedBytes") &&
      counts[name] > Math.max(recorded[name] * maxGrowth[name], recorded[name] + NEGLIGIBLE),
  );
}

/** One figure of each kind, from those of several slices. */
export function summary(slices: readonly Counts[], pick: (values: number[]) => number): Counts {
  return Object.fromEntries(FIGURES.map((name) => [name, pick(slices.map((each) => each[name]))])) as Counts;
}

export function rounded(counts: Counts): Counts {
  return Object.fromEntries(FIGURES.map((name) => [name, Number(counts[name].toPrecision(3))])) as Counts;
}

// The words and limits of time series that both their commands and the parameters `ts-*` use.

/** Their order is part of the format of rules. */
export const AGGREGATORS = [
  "avg",
  "sum",
  "min",
  "max",
  "range",
  "count",
  "first",
  "last",
  "std.p",
  "std.s",
  "var.p",
  "var.s",
  "twa",
  "countnan",
  "countall",
] as const;
export type Aggregator = (typeof AGGREGATORS)[number];

/** The policies for a second sample with the same time. Their order is part of the format. */
export const DUPLICATE_POLICIES = ["block", "first", "last", "min", "max", "sum"] as const;
export type DuplicatePolicy = (typeof DUPLICATE_POLICIES)[number];

export const CHUNK_SIZES = { least: 48, most: 1024 * 1024, step: 8 } as const;
export const MAX_RULES = 64;

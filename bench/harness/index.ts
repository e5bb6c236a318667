// The parts that all benchmarks share: options, processes, turns, tables and reports.
export { runBenchmark } from "./benchmark";
export type { Benchmark } from "./benchmark";
export { say, usage } from "./command-line";
export type { GivenOptions, OptionsOf } from "./command-line";
export { Report } from "./report";
export type { SavedReport } from "./report";
export { datedReports, replaceReport } from "./report-files";
export { ROOT, Rig, builtBasalt, installed } from "./rig";
export type { Load } from "./rig";
export { median, medianInterval, quantile, ratioOfPairs, spread } from "./statistics";
export type { Spread } from "./statistics";
export { table, thousands } from "./tables";
export type { Cell, Figure } from "./tables";
export { SETTLED, against, cpuUs, inTurns, quiet, rateOf, ratioOf, timed } from "./turns";
export type { Comparison, Completed, Limits, Results, Sample } from "./turns";

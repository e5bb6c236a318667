// Summarises runs, writes reports as Markdown and JSON, and updates the index of reports.
export { readEnvironment, shellWord } from "./environment";
export { milliseconds, thousands } from "./figures";
export { renderMarkdown } from "./markdown";
export type { Picture } from "./markdown";
export { reportCharts } from "./report-charts";
export type { Chart } from "./report-charts";
export { REPORT_FORMAT } from "./report-data";
export type {
  CaseSummary,
  DiskRun,
  Environment,
  MeasuredServer,
  RatioSummary,
  Report,
  Run,
  ServerSummary,
} from "./report-data";
export { replaceReport, reportStem, writeReport } from "./report-files";
export type { ReportFiles } from "./report-files";
export { summarise, summariseDisk } from "./summary";
export type { DiskSummary } from "./summary";
export { judgeTarget, targetTable } from "./targets";
export type { FiguresOf, Target } from "./targets";

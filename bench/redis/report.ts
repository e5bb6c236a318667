// The tables of the comparison with Redis, and notes on everything that may have disturbed them.
import { against, median, table } from "../harness/index";
import type { Report } from "../harness/index";
import { caseTitle } from "./plan";
import type { Run } from "./runner";

/** If other processes used more cores than this, a note says that the figures are disturbed. */
const NOISY_OTHER_CORES = 0.15;

/** The first server is compared with each of the others. */
export function reportRuns(report: Report, runs: readonly Run[], servers: readonly string[]): void {
  const results = new Map<string, Run[]>();
  const titles = [...new Set(runs.map((run) => caseTitle(run.case)))];
  for (const title of titles) {
    for (const server of servers) {
      const own = runs.filter((run) => caseTitle(run.case) === title && run.server === server);
      if (own.length > 0) results.set(`${title}: ${server}`, own);
    }
  }
  const busy = runs.filter((run) => !run.isQuiet).length;
  if (busy > 0)
    report.add(
      `> In ${busy} of ${runs.length} runs the server was still busy at the time limit. Their CPU time is too low.`,
    );
  const others = Math.max(...Array.from(results.values(), (own) => median(own.map((run) => run.otherCores))));
  if (others > NOISY_OTHER_CORES)
    report.add(
      `> Other processes and the machine's host took up to ${others.toFixed(2)} cores (median of a load). Be careful with the figures.`,
    );

  const [first = "", ...peers] = servers;
  // In an open loop, all servers have the same throughput until they fall behind.
  const closed = titles.filter((title) => results.get(`${title}: ${first}`)?.[0]?.openLoop === undefined);
  const comparisons = closed.flatMap((title) =>
    peers.map((peer) => against(`${title}: ${first} / ${peer}`, [`${title}: ${first}`, `${title}: ${peer}`])),
  );
  report.compare(comparisons, results, String, {
    "p99.9, ms": ({ latency }) => latency.percentilesUs[99.9]! / 1000,
    "generator's CPU, µs": (run) => run.generatorCost,
    "sent late: p99, ms": ({ openLoop }) => openLoop && openLoop.lateness.percentilesUs[99]! / 1000,
    "bytes read from disk": (run) => run.case.data && run.readBytes / run.operations,
  });
  // Sums, because a compaction falls into one run and serves several.
  const written = [...results].flatMap(([title, own]) => {
    const sum = (of: (run: Run) => number): number => own.reduce((total, run) => total + of(run), 0);
    if (own[0]!.case.workload !== "set") return [];
    return [[title, sum((run) => run.writtenBytes) / sum((run) => run.operations * run.case.valueBytes)]];
  });
  report.add(table(["load", "bytes written to disk for a byte of values"], written));
}

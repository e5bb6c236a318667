// Renders a report as Markdown. The tables come first, then the method, the machine, and the command that repeats the
// benchmark.
import { HOT_KEYS, ZIPFIAN_EXPONENT } from "../load/index";
import { caseTitle, ladderTitle } from "../plan";
import { median, relativeWidth } from "../statistics";
import type { Spread } from "../statistics";
import { milliseconds, thousands } from "./figures";
import type { CaseSummary, Report, ServerSummary } from "./report-data";
import { summariseDisk } from "./summary";

/** If other processes used more cores than this, a note says that the figures are disturbed. */
const NOISY_OTHER_CORES = 0.15;

/** A picture in the report, with its path relative to the page. */
export interface Picture {
  readonly path: string;
  readonly title: string;
}

export function renderMarkdown(report: Report, pictures: readonly Picture[] = []): string {
  const blocks = [
    heading(report),
    notes(report),
    ratioTable(report),
    pictures.map(({ path, title }) => `![${title}](${path})`).join("\n\n"),
    figureTable(report),
    writtenTable(report),
    rateTable(report),
    diskTable(report),
    method(report),
    machine(report),
    `## Repeat\n\n\`\`\`sh\n${report.environment.command}\n\`\`\``,
  ];
  return `${blocks.filter((block) => block !== "").join("\n\n")}\n`;
}

function heading({ environment, name, servers }: Report): string {
  const changed = environment.modified ? ", with uncommitted changes" : "";
  const measured = servers.map((server) => `${server.title} ${server.version}`).join("; ");
  return `# Benchmark ${name}, ${environment.startedAt.slice(0, 10)}\n\nCommit ${environment.commitShort}${changed}. Measured: ${measured}.`;
}

function notes({ cases, missingServers, options, runs }: Report): string {
  const lines: string[] = [];
  if (options.tiny) lines.push("A tiny run: it only shows that everything works. Its figures mean nothing.");
  for (const server of missingServers) lines.push(`${server} was skipped: it is not installed here.`);
  const busy = runs.filter((run) => !run.quiet).length;
  if (busy > 0) {
    lines.push(
      `In ${busy} of ${runs.length} runs the server was still busy with background work when the time limit was reached. Their CPU per operation is too low.`,
    );
  }
  const others = Math.max(
    ...cases.flatMap(({ servers }) => servers.map((server) => server.otherCores.median)),
    0,
  );
  if (others > NOISY_OTHER_CORES) {
    lines.push(
      `The machine was busy with other work: other processes used up to ${others.toFixed(2)} cores (median of a case). Do not trust the figures, and be careful with the ratios.`,
    );
  }
  return lines.map((line) => `> ${line}`).join("\n>\n");
}

function ratioTable(report: Report): string {
  const title = new Map(report.servers.map((server) => [server.name, server.title]));
  const rows = closedLoops(report).flatMap((summary) =>
    summary.ratios.map((ratio) => [
      caseTitle(summary.case),
      `${title.get(ratio.subject) ?? ratio.subject} / ${title.get(ratio.reference) ?? ratio.reference}`,
      times(ratio.operationsPerSecond),
      times(ratio.p99),
      times(ratio.serverCpu),
    ]),
  );
  if (rows.length === 0) return "";
  const head = ["load", "ratio of", "throughput", "p99", "server CPU per operation"];
  return `## Ratios\n\nMedian of the ratios of pairs, with the lowest and the highest. For throughput, more is better. For the other columns, less is better.\n\n${table(head, rows)}`;
}

function closedLoops({ cases }: Report): CaseSummary[] {
  return cases.filter((summary) => summary.case.rate === undefined);
}

function figureTable(report: Report): string {
  const rows = closedLoops(report).flatMap(figureRows);
  if (rows.length === 0) return "";
  const head = [
    ...["load", "server", "operations/s", "p50 ms", "p99 ms", "p99.9 ms"],
    ...["server µs/op", "generator µs/op"],
  ];
  return `## Figures\n\nMedians over the repetitions; ± is half the distance from lowest to highest.\n\n${table(head, rows)}`;
}

function figureRows({ case: benchCase, servers }: CaseSummary): string[][] {
  return servers.map((server: ServerSummary) => [
    caseTitle(benchCase),
    server.server,
    `${thousands(server.operationsPerSecond.median)} ± ${((relativeWidth(server.operationsPerSecond) / 2) * 100).toFixed(0)} %`,
    milliseconds(server.p50Us.median),
    milliseconds(server.p99Us.median),
    milliseconds(server.p999Us.median),
    server.serverCpuUsPerOperation.median.toFixed(2),
    server.generatorCpuUsPerOperation.median.toFixed(2),
  ]);
}

/** Sums, because a compaction falls into one run and serves several. */
function writtenTable(report: Report): string {
  const sets = closedLoops(report).filter((summary) => summary.case.workload === "set");
  const rows = sets.flatMap(({ case: benchCase, servers }) =>
    servers.map(({ server }) => {
      const own = report.runs.filter((run) => run.caseId === benchCase.id && run.server === server);
      const written = own.reduce((sum, run) => sum + run.serverWrittenBytes, 0);
      const stored = own.reduce((sum, run) => sum + run.operations * benchCase.valueBytes, 0);
      return [caseTitle(benchCase), server, (written / stored).toFixed(2)];
    }),
  );
  if (rows.length === 0) return "";
  return `## Bytes written\n\nBytes written to disk for each byte of a value, over all repetitions.\n\n${table(["load", "server", "bytes for a byte"], rows)}`;
}

function rateTable({ cases, runs }: Report): string {
  const rows = cases.flatMap(({ case: benchCase, servers }) => {
    const { rate, id } = benchCase;
    if (rate === undefined) return [];
    return servers.map((summary) => {
      const own = runs.filter((run) => run.caseId === id && run.server === summary.server);
      const late = (percentile: number) =>
        milliseconds(median(own.map((run) => run.openLoop?.lateness.percentilesUs[percentile] ?? NaN)));
      return [
        ladderTitle(benchCase),
        summary.server,
        thousands(rate),
        thousands(summary.operationsPerSecond.median),
        ...[summary.p50Us, summary.p99Us, summary.p999Us].map((spread) => milliseconds(spread.median)),
        `${late(50)}, ${late(99)}`,
        summary.serverCpuUsPerOperation.median.toFixed(2),
      ];
    });
  });
  if (rows.length === 0) return "";
  const head = [
    ...["load", "server", "due/s", "answered/s", "p50 ms", "p99 ms", "p99.9 ms"],
    ...["sent late ms (p50, p99)", "server µs/op"],
  ];
  return `## Latency against rate

Open loop: requests are due at the given rate, however fast the server is. Latency counts from the moment a request was due, so
every request that became due during a stall shows the delay. "Sent late" is the generator's own part of the latency. A server
that answered less than nine tenths of the due requests skipped the higher rates.

${table(head, rows)}`;
}

function diskTable({ cases, runs, disk = [], options }: Report): string {
  const summaries = summariseDisk(cases, runs, disk);
  const [first] = summaries;
  if (first === undefined) return "";
  const { blockBytes, depth, fileBytes, direct } = first.diskRun;
  const rows = summaries.map((summary) => [
    caseTitle(summary.case),
    summary.server,
    thousands(summary.operationsPerSecond.median),
    thousands(summary.diskReadsPerSecond.median),
    times(summary.share),
    thousands(summary.readBytesPerOperation.median),
  ]);
  const head = ["load", "server", "operations/s", "reads/s of the disk alone", "ratio", "bytes read/op"];
  const how = direct
    ? "bypassing the page cache (O_DIRECT)"
    : "through the page cache, because this file system does not allow bypassing it: this is not the limit of the disk";
  return `## Data ten times the cache, compared with the disk alone

The server's caches had ${mebibytes(options.cacheBytes)} MiB in all. The disk alone was measured within the same minute: random reads of ${blockBytes} B (a block of
Basalt's tables), ${depth} at a time, from a file of ${mebibytes(fileBytes)} MiB on the same file system, ${how}.
While the server was measured, its table files were dropped from the page cache four times per second. "bytes read/op" shows
how much the server read from the disk for each operation.

${table(head, rows)}`;
}

function mebibytes(bytes: number): string {
  return (bytes / 2 ** 20).toFixed(0);
}

function method(report: Report): string {
  const { options, servers } = report;
  const turns = options.keepsServers
    ? ", all on the same servers, which run each load in turns"
    : servers.length > 1
      ? `. In each, the servers are started fresh on the same file system and run each load in turns. A different server starts each time`
      : ", each with a fresh server";
  return `## How it was measured

- ${options.repetitions} repetition${options.repetitions === 1 ? "" : "s"}${turns}.
- ${keysText(report)}, all written before the runs. Keys are chosen uniformly unless the load says otherwise (zipfian: exponent
  ${ZIPFIAN_EXPONENT}, with popular keys spread over the key space; hot: ${HOT_KEYS} keys receive all requests). Values are random bytes; compressible ones are half text.
- Basalt's own load generator runs as a separate process on the same machine and connects to 127.0.0.1. Closed loop: each
  connection writes a pipeline of requests at once and waits for all replies. Latency lasts from that write to the last reply.
${timing(report)}`;
}

function timing({ options }: Report): string {
  const cpu =
    "- Server CPU is the user and system time of all threads of the process, divided by the number of operations.";
  if (options.keepsServers) {
    return `- Each load runs for ${options.warmUpSeconds} s without measuring, and then in turns of ${options.seconds} s. A server is suspended outside of its turns, so its background
  work competes with its own load. Redis rewrites its log, as it does by default.
${cpu} It leaves out the process that rewrites Redis's log.`;
  }
  return `- Before each run, the server is loaded for ${options.warmUpSeconds} s without measuring and then left alone until it is quiet. After that,
  ${options.seconds} s are measured.
${cpu} It is measured from the
  start of the load until the server is quiet again (hardly any CPU or writes for ${options.quietMs} ms).`;
}

function keysText({ cases }: Report): string {
  const counts = [...new Set(cases.map((summary) => summary.case.keys))].sort((one, other) => one - other);
  return `${counts.map(thousands).join(" or ")} keys`;
}

function machine({ environment }: Report): string {
  const gibibytes = (environment.memoryBytes / 2 ** 30).toFixed(0);
  return `## Machine

${environment.cores} × ${environment.processor}, ${gibibytes} GiB, Linux ${environment.kernel}, Node ${environment.node}; data on ${environment.dataFileSystem};
load average at the start ${environment.loadAverage.toFixed(2)}; started ${environment.startedAt}; commit ${environment.commit}.`;
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) => `| ${cells.join(" | ")} |`;
  // The first two columns contain words, the others figures.
  const rule = head.map((_, column) => (column < 2 ? "---" : "---:"));
  return [line(head), line(rule), ...rows.map(line)].join("\n");
}

function times(ratio: Spread | undefined): string {
  if (ratio === undefined) return "–";
  const { median, lowest, highest } = ratio;
  return `**${median.toFixed(2)}** (${lowest.toFixed(2)}–${highest.toFixed(2)})`;
}

// The findings as one HTML file. It has its styles and drawings inside, and no scripts.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { overTimeChart, percentileChart } from "../charts/index";
import { escaped, seriesColor } from "../charts/svg";
import { flameGraph } from "../flame/flame-graph";
import { ROOT, thousands } from "../harness/index";
import { Latencies, STEADY_LOAD, STEADY_RATE } from "../load/index";
import { BUDGET_MS, COLUMNS, COMMANDS, PERCENTILES } from "./findings";
import { caveats, compared, isOverBudget, latencyCells, msText, startSentence, titleOf } from "./findings";
import type { Compared, Findings, ServerName } from "./findings";
import { noiseOf } from "./noise";

const WINDOW_SECONDS = 0.5;
const BUDGET = { levels: [{ name: "budget for p99", y: BUDGET_MS.SET[99] }] };

export function pageOf(findings: Findings): string {
  const { isTooNoisy, sentence } = noiseOf(findings.rounds);
  const { clients, valueBytes } = STEADY_LOAD;
  const rounds = findings.rounds.get("node")!;
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Basalt: latency and throughput</title>
<style>${readFileSync(join(ROOT, "bench/latency/page.css"), "utf8")}</style>
<header>
<h1>Basalt: latency and throughput</h1>
<p>${escaped(findings.setting)}</p>
</header>
<main>
<p class="note ${isTooNoisy ? "warning" : "fine"}">${escaped(sentence)}</p>
${caveats(findings)
  .map((each) => `<p class="note warning">${escaped(each)}</p>`)
  .join("\n")}
<h2>Latency at ${thousands(STEADY_RATE)} requests a second</h2>
<p>A fifth are SETs of ${valueBytes} bytes, from ${clients} connections over ${thousands(findings.keys)} keys. Every server syncs a write before it replies.
A latency counts from the moment its request was due. The servers took turns, and a figure is the median of ${rounds.length} rounds of
${rounds[0]!.trace.seconds.toFixed(1)} s. The three nodes have three shards and share this machine, and the clients use node 2.</p>
<div class="card">${latencyTable(findings)}</div>
<h2>Latency by percentile</h2>
<div class="pair">${COMMANDS.map((command) => figure(byPercentile(findings, command))).join("")}</div>
<h2>p99 over time</h2>
<p>Each point stands for half a second. ${escaped(startSentence(findings))} V8 compiles the code then, and the leaders move to their clients.</p>
<div class="pair">${figure(roundsOverTime(findings))}${figure(startOverTime(findings))}</div>
<h2>Throughput and applications</h2>
<p>Requests per second from 50 clients, each of which waits for its replies. The applications use their usual libraries. These runs are too short for V8
to optimize all code, which costs BullMQ most: <code>npm run bench -- apps</code> measures warm servers.</p>
<div class="card">${throughputTable(findings)}</div>
<h2>Flame graph</h2>
<p>The JavaScript thread of one node under the steady load, without its idle time. Green is JavaScript. Yellow is native code, which includes
waiting for a sync. Point at a frame for its share. <code>npm run flame -- --tool perf</code> also shows the other threads and the kernel.</p>
${figure(flameGraph("One node", findings.stacks))}
</main>
</html>
`;
}

function figure(svg: string): string {
  return `<figure class="card">${svg}</figure>`;
}

/** A server has the same colour in all tables and charts. */
function colorOf(server: ServerName, { rounds }: Findings): string {
  return seriesColor([...rounds.keys()].indexOf(server));
}

function nameOf(server: ServerName, findings: Findings): string {
  return `<i style="background: ${colorOf(server, findings)}"></i>${escaped(titleOf(server, findings))}`;
}

function ratioText({ ratio }: Compared): string {
  return ratio === undefined ? "" : `<small>${ratio.toFixed(2)} × Redis</small>`;
}

function latencyTable(findings: Findings): string {
  const rows = [...findings.rounds.keys()].map((server) => {
    const cpu = compared(findings.rounds, server, (round) => round.cpuUs);
    const cells = latencyCells(findings, server).map(
      (cell) =>
        `<td${isOverBudget(cell) ? ' class="over"' : ""}><b>${msText(cell.value)}</b>${ratioText(cell)}`,
    );
    return `<tr><th>${nameOf(server, findings)}${cells.join("")}<td><b>${thousands(cpu.value)}</b>${ratioText(cpu)}`;
  });
  return `<table class="latency">
<caption>Red figures exceed the budget.</caption>
<thead><tr><th>${COMMANDS.map((command) => `<th colspan="${PERCENTILES.length}" class="group">${command}, ms`).join("")}<th>CPU time, µs
<tr><th>${COLUMNS.map(({ percentile }) => `<th>p${percentile}`).join("")}<th>per request
<tbody>${rows.join("\n")}
<tr class="budget"><th>budget${COLUMNS.map(({ budgetMs }) => `<td>${budgetMs ?? ""}`).join("")}<td>
</table>`;
}

function throughputTable(findings: Findings): string {
  const servers = [...findings.rounds.keys()];
  const rows = [...findings.throughput].map(([title, results]) => {
    const figures = servers.map((server) => ({ server, ...compared(results, server, Number) }));
    const highest = Math.max(...figures.map(({ value }) => value));
    const cells = figures.map((each) => {
      const style = `width: ${((100 * each.value) / highest).toFixed(1)}%; background: ${colorOf(each.server, findings)}`;
      return `<td><b>${thousands(each.value)}</b>${ratioText(each)}<div class="bar" style="${style}"></div>`;
    });
    return `<tr><th>${escaped(title)}${cells.join("")}`;
  });
  return `<table class="throughput">
<thead><tr><th>${servers.map((server) => `<th>${nameOf(server, findings)}`).join("")}
<tbody>${rows.join("\n")}
</table>`;
}

function byPercentile(findings: Findings, command: string): string {
  const lines = [...findings.rounds].map(([server, rounds]) => ({
    name: titleOf(server, findings),
    latencies: Latencies.joined(rounds.map(({ trace }) => trace.latencies({ command }))),
  }));
  return percentileChart(`${command}, all rounds together`, lines, BUDGET);
}

function roundsOverTime(findings: Findings): string {
  const series = [...findings.rounds].map(([server, rounds]) => ({
    name: titleOf(server, findings),
    points: rounds.flatMap(({ trace }, round) =>
      trace.overTime(99, WINDOW_SECONDS, "SET").map(([at, ms]) => [round * trace.seconds + at, ms] as const),
    ),
  }));
  return overTimeChart("p99 of SET, round after round", series, BUDGET);
}

function startOverTime({ start }: Findings): string {
  const series = COMMANDS.map((name) => ({ name, points: start.overTime(99, WINDOW_SECONDS, name) }));
  return overTimeChart("p99 in a new cluster's first seconds", series, BUDGET);
}

// The findings as plain text, for a terminal of 80 columns and 24 lines.
import { thousands } from "../harness/index";
import { STEADY_RATE } from "../load/index";
import {
  COLUMNS,
  caveats,
  compared,
  isOverBudget,
  latencyCells,
  msText,
  startSentence,
  titleOf,
} from "./findings";
import type { Findings } from "./findings";
import { noiseOf } from "./noise";

const WIDTH = 80;

export function screenOf(findings: Findings): string {
  const notes = [startSentence(findings), noiseOf(findings.rounds).sentence, ...caveats(findings)];
  return [...latencyLines(findings), "", ...throughputLines(findings), "", ...notes.map(wrapped)]
    .map((line) => line.trimEnd())
    .join("\n");
}

function latencyLines(findings: Findings): string[] {
  const line = (title: string, cells: readonly string[]): string =>
    title.padEnd(16) + cells.map((cell) => cell.padStart(9)).join("");
  const lines = [
    `Latency in ms at ${thousands(STEADY_RATE)} requests a second, a fifth of them SETs (! over budget)`,
    line("", [
      ...COLUMNS.map(({ command, percentile }) => `${percentile === 50 ? command : ""} p${percentile} `),
      "CPU µs ",
    ]),
    line(
      "budget",
      COLUMNS.map(({ budgetMs }) => (budgetMs === undefined ? "" : `${msText(budgetMs)} `)),
    ),
  ];
  for (const server of findings.rounds.keys()) {
    const cells = latencyCells(findings, server);
    const cpu = compared(findings.rounds, server, (round) => round.cpuUs);
    const texts = cells.map((cell) => `${msText(cell.value)}${isOverBudget(cell) ? "!" : " "}`);
    lines.push(line(titleOf(server, findings), [...texts, `${thousands(cpu.value)} `]));
    if (cpu.ratio !== undefined)
      lines.push(
        line(
          "  against Redis",
          [...cells, cpu].map(({ ratio = NaN }) => `${ratio.toFixed(2)}×`),
        ),
      );
  }
  return lines;
}

function throughputLines(findings: Findings): string[] {
  const servers = [...findings.rounds.keys()];
  const line = (title: string, cells: readonly string[]): string =>
    title.padEnd(26) + cells.map((cell) => cell.padStart(18)).join("");
  const rows = [...findings.throughput].map(([title, results]) => {
    const cells = servers.map((server) => compared(results, server, Number));
    const textOf = ({ value, ratio }: (typeof cells)[number]): string =>
      `${thousands(value)}${ratio === undefined ? "" : ` (${ratio.toFixed(2)}×)`}`;
    return line(title, cells.map(textOf));
  });
  return [
    line(
      "Per second; all sync",
      servers.map((server) => titleOf(server, findings)),
    ),
    ...rows,
  ];
}

function wrapped(sentence: string): string {
  return sentence.replace(new RegExp(`(?=.{${WIDTH + 1}})(.{1,${WIDTH}}) `, "g"), "$1\n");
}

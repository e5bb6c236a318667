// The program behind scripts/raft-trace. It replays trace files and prints every difference.
//
// Exit codes:
//
// - 0: the output of every block is equal, byte for byte.
// - 1: there is a difference, or a file cannot be read or has no block.
// - 2: the program was used wrongly.
import { readFileSync } from "node:fs";
import { runTrace } from "./runner";
import type { Difference } from "./runner";

const USAGE = `Usage: scripts/raft-trace [--quiet] FILE…
Replays trace files in the formats of etcd-io/raft (interaction, confchange and quorum) against src/raft/core.
Exits with 0 only if the output of every block is equal, byte for byte. --quiet prints only differences.
`;

function main(args: readonly string[]): number {
  if (args.includes("--help")) {
    process.stdout.write(USAGE);
    return 0;
  }
  const quiet = args.includes("--quiet");
  const files = args.filter((arg) => arg !== "--quiet");
  if (files.length === 0 || files.some((file) => file.startsWith("-"))) {
    process.stderr.write(USAGE);
    return 2;
  }
  let failed = 0;
  for (const file of files) if (!replay(file, quiet)) failed++;
  if (!quiet) process.stdout.write(`${files.length - failed} of ${files.length} files equal\n`);
  return failed === 0 ? 0 : 1;
}

function replay(file: string, quiet: boolean): boolean {
  let text: string;
  try {
    text = readFileSync(file, "utf8");
  } catch (error) {
    process.stderr.write(
      `${file}: cannot be read: ${error instanceof Error ? error.message : String(error)}\n`,
    );
    return false;
  }
  const { blocks, differences } = runTrace(text);
  if (blocks === 0) {
    process.stderr.write(`${file}: has no block\n`);
    return false;
  }
  for (const difference of differences) process.stdout.write(differenceText(file, difference));
  if (differences.length === 0 && !quiet) process.stdout.write(`ok ${file} (${blocks} blocks)\n`);
  return differences.length === 0;
}

function differenceText(file: string, { line, command, expected, got }: Difference): string {
  return `${file}:${line}: ${command} differs\nexpected:\n${expected}got:\n${got}\n`;
}

process.exitCode = main(process.argv.slice(2));

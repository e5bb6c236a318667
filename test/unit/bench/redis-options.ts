// Reads a command line of the comparison with Redis.
import { readCommandLine } from "../../../bench/harness/command-line";
import { OPTIONS, benchOptionsOf } from "../../../bench/redis/options";
import type { BenchOptions } from "../../../bench/redis/options";

export function optionsOf(...words: string[]): BenchOptions {
  return benchOptionsOf(readCommandLine({ command: "The bench", summary: "", options: OPTIONS }, words)!);
}

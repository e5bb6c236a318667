// The counts that the probe in a server reports, and the call that fetches them.
import type { Profiler } from "node:inspector";
import { connect } from "node:net";
import { json } from "node:stream/consumers";

export interface ThreadCounts {
  /** The length of each block of source, times the number of its runs. */
  readonly sourceCharacters: number;
  /** On V8's heap. */
  readonly allocatedBytes: number;
  readonly addonCalls: number;
}

/** An abstract socket, which leaves no file behind. */
export function probeAddress(pid: number): string {
  return `\0basalt-probe-${pid}`;
}

/** The counts of a process since the last call. */
export async function takeCounts(pid: number): Promise<ThreadCounts> {
  return (await json(connect(probeAddress(pid)))) as ThreadCounts;
}

/** Ranges nest, and a character has the count of the innermost one. Example: 0–100 twice around 20–30 never is 180. */
export function charactersRun(scripts: readonly Pick<Profiler.ScriptCoverage, "functions">[]): number {
  let total = 0;
  for (const { functions } of scripts) {
    const ranges = functions.flatMap((each) => each.ranges);
    ranges.sort((one, other) => one.startOffset - other.startOffset || other.endOffset - one.endOffset);
    const around: Profiler.CoverageRange[] = [];
    for (const range of ranges) {
      while (around.length > 0 && around.at(-1)!.endOffset <= range.startOffset) around.pop();
      total += (range.count - (around.at(-1)?.count ?? 0)) * (range.endOffset - range.startOffset);
      around.push(range);
    }
  }
  return total;
}

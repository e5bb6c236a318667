// The report of the long tests has one section for each part. A run replaces the sections of its parts.

export interface PartResult {
  readonly part: string;
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  readonly seconds: number;
  /** The lines that the tests have added with `reportLine`: seeds, counts, times. */
  readonly lines: string;
}

const HEAD = `# Long tests

\`npm run test:long\` runs all parts, and \`npm run test:long -- PART\` runs one. Each section has the last run of its part. After a failure,
it also names the commit on which the part last passed. A \`+\` marks a commit with uncommitted changes.
Parts may have run side by side, which can double their times. [The manual](../docs/performance.md) has the figures of a quiet machine.
`;
const NOT_RUN = "No run is recorded.";

/** The sections by part, without their headings. */
function sectionsOf(report: string): Map<string, string> {
  const sections = report.split(/^## /m).slice(1);
  return new Map(
    sections.map((text) => [text.slice(0, text.indexOf("\n")), text.slice(text.indexOf("\n")).trim()]),
  );
}

/** `run` names the date, the commit and the machine. Sections of parts that do not exist are dropped. */
export function withResult(
  report: string,
  result: PartResult,
  run: string,
  parts: readonly string[],
): string {
  const lines = result.lines.trim() === "" ? "" : `\n\n\`\`\`\n${result.lines.trimEnd()}\n\`\`\``;
  const passedOn = result.failed > 0 ? lastPassingCommit(report, result.part) : undefined;
  const earlier = passedOn === undefined ? "" : ` It last passed on ${passedOn}.`;
  const sections = sectionsOf(report).set(
    result.part,
    `${duration(result.seconds)}: ${countLine(result)}. ${run}${earlier}${lines}`,
  );
  return [HEAD, ...parts.map((part) => `## ${part}\n\n${sections.get(part) ?? NOT_RUN}\n`)].join("\n");
}

export function lastPassingCommit(report: string, part: string): string | undefined {
  const summary = sectionsOf(report).get(part)?.split("\n")[0] ?? "";
  const commit = / 0 failed/.test(summary) ? /commit (\w+\+?)/ : /last passed on (\w+\+?)/;
  return commit.exec(summary)?.[1];
}

/** How long the last run of a part took. */
export function lastDuration(report: string, part: string): string | undefined {
  return /^\d+ \w+(?=:)/.exec(sectionsOf(report).get(part) ?? "")?.[0];
}

export function duration(seconds: number): string {
  return seconds < 120 ? `${Math.round(seconds)} s` : `${Math.round(seconds / 60)} min`;
}

export function countLine({
  passed,
  failed,
  skipped,
}: Pick<PartResult, "passed" | "failed" | "skipped">): string {
  return `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ""}`;
}

// Keeps the result of each part as a section of its report. A comment before the section has the part's ratios, so the reports are
// the only state: a later run on the same commit replaces one section, and draws the chart from all of them.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { datedReports, replaceReport } from "../harness/index";
import type { SavedReport } from "../harness/index";
import { PARTS, REPORTS } from "./parts";
import type { PartName } from "./parts";
import { peersChart } from "./peers-chart";

const SECTION = /^<!-- part (\w+): (.*) -->\n\n([^]*?)\s*(?=^<!-- part |$(?![^]))/gm;
export const CHART = "peers.svg";

type Section = Pick<SavedReport, "text" | "ratios">;

function readSections(directory: string, commit: string): Map<string, Section> {
  const sections = new Map<string, Section>();
  for (const { file } of datedReports(directory).filter((each) => each.commit === commit)) {
    for (const [, name, ratios, text] of readFileSync(join(directory, file), "utf8").matchAll(SECTION))
      sections.set(name!, { text: text!, ratios: JSON.parse(ratios!) as Section["ratios"] });
  }
  return sections;
}

/** Rewrites the part's report and the chart. Returns the parts whose bars are missing from the chart. */
export function savePart(
  directory: string,
  name: PartName,
  { environment, text, ratios }: SavedReport,
): Set<PartName> {
  const { report, title } = PARTS[name];
  const sections = readSections(directory, environment.commit).set(name, {
    text: `## ${title}\n\n${text}`,
    ratios,
  });
  const rounded = (_: string, value: unknown): unknown =>
    typeof value === "number" ? Number(value.toFixed(2)) : value;
  const texts = Object.entries(PARTS).flatMap(([each, part]) => {
    const section = part.report === report ? sections.get(each) : undefined;
    return section === undefined
      ? []
      : `<!-- part ${each}: ${JSON.stringify(section.ratios, rounded)} -->\n\n${section.text}`;
  });
  const guide = "[How to read a report](README.md#how-to-read-a-report).";
  replaceReport(directory, environment, report, REPORTS[report], [guide, ...texts].join("\n\n"));
  const footnote = `Medians of pairs on ${environment.machine.split(",")[0]}, which also ran the clients. Commit ${environment.commit}.`;
  const { svg, missing } = peersChart((part, comparison) => sections.get(part)?.ratios[comparison], footnote);
  writeFileSync(join(directory, CHART), svg);
  return new Set(missing.map(([, part]) => part));
}

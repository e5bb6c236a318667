// Writes a report as `<date>-<commit>-<name>.md`, in place of the last one of that name, and lists it in the folder's README.
import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Environment } from "./environment";

const PAGE = /^(\d{4}-\d\d-\d\d)-([0-9a-z]+)-(.+)\.md$/;
/** The name of a report is the first group. It is followed by an extension, or by the name of a chart. */
const REPORT_FILE = /^\d{4}-\d\d-\d\d-[0-9a-z]+-(.+?)(?:\.md|\.json|-[a-z]+\.svg)$/;
const LIST = /(?<=<!-- reports: written by npm run bench -->)[^]*(?=<!-- end of reports -->)/;

export function reportStem({ startedAt, commit }: Environment, name: string): string {
  return `${startedAt.slice(0, 10)}-${commit}-${name}`;
}

export function datedReports(directory: string): Record<"file" | "date" | "commit" | "name", string>[] {
  return readdirSync(directory).flatMap((file) => {
    const [, date = "", commit = "", name] = PAGE.exec(file) ?? [];
    return name === undefined ? [] : { file, date, commit, name };
  });
}

/** `attachments` are further files by their names. Returns the path of the page. */
export function replaceReport(
  directory: string,
  environment: Environment,
  name: string,
  title: string,
  text: string,
  attachments: ReadonlyMap<string, string> = new Map(),
): string {
  const page = `${reportStem(environment, name)}.md`;
  const files = new Map([
    ...attachments,
    [page, `# ${title}, ${environment.startedAt.slice(0, 10)}\n\n${text}\n`],
  ]);
  mkdirSync(directory, { recursive: true });
  for (const [file, content] of files) writeFileSync(join(directory, file), content);
  for (const file of readdirSync(directory))
    if (REPORT_FILE.exec(file)?.[1] === name && !files.has(file)) rmSync(join(directory, file));
  updateList(directory);
  return join(directory, page);
}

/** Only the text between the two markers changes. */
function updateList(directory: string): void {
  const readme = join(directory, "README.md");
  if (!existsSync(readme)) return;
  const rows = datedReports(directory).map(
    ({ file, date, commit, name }) => `| [${name}](${file}) | ${date} | ${commit} |`,
  );
  const list = ["| report | date | commit |", "| --- | --- | --- |", ...rows.sort()].join("\n");
  writeFileSync(readme, readFileSync(readme, "utf8").replace(LIST, `\n\n${list}\n\n`));
}

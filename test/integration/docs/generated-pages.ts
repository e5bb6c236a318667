// Puts the generated tables into their pages. Each stands between two comments, and the rest of the page is written by hand.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { REPOSITORY } from "../../support/processes/basalt-process";
import {
  commandsTable,
  differencesTable,
  metricsTable,
  optionsTable,
  parametersTable,
  subcommandsTable,
} from "./tables";

const TABLES: Readonly<Record<string, Readonly<Record<string, () => string | Promise<string>>>>> = {
  "redis-commands.md": { commands: commandsTable, subcommands: subcommandsTable },
  "redis-differences.md": { differences: differencesTable },
  "configuration.md": { options: optionsTable, parameters: parametersTable },
  "monitoring.md": { metrics: metricsTable },
};

export const GENERATED_PAGES = Object.keys(TABLES);

export function pathOf(page: string): string {
  return join(REPOSITORY, "docs", page);
}

/** The text that the page must have. */
export async function currentText(page: string): Promise<string> {
  let text = readFileSync(pathOf(page), "utf8");
  for (const [name, table] of Object.entries(TABLES[page] ?? {})) {
    const marker = `<!-- ${name}: written by npm run docs -->`;
    const begin = text.indexOf(marker);
    const end = text.indexOf(`<!-- end of ${name} -->`);
    if (begin < 0 || end < begin) throw new Error(`docs/${page} lacks the markers of the table "${name}".`);
    text = `${text.slice(0, begin)}${marker}\n\n${await table()}\n\n${text.slice(end)}`;
  }
  return text;
}

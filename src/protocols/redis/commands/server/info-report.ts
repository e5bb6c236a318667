// Puts the text of INFO together from its sections.
//
// Figures have Redis's names if they mean the same. Figures that Basalt does not have are left out. Figures that
// are always 0 here, such as forks, are shown, because monitoring tools ask for them.
import type { ServerServices } from "../../table/context";
import { clusterLines, replicationLines } from "../cluster/replication";
import { searchLines } from "../search/index-info";
import { commandLines, errorLines, latencyLines, statisticsLines } from "./info-activity";
import type { KeyspaceFigures } from "./info-keyspace";
import {
  clientLines,
  cpuLines,
  memoryLines,
  persistenceLines,
  runId,
  serverLines,
  storageLines,
} from "./info-state";
import { moduleLines } from "./modules";

const DEFAULT_SECTIONS = [
  "server",
  "clients",
  "memory",
  "persistence",
  "stats",
  "replication",
  "cpu",
  "modules",
  "errorstats",
  "cluster",
  "keyspace",
];
const ALL_SECTIONS = [...DEFAULT_SECTIONS, "commandstats", "latencystats", "storage", "search"];

/** The sections selected by the arguments of INFO, in lower case. Unknown names are ignored. */
export function sectionsOf(words: readonly string[]): ReadonlySet<string> {
  const sections = new Set<string>();
  for (const word of words.length === 0 ? ["default"] : words) {
    if (word === "default") for (const section of DEFAULT_SECTIONS) sections.add(section);
    else if (word === "all" || word === "everything")
      for (const section of ALL_SECTIONS) sections.add(section);
    else if (ALL_SECTIONS.includes(word)) sections.add(word);
  }
  return sections;
}

/** The text of INFO. `keyspace` is undefined if the keys could not be counted because there is no leader. */
export function infoText(
  server: ServerServices,
  sections: ReadonlySet<string>,
  keyspace: readonly KeyspaceFigures[] | undefined,
  asMaster = false,
): string {
  const commands = server.table.everyCommand;
  const report: readonly (readonly [title: string, lines: () => readonly string[]])[] = [
    ["Server", () => serverLines(server)],
    ["Clients", () => clientLines(server)],
    ["Memory", () => memoryLines(server)],
    ["Persistence", () => persistenceLines(server)],
    ["Stats", () => statisticsLines(server)],
    ["Replication", () => replicationLines(server, runId(server), asMaster)],
    ["CPU", cpuLines],
    ["Modules", moduleLines],
    ["Commandstats", () => commandLines(commands)],
    ["Errorstats", () => errorLines(server)],
    ["Latencystats", () => latencyLines(server, commands)],
    ["Cluster", () => clusterLines(server)],
    ["Storage", () => storageLines(server)],
    ["Search", () => searchLines(server.search.figures)],
    ["Keyspace", () => (keyspace ?? []).map(keyspaceLine)],
  ];
  const parts = report
    .filter(([title]) => sections.has(title.toLowerCase()))
    .map(([title, lines]) => {
      let text = `# ${title}\r\n`;
      for (const line of lines()) text += `${line}\r\n`;
      return text;
    });
  return parts.join("\r\n");
}

function keyspaceLine({ database, keys, expires }: KeyspaceFigures): string {
  return `db${database}:keys=${keys},expires=${expires},avg_ttl=0`;
}

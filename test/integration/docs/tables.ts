// The tables of the manual that the code can produce, as Markdown.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { defaultOf, optionName, serverOptions } from "../../../src/base/config/index";
import type { OptionTable } from "../../../src/base/config/index";
import { ALL_COMMANDS } from "../../../src/protocols/redis/index";
import { settingsWith } from "../../../src/database/facade/settings/live-settings";
import { redisParameters } from "../../../src/database/facade/settings/redis-parameters";
import { BasaltProcess, REPOSITORY, temporaryDirectory } from "../../support/processes/basalt-process";

type Row = readonly string[];

function table(head: Row, rows: readonly Row[]): string {
  const line = (cells: Row): string => `| ${cells.map(escaped).join(" | ")} |`;
  return [line(head), `|${"---|".repeat(head.length)}`, ...rows.map(line)].join("\n");
}

function escaped(cell: string): string {
  return cell.replaceAll("|", "\\|").replaceAll("<", "&lt;");
}

function code(text: string): string {
  return `\`${text}\``;
}

function names(items: readonly { readonly name: string }[]): string[] {
  return items.map(({ name }) => name).sort();
}

function commandList(commands: readonly { readonly name: string }[]): string {
  return names(commands)
    .map((name) => code(name.toUpperCase()))
    .join(" ");
}

export function commandsTable(): string {
  const families = [...new Set(ALL_COMMANDS.map(({ group }) => group))];
  const rows = families.map((family) => [
    family,
    commandList(ALL_COMMANDS.filter(({ group }) => group === family)),
  ]);
  return table(["family", "commands"], rows);
}

export function subcommandsTable(): string {
  const rows = ALL_COMMANDS.flatMap(({ name, subcommands }) =>
    subcommands === undefined ? [] : [[code(name.toUpperCase()), commandList(subcommands)]],
  );
  return table(["command", "subcommands"], rows.sort());
}

export function differencesTable(): string {
  const text = readFileSync(join(REPOSITORY, "test", "compat", "differences.json"), "utf8");
  const differences = JSON.parse(text) as Record<"where" | "basalt" | "reason", string>[];
  // `onlyForTests` excuses a reply of another version of Redis, or one that no two servers share.
  // `describedIn` names the page that already has the difference and its reason.
  // `isCornerCase` marks one that applications hardly notice. The page links to this file for those.
  const rows = differences
    .filter((each) => !("onlyForTests" in each || "describedIn" in each || "isCornerCase" in each))
    .map(({ where, basalt, reason }) => [where, basalt, reason]);
  return table(["where", "Basalt", "reason"], rows);
}

/** An option that only reads another one from a file shares that option's row. */
export function optionsTable(): string {
  const options: OptionTable = serverOptions;
  const rows = Object.entries(options)
    .filter(([key]) => !(key.endsWith("File") && key.slice(0, -"File".length) in options))
    .map(([key, option]) => [
      code(`--${optionName(key)} ${option.kind.placeholder}`) +
        (`${key}File` in options ? `, ${code(`--${optionName(key)}-file`)}` : ""),
      defaultOf(option) ?? "",
      option.meaning,
    ]);
  return table(["option", "default", "meaning"], rows);
}

export function parametersTable(): string {
  const nothing = (): void => undefined;
  const parameters = redisParameters(settingsWith({}), {
    limitsChanged: nothing,
    dataLimitChanged: nothing,
    hasOwnPassword: () => false,
  }).filter(({ access }) => access === "mutable");
  const list = (isShared: boolean): string =>
    names(parameters.filter((parameter) => parameter.isShared === isShared))
      .map(code)
      .join(" ");
  return table(
    ["where", "parameters"],
    [
      ["shared: all nodes", list(true)],
      ["local: the client's node", list(false)],
    ],
  );
}

interface Metric {
  readonly name: string;
  readonly type: string;
}

/** Asks a running node, because metrics are registered while it starts. With a gRPC port, it has those of a cluster, too. */
async function allMetrics(): Promise<Metric[]> {
  const directory = temporaryDirectory("manual");
  const flags = ["--grpc-port", "0", "--manager-metrics-port", "0"];
  const node = await BasaltProcess.start({ directory: directory.path, metricsPort: "0", flags });
  try {
    const metrics = new Map<string, Metric>();
    for (const port of ["routerMetrics", "managerMetrics"]) {
      const response = await fetch(`http://127.0.0.1:${node.ports[port]}/metrics`);
      const families = (await response.text()).matchAll(/^# TYPE (basalt_\w+) (\w+)$/gm);
      for (const [, name = "", type = ""] of families) metrics.set(name, { name, type });
    }
    return [...metrics.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  } finally {
    await node.kill();
    directory.remove();
  }
}

/** A metric that shares its second word with no other one is listed under the common prefix. */
function prefixOf({ name }: Metric, metrics: readonly Metric[]): string {
  const prefix = `${name.split("_", 2).join("_")}_`;
  return metrics.filter((each) => each.name.startsWith(prefix)).length > 1 ? prefix : "basalt_";
}

/** Lists the names of all metrics by their prefix. */
export async function metricsTable(): Promise<string> {
  const metrics = await allMetrics();
  const rows = [...new Set(metrics.map((metric) => prefixOf(metric, metrics)))].sort().map((prefix) => [
    code(prefix),
    metrics
      .filter((metric) => prefixOf(metric, metrics) === prefix)
      .map(({ name, type }) => code(name.slice(prefix.length)) + (type === "histogram" ? " (histogram)" : ""))
      .join(" "),
  ]);
  return table(["prefix", "metrics"], rows);
}

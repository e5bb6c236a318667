// The tables of the manual that the code can produce, as Markdown.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { defaultOf, optionName, serverOptions } from "../../src/config/index";
import type { OptionTable } from "../../src/config/index";
import { ALL_COMMANDS } from "../../src/adapters/redis/index";
import { settingsWith } from "../../src/database/settings/live-settings";
import { redisParameters } from "../../src/database/settings/redis-parameters";
import { BasaltProcess, REPOSITORY, temporaryDirectory } from "../integration/support/basalt-process";

const STORAGE = "basalt_storage_";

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
  const differences = JSON.parse(text) as Record<"where" | "redis" | "basalt" | "reason", string>[];
  // Such an entry excuses a reply of another version of Redis, or one that no two servers share.
  const rows = differences
    .filter((each) => !("onlyForTests" in each))
    .map(({ where, redis, basalt, reason }) => [where, redis, basalt, reason]);
  return table(["where", "Redis", "Basalt", "reason"], rows);
}

/** Leaves out the options that are refused. */
export function optionsTable(): string {
  const options: OptionTable = serverOptions;
  const rows = Object.entries(options).map(([key, option]) => [
    code(`--${optionName(key)} ${option.kind.placeholder}`),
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

/** Asks a running node, because metrics are registered while it starts. With a gRPC port, it has those of a cluster, too. */
export async function metricsTable(): Promise<string> {
  const directory = temporaryDirectory("manual");
  const flags = ["--grpc-port", "0"];
  const node = await BasaltProcess.start({ directory: directory.path, metricsPort: "0", flags });
  try {
    const response = await fetch(`http://127.0.0.1:${node.ports["routerMetrics"]}/metrics`);
    const families = (await response.text()).matchAll(/^# HELP (basalt_\w+) (.*)\n# TYPE \1 (\w+)$/gm);
    const rows = [...families].map(([, name = "", help = "", type = ""]) => [code(name), type, help]);
    // The help of storage's figures only repeats their names.
    const isFigure = ([name = ""]: Row): boolean => name.startsWith(`\`${STORAGE}`);
    const figures = rows
      .sort()
      .filter(isFigure)
      .map(([name = ""]) => name.replace(STORAGE, ""));
    const described = table(
      ["metric", "type", "meaning"],
      rows.filter((row) => !isFigure(row)),
    );
    return `${described}\n\nThe figures of RocksDB and of the addon's threads begin with ${code(STORAGE)}:\n\n${figures.join(" ")}`;
  } finally {
    await node.kill();
    directory.remove();
  }
}

export async function managerMetricsTable(): Promise<string> {
  const directory = temporaryDirectory("manual");
  const node = await BasaltProcess.start({
    directory: directory.path,
    flags: ["--manager-metrics-port", "0"],
  });
  try {
    const response = await fetch(`http://127.0.0.1:${node.ports["managerMetrics"]}/metrics`);
    const families = (await response.text()).matchAll(
      /^# HELP (basalt_manager_\w+) (.*)\n# TYPE \1 (\w+)$/gm,
    );
    const rows = [...families].map(([, name = "", help = "", type = ""]) => [code(name), type, help]);
    return table(["metric", "type", "meaning"], rows.sort());
  } finally {
    await node.kill();
    directory.remove();
  }
}

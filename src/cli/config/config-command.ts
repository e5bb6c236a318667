// `basalt config from-redis`: writes the TOML file that matches a redis.conf, and says what it has left out.
import { writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { BasaltError, errorText } from "../../base/index";
import {
  conversionOptions,
  loadOptions,
  optionsHelp,
  syncFile,
  syncFolder,
  tomlText,
} from "../../config/index";
import { separateArguments } from "../arguments";
import type { ClusterCommandLine } from "../cluster-command";
import { ExitCode } from "../serve";
import { Conversion } from "./conversion";
import type { Remark } from "./conversion";
import { readRedisConf } from "./redis-conf";

const HELP = `Usage: basalt config from-redis FILE [OPTIONS]

Reads the configuration of a Redis or Valkey, and writes the matching file for \`basalt serve --config\`. It lists each setting that has no
counterpart, with the reason. An existing file is not replaced.

Options:
${optionsHelp(conversionOptions)}

The exit code is 1 if no file was written.
`;

/** Runs `basalt config WORDS` and returns the exit code. */
export function runConfig(words: readonly string[], line: ClusterCommandLine): number {
  try {
    const { given, flags } = separateArguments(words);
    const options = loadOptions(conversionOptions, flags, line, "config");
    if (options === "help" || given.length === 0) {
      line.print(HELP);
      return options === "help" ? ExitCode.stopped : ExitCode.cannotStart;
    }
    const [action, file] = given;
    if (action !== "from-redis" || file === undefined || given.length > 2)
      throw new BasaltError("BAD_OPTION", "Write: basalt config from-redis FILE");
    const conversion = new Conversion(readRedisConf(file));
    const report = reportOf(conversion);
    write(options.output, `${commented(`Made from ${file}.\n${report}`)}\n${tomlOf(conversion)}`);
    line.print(`${report}\nStart a node with: basalt serve --config ${options.output}\n`);
    return ExitCode.stopped;
  } catch (error) {
    if (!(error instanceof BasaltError)) throw error;
    line.complain(error.message);
    return ExitCode.cannotStart;
  }
}

function tomlOf({ options, parameters, users }: Conversion): string {
  const tables = Object.entries({ redis: parameters, users }).filter(([, table]) => table.size > 0);
  const entries: (readonly [string, string | Record<string, string>])[] = [
    ...options,
    ...tables.map(([name, table]) => [name, Object.fromEntries(table)] as const),
  ];
  return tomlText(Object.fromEntries(entries));
}

/** Settings with the same reason stand together. */
function reportOf({ options, changed, dropped }: Conversion): string {
  const section = (title: string, remarks: readonly Remark[]): string => {
    const paragraphs = [...new Set(remarks.map(({ sentence }) => sentence))].map((reason) => {
      const settings = remarks.filter(({ sentence }) => sentence === reason);
      return `\n${settings.map(({ setting }) => `  ${setting.name} (${setting.place})\n`).join("")}    ${reason}\n`;
    });
    return remarks.length === 0 ? "" : `\n${title}\n${paragraphs.join("")}`;
  };
  const local = options.has("host")
    ? ""
    : "\nWithout `bind`, Redis listens on all addresses. Basalt listens on 127.0.0.1 until you set `host`.\n";
  return (
    section("These settings have no counterpart:", dropped) +
    section("These work differently:", changed) +
    local
  ).trimStart();
}

function commented(text: string): string {
  return text.trimEnd().replace(/^/gm, "# ").replace(/ +$/gm, "") + "\n";
}

/** The file may have passwords. */
function write(file: string, text: string): void {
  try {
    writeFileSync(file, text, { flag: "wx", mode: 0o600 });
    syncFile(file);
    syncFolder(dirname(file));
  } catch (cause) {
    const exists = (cause as NodeJS.ErrnoException).code === "EEXIST";
    const problem = exists
      ? "exists already. Remove it, or give --output another name"
      : `cannot be written: ${errorText(cause)}`;
    throw new BasaltError("BAD_OPTION", `${file} ${problem}.`, { cause });
  }
}

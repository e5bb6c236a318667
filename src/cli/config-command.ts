// `basalt config from-redis`: writes the TOML file that matches a redis.conf, and says what it has left out.
import { writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { errorText } from "../base/primitives/index";
import { badOption, conversionOptions, syncFile, syncFolder, tomlText } from "../base/config/index";
import { subcommand } from "./subcommand";
import { Conversion, readRedisConf } from "../tools/redis-conf/index";
import type { Remark } from "../tools/redis-conf/index";

export const CONFIG = subcommand({
  usage: "from-redis FILE [OPTIONS]",
  description: `Reads the configuration of a Redis or Valkey, and writes the matching file for \`basalt serve --config\`. It lists each
setting that has no counterpart, with the reason. An existing file is not replaced.`,
  epilogue: "The exit code is 1 if no file was written.",
  options: conversionOptions,
  misused: () => "Write: basalt config from-redis FILE",
  actions: {
    "from-redis FILE": {
      meaning: "turn a redis.conf into a configuration file",
      run({ options: { output }, print }, file) {
        const conversion = new Conversion(readRedisConf(file));
        const report = reportOf(conversion);
        write(output, `${commented(`Made from ${file}.\n${report}`)}\n${tomlOf(conversion)}`);
        print(`${report}\nStart a node with: basalt serve --config ${output}\n`);
      },
    },
  },
});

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
    throw badOption(`${file} ${problem}.`, cause);
  }
}

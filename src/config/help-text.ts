// The option list of `serve --help`, generated from the option table so that the two always agree.
import { environmentName, optionName } from "./option-table";
import type { Option, OptionTable } from "./option-table";
import { serverOptions } from "./server-options";

const NAME_COLUMN = 28;

/** One option per line, with its default in brackets, then the rules for all options. Ends with a line break. */
export function serverOptionsHelp(): string {
  return `${line("--config FILE", "read options from this TOML file", undefined)}
${optionsHelp(serverOptions)}

Every option can also be set in the environment (--${optionName("dataDir")} is ${environmentName("dataDir")}) and in the TOML file
(${optionName("dataDir")} = "…"). Flags override the environment, and the environment overrides the file.
Sizes can have units, such as 64MB or 64MiB. A port that is set to off stays closed.
`;
}

/** One option per line, with its default in brackets. */
export function optionsHelp(table: OptionTable): string {
  const lines = Object.entries(table).map(([key, option]) => {
    return line(`--${optionName(key)} ${option.kind.placeholder}`, option.meaning, defaultOf(option));
  });
  return lines.join("\n");
}

/** The default as people read it, or undefined if there is none. */
export function defaultOf(option: Option<unknown>): string | undefined {
  if (option.shownDefault !== undefined) return option.shownDefault;
  if ("sameAs" in option.default) return `--${optionName(option.default.sameAs)}`;
  const { value } = option.default;
  return value === undefined || value === "" ? undefined : option.kind.show(value);
}

/** Formats one option. If its name is too long for the first column, the meaning goes on the next line. */
function line(name: string, meaning: string, defaultText: string | undefined): string {
  const end = defaultText === undefined ? "" : ` [${defaultText}]`;
  const first =
    name.length > NAME_COLUMN ? `${name}\n  ${" ".repeat(NAME_COLUMN)}` : name.padEnd(NAME_COLUMN);
  return `  ${first} ${meaning}${end}`;
}

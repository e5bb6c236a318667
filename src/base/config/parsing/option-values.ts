// Turns the texts that the sources give into the values of a table's options.
import { assert } from "../../primitives/index";
import type { OptionTable, ValuesOf } from "./option-table";
import { withSecretFiles } from "../files/secrets";
import { badOption, readEnvironment } from "./sources";
import type { GivenValue } from "./sources";

export interface ConfigSources {
  /** From the command line. For `serve`, the key `config` names the configuration file. */
  readonly flags: readonly GivenValue[];
  readonly environment: NodeJS.ProcessEnv;
}

/** Parses all given values and fills in the defaults. A later value replaces an earlier one. */
export function resolveOptions(table: OptionTable, given: readonly GivenValue[]): Record<string, unknown> {
  const values = new Map<string, unknown>();
  for (const { key, text, place } of given) {
    const option = table[key];
    assert(option !== undefined, "every given option is in the table");
    const parsed = option.kind.parse(text);
    if ("expected" in parsed) {
      const shown = option.kind.isSecret === true ? "" : ` \`${text}\``;
      throw badOption(`Invalid value${shown} for ${place}: expected ${parsed.expected}.`);
    }
    values.set(key, parsed.value);
  }
  const valueOf = (key: string): unknown => {
    const option = table[key];
    assert(option !== undefined, "a default refers to an option in the table");
    if (values.has(key)) return values.get(key);
    return "sameAs" in option.default ? valueOf(option.default.sameAs) : option.default.value;
  };
  return Object.fromEntries(Object.keys(table).map((key) => [key, valueOf(key)]));
}

/** Reads the options of a short command, which has no configuration file. */
export function loadOptions<Table extends OptionTable>(
  table: Table,
  { flags, environment }: ConfigSources,
  warn: (doubt: string) => void,
): ValuesOf<Table> {
  const values = [readEnvironment(table, environment), flags].flatMap((source) =>
    withSecretFiles(table, source, warn),
  );
  // `resolveOptions` has a value of the right type for each key.
  return resolveOptions(table, values) as ValuesOf<Table>;
}

// Writes the type of the options of `start()` from the table of `serve`. A source package has no compiled declarations.
import { join } from "node:path";
import { serverOptions } from "../../../src/base/config/index";
import type { Option } from "../../../src/base/config/index";
import { formatted } from "./client-source";

export const OPTION_TYPES = join(__dirname, "../../../../src/tools/embedded/serve-options.d.ts");

function typeOf({ kind: { words, placeholder, takesNumber } }: Option<unknown>): string {
  if (words !== undefined)
    return [...(words.includes("yes") ? ["boolean"] : []), ...words.map((word) => `"${word}"`)].join(" | ");
  if (placeholder === "PORT") return 'number | "off"';
  if (placeholder === "N") return "number";
  return takesNumber === true ? "number | string" : "string";
}

export function optionTypes(): string {
  const fields = Object.entries<Option<unknown>>(serverOptions).map(
    ([key, option]) => `/** ${option.meaning} */\nreadonly ${key}?: ${typeOf(option)} | undefined;`,
  );
  return formatted(
    OPTION_TYPES,
    `// \`npm run docs\` writes this file from the options of \`serve\`.

    /** The flag \`--data-dir\` is \`dataDir\`. Sizes and times are numbers of bytes and seconds, or texts such as "64MiB" and "30m". */
    export interface ServeOptions {
      /** configuration file in TOML */
      readonly config?: string | undefined;
      ${fields.join("\n")}
    }`,
  );
}

// Command lines. Each program declares a table of options. Parsing, the help text and all errors come from that table.
import { BasaltError, errorText } from "../../src/base/primitives/index";
import { nearest } from "../../src/base/config/index";

export interface ProgramOption {
  /** The value as the help shows it, such as `N`. Absent for a flag. */
  readonly placeholder?: string;
  readonly meaning: string;
  readonly fallback?: string;
  /** Other defaults, by the flag that selects them. */
  readonly fallbackWith?: Readonly<Record<string, string>>;
}

export interface ProgramHelp<Name extends string> {
  /** How users call it: `npm run bench -- gate`. */
  readonly command: string;
  readonly summary: string;
  readonly options: Readonly<Record<Name, ProgramOption>>;
  /** The arguments without dashes. Absent if the program takes none. */
  readonly words?: { readonly placeholder: string; readonly meaning: string };
}

export type OptionsOf<Table> = GivenOptions<keyof Table & string>;

/** The parsed command line, with defaults filled in. */
export class GivenOptions<Name extends string> {
  constructor(
    readonly words: readonly string[],
    private readonly given: ReadonlyMap<string, string>,
    private readonly fallbacks: ReadonlyMap<string, string | undefined>,
  ) {}

  /** Whether the option is on the command line. */
  has(name: Name): boolean {
    return this.given.has(name);
  }

  text(name: Name): string | undefined {
    return this.given.get(name) ?? this.fallbacks.get(name);
  }

  /** A number within bounds. The option must have a default, or must be known to be given. */
  number(name: Name, lowest: number, highest: number, text = this.text(name) ?? ""): number {
    const value = /^\d+(\.\d+)?$/.test(text) ? Number(text) : NaN;
    if (!(value >= lowest && value <= highest)) {
      throw usage(`--${name} must be a number from ${lowest} to ${highest}, not ${JSON.stringify(text)}.`);
    }
    return value;
  }

  integer(name: Name, lowest: number, highest: number, text?: string): number {
    const value = this.number(name, lowest, highest, text);
    if (!Number.isInteger(value)) throw usage(`--${name} must be a whole number, not ${value}.`);
    return value;
  }

  /** Whole numbers separated by commas. Undefined if the option has no value. */
  integers(name: Name, lowest: number, highest: number): number[] | undefined {
    return this.items(name)?.map((item) => this.integer(name, lowest, highest, item));
  }

  /** One of the allowed words. */
  choice<Word extends string>(name: Name, allowed: readonly Word[]): Word {
    const text = this.text(name) ?? "";
    const word = allowed.find((candidate) => candidate === text);
    if (word === undefined)
      throw usage(`--${name} must be one of ${allowed.join(", ")}, not ${JSON.stringify(text)}.`);
    return word;
  }

  /** Allowed words separated by commas, in the user's order. Undefined if the option has no value. */
  list<Word extends string>(name: Name, allowed: readonly Word[]): Word[] | undefined {
    return this.items(name)?.map((item) => {
      const word = allowed.find((candidate) => candidate === item);
      if (word !== undefined) return word;
      throw usage(`--${name} accepts ${allowed.join(", ")}, not ${JSON.stringify(item)}.`);
    });
  }

  /** The same in the order of `allowed`. */
  some<Word extends string>(name: Name, allowed: readonly Word[], fallback = allowed): Word[] {
    const chosen = this.list(name, allowed) ?? fallback;
    return allowed.filter((word) => chosen.includes(word));
  }

  private items(name: Name): string[] | undefined {
    const items = this.text(name)?.split(",");
    if (items !== undefined && new Set(items).size < items.length)
      throw usage(`--${name} contains a duplicate.`);
    return items;
  }
}

/**
 * Reads `--name value`, `--name=value`, `--flag` and plain words. Returns undefined if the user asked for help. Throws
 * a USAGE error.
 */
export function readCommandLine<Name extends string>(
  help: ProgramHelp<Name>,
  given: readonly string[],
): GivenOptions<Name> | undefined {
  const table: Readonly<Record<string, ProgramOption>> = help.options;
  const values = new Map<string, string>();
  const words: string[] = [];
  for (let at = 0; at < given.length; at++) {
    const word = given[at]!;
    if (word === "--help" || word === "-h") return undefined;
    if (!word.startsWith("--")) {
      if (help.words === undefined) {
        throw usage(`${help.command} takes only options, not ${JSON.stringify(word)}.`);
      }
      words.push(word);
      continue;
    }
    const equals = word.indexOf("=");
    const name = equals < 0 ? word.slice(2) : word.slice(2, equals);
    const option = Object.hasOwn(table, name) ? table[name] : undefined;
    if (option === undefined) {
      const near = nearest(name, Object.keys(table));
      const hint = near === undefined ? "" : ` Did you mean --${near}?`;
      throw usage(`${help.command} has no option --${name}.${hint} See --help.`);
    }
    if (values.has(name)) throw usage(`--${name} is given twice.`);
    if (option.placeholder === undefined) {
      if (equals >= 0) throw usage(`--${name} takes no value.`);
      values.set(name, "");
    } else {
      const value = equals < 0 ? given[++at] : word.slice(equals + 1);
      if (value === undefined || value === "") {
        throw usage(`--${name} needs a value: ${option.placeholder}.`);
      }
      values.set(name, value);
    }
  }
  const fallbacks = Object.entries(table).map(([name, { fallback, fallbackWith = {} }]) => {
    const selected = Object.entries(fallbackWith).find(([flag]) => values.has(flag));
    return [name, selected?.[1] ?? fallback] as const;
  });
  return new GivenOptions(words, values, new Map(fallbacks));
}

export function helpText(help: ProgramHelp<string>): string {
  const lines = Object.entries(help.options).map(([name, { placeholder, meaning, fallback }]) => {
    const left = placeholder === undefined ? `--${name}` : `--${name} ${placeholder}`;
    return `  ${left.padEnd(24)} ${meaning}${fallback === undefined ? "" : ` [${fallback}]`}`;
  });
  const { words } = help;
  if (words !== undefined) lines.unshift(`  ${words.placeholder.padEnd(24)} ${words.meaning}`);
  const command = help.command.includes(" -- ") ? help.command : `${help.command} --`;
  const called = `${command} ${words === undefined ? "" : `${words.placeholder} `}[OPTIONS]`;
  return `Usage: ${called}\n\n${help.summary}\n\n${lines.join("\n")}\n`;
}

/**
 * Runs a program: prints its help, or calls `main`, which returns the exit status. A failure is printed as one line on
 * standard error. The exit status is then 2 for a wrong command line and 1 for anything else.
 */
export function runProgram<Name extends string>(
  help: ProgramHelp<Name>,
  main: (options: GivenOptions<Name>) => Promise<number>,
  words: readonly string[] = process.argv.slice(2),
): void {
  const run = async (): Promise<number> => {
    const options = readCommandLine(help, words);
    if (options !== undefined) return main(options);
    process.stdout.write(helpText(help));
    return 0;
  };
  run().then(
    (status) => {
      process.exitCode = status;
    },
    (error: unknown) => {
      process.stderr.write(`${help.command}: ${errorText(error)}\n`);
      process.exit(error instanceof BasaltError && error.code === "USAGE" ? 2 : 1);
    },
  );
}

export function usage(sentence: string): BasaltError {
  return new BasaltError("USAGE", sentence);
}

export function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

// The shape of an option table, and the rules that derive an option's names from its key.
//
// Example: the key `dataDir` is the flag `--data-dir`, the variable `BASALT_DATA_DIR` and `data-dir` in the file.
import { fileKind, portKind } from "./option-kinds";
import type { OptionKind, PortSetting } from "./option-kinds";

export interface Option<T> {
  readonly kind: OptionKind<T>;
  /** The value if no source gives one: a constant, or the value of another option. */
  readonly default: { readonly value: T } | { readonly sameAs: string };
  readonly meaning: string;
  /** The default that the help shows. Without it, the help shows `default`. */
  readonly shownDefault?: string | undefined;
  /** The key of a secret option. This option names a file that has its value. */
  readonly fileOf?: string;
  /** If that file does not exist, the secret is not set. */
  readonly mayBeMissing?: boolean;
  /** No variable sets it. */
  readonly isFlagOnly?: boolean;
  /** A sentence to log at start if the option has this value. */
  readonly warning?: { readonly value: T; readonly sentence: string };
}

export type OptionTable = Readonly<Record<string, Option<unknown>>>;

/** The type of the parsed values of a table. */
export type ValuesOf<Table> = {
  readonly [Key in keyof Table]: Table[Key] extends Option<infer T> ? T : never;
};

export function option<T>(
  kind: OptionKind<T>,
  value: NoInfer<T>,
  meaning: string,
  shownDefault?: string,
): Option<T> {
  return { kind, default: { value }, meaning, shownDefault };
}

/** An option that is undefined unless it is given. */
export function optional<T>(
  kind: OptionKind<T>,
  meaning: string,
  shownDefault?: string,
): Option<T | undefined> {
  return option<T | undefined>(kind, undefined, meaning, shownDefault);
}

/** A port that stays closed if its default is taken. */
export function optionalPort(
  defaultPort: number,
  meaning: string,
  kind = portKind,
): Option<PortSetting | undefined> {
  return optional(kind, meaning, `${defaultPort}, if it is free`);
}

/** The option that names a file with the value of the secret option `key`. */
export function secretFileOption(key: string): Option<string | undefined> {
  const meaning = `file that has the value of --${optionName(key)}, so that no process list shows it`;
  return { ...optional(fileKind, meaning), fileOf: key };
}

/** The default as people read it, or undefined if there is none. */
export function defaultOf(option: Option<unknown>): string | undefined {
  if (option.shownDefault !== undefined) return option.shownDefault;
  if ("sameAs" in option.default) return `--${optionName(option.default.sameAs)}`;
  const { value } = option.default;
  return value === undefined || value === "" ? undefined : option.kind.show(value);
}

/** `dataDir` → `data-dir`: the name in files and, after `--`, on the command line. */
export function optionName(key: string): string {
  return key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

/** `dataDir` → `BASALT_DATA_DIR`. */
export function environmentName(key: string): string {
  return `BASALT_${optionName(key).replaceAll("-", "_").toUpperCase()}`;
}

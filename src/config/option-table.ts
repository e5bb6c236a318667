// The shape of an option table, and the rules that derive an option's names from its key.
//
// Example: the key `dataDir` is the flag `--data-dir`, the variable `BASALT_DATA_DIR` and `data-dir` in the file.
import { textKind } from "./option-kinds";
import type { OptionKind } from "./option-kinds";

/** The room that acts on the option. */
export type OptionOwner =
  "config" | "server" | "storage" | "raft" | "kv" | "redis" | "grpc" | "http" | "dynamodb" | "observability";

export interface Option<T> {
  readonly kind: OptionKind<T>;
  /** The value if no source gives one: a constant, or the value of another option. */
  readonly default: { readonly value: T } | { readonly sameAs: string };
  readonly meaning: string;
  readonly owner: OptionOwner;
  /** The default that the help shows. Without it, the help shows `default`. */
  readonly shownDefault?: string;
  /** The key of a secret option. This option names a file that has its value. */
  readonly fileOf?: string;
  /** A sentence to log at start if the option has this value. */
  readonly warning?: { readonly value: T; readonly sentence: string };
}

export type OptionTable = Readonly<Record<string, Option<unknown>>>;

/** The type of the parsed values of a table. */
export type ValuesOf<Table> = {
  readonly [Key in keyof Table]: Table[Key] extends Option<infer T> ? T : never;
};

/** Checks an entry's type where it is defined, and infers the type of its value. */
export function option<T>(definition: Option<T>): Option<T> {
  return definition;
}

/** The option that names a file with the value of the secret option `key`. */
export function secretFileOption(key: string, owner: OptionOwner): Option<string | undefined> {
  const meaning = `file that has the value of --${optionName(key)}, so that no process list shows it`;
  return { kind: textKind("FILE"), default: { value: undefined }, meaning, owner, fileOf: key };
}

/** `dataDir` → `data-dir`: the name in files and, after `--`, on the command line. */
export function optionName(key: string): string {
  return key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

/** `dataDir` → `BASALT_DATA_DIR`. */
export function environmentName(key: string): string {
  return `BASALT_${optionName(key).replaceAll("-", "_").toUpperCase()}`;
}

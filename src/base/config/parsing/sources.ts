// Reads options from the environment and from a file. Each source yields the same list of key, text and place, as cli/ does for flags.
// option-values.ts parses the texts afterwards.
import { readFileSync } from "node:fs";
import { TomlDate, TomlError, parse } from "smol-toml";
import { BasaltError, errorText } from "../../primitives/index";
import { decodeText, mistakeIn } from "./file-text";
import type { FileText } from "./file-text";
import { nearest } from "./nearest-name";
import type { OptionKind } from "./option-kinds";
import { environmentName, optionName } from "./option-table";
import type { OptionTable } from "./option-table";
import { OPTIONS_BY_REDIS_NAME, whyNoCounterpart } from "../options/redis-names";

/** An option's value as text, and the place to name in an error: `--host`, `BASALT_HOST` or `host in basalt.toml`. */
export interface GivenValue {
  readonly key: string;
  readonly text: string;
  readonly place: string;
}

export function badOption(sentence: string, cause?: unknown): BasaltError {
  return new BasaltError("BAD_OPTION", sentence, { cause });
}

/** Reads the variables `BASALT_…`. An empty variable counts as not set. */
export function readEnvironment(table: OptionTable, environment: NodeJS.ProcessEnv): GivenValue[] {
  const values: GivenValue[] = [];
  for (const [key, { isFlagOnly }] of Object.entries(table)) {
    if (isFlagOnly === true) continue;
    const place = environmentName(key);
    const text = environment[place];
    if (text !== undefined && text !== "" && !isServiceLink(place, text)) values.push({ key, text, place });
  }
  return values;
}

/** For a service named basalt-redis, Kubernetes sets BASALT_REDIS_PORT=tcp://10.0.0.1:6379 in every container. */
export function isServiceLink(name: string, text: string): boolean {
  return name.endsWith("_PORT") && /^(tcp|udp|sctp):\/\//.test(text);
}

export interface FileContent {
  readonly values: GivenValue[];
  /** The values in the table [redis], by name in lower case. protocols/redis/ validates them. */
  readonly redisParameters: ReadonlyMap<string, string>;
  /** The rules of Redis users in the table [users], by name. protocols/redis/ validates them. */
  readonly redisUsers: ReadonlyMap<string, string>;
  readonly warnings: readonly string[];
}

/** The file's table for Redis's own parameters. */
export const REDIS_TABLE = "redis";
const USERS_TABLE = "users";

/**
 * Reads a TOML file: options by their flag names without the dashes, and the table [redis]. Synchronous, because it
 * runs only at start.
 */
export function readFile(table: OptionTable, path: string): FileContent {
  const { text, guessedLine } = readText(path, "--config");
  let content: Readonly<Record<string, unknown>>;
  try {
    content = parse(text, { integersAsBigInt: true });
  } catch (error) {
    const where = error instanceof TomlError ? ` at line ${error.line}, column ${error.column}` : "";
    const mistake = error instanceof TomlError ? mistakeOf(error, text) : undefined;
    throw badOption(
      `The file ${path} is not valid TOML${where}.${mistake === undefined ? "" : ` ${mistake}`}`,
      error,
    );
  }
  const { [REDIS_TABLE]: parameters, [USERS_TABLE]: users } = content;
  const values = Object.entries(content).flatMap(([name, value]) => {
    if ((name === REDIS_TABLE || name === USERS_TABLE) && isTable(value)) return [];
    const place = `${name} in ${path}`;
    const key = Object.keys(table).find((each) => optionName(each) === name);
    if (key === undefined) throw badOption(unknownName(table, place, name, ""));
    return [{ key, text: fileText(table[key]!.kind, place, value), place }];
  });
  const textsIn = (name: string, inner: unknown): [string, string][] =>
    Object.entries(inner ?? {}).map(([key, value]) => [
      key,
      fileText(ANY_VALUE, `${name}.${key} in ${path}`, value),
    ]);
  const redisParameters = new Map(
    textsIn(REDIS_TABLE, parameters).map(([key, text]) => [key.toLowerCase(), text]),
  );
  const redisUsers = new Map(textsIn(USERS_TABLE, users));
  const guess = `line ${guessedLine} of ${path} is not UTF-8, so its characters may be misread: save the file as UTF-8`;
  return { values, redisParameters, redisUsers, warnings: guessedLine === undefined ? [] : [guess] };
}

function isTable(value: unknown): boolean {
  return typeof value === "object" && !Array.isArray(value);
}

/** `place` is the option that names the file. */
export function readText(path: string, place: string): FileText {
  try {
    return decodeText(readFileSync(path));
  } catch (error) {
    throw badOption(`The file ${path} cannot be read (${reason(error)}). Check ${place}.`, error);
  }
}

function mistakeOf({ message, line }: TomlError, text: string): string | undefined {
  if (message.includes("redefine")) return "A name appears twice.";
  return mistakeIn(text.split("\n")[line - 1] ?? "");
}

/** The sentence for a name that no option has. `prefix` stands before the name that it suggests. */
export function unknownName(table: OptionTable, place: string, name: string, prefix: string): string {
  const names = Object.keys(table).map(optionName);
  const written = name.toLowerCase().replaceAll("_", "-");
  const same = names.find((each) => each === OPTIONS_BY_REDIS_NAME.get(written));
  const reason = same === undefined && names.includes("redis-port") ? whyNoCounterpart(written) : undefined;
  const near = nearest(written, names);
  // A name of Basalt with a typing error may begin like one of Redis.
  if (reason !== undefined && (near === undefined || /^(replicaof|slaveof)$/.test(written)))
    return `Unknown option ${place}. ${reason}`;
  const guess = same ?? near;
  return `Unknown option ${place}${guess === undefined ? "." : `: did you mean ${prefix}${guess}?`}`;
}

type FileKind = Pick<OptionKind<unknown>, "takesNumber" | "placeholder">;

const ANY_VALUE: FileKind = { takesNumber: true, placeholder: "yes|no" };

/** Converts a TOML value to the text that a flag would have. Numbers and booleans are accepted only where they make sense. */
function fileText({ takesNumber = false, placeholder }: FileKind, place: string, value: unknown): string {
  if (typeof value === "string") return value;
  if (typeof value === "boolean" && placeholder === "yes|no") return value ? "yes" : "no";
  const isNumber = typeof value === "bigint" || typeof value === "number";
  if (takesNumber && isNumber) return String(value);
  const other = value instanceof TomlDate ? "a date" : Array.isArray(value) ? "an array" : "a table";
  const found = isNumber ? "a number" : typeof value === "boolean" ? "a boolean" : other;
  throw badOption(`${place} is ${found}: expected a string${takesNumber ? " or a number" : ""}.`);
}

function reason(error: unknown): string {
  const code = typeof error === "object" && error !== null && "code" in error ? error.code : undefined;
  if (code === "ENOENT") return "it does not exist";
  if (code === "EISDIR") return "it is a directory";
  if (code === "EACCES") return "permission denied";
  return errorText(error);
}

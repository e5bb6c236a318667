// Reads options from flags, environment and file. Each source yields the same list of key, text and place.
// server-config.ts parses the texts afterwards.
import { readFileSync } from "node:fs";
import { TomlDate, TomlError, parse } from "smol-toml";
import { BasaltError, errorText } from "../base/index";
import { decodeText, mistakeIn } from "./file-text";
import type { FileText } from "./file-text";
import { nearest } from "./nearest-name";
import type { OptionKind } from "./option-kinds";
import { environmentName, optionName } from "./option-table";
import type { OptionTable } from "./option-table";
import { OPTIONS_BY_REDIS_NAME, whyNoCounterpart } from "./redis-names";

/** An option's value as text, and the place to name in an error: `--host`, `BASALT_HOST` or `host in basalt.toml`. */
export interface GivenValue {
  readonly key: string;
  readonly text: string;
  readonly place: string;
}

export function badOption(sentence: string, cause?: unknown): BasaltError {
  return new BasaltError("BAD_OPTION", sentence, { cause });
}

export interface GivenFlags {
  readonly values: GivenValue[];
  /** The value of `--config`. */
  readonly file: string | undefined;
  readonly wantsHelp: boolean;
}

/** Reads `--name value` and `--name=value`. */
export function readFlags(table: OptionTable, flags: readonly string[], command: string): GivenFlags {
  const values = new Map<string, GivenValue>();
  let file: string | undefined;
  for (let at = 0; at < flags.length; at++) {
    const flag = flags[at] ?? "";
    if (flag === "--help" || flag === "-h") return { values: [], file: undefined, wantsHelp: true };
    if (!flag.startsWith("--") || flag === "--") {
      const last = [...values.values()].at(-1);
      if (last !== undefined && table[last.key]!.kind.isSecret === true)
        throw badOption(
          `Unexpected argument after the value of ${last.place}: if that value has spaces, put it in quotes.`,
        );
      throw badOption(`Unexpected argument \`${flag}\`: options begin with --. See ${command} --help.`);
    }
    const equals = flag.indexOf("=");
    const name = flag.slice(2, equals === -1 ? undefined : equals);
    const key = name === "config" ? name : keyNamed(table, name);
    if (key === undefined)
      throw badOption(`${unknownName(table, `--${name}`, name, "--")} See ${command} --help.`);
    if (values.has(key) || (key === "config" && file !== undefined)) {
      throw badOption(`--${name} is given more than once.`);
    }
    const text = equals === -1 ? flags[++at] : flag.slice(equals + 1);
    if (text === undefined || (equals === -1 && text.startsWith("--"))) {
      throw badOption(`--${name} needs a value after it.`);
    }
    if (key === "config") file = text;
    else values.set(key, { key, text, place: `--${name}` });
  }
  return { values: [...values.values()], file, wantsHelp: false };
}

/** Reads the variables `BASALT_…`. An empty variable counts as not set. */
export function readEnvironment(table: OptionTable, environment: NodeJS.ProcessEnv): GivenValue[] {
  const values: GivenValue[] = [];
  for (const key of Object.keys(table)) {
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
  /** The values in the table [redis], by name in lower case. adapters/redis/ validates them. */
  readonly redisParameters: ReadonlyMap<string, string>;
  /** The rules of Redis users in the table [users], by name. adapters/redis/ validates them. */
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
  const values: GivenValue[] = [];
  let redisParameters: ReadonlyMap<string, string> = new Map();
  let redisUsers: ReadonlyMap<string, string> = new Map();
  for (const [name, value] of Object.entries(content)) {
    const place = `${name} in ${path}`;
    if (typeof value === "object" && value !== null && !Array.isArray(value)) {
      if (name === REDIS_TABLE) {
        redisParameters = readTable(path, name, value, (key) => key.toLowerCase());
        continue;
      }
      if (name === USERS_TABLE) {
        redisUsers = readTable(path, name, value, (key) => key);
        continue;
      }
    }
    const key = keyNamed(table, name);
    if (key === undefined) throw badOption(unknownName(table, place, name, ""));
    values.push({ key, text: fileText(table[key]!.kind, place, value), place });
  }
  const guess = `line ${guessedLine} of ${path} is not UTF-8, so its characters may be misread: save the file as UTF-8`;
  return { values, redisParameters, redisUsers, warnings: guessedLine === undefined ? [] : [guess] };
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

function readTable(
  path: string,
  table: string,
  content: object,
  nameOf: (key: string) => string,
): ReadonlyMap<string, string> {
  return new Map(
    Object.entries(content).map(([key, value]: [string, unknown]) => [
      nameOf(key),
      fileText(ANY_VALUE, `${table}.${key} in ${path}`, value),
    ]),
  );
}

function keyNamed(table: OptionTable, name: string): string | undefined {
  return Object.keys(table).find((key) => optionName(key) === name);
}

function unknownName(table: OptionTable, place: string, name: string, prefix: string): string {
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
function fileText({ takesNumber, placeholder }: FileKind, place: string, value: unknown): string {
  if (typeof value === "string") return value;
  if (typeof value === "boolean" && placeholder === "yes|no") return value ? "yes" : "no";
  if (takesNumber && (typeof value === "bigint" || typeof value === "number")) return String(value);
  const found =
    typeof value === "bigint" || typeof value === "number"
      ? "a number"
      : typeof value === "boolean"
        ? "a boolean"
        : value instanceof TomlDate
          ? "a date"
          : Array.isArray(value)
            ? "an array"
            : "a table";
  throw badOption(`${place} is ${found}: expected a string${takesNumber ? " or a number" : ""}.`);
}

function reason(error: unknown): string {
  const code = typeof error === "object" && error !== null && "code" in error ? error.code : undefined;
  if (code === "ENOENT") return "it does not exist";
  if (code === "EISDIR") return "it is a directory";
  if (code === "EACCES") return "permission denied";
  return errorText(error);
}

// Saves changed options to the configuration file, for CONFIG REWRITE. Comments and the order of
// the lines stay as they are. The new file is in UTF-8, and only its owner can read it.
//
// 1. For each change, replace the line that sets the name. If there is none, add one.
// 2. Parse the new text and compare it with the old one. Only the changed names may differ; otherwise refuse.
// 3. Write the new text to a temporary file, sync it, and rename it over the old one.
//
// Step 2 is why a line-based edit is safe: TOML has forms that it does not understand, such as a
// value over several lines.
import { promises as files } from "node:fs";
import { parse, stringify } from "smol-toml";
import { replaceFile } from "./durable-files";
import { decodeText } from "../parsing/file-text";
import { REDIS_TABLE } from "../parsing/sources";

export interface FileChange {
  readonly name: string;
  /** True for a name in the table [redis], false for one at the top level. */
  readonly inRedisTable: boolean;
  readonly value: string;
}

/** Rejects with a system error, or with an Error that says why the file cannot hold the change. */
export async function rewriteConfigFile(path: string, changes: readonly FileChange[]): Promise<void> {
  const before = decodeText(await files.readFile(path)).text;
  replaceFile(path, rewrittenText(before, changes));
}

/** Returns the file's text with the changes made. Throws if a line-based edit would lose or alter anything else. */
export function rewrittenText(before: string, changes: readonly FileChange[]): string {
  const lines = before.split(/\r?\n/);
  for (const change of changes) putChange(lines, change);
  const after = lines.join(before.includes("\r\n") ? "\r\n" : "\n");
  const wanted = structure(before);
  for (const { name, inRedisTable, value } of changes) {
    if (!inRedisTable) wanted.set(name, JSON.stringify(value));
    else wanted.set(`${REDIS_TABLE}.${name}`, JSON.stringify(value));
  }
  const found = structure(after);
  const same = found.size === wanted.size && [...wanted].every(([name, value]) => found.get(name) === value);
  if (!same) throw new Error("its form is too unusual to be changed without loss");
  return after;
}

function putChange(lines: string[], { name, inRedisTable, value }: FileChange): void {
  const line = `${name} = ${JSON.stringify(value)}`;
  const [first, end] = inRedisTable ? redisTable(lines) : topLevel(lines);
  for (let at = first; at < end; at++) {
    const match = /^\s*(?:"([^"]+)"|'([^']+)'|([A-Za-z0-9_-]+))\s*=/.exec(lines[at]!);
    const found = match?.[1] ?? match?.[2] ?? match?.[3];
    if (found === undefined || (inRedisTable ? found.toLowerCase() : found) !== name) continue;
    // Keep the name as the user wrote it, and a comment at the end of the line.
    lines[at] =
      `${lines[at]!.slice(0, lines[at]!.indexOf("=") + 1)} ${JSON.stringify(value)}${commentOf(lines[at]!)}`;
    return;
  }
  let place = end;
  while (place > first && lines[place - 1]!.trim() === "") place--;
  lines.splice(place, 0, line);
}

/** The range of lines before the first table: [first, end). */
function topLevel(lines: readonly string[]): [number, number] {
  const end = lines.findIndex((line) => /^\s*\[/.test(line));
  return [0, end < 0 ? lines.length : end];
}

/**
 * The range of lines in the table [redis], without its heading: [first, end). Adds the table to
 * `lines` if there is none.
 */
function redisTable(lines: string[]): [number, number] {
  const head = new RegExp(`^\\s*\\[\\s*"?${REDIS_TABLE}"?\\s*\\]`);
  let start = lines.findIndex((line) => head.test(line));
  if (start < 0) {
    while (lines.length > 0 && lines.at(-1)!.trim() === "") lines.pop();
    if (lines.length > 0) lines.push("");
    lines.push(`[${REDIS_TABLE}]`, "");
    start = lines.length - 2;
  }
  const length = lines.slice(start + 1).findIndex((line) => /^\s*\[/.test(line));
  return [start + 1, length < 0 ? lines.length : start + 1 + length];
}

/** The comment at the end of a line, if the value is a plain string or number. Otherwise an empty string. */
function commentOf(line: string): string {
  const match = /=\s*(?:"[^"\\]*"|'[^']*'|[^"'#\s]+)(\s*#.*)$/.exec(line);
  return match?.[1] ?? "";
}

/**
 * All values of a file by name. Names in the table [redis] are in lower case, because they are
 * read without regard to case.
 */
function structure(text: string): Map<string, string> {
  const values = new Map<string, string>();
  for (const [name, value] of Object.entries(parse(text, { integersAsBigInt: true }))) {
    if (name === REDIS_TABLE && typeof value === "object" && !Array.isArray(value)) {
      for (const [inner, own] of Object.entries(value))
        values.set(`${name}.${inner.toLowerCase()}`, shown(own));
    } else {
      values.set(name, shown(value));
    }
  }
  return values;
}

function shown(value: unknown): string {
  return JSON.stringify(value, (_, each: unknown) => (typeof each === "bigint" ? `${each}n` : each)) ?? "";
}

/** A new file with these values and tables. */
export function tomlText(
  content: Readonly<Record<string, string | Readonly<Record<string, string>>>>,
): string {
  return stringify(content);
}

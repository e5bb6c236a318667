// Reads a redis.conf as Redis does: one setting on each line, with its quoting and its `include`.
import { readFileSync, readdirSync } from "node:fs";
import path from "node:path";
import { Glob, errorText } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { badOption, utf8Of } from "../../base/config/index";
import { Arguments, splitInline } from "../../formats/resp/index";

export interface Setting {
  /** In lower case. */
  readonly name: string;
  readonly words: readonly ByteString[];
  /** "redis.conf:12". Messages name this, and never the words, which may be a password. */
  readonly place: string;
}

const MAX_DEPTH = 10;

/** Throws BasaltError BAD_OPTION. */
export function readRedisConf(file: string, depth = 0): Setting[] {
  if (depth > MAX_DEPTH) throw badOption(`${file} includes itself.`);
  return linesOf(file).flatMap((line, at) => {
    if (/^\s*(#|$)/.test(line)) return [];
    const place = `${file}:${at + 1}`;
    const [first = "", ...words] = wordsOf(line, place);
    const name = first.toLowerCase();
    if (!/^[a-z][\w.-]*$/.test(name) || words.length === 0 || words[0] === "=")
      throw badOption(`${place} is no setting of Redis, which has a name and a value.`);
    if (name !== "include") return [{ name, words, place }];
    return includedFiles(file, Buffer.from(words[0]!, "latin1").toString()).flatMap((each) =>
      readRedisConf(each, depth + 1),
    );
  });
}

function linesOf(file: string): ByteString[] {
  return utf8Of(orFail(file, () => readFileSync(file)))
    .toString("latin1")
    .split(/\r?\n/)
    .map((line) => line.replace(/^[ \t]+|[ \t\r]+$/g, ""));
}

function wordsOf(line: ByteString, place: string): ByteString[] {
  const args = new Arguments();
  if (!splitInline(Buffer.from(line, "latin1"), 0, line.length, args))
    throw badOption(`${place} has unbalanced quotes.`);
  return Array.from({ length: args.count }, (_, at) => args.string(at));
}

/** Redis looks in its working directory, which is not known here. So a relative name counts from the file that has it. */
function includedFiles(from: string, pattern: string): string[] {
  const file = path.isAbsolute(pattern) ? pattern : path.join(path.dirname(from), pattern);
  if (!/[*?[]/.test(path.basename(file))) return [file];
  const [folder, glob] = [path.dirname(file), new Glob(path.basename(file), false)];
  return orFail(folder, () => readdirSync(folder))
    .filter((name) => !name.startsWith(".") && glob.matches(name))
    .sort()
    .map((name) => path.join(folder, name));
}

function orFail<Result>(file: string, read: () => Result): Result {
  try {
    return read();
  } catch (cause) {
    throw badOption(`${file} cannot be read: ${errorText(cause)}.`, cause);
  }
}

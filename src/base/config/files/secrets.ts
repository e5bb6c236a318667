// Keeps secrets out of the process list: reads them from files, and hides those on the command line.
import { existsSync } from "node:fs";
import { optionName } from "../parsing/option-table";
import type { OptionTable } from "../parsing/option-table";
import { badOption, readText } from "../parsing/sources";
import type { GivenValue } from "../parsing/sources";

/**
 * Adds the secrets in the files that one source names. They come first, so a secret that the same source gives directly wins:
 * CONFIG REWRITE writes a changed password beside the name of its file.
 */
export function withSecretFiles(
  table: OptionTable,
  source: readonly GivenValue[],
  warn: (sentence: string) => void,
): GivenValue[] {
  const secrets = source.flatMap(({ key, text: path, place }) => {
    const secretKey = table[key]?.fileOf;
    if (secretKey === undefined || (table[key]?.mayBeMissing === true && !existsSync(path))) return [];
    const secret = secretIn(path, place);
    const doubt = DOUBTS.find(([form]) => form.test(secret))?.[1];
    if (doubt !== undefined)
      warn(`the line in ${path} of ${place} ${doubt}, and all of it counts as the secret`);
    return [{ key: secretKey, text: secret, place: `the file ${path} of ${place}` }];
  });
  return [...secrets, ...source];
}

function secretIn(path: string, place: string): string {
  const { text, guessedLine } = readText(path, place);
  const lines = text.split(/\r?\n/).filter((line) => line.trim() !== "");
  if (lines.length === 1 && guessedLine === undefined) return lines[0]!;
  // A secret may begin with #, so such a line cannot be skipped.
  const comments = lines.some((line) => /^\s*#/.test(line)) ? ", and comments count as lines" : "";
  const cause =
    guessedLine === undefined ? `It has ${lines.length} lines${comments}` : "It has another encoding";
  throw badOption(`The file ${path} of ${place} must have exactly one line in UTF-8: the secret. ${cause}.`);
}

/** Characters that were probably not meant as a part of the secret. They could be, so they only cause a warning. */
const DOUBTS: readonly (readonly [RegExp, string])[] = [
  [/\s$/, "ends with a space"],
  [/^\s/, "begins with a space"],
  [/\s#/, "seems to end with a comment"],
  [/^(["']).*\1$/, "stands in quotes"],
];

/** The options of nodes and of the command line, as `peers/` takes them. */
export function clusterSecretsOf(options: {
  readonly clusterSecret: string;
  readonly previousClusterSecret?: string | undefined;
}): { readonly secret: string; readonly previousSecret: string | undefined } {
  return { secret: options.clusterSecret, previousSecret: options.previousClusterSecret };
}

/** Warnings about files whose secret does not count, because the same source gives it directly. */
export function unusedSecretFiles(table: OptionTable, source: readonly GivenValue[]): string[] {
  return source.flatMap(({ key, place }) => {
    const direct = source.find((other) => other.key === table[key]?.fileOf);
    return direct === undefined ? [] : [`${place} is ignored, because ${direct.place} is set, too`];
  });
}

/** The words of a command line, with a star for each secret option and for each password in an address. */
export function withoutSecrets(table: OptionTable, words: readonly string[]): string[] {
  const flags = Object.keys(table)
    .filter((key) => table[key]?.kind.isSecret === true)
    .map((key) => `--${optionName(key)}`);
  return words.map((word, at) => {
    if (word !== "" && flags.includes(words[at - 1] ?? "")) return "*";
    const joined = flags.find((flag) => word.startsWith(`${flag}=`) && word !== `${flag}=`);
    return joined === undefined ? withoutLogins(word, [word], "*") : `${joined}=*`;
  });
}

/** The part of an address before its @, with or without a scheme. A path is no address. */
const LOGIN = /^(?:--[\w-]+=)?(?:[a-z][\w+]*:\/\/(.+@)|([^/:=]*:.+@))/is;

/** Hides the logins of all addresses among `words`, wherever `text` repeats them. */
export function withoutLogins(text: string, words: readonly string[], mark = "…"): string {
  return words.reduce((shown, word) => {
    const [, afterScheme, login = afterScheme] = LOGIN.exec(word) ?? [];
    return login === undefined ? shown : shown.replaceAll(login, `${mark}@`);
  }, text);
}

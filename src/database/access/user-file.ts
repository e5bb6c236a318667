// The file of users that ACL LOAD reads and ACL SAVE writes, in Redis's format: a line for each user, as ACL LIST shows it.
// A line that begins with # is a comment.
import type { ByteString } from "../../base/primitives/index";
import { RULE_UNKNOWN, hasSpaces } from "./selector";
import { UserRules, joinSelectors } from "./user-rules";
import type { RuleDefaults, User } from "./user-rules";

/** Lines that define users. */
export interface UserSource {
  readonly path: string;
  /** Throws if the file cannot be read. */
  read(): ByteString;
}

export interface UserFile extends UserSource {
  /** Replaces the file. If that fails, it logs the reason and throws. */
  write(text: ByteString): void;
}

export function lineOfUser({ name, rules }: User): ByteString {
  return `user ${name} ${rules.describe()}`;
}

export function writeUsers(file: UserFile, users: readonly User[]): void {
  file.write(users.map((user) => `${lineOfUser(user)}\n`).join(""));
}

/** Returns the text of all errors if there are any. Then no user may be changed. */
export function readUsers(
  file: UserSource,
  defaults: RuleDefaults,
): ReadonlyMap<ByteString, UserRules> | string {
  const users = new Map<ByteString, UserRules>();
  const errors = file
    .read()
    .split("\n")
    .flatMap((line, at) => {
      const words = line.split(" ").filter((word) => trimmed(word) !== "");
      if (words.length === 0 || trimmed(words[0]!).startsWith("#")) return [];
      const place = { file: file.path, number: at + 1 };
      const errors = errorsOfLine(users, words, defaults, place);
      return errors.length === 0 ? [] : [...errors, ...causeIn(line)];
    });
  if (errors.length === 0) return users;
  return `${errors.join("")}WARNING: ACL errors detected, no change to the previously active ACL rules was performed`;
}

/** Usual mistakes that Redis's errors do not name. The lines are bytes of UTF-8. */
const MISTAKES: readonly (readonly [RegExp, string])[] = [
  [/\s#(\s|$)/, "A comment needs a line of its own. "],
  [/^\s*(;|\/\/)/, "Comments begin with #. "],
  [/\xc2\xa0/, "The line has a non-breaking space. "],
  [/\S\t+\S/, "Separate the words with spaces, not with tabs. "],
];

function causeIn(line: ByteString): string[] {
  return MISTAKES.filter(([form]) => form.test(line)).map(([, sentence]) => sentence);
}

interface FileLine {
  readonly file: string;
  readonly number: number;
}

/** Adds the user of a line to `users`. The errors are Redis's, with all their peculiarities. */
function errorsOfLine(
  users: Map<ByteString, UserRules>,
  [keyword, name, ...words]: readonly ByteString[],
  defaults: RuleDefaults,
  { file, number }: FileLine,
): readonly string[] {
  const place = `${file}:${number}`;
  if (trimmed(keyword!) !== "user" || name === undefined) {
    return [`${place} should start with user keyword followed by the username. `];
  }
  if (hasSpaces(trimmed(name))) return [`'${place}: username '${name}' contains invalid characters. `];
  if (users.has(trimmed(name))) return [`WARNING: Duplicate user '${name}' found on line ${number}. `];
  const rules = new UserRules(defaults);
  users.set(trimmed(name), rules);
  const joined = joinSelectors(words);
  if (!Array.isArray(joined)) return [`${place}: Unmatched parenthesis in selector definition.`];
  const refused = joined.flatMap((rule) => rules.applyAll([trimmed(rule)]) ?? []);
  const others = refused.filter(({ reason }) => reason !== RULE_UNKNOWN);
  return refused.flatMap((each) => {
    if (each.reason === RULE_UNKNOWN) {
      return [`${place}: Error in applying operation '${each.rule}': ${RULE_UNKNOWN}. `];
    }
    // A wrong rule may cause further errors, so only the first one is shown.
    return each === others[0] ? [`${place}: ${each.reason}. `] : [];
  });
}

/** A line may end with a carriage return. */
function trimmed(word: ByteString): ByteString {
  return word.replace(/^[\t\r\n]+|[\t\r\n]+$/g, "");
}

// Parses the short notation in which the `documentation/` tables describe the arguments of a command.
//
//   <name>  <name:integer>       a value, with its type if it is not a string: integer, double, pattern, unix-time, key
//   <name#0>                     a key that the command's key specification 0 finds
//   <name:pattern#1>             a pattern for such keys
//   WORD                         a fixed word; the argument's name is the word in lower case
//   name/WORD  name/"*"          a fixed word with another name
//   WORD=…                       a fixed word, followed by the argument …
//   name(… | …)                  one of several alternatives
//   name{… …}                    several arguments that belong together
//
// Suffixes: `?` optional, `*` repeatable, `**` repeatable together with its word, `@1.2.3` exists since that version,
// `!1.2.3` deprecated since that version.
//
// Example, from SET: <key#0> <value> condition(NX | XX)?@2.6.12 GET?@6.2.0
//
// Each notation is parsed once per server. A mistake in one is a bug and fails an assertion.
import { assert } from "../../../base/primitives/index";
import type { ArgumentType, DocumentedArgument } from "./documented-command";

const VALUE_TYPES: readonly ArgumentType[] = ["integer", "double", "pattern", "unix-time", "key"];

export function parseArguments(notation: string): readonly DocumentedArgument[] {
  const reader = new NotationReader(notation);
  const found = reader.list("");
  assert(reader.isAtEnd, `arguments are written in their notation: ${notation}`);
  return found;
}

type Shape = Pick<DocumentedArgument, "name" | "type" | "keySpecification" | "token" | "arguments">;

class NotationReader {
  private at = 0;

  constructor(private readonly notation: string) {}

  get isAtEnd(): boolean {
    return this.at === this.notation.length;
  }

  /** Reads arguments up to and including the closing bracket. */
  list(close: string): DocumentedArgument[] {
    const found: DocumentedArgument[] = [];
    for (;;) {
      while (this.matches(/[ |]+/y) !== undefined);
      if (close === "" ? this.isAtEnd : this.takes(close)) return found;
      found.push(this.argument());
    }
  }

  private argument(): DocumentedArgument {
    const token = this.prefix();
    const shape = this.shape();
    const flags: ("optional" | "multiple" | "multiple_token")[] = [];
    if (this.takes("?")) flags.push("optional");
    if (this.takes("*")) flags.push("multiple");
    if (this.takes("*")) flags.push("multiple_token");
    const since = this.matches(/@([0-9.]+)/y);
    const deprecatedSince = this.matches(/!([0-9.]+)/y);
    return { ...shape, token: token ?? shape.token, flags, since, deprecatedSince };
  }

  /** The word before an argument, as in WORD=…. */
  private prefix(): string | undefined {
    return this.matches(/"([^"]*)"=/y) ?? this.matches(/([A-Za-z0-9_-]+)=/y);
  }

  private shape(): Shape {
    const value = this.matches(/<([^>]+)>/y);
    if (value !== undefined) return valueShape(value);
    const name = this.matches(/([A-Za-z0-9_-]+)/y);
    assert(name !== undefined, `an argument has a name: ${this.notation}`);
    const none = { keySpecification: undefined, token: undefined };
    if (this.takes("(")) return { name, type: "oneof", ...none, arguments: this.list(")") };
    if (this.takes("{")) return { name, type: "block", ...none, arguments: this.list("}") };
    const pure = { type: "pure-token", keySpecification: undefined, arguments: [] } as const;
    if (!this.takes("/")) return { name: name.toLowerCase(), token: name, ...pure };
    const word = this.matches(/"([^"]*)"/y) ?? this.matches(/([^ ?*@!)}|]*)/y) ?? "";
    return { name, token: word, ...pure };
  }

  private takes(text: string): boolean {
    if (!this.notation.startsWith(text, this.at)) return false;
    this.at += text.length;
    return true;
  }

  /** Matches a sticky expression at the current position and returns its first group. */
  private matches(expression: RegExp): string | undefined {
    expression.lastIndex = this.at;
    const match = expression.exec(this.notation);
    if (match === null) return undefined;
    this.at = expression.lastIndex;
    return match[1] ?? "";
  }
}

function valueShape(text: string): Shape {
  const key = /^(.*)#([0-9]+)$/.exec(text);
  if (key !== null) {
    const named = valueShape(key[1]!);
    return { ...named, type: named.type === "string" ? "key" : named.type, keySpecification: Number(key[2]) };
  }
  const colon = text.lastIndexOf(":");
  const type = colon < 0 ? undefined : VALUE_TYPES.find((candidate) => candidate === text.slice(colon + 1));
  const name = type === undefined ? text : text.slice(0, colon);
  return { name, type: type ?? "string", keySpecification: undefined, token: undefined, arguments: [] };
}

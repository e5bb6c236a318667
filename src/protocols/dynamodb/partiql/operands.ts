// Parses the paths and values of PartiQL.
//
//   path  = name { . name | [ index ] | [ 'name' ] }
//   value = ? | 'text' | number | TRUE | FALSE | NULL | [ value, … ] | { 'name': value, … } | << value, … >>
import { MAX_LEVELS, canonicalNumber, invalid, invalidParameter, setAttribute, typeOf } from "../store/index";
import type { AttributeValue, Item, Path, Term } from "../store/index";
import type { Tokens } from "./tokens";

export function pathOf(tokens: Tokens): Path {
  const path: [string, ...(string | number)[]] = [tokens.name()];
  for (;;) {
    if (tokens.take(".")) path.push(tokens.name());
    else if (tokens.sees("[")) path.push(tokens.enclosed(() => stepOf(tokens), "[", "]"));
    else return path;
    if (path.length > MAX_LEVELS)
      throw invalid(`The document path has too many nesting levels; nesting levels: ${path.length}`);
  }
}

function stepOf(tokens: Tokens): string | number {
  const { kind, text } = tokens.peek();
  if (kind === "string" ? text === "" : kind !== "number" || !/^\d{1,9}$/.test(text))
    throw tokens.unexpected("an index or a name");
  tokens.next();
  return kind === "string" ? text : Number(text);
}

export function pathOrValueOf(tokens: Tokens): Extract<Term, { kind: "path" | "value" }> {
  if (!tokens.seesName) return { kind: "value", value: valueOf(tokens) };
  if (tokens.sees("(", 1)) throw invalid(`Unsupported function in this place: ${tokens.peek().text}`);
  return { kind: "path", path: pathOf(tokens) };
}

export function valueOf(tokens: Tokens): AttributeValue {
  const sign = tokens.take("-", "+");
  const { kind } = tokens.peek();
  if (kind === "number") return { N: canonicalNumber((sign ?? "") + tokens.next().text) };
  if (sign !== undefined) throw tokens.unexpected("a number");
  if (kind === "string") return { S: tokens.next().text };
  if (tokens.take("?")) return tokens.nextParameter();
  if (tokens.take("NULL")) return { NULL: true };
  const truth = tokens.take("TRUE", "FALSE");
  if (truth !== undefined) return { BOOL: truth === "TRUE" };
  if (tokens.sees("[")) return { L: membersOf(tokens, "[", "]", () => valueOf(tokens)) };
  if (tokens.sees("<<")) return setOf(membersOf(tokens, "<<", ">>", () => valueOf(tokens)));
  if (tokens.sees("{")) return { M: mapOf(tokens) };
  throw tokens.unexpected("a value");
}

function membersOf<Member>(tokens: Tokens, open: string, close: string, parse: () => Member): Member[] {
  return tokens.enclosed(() => (tokens.sees(close) ? [] : tokens.list(parse)), open, close);
}

function mapOf(tokens: Tokens): Item {
  const map: Item = {};
  membersOf(tokens, "{", "}", () => {
    const name = valueOf(tokens).S;
    if (!name) throw invalidParameter("The name of an attribute must be a string that is not empty");
    if (Object.hasOwn(map, name)) throw invalidParameter(`Duplicate attribute name: ${name}`);
    tokens.expect(":");
    setAttribute(map, name, valueOf(tokens));
  });
  return map;
}

export function setOf(values: readonly AttributeValue[]): AttributeValue {
  const type = values[0] && typeOf(values[0]);
  if ((type !== "S" && type !== "N" && type !== "B") || values.some((value) => value[type] === undefined))
    throw invalidParameter("A set needs members, and they must be all strings, all numbers or all binaries");
  const members = values.map((value) => value[type]);
  if (new Set(members).size < members.length) throw invalidParameter("Input collection contains duplicates.");
  return { [`${type}S`]: members };
}

// Parses the expressions of APPLY and FILTER, such as `floor(@price / 10) > 2 && exists(@color)`, into functions of a row.

import type { ByteString } from "../../../base/primitives/index";
import { FUNCTIONS } from "./functions";
import { unescaped } from "./text";
import { asNumber, compareValues, isTrue } from "./values";
import type { Row, Value } from "./values";
import { numberOf, refusal, shown } from "./words";

type Evaluate = (row: Row) => Value;

export interface Expression {
  readonly evaluate: Evaluate;
  /** The properties that it reads. */
  readonly names: readonly ByteString[];
}

/** Also bounds the depth of the recursion. */
const MAX_TOKENS = 1000;
const MAX_BYTES = 64 * 1024;
const TOKEN =
  /\s*(@(?:[\w\x80-\xff]|\\[^])+|\$?[a-z_]\w*|(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?|"(?:[^"\\]|\\[^])*"|'(?:[^'\\]|\\[^])*'|[=!<>]=|&&|\|\||[-+*/%^<>!(),])/giy;

type Operator = (one: Evaluate, other: Evaluate) => Evaluate;

const arithmetic =
  (compute: (one: number, other: number) => number): Operator =>
  (one, other) =>
  (row) =>
    compute(asNumber(one(row)), asNumber(other(row)));

/** Beside a number, a text counts as a number. A missing value equals only another one, and is neither less nor greater. */
const comparison =
  (holds: (order: number) => boolean): Operator =>
  (one, other) =>
  (row) => {
    const [a, b] = [one(row), other(row)];
    if (a === null || b === null) return Number(holds(a === b ? 0 : NaN));
    if (typeof a !== "number" && typeof b !== "number") return Number(holds(compareValues(a, b)));
    return Number(holds(asNumber(a) === asNumber(b) ? 0 : asNumber(a) - asNumber(b)));
  };

/** From the weakest binding to the strongest. */
const LEVELS: readonly ReadonlyMap<string, Operator>[] = [
  { "||": ((one, other) => (row) => Number(isTrue(one(row)) || isTrue(other(row)))) satisfies Operator },
  { "&&": ((one, other) => (row) => Number(isTrue(one(row)) && isTrue(other(row)))) satisfies Operator },
  {
    "==": comparison((order) => order === 0),
    "!=": comparison((order) => order !== 0),
    "<": comparison((order) => order < 0),
    "<=": comparison((order) => order <= 0),
    ">": comparison((order) => order > 0),
    ">=": comparison((order) => order >= 0),
  },
  { "+": arithmetic((a, b) => a + b), "-": arithmetic((a, b) => a - b) },
  { "*": arithmetic((a, b) => a * b), "/": arithmetic((a, b) => a / b), "%": arithmetic((a, b) => a % b) },
].map((level) => new Map<string, Operator>(Object.entries(level)));
const POWER = arithmetic((a, b) => a ** b);

/** Throws a refusal. */
export function parseExpression(
  text: ByteString,
  parameters?: ReadonlyMap<ByteString, ByteString>,
): Expression {
  const matches = text.length > MAX_BYTES ? undefined : [...text.matchAll(TOKEN)];
  if (matches === undefined || matches.length > MAX_TOKENS) throw refusal("The expression is too long");
  const tokens = matches.map(([, token]) => token!);
  const names = new Set<ByteString>();
  let at = 0;
  const mistake = (): Error => {
    const offset = matches.slice(0, at).reduce((sum, [whole]) => sum + whole.length, 0);
    return refusal(`Syntax error at offset ${offset} of the expression ${shown(text)}`);
  };
  const take = (token: string): boolean => tokens[at] === token && ++at > 0;
  const expect = (token: string): void => {
    if (!take(token)) throw mistake();
  };

  const binary = (level = 0): Evaluate => {
    const operators = LEVELS[level];
    if (operators === undefined) return unary();
    let left = binary(level + 1);
    while (operators.has(tokens[at] ?? "")) left = operators.get(tokens[at++]!)!(left, binary(level + 1));
    return left;
  };
  const unary = (): Evaluate => {
    const sign = ["!", "-", "+"].find(take);
    const operand = sign === undefined ? primary() : unary();
    if (sign === "!") return (row) => Number(!isTrue(operand(row)));
    if (sign === "-") return (row) => -asNumber(operand(row));
    return take("^") ? POWER(operand, unary()) : operand;
  };
  const call = (name: string): Evaluate => {
    const known = Object.hasOwn(FUNCTIONS, name) ? FUNCTIONS[name] : undefined;
    if (known === undefined) throw refusal(`Unknown or unsupported function ${shown(name)}`);
    const operands: Evaluate[] = [];
    while (!take(")")) {
      if (operands.length > 0) expect(",");
      operands.push(binary());
    }
    const [least, most, compute] = known;
    if (operands.length < least || operands.length > most)
      throw refusal(`Wrong number of arguments for ${name}`);
    return (row) => compute(...operands.map((operand) => operand(row)));
  };
  const constant = (token: string): Value => {
    if (/^["']/.test(token)) return unescaped(token.slice(1, -1));
    if (token.toUpperCase() === "NULL") return null;
    const value = token.startsWith("$") ? parameters?.get(token.slice(1)) : numberOf(token);
    if (value === undefined) throw refusal(`No such parameter ${shown(token.slice(1))}`);
    if (!Number.isNaN(value)) return value;
    at--;
    throw mistake();
  };
  const primary = (): Evaluate => {
    const token = tokens[at++] ?? "";
    if (token === "(") {
      const inner = binary();
      expect(")");
      return inner;
    }
    if (token.startsWith("@")) {
      const name = unescaped(token.slice(1));
      names.add(name);
      return (row) => row.get(name) ?? null;
    }
    if (/^[a-z]/i.test(token) && take("(")) return call(token.toLowerCase());
    const value = constant(token);
    return () => value;
  };

  const evaluate = binary();
  const parsedBytes = matches.reduce((sum, [whole]) => sum + whole.length, 0);
  if (at < tokens.length || text.slice(parsedBytes).trim() !== "") throw mistake();
  return { evaluate, names: [...names] };
}

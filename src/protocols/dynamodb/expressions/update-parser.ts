// Parses update expressions. Each section may occur once, in any order:
//
//   SET path = term, …     REMOVE path, …     ADD path :value, …     DELETE path :value, …
//   term    = operand | operand + operand | operand - operand
//   operand = path | :value | if_not_exists ( path, operand ) | list_append ( operand, operand ) | ( term )
import { membersOf, typeOf } from "../store/index";
import type { Term, Update, UpdateAction } from "../store/index";
import { CONDITION_FUNCTIONS, NO_OPERAND, Parser, UPDATE_FUNCTIONS } from "./parser";
import type { Placeholders } from "./placeholders";

const TYPE_NAMES: Readonly<Record<string, string>> = {
  S: "STRING",
  N: "NUMBER",
  B: "BINARY",
  BOOL: "BOOLEAN",
  NULL: "NULL",
  L: "LIST",
  M: "MAP",
};

export function parseUpdate(source: string, placeholders: Placeholders): Update {
  const parser = new Parser("UpdateExpression", source, placeholders);
  const actions: UpdateAction[] = [];
  do {
    const kind = parser.expect("SET", "REMOVE", "ADD", "DELETE");
    if (actions.some((action) => action.kind === kind))
      parser.note(`The "${kind}" section can only be used once in an update expression;`);
    actions.push(...parser.list(() => actionOf(parser, kind)));
  } while (parser.peek() !== "");
  parser.checkDisjoint(actions.map(({ path }) => path));
  parser.end();
  return actions;
}

function actionOf(parser: Parser, kind: UpdateAction["kind"]): UpdateAction {
  const path = parser.path();
  if (kind === "REMOVE") return { kind, path };
  if (kind === "SET") {
    parser.expect("=");
    return { kind, path, term: termOf(parser) };
  }
  const value = parser.value() ?? { NULL: true };
  if (membersOf(value) === undefined && (kind === "DELETE" || value.N === undefined))
    parser.note(
      `Incorrect operand type for operator or function; operator: ${kind}, operand type: ${TYPE_NAMES[typeOf(value)]}`,
    );
  return { kind, path, value };
}

function termOf(parser: Parser): Term {
  const left = operandOf(parser);
  const kind = parser.take("+", "-");
  if (kind === undefined) return left;
  parser.countOperator();
  const right = operandOf(parser);
  for (const operand of [left, right]) parser.checkType(kind, operand, "N");
  return { kind, left, right };
}

function operandOf(parser: Parser): Term {
  if (parser.peek() === "(") return parser.enclosed(() => termOf(parser));
  const name = parser.functionName();
  if (name === undefined) return parser.pathOrValue();
  const operands = parser.enclosed(() => parser.list(() => operandOf(parser)));
  const kind = UPDATE_FUNCTIONS.find((each) => each === name);
  if (kind === undefined) {
    parser.note(
      name === "size" || CONDITION_FUNCTIONS.some((each) => each === name)
        ? `The function is not allowed in an update expression; function: ${name}`
        : `Invalid function name; function: ${name}`,
    );
    return NO_OPERAND;
  }
  const [left, right = NO_OPERAND] = operands;
  parser.checkCount(kind, operands, 2);
  if (kind === "if_not_exists") parser.checkIsPath(kind, left);
  else for (const operand of operands) parser.checkType(kind, operand, "L");
  return { kind, left, right };
}

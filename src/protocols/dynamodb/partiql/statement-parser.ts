// Parses the statements of PartiQL that DynamoDB has:
//
//   SELECT * | path, … FROM table[.index] [WHERE condition] [ORDER BY key [ASC | DESC], …]
//   INSERT INTO table VALUE { … }
//   UPDATE table { SET path = term, … | REMOVE path, … } WHERE condition [RETURNING ALL | MODIFIED  OLD | NEW *]
//   DELETE FROM table WHERE condition [RETURNING ALL OLD *]
//   EXISTS ( SELECT … )
import { checkedItem } from "../requests/items";
import { checkedTableName } from "../requests/names";
import { invalid, membersOf } from "../store/index";
import type { AttributeValue, Condition, Item, Path, Term, Update, UpdateAction } from "../store/index";
import { conditionOf } from "./conditions";
import { pathOf, pathOrValueOf, valueOf } from "./operands";
import { Tokens } from "./tokens";

export interface Select {
  readonly kind: "SELECT";
  readonly table: string;
  readonly index: string | undefined;
  /** undefined for `*`. */
  readonly projection: readonly Path[] | undefined;
  readonly where: Condition | undefined;
  readonly order: readonly { readonly name: string; readonly isDescending: boolean }[];
}

export interface Returning {
  readonly attributes: "ALL" | "MODIFIED";
  readonly image: "OLD" | "NEW";
}

/** A statement about one item. `EXISTS` only tests it, but belongs to a transaction that writes. */
export type Write = { readonly table: string; readonly returning?: Returning | undefined } & (
  | { readonly kind: "INSERT"; readonly item: Item }
  | { readonly kind: "UPDATE"; readonly update: Update; readonly where: Condition | undefined }
  | { readonly kind: "DELETE" | "EXISTS"; readonly where: Condition | undefined }
);

/** Its parameters are filled in, and its conditions and updates are the trees of ordinary expressions. */
export type Statement = Select | Write;

/** The parameters must be checked already. Throws a DynamoError. */
export function parseStatement(source: string, parameters: readonly AttributeValue[] = []): Statement {
  const tokens = new Tokens(source, parameters);
  const statement = PARSERS[tokens.expect("SELECT", "INSERT", "UPDATE", "DELETE", "EXISTS")](tokens);
  tokens.take(";");
  if (tokens.peek().kind !== "end") throw tokens.unexpected("the end of the statement");
  return statement;
}

const PARSERS = { SELECT: selectOf, INSERT: insertOf, UPDATE: updateOf, DELETE: deleteOf, EXISTS: existsOf };

function tableOf(tokens: Tokens): string {
  return checkedTableName(tokens.name());
}

function whereOf(tokens: Tokens): Condition | undefined {
  return tokens.take("WHERE") && conditionOf(tokens);
}

function selectOf(tokens: Tokens): Select {
  const projection = tokens.take("*") ? undefined : tokens.list(() => pathOf(tokens));
  checkDisjoint(projection ?? []);
  tokens.expect("FROM");
  const table = tableOf(tokens);
  const index = tokens.take(".") && tokens.name();
  const where = whereOf(tokens);
  const isOrdered = tokens.take("ORDER") !== undefined;
  if (isOrdered) tokens.expect("BY");
  const order = isOrdered
    ? tokens.list(() => ({ name: tokens.name(), isDescending: tokens.take("ASC", "DESC") === "DESC" }))
    : [];
  return { kind: "SELECT", table, index, projection, where, order };
}

function existsOf(tokens: Tokens): Write {
  const { table, index, where, order } = tokens.enclosed(() => {
    tokens.expect("SELECT");
    return selectOf(tokens);
  });
  if (index !== undefined || order.length > 0) throw invalid("EXISTS can have neither an index nor ORDER BY");
  return { kind: "EXISTS", table, where };
}

function insertOf(tokens: Tokens): Write {
  tokens.expect("INTO");
  const table = tableOf(tokens);
  tokens.expect("VALUE");
  const item = valueOf(tokens).M;
  if (item === undefined) throw invalid("Unsupported operation: Inserting a value that is not a tuple");
  return { kind: "INSERT", table, item: checkedItem(item) };
}

function deleteOf(tokens: Tokens): Write {
  tokens.expect("FROM");
  const [table, where, returning] = [tableOf(tokens), whereOf(tokens), returningOf(tokens)];
  if (returning !== undefined && (returning.attributes !== "ALL" || returning.image !== "OLD"))
    throw invalid(
      `Invalid returning clause: RETURNING ${returning.attributes} ${returning.image} *. Only RETURNING ALL OLD * is allowed in DELETE statements.`,
    );
  return { kind: "DELETE", table, where, returning };
}

function returningOf(tokens: Tokens): Returning | undefined {
  if (!tokens.take("RETURNING")) return undefined;
  const returning = { attributes: tokens.expect("ALL", "MODIFIED"), image: tokens.expect("OLD", "NEW") };
  tokens.expect("*");
  return returning;
}

function updateOf(tokens: Tokens): Write {
  const table = tableOf(tokens);
  const update: UpdateAction[] = [];
  for (
    let kind: "SET" | "REMOVE" | undefined = tokens.expect("SET", "REMOVE");
    kind;
    kind = tokens.take("SET", "REMOVE")
  ) {
    const isRemoval = kind === "REMOVE";
    update.push(
      ...tokens.list((): UpdateAction =>
        isRemoval ? { kind: "REMOVE", path: pathOf(tokens) } : assignmentOf(tokens),
      ),
    );
  }
  checkDisjoint(update.map(({ path }) => path));
  return { kind: "UPDATE", table, update, where: whereOf(tokens), returning: returningOf(tokens) };
}

/** A path's text begins with the text of each of its ancestors. */
function textOf(path: Path): string {
  return path.map((step) => `${JSON.stringify(step)},`).join("");
}

function checkDisjoint(paths: readonly Path[]): void {
  const texts = paths.map(textOf).sort();
  if (texts.some((text, at) => texts[at + 1]?.startsWith(text)))
    throw invalid("Two document paths overlap with each other; must remove or rewrite one of these paths");
}

function assignmentOf(tokens: Tokens): UpdateAction {
  const path = pathOf(tokens);
  tokens.expect("=");
  const name = tokens.takeFunction("SET_ADD", "SET_DELETE");
  if (name === undefined) return { kind: "SET", path, term: termOf(tokens) };
  return tokens.enclosed(() => {
    if (textOf(pathOf(tokens)) !== textOf(path))
      throw invalid(`The first argument to ${name} must equal the assignment value`);
    tokens.expect(",");
    const value = valueOf(tokens);
    if (membersOf(value) === undefined)
      throw invalid(`The second argument to ${name} must be a value with type SET`);
    return { kind: name === "SET_ADD" ? "ADD" : "DELETE", path, value };
  });
}

function termOf(tokens: Tokens): Term {
  const left = operandOf(tokens);
  const kind = tokens.take("+", "-");
  return kind === undefined ? left : { kind, left, right: operandOf(tokens) };
}

function operandOf(tokens: Tokens): Term {
  if (tokens.sees("(")) return tokens.enclosed(() => termOf(tokens));
  const name = tokens.takeFunction("LIST_APPEND", "IF_NOT_EXISTS");
  if (name === undefined) return pathOrValueOf(tokens);
  return tokens.enclosed(() => {
    const left: Term = name === "LIST_APPEND" ? operandOf(tokens) : { kind: "path", path: pathOf(tokens) };
    tokens.expect(",");
    return { kind: name === "LIST_APPEND" ? "list_append" : "if_not_exists", left, right: operandOf(tokens) };
  });
}

// The parser of PartiQL: random trees survive printing and parsing, and no text makes it fail with anything but a refusal.
import { parseStatement } from "../../../../src/protocols/dynamodb/partiql/statement-parser";
import { MAX_DEPTH } from "../../../../src/protocols/dynamodb/partiql/tokens";
import { DynamoError } from "../../../../src/protocols/dynamodb/store/index";
import type {
  AttributeValue,
  Condition,
  Operand,
  Path,
} from "../../../../src/protocols/dynamodb/store/index";
import { SeededRandom } from "../../../../src/base/primitives/index";
import { RandomRequest } from "./random-requests";

const NAMES = ["a", "b_1", "select", "it's", 'say "hi"', "é.ü", "__proto__", "?", "--"];
const quoted = (text: string, quote: string): string => quote + text.replaceAll(quote, quote + quote) + quote;

/** Makes a tree together with its text. Binaries have no literal, so they become parameters. */
class RandomStatement {
  readonly parameters: AttributeValue[] = [];

  constructor(private readonly random: SeededRandom) {}

  literal(value: AttributeValue): string {
    const { S, N, BOOL, NULL, SS, NS, L, M } = value;
    if ((value.B ?? value.BS) !== undefined || this.random.chance(0.2))
      return this.parameters.push(value) > 0 ? "?" : "";
    if (S !== undefined) return quoted(S, "'");
    if (SS ?? NS) return `<<${(SS?.map((each) => quoted(each, "'")) ?? NS!).join(",")}>>`;
    if (L !== undefined) return `[${L.map((each) => this.literal(each)).join(", ")}]`;
    if (M !== undefined)
      return `{${Object.entries(M)
        .map(([name, each]) => `'${name}': ${this.literal(each)}`)
        .join(", ")}}`;
    return N ?? (NULL ? "null" : String(BOOL));
  }

  path(): [Path, string] {
    const { random } = this;
    const path: [string, ...(string | number)[]] = [random.pick(NAMES)];
    let text = path[0] === "a" ? "a" : quoted(path[0], '"');
    while (random.chance(0.3)) {
      const step = random.chance(0.5) ? random.below(9) : random.pick(NAMES);
      path.push(step);
      text +=
        typeof step === "number"
          ? `[${step}]`
          : random.chance(0.5)
            ? `.${quoted(step, '"')}`
            : `[${quoted(step, "'")}]`;
    }
    return [path, text];
  }

  operand(): [Operand, string] {
    const { random } = this;
    if (random.chance(0.5)) {
      const value = random.chance(0.2) ? { S: random.pick(NAMES) } : new RandomRequest(random).value();
      return [{ kind: "value", value }, this.literal(value)];
    }
    const [path, text] = this.path();
    return random.chance(0.2)
      ? [{ kind: "size", of: { kind: "path", path } }, `Size(${text})`]
      : [{ kind: "path", path }, text];
  }

  /** Parentheses are left out where the precedence allows it. */
  condition(depth = 0, within = ""): [Condition, string] {
    const { random } = this;
    const kind = random.pick(depth < 4 ? (["AND", "OR", "NOT", "test"] as const) : (["test"] as const));
    if (kind === "NOT") {
      const [condition, text] = this.condition(depth + 1, kind);
      return [{ kind, condition }, `not ${text}`];
    }
    if (kind !== "test") {
      const parts = Array.from({ length: random.between(2, 3) }, () => this.condition(depth + 1, kind));
      const text = parts.map(([, each]) => each).join(` ${kind} /* or */\n`);
      const isBare = within === "" || (kind === "AND" && within === "OR");
      return [{ kind, conditions: parts.map(([each]) => each) }, isBare ? text : `(${text})`];
    }
    const test = random.pick([
      "=",
      "<>",
      "<",
      "<=",
      ">",
      ">=",
      "IN",
      "contains",
      "attribute_not_exists",
    ] as const);
    const [left, first] = this.operand();
    if (test === "attribute_not_exists") return [{ kind: test, operands: [left] }, `${first} IS MISSING`];
    const [right, second] = this.operand();
    const text =
      test === "contains"
        ? `contains(${first}, ${second})`
        : test === "IN"
          ? `${first} in [${second}]`
          : `${first} ${test} ${second}`;
    return [{ kind: test, operands: [left, right] }, text];
  }
}

test("a random condition is parsed to the tree from which it was printed", () => {
  for (let seed = 1; seed <= 500; seed++) {
    const random = new RandomStatement(new SeededRandom(seed));
    const [where, text] = random.condition();
    const parsed = parseStatement(`DELETE FROM "my.table" WHERE ${text}`, random.parameters);
    expect([seed, parsed]).toEqual([seed, { kind: "DELETE", table: "my.table", where }]);
  }
});

test("a damaged statement is parsed or refused", () => {
  const statements = [
    `SELECT a, b[1].c FROM "things"."index" WHERE a BETWEEN 1 AND 2e3 OR NOT begins_with(b, 'x') ORDER BY a DESC`,
    `INSERT INTO things VALUE {'a': [1, {'b': <<'x', 'y'>>}], 'c': null};`,
    `UPDATE things SET a = list_append(a, [1]), b = b + 1 SET s = set_add(s, <<1>>) REMOVE c WHERE k = 1 RETURNING ALL NEW *`,
    `EXISTS(SELECT * FROM things WHERE a IS NOT NULL AND attribute_type(b, 'S'))`,
  ];
  const random = new SeededRandom(1);
  const outcomes = new Set<string>();
  for (let round = 0; round < 5000; round++) {
    const [text, other] = [random.pick(statements), random.pick(statements)];
    const [at, from] = [random.below(text.length), random.below(other.length)];
    try {
      outcomes.add(
        parseStatement(
          text.slice(0, at) + other.slice(from, from + random.below(6)) + text.slice(at + random.below(6)),
        ).kind,
      );
    } catch (error) {
      if (!(error instanceof DynamoError)) throw error;
      outcomes.add(error.type);
    }
  }
  expect([...outcomes].sort()).toEqual(["EXISTS", "INSERT", "SELECT", "UPDATE", "ValidationException"]);
});

test.each([
  ["SELECT * FROM things WHERE ", "(", "a = 1", ")"],
  ["SELECT * FROM things WHERE ", "NOT ", "a = 1", ""],
  ["SELECT * FROM things WHERE a = ", "[", "1", "]"],
  ["SELECT * FROM things WHERE a = ", "{'a':", "1", "}"],
  ["UPDATE things SET a = ", "(", "1", ")"],
  ["UPDATE things SET a = ", "list_append(", "a", ", a)"],
])("depth is limited: %s%s", (start, open, middle, close) => {
  const parse = (depth: number) => () =>
    parseStatement(start + open.repeat(depth) + middle + close.repeat(depth));
  expect(parse(MAX_DEPTH)).not.toThrow();
  expect(parse(MAX_DEPTH + 1)).toThrow(/levels/);
  expect(parse(4000)).toThrow(/levels/);
});

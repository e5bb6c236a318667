// The parsers and the evaluation of expressions, and numbers.
import { compile } from "../../../../src/protocols/dynamodb/expressions/compile";
import { parseCondition } from "../../../../src/protocols/dynamodb/expressions/condition-parser";
import { MAX_DEPTH, parseProjection } from "../../../../src/protocols/dynamodb/expressions/parser";
import { Placeholders } from "../../../../src/protocols/dynamodb/expressions/placeholders";
import { parseUpdate } from "../../../../src/protocols/dynamodb/expressions/update-parser";
import {
  DynamoError,
  canonicalNumber,
  holds,
  itemSize,
  keyPart,
  project,
} from "../../../../src/protocols/dynamodb/store/index";
import type { Condition, Item, Operand, Path } from "../../../../src/protocols/dynamodb/store/index";
import { updated } from "../../../../src/protocols/dynamodb/store/expressions/updates";
import { addNumbers } from "../../../../src/protocols/dynamodb/store/values/numbers";
import { SeededRandom } from "../../../../src/base/primitives/index";
import { RandomRequest } from "./random-requests";

const S = (text: string) => ({ S: text });
const N = (number: number | string) => ({ N: String(number) });
const VALUES = {
  ":n": N(1),
  ":m": N(2),
  ":s": S("a"),
  ":l": { L: [S("w")] },
  ":ss": { SS: ["a"] },
  ":t": { BOOL: true },
};

function placeholdersOf({
  ExpressionAttributeNames: names,
  ExpressionAttributeValues,
}: Record<string, Record<string, string> | undefined>) {
  return new Placeholders({
    ExpressionAttributeNames: names && new Map(Object.entries(names)),
    ExpressionAttributeValues,
  });
}
const defined = () =>
  new Placeholders({
    ExpressionAttributeValues: VALUES,
    ExpressionAttributeNames: new Map([["#p", "__proto__"]]),
  });
const condition = (source: string) => parseCondition("ConditionExpression", source, defined());
const update = (source: string) => parseUpdate(source, defined());
const projection = (source: string) => parseProjection(source, defined());

describe("conditions", () => {
  const item: Item = {
    a: N(1),
    b: N(2),
    s: S("cat"),
    l: { L: [{ M: { x: S("a") } }, S("a")] },
    ss: { SS: ["b", "a"] },
  };

  test.each([
    ["a = :m AND a = :m OR a = :n", true],
    ["a = :m AND (a = :m OR a = :n)", false],
    ["NOT a = :n OR b = :m", true],
    ["not not (a) = (:n)", true],
    ["a between :n and b AND b in (:n, :m)", true],
    ["nothing <> :n", true],
    ["nothing = nothing2", false],
    ["s < :n OR s >= :n", false],
    ["l[0].x = :s AND contains(l, :s) AND contains(s, :s) AND contains(ss, :s)", true],
    ["contains(ss, :ss) OR contains(a, :n) OR begins_with(s, :s)", false],
    ["size(l) = b AND size(l[0]) = a AND size(s) > b", true],
    ["size(a) = :n OR size(nothing) < :n", false],
    ["attribute_exists(#p) OR attribute_exists(toString) OR attribute_exists(l.x)", false],
  ])("%s is %s", (source, expected) => {
    expect(holds(condition(source), item)).toBe(expected);
  });

  test.each([
    ["a =", 'Syntax error; token: "<EOF>", near: "="'],
    ["a = :n b", 'Syntax error; token: "b", near: ":n b"'],
    ["a", 'Syntax error; token: "<EOF>"'],
    ["_a = :n", 'Syntax error; token: "_"'],
    ["a[01] = :n", 'Syntax error; token: "01"'],
    ["name = :undefined AND", "Syntax error"],
    ["a.Status = :n", "Attribute name is a reserved keyword; reserved keyword: Status"],
    ["((a = :n))", "The expression has redundant parentheses;"],
    ["BEGINS_WITH(a, :s)", "Invalid function name; function: BEGINS_WITH"],
    ["size(a)", "The function is not allowed to be used this way in an expression; function: size"],
    ["attribute_exists(a) = :t", "The function is not allowed to be used this way"],
    ["if_not_exists(a, :n) = :n", "The function is not allowed in a condition expression"],
    [
      "contains(a)",
      "Incorrect number of operands for operator or function; operator or function: contains, number of operands: 1",
    ],
    ["attribute_exists(:n)", "Operator or function requires a document path"],
    ["attribute_type(a, :s)", "Invalid attribute type name found; type: a"],
    [
      "begins_with(a, :n)",
      "Incorrect operand type for operator or function; operator or function: begins_with, operand type: N",
    ],
    ["a < :t", "Incorrect operand type"],
    ["a.b = a.b", "The first operand must be distinct from the remaining operands"],
    ["a BETWEEN :m AND :n", "The BETWEEN operator requires upper bound to be greater"],
    ["a BETWEEN :n AND :s", "The BETWEEN operator requires same data type"],
    [
      `a IN (${":n,".repeat(100)}:n)`,
      "The IN operator is provided with too many operands; number of operands: 101",
    ],
    [`a${".b".repeat(32)} = :n`, "The document path has too many nesting levels; nesting levels: 33"],
    [`${"a=:n OR ".repeat(150)}a=:n`, "The expression contains too many operators; operator count: 301"],
    [
      `a = :n${" ".repeat(4091)}`,
      "Expression size has exceeded the maximum allowed size; expression size: 4097",
    ],
    ["(".repeat(4096), `The expression is nested too deeply; maximum depth: ${MAX_DEPTH}`],
    ["NOT ".repeat(1000), "The expression is nested too deeply"],
    ["size(".repeat(800), "The expression is nested too deeply"],
  ])("mistake %# is named", (source, message) => {
    expect(() => condition(source)).toThrow(`Invalid ConditionExpression: ${message}`);
  });
});

describe("updates", () => {
  const list = (...texts: string[]) => ({ L: texts.map(S) });
  const item: Item = { a: N(5), b: N(7), l: list("x", "y", "z"), m: { M: {} }, ss: { SS: ["a"] } };

  test.each([
    ["SET a = b, b = a", { a: N(7), b: N(5) }],
    ["SET l[1] = l[2], l[9] = :s REMOVE l[0], l[3]", { l: list("z", "z", "a") }],
    ["SET l[11] = :s, l[10] = l[0]", { l: list("x", "y", "z", "x", "a") }],
    ["REMOVE l[0], l[2], nothing, m.nothing", { l: list("y") }],
    ["set c = if_not_exists(c, :n) - a, l = list_append(:l, l)", { c: N(-4), l: list("w", "x", "y", "z") }],
    ["ADD a :n, m.n :n, ss :ss DELETE nothing :ss", { a: N(6), m: { M: { n: N(1) } } }],
    ["DELETE ss :ss", { ss: undefined }],
  ])("%s", (source, changes) => {
    const before = structuredClone(item);
    expect(updated(item, update(source))).toEqual({ ...item, ...changes });
    expect(item).toEqual(before);
  });

  test.each([
    ["SET nothing.x = :n", "The document path provided in the update expression is invalid for update"],
    ["REMOVE a[0]", "The document path provided in the update expression is invalid for update"],
    ["SET a = nothing", "refers to an attribute that does not exist in the item"],
    ["SET a = l + :n", "An operand in the update expression has an incorrect data type"],
    ["ADD a :ss", "An operand in the update expression has an incorrect data type"],
    ["ADD l :l", "operator: ADD, operand type: LIST"],
    ["SET a = :n SET b = :n", 'The "SET" section can only be used once'],
    [
      "SET m = :n REMOVE m.x",
      "Two document paths overlap with each other; must remove or rewrite one of these paths; path one: [m], path two: [m, x]",
    ],
    ["REMOVE l[0], l.x", "Two document paths conflict with each other"],
    ["SET a = a + b + :n", 'Syntax error; token: "+"'],
    ["SET a = size(l)", "The function is not allowed in an update expression"],
    [`SET a = ${"(".repeat(4000)}`, "nested too deeply"],
  ])("mistake %# is named", (source, message) => {
    expect(() => updated(item, update(source))).toThrow(message);
  });

  test("__proto__ is a name like any other", () => {
    const after = updated({ m: { M: {} } }, update("SET #p = :n, m.#p = :s"));
    expect(JSON.stringify(after)).toBe('{"m":{"M":{"__proto__":{"S":"a"}}},"__proto__":{"N":"1"}}');
    expect(JSON.stringify(project(updated(after, update("ADD #p :n")), projection("#p")))).toBe(
      '{"__proto__":{"N":"2"}}',
    );
  });
});

test("a projection keeps the order of a list, and leaves out what is missing", () => {
  const item: Item = { l: { L: [S("x"), { M: { a: N(1), b: N(2) } }, S("z")] }, m: { M: { a: N(1) } } };
  expect(project(item, projection("l[2], l[1].b, l[7], m.nothing, nothing"))).toEqual({
    l: { L: [{ M: { b: N(2) } }, S("z")] },
  });
});

test("a legacy name with a dot is one attribute, and NOT_CONTAINS needs its attribute", () => {
  const { condition } = compile({
    ScanFilter: new Map([["a.b", { ComparisonOperator: "NOT_CONTAINS", AttributeValueList: [S("x")] }]]),
  });
  const items: Item[] = [{ "a.b": S("y") }, { "a.b": S("xy") }, { a: { M: { b: S("y") } } }];
  expect(items.map((item) => holds(condition!, item))).toEqual([true, false, false]);
});

describe("seeded properties", () => {
  const printedPath = (path: Path): string =>
    path.map((step, at) => (typeof step === "number" ? `[${step}]` : at === 0 ? step : `.${step}`)).join("");

  /** With parentheses around every part, so the result does not depend on precedence. */
  function printed(tree: Condition, made: RandomRequest): string {
    if (tree.kind === "NOT") return `NOT (${printed(tree.condition, made)})`;
    if ("conditions" in tree)
      return tree.conditions.map((each) => `(${printed(each, made)})`).join(` ${tree.kind} `);
    const operand = (each: Operand): string =>
      each.kind === "size"
        ? `size(${operand(each.of)})`
        : each.kind === "path"
          ? printedPath(each.path)
          : made.placeholder(each.value);
    const [subject, ...others] = tree.operands.map(operand);
    if (/^[a-z]/.test(tree.kind)) return `${tree.kind}(${[subject, ...others].join(",")})`;
    return `${subject} ${tree.kind} ${tree.kind === "IN" ? `(${others.join(",")})` : others.join(" AND ")}`;
  }
  const parsed = (source: string, made: RandomRequest) =>
    parseCondition("FilterExpression", source, placeholdersOf({ ...made.placeholders }));

  test("a condition that is printed parses to the same tree, and its negation holds exactly where it does not", () => {
    const random = new SeededRandom(1);
    const results = new Set<boolean>();
    for (let round = 0; round < 500; round++) {
      const made = new RandomRequest(random);
      const tree = parsed(made.condition(), made);
      const source = printed(tree, made);
      expect(parsed(source, made)).toEqual(tree);
      const item = made.item();
      results.add(holds(tree, item));
      expect(holds(parsed(`NOT (${source})`, made), item)).toBe(!holds(tree, item));
    }
    expect(results.size).toBe(2);
  });

  test("a damaged expression is evaluated, or refused with a ValidationException", () => {
    const random = new SeededRandom(2);
    const pieces = [
      ..."()[].,=<>+-#: 0a😀\0",
      " AND ",
      " NOT ",
      " SET ",
      " BETWEEN ",
      "size(",
      "list_append(",
      ":v0",
      "9".repeat(30),
    ];
    const outcomes = { evaluated: 0, refused: 0 };
    for (let round = 0; round < 6000; round++) {
      const made = new RandomRequest(random);
      const kind = round % 3;
      let source = kind === 0 ? made.condition() : kind === 1 ? made.update() : made.projection();
      for (let edits = random.between(1, 2); edits > 0; edits--) {
        const at = random.below(source.length + 1);
        source =
          source.slice(0, at) +
          (random.chance(0.7) ? random.pick(pieces) : "") +
          source.slice(at + random.below(3));
      }
      try {
        const known = placeholdersOf({ ...made.placeholders });
        if (kind === 0) holds(parsed(source, made), made.item());
        else
          itemSize(
            kind === 1
              ? updated(made.item(), parseUpdate(source, known))
              : project(made.item(), parseProjection(source, known)),
          );
        outcomes.evaluated++;
      } catch (error) {
        if (!(error instanceof DynamoError) || error.type !== "ValidationException")
          throw new Error(source, { cause: error });
        outcomes.refused++;
      }
    }
    expect(Math.min(outcomes.evaluated, outcomes.refused)).toBeGreaterThan(200);
  });

  test("numbers add and sort as big integers do", () => {
    const random = new SeededRandom(3);
    const integer = (): bigint =>
      BigInt(Array.from({ length: random.between(1, 37) }, () => random.pick([0, 0, 1, 5, 9])).join("")) *
      random.pick([1n, -1n]);
    for (let round = 0; round < 2000; round++) {
      const [a, b, power] = [integer(), integer(), random.between(-130, 87)];
      const [left, right] = [canonicalNumber(`${a}e${power}`), canonicalNumber(`${b}E${power}`)];
      expect([addNumbers(left, right), addNumbers(left, right, -1n)]).toEqual(
        [a + b, a - b].map((each) => canonicalNumber(`${each}e${power}`)),
      );
      expect([left, right, keyPart(N(left)) < keyPart(N(right))]).toEqual([left, right, a < b]);
    }
  });
});

describe("numbers", () => {
  test.each([
    ["+01.50e1", "15"],
    ["-0.0", "0"],
    ["0e999999999999999999999", "0"],
    [".5", "0.5"],
    ["5.", "5"],
    ["1E-130", `0.${"0".repeat(129)}1`],
    [`-9.${"9".repeat(37)}E+125`, `-${"9".repeat(38)}${"0".repeat(88)}`],
  ])("%s is canonical as %s", (text, canonical) => {
    expect(canonicalNumber(text)).toBe(canonical);
  });

  test.each([
    ["1E126", "Number overflow"],
    [`1e${"9".repeat(400)}`, "Number overflow"],
    ["1E-131", "Number underflow"],
    ["1".repeat(39), "more than 38 significant digits"],
    ...["", " 1", "1e", ".", "NaN", "Infinity", "0x10", "1_0"].map((text) => [
      text,
      "cannot be converted to a numeric value",
    ]),
  ])("bad number %# is refused", (text, message) => {
    expect(() => canonicalNumber(text)).toThrow(message);
  });

  test("a number counts one byte, one for each pair of digits, and one for a minus sign", () => {
    const sizes = { "0": 1, "7": 2, "12": 2, "123": 3, "120": 3, "1200": 2, "1.5": 3, "0.15": 2, "-12": 3 };
    expect(Object.keys(sizes).map((text) => itemSize({ "": N(text) }))).toEqual(Object.values(sizes));
  });

  test("a sum is exact, or refused", () => {
    expect(addNumbers("0.1", "0.2")).toBe("0.3");
    expect(() => addNumbers("1".repeat(38), "0.1")).toThrow("more than 38 significant digits");
  });
});

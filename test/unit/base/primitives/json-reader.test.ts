// A text that is parsed in steps gives what JSON.parse gives, wherever the steps end.
import { JsonReader, SeededRandom } from "../../../../src/base/primitives/index";

const LIMITS = { depth: 8, elements: 100, names: 10, values: 1000 };

function inSteps(text: string, stepValues: number): unknown {
  const reader = new JsonReader(Buffer.from(text), LIMITS, stepValues);
  while (!reader.step());
  return reader.value;
}

/** Keeps the order of names, and a name "__proto__". */
function outcomeOf(parse: () => unknown): string {
  try {
    return JSON.stringify(parse());
  } catch (error) {
    return (error as Error).name;
  }
}

test("random texts, whole and damaged", () => {
  const random = new SeededRandom(1);
  const space = (): string => random.pick(["", "", " ", "\n"]);
  const value = (depth: number): string => {
    const members = (name: () => string): string =>
      Array.from({ length: random.below(5) }, () => name() + value(depth + 1)).join();
    const kind = depth > 3 ? 2 : random.below(depth === 0 ? 2 : 3);
    const name = (): string =>
      `${space()}"${random.pick(["", "a", "b", "7", "__proto__", ",}"])}"${space()}:`;
    const scalar = (): string => random.pick(["1", "-2.5e3", "null", '"é,]"', '"\\"["', '"\\\\"']);
    return (
      space() +
      (kind === 0 ? `[${members(() => "")}]` : kind === 1 ? `{${members(name)}}` : scalar()) +
      space()
    );
  };
  const outcomes = new Set<string>();
  for (let round = 0; round < 10_000; round++) {
    let text = value(0);
    const at = random.below(text.length + 1);
    if (round % 3 > 0)
      text = text.slice(0, at) + random.pick(["", ...',:[]{}"1']) + text.slice(at + random.below(2));
    const expected = outcomeOf(() => JSON.parse(text));
    const found = outcomeOf(() => inSteps(text, 1 + random.below(6)));
    if (found !== expected && !(expected === "SyntaxError" && /^(Basalt|JsonLimit)Error$/.test(found)))
      throw new Error(`${text} gives ${found}`);
    outcomes.add(found === "SyntaxError" ? found : typeof found);
  }
  expect([...outcomes].sort()).toEqual(["SyntaxError", "string"]);
});

test.each([
  ["depth", "[".repeat(9)],
  ["names", `{${'"a":0,'.repeat(10)}"a":0}`],
  ["elements", `[${"0,".repeat(100)}0]`],
  ["values", `[${`[${"0,".repeat(50)}0],`.repeat(20)}0]`],
])("the limit on %s holds", (limit, text) => {
  expect(() => inSteps(text, 10)).toThrow(`limit on ${limit}`);
});

test("no step parses much of a wide text", () => {
  const parse = jest.spyOn(JSON, "parse");
  const reader = new JsonReader(Buffer.from(`{"a":[${"{},".repeat(99_999)}{}]}`), {
    depth: 3,
    elements: 1e5,
    names: 1,
    values: 1e6,
  });
  while (!reader.step());
  const longest = Math.max(...parse.mock.calls.map(([text]) => text.length));
  parse.mockRestore();
  expect([(reader.value as { a: object[] }).a.length, longest < 15_000]).toEqual([100_000, true]);
});

import { SeededRandom } from "../../../src/base/index";
import { JsonError, parseJson, withoutPauses } from "../../../src/json/index";

function canonical(text: string | Buffer): string {
  return Buffer.from(withoutPauses(parseJson(Buffer.from(text))).text, "latin1").toString();
}

test.each([
  [' { "b" : 1 ,\n"a" : [ ] , "2" : { } } ', '{"b":1,"a":[],"2":{}}'],
  ['{"a":1,"b":2,"\\u0061":{"c":3,"c":4}}', '{"a":{"c":4},"b":2}'],
  [
    "[9223372036854775807,-9223372036854775808,18446744073709551615]",
    "[9223372036854775807,-9223372036854775808,18446744073709551615]",
  ],
  ["[18446744073709551616,3.0,1E2,0.10,1e16,15e-8]", "[1.8446744073709552e19,3.0,100.0,0.1,1e16,1.5e-7]"],
  ['"\\u00e9\\/\\ud83d\\ude00\\u000A\\u0001\\"é"', '"é/😀\\n\\u0001\\"é"'],
])("%j has the canonical text %s", (text, expected) => {
  expect(canonical(text)).toBe(expected);
  expect(canonical(expected)).toBe(expected);
});

test.each([
  ...[
    "",
    " ",
    "nul",
    "truex",
    "01",
    "1.",
    ".5",
    "-",
    "+1",
    "1e",
    "1e999",
    "NaN",
    "[1,]",
    "[1 2]",
    "[",
    "]",
    "{1:2}",
    '{"a"}',
    '{"a":1,}',
  ],
  ...[
    "1 2",
    "'a'",
    '"a',
    '"\n"',
    '"\\x"',
    '"\\u12"',
    '"\\ud83d"',
    '"\\ude00"',
    `${"[".repeat(129)}${"]".repeat(129)}`,
  ],
])("%j is refused", (text) => {
  expect(() => canonical(text)).toThrow(JsonError);
});

test("bytes that are not UTF-8 are refused", () => {
  expect(() => canonical(Buffer.from([0x22, 0xc3, 0x28, 0x22]))).toThrow(JsonError);
});

test("damaged texts are accepted or refused as by JSON.parse, and keep their meaning", () => {
  const random = new SeededRandom(1);
  const source =
    '{"a": [1, -2.5e1, true, null, {"b": "x\\ty\\u00e9", "c": {}}], "b": [[], "\\\\", 0.25], "c": false}';
  let accepted = 0;
  for (let round = 0; round < 5000; round++) {
    const at = random.below(source.length);
    const text =
      source.slice(0, at) + random.pick(["", ...'{}[],:"\\ 0e.-ab']) + source.slice(at + random.below(3));
    const outcome = (parse: () => unknown): unknown => {
      try {
        return parse();
      } catch (error) {
        return error instanceof JsonError || (error as Error).name === "SyntaxError" ? "refused" : error;
      }
    };
    const expected = outcome(() => JSON.parse(text));
    if (expected !== "refused") accepted++;
    expect([text, outcome(() => JSON.parse(`[${canonical(text)}]`))]).toEqual([
      text,
      expected === "refused" ? expected : [expected],
    ]);
  }
  expect(accepted).toBeGreaterThan(500);
});

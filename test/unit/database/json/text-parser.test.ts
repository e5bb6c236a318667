import { SeededRandom } from "../../../../src/base/primitives/index";
import { JsonError, parseJson, withoutPauses } from "../../../../src/database/json/index";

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
  "1 2",
  "'a'",
  '"a',
  '"\n"',
  '"\\x"',
  '"\\u12"',
  '"\\ud83d"',
  '"\\ude00"',
  '"\\ud83d\\u0041"',
  '"\\ude00\\ude00"',
  '"\\u00g0"',
  '"\\u00:0"',
  '"a\\',
  `${"[".repeat(129)}${"]".repeat(129)}`,
])("%j is refused", (text) => {
  expect(() => canonical(text)).toThrow(JsonError);
});

test("a number has a limit, because it is read in one step", () => {
  expect(canonical(`0.${"1".repeat(4096)}`)).toBe("0.1111111111111111");
  expect(() => canonical(`0.${"1".repeat(4097)}`)).toThrow(/4096 digits/);
});

test("every escaped character gets its canonical form", () => {
  const codes = Array.from({ length: 0x110000 }, (_, code) => code).filter((code) =>
    code > 0xffff ? code % 85 === 0 : code < 0xd800 || code > 0xdfff,
  );
  const text = codes.map((code) => String.fromCodePoint(code)).join("");
  const escaped = text.replace(/./gs, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);
  expect(canonical(`"${escaped}"`) === JSON.stringify(text)).toBe(true);
});

test("the parser pauses inside a long string, but not for each repeated name", () => {
  const stepsOf = (text: string): number => [...parseJson(Buffer.from(text))].length;
  expect(stepsOf(`"${"\\n".repeat(2 ** 20)}"`)).toBeGreaterThan(10);
  expect(stepsOf(`[${'{"a":1,"a":2},'.repeat(10_000)}1]`)).toBeLessThan(100);
});

test("a step may end at any byte", () => {
  const tail = '{"a\\u00e9\\"b": "\\ud83d\\ude00", "n":[1E2,true], "aé\\u0022b":""}';
  for (let cut = 0; cut <= tail.length + 1; cut++) {
    const head = `["${"x".repeat(128 * 1024 - 4 - cut)}",`;
    expect(canonical(`${head}${tail}]`).slice(head.length)).toBe('{"aé\\"b":"","n":[100.0,true]}]');
  }
  expect(() => canonical(`"${"x".repeat(200_000)}`)).toThrow(/too early/);
});

test("a repeated name is found among many, and a text may grow", () => {
  const members = Array.from({ length: 20_000 }, (_, at) => `"k${at}":{"k0":1e15}`).join();
  const expected = `{${members.replace('{"k0":1e15}', "2").replaceAll("1e15", "1000000000000000.0")}}`;
  expect(canonical(`{${members},"k0":2}`) === expected).toBe(true);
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

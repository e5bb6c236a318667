// The operators and functions of APPLY and FILTER.
import { parseExpression } from "../../../../src/database/search/language/expression";
import type { Value } from "../../../../src/database/search/language/values";

const ROW = new Map<string, Value>([
  ["n", "7"],
  ["word", "banana"],
  // A Thursday.
  ["time", Date.UTC(2024, 1, 29, 13, 5) / 1000],
]);

const valueOf = (text: string): Value => parseExpression(text).evaluate(ROW);

test.each([
  ["==", [0, 1, 0, 0]],
  ["!=", [1, 0, 1, 1]],
  ["<", [0, 0, 1, 0]],
  ["<=", [0, 1, 1, 0]],
  [">", [1, 0, 0, 0]],
  [">=", [1, 1, 0, 0]],
])("%s compares a text with numbers, and with a missing value", (operator, expected) => {
  expect([6, 7, 10, "@absent"].map((other) => valueOf(`@n ${operator} ${other}`))).toEqual(expected);
});

test.each<[string, Value]>([
  ["1 + @n * 2 - 6 / 4", 13.5],
  ["-@n + @n % 4", -4],
  ["1 || 1 && 0", 1],
  ["0 || 1 && 0", 0],
  ["!exists(@absent) && exists(@n)", 1],
  ["case(@n > 9, 'many', 'few')", "few"],
  ["to_number(@n)", 7],
  ["upper(@word)", "BANANA"],
  ["upper(@absent)", null],
  ["strlen(@word)", 6],
  ["startswith(@word, 'ban')", 1],
  ["contains(@word, 'an')", 2],
  ["substr(@word, 1, 3)", "ana"],
  ["substr(@word, -2, -1)", "na"],
  ["month(@time)", Date.UTC(2024, 1) / 1000],
  ["dayofweek(@time)", 4],
  ["dayofmonth(@time)", 29],
  ["monthofyear(@time)", 1],
  ["year(@time)", 2024],
  ["geodistance('179.99,0', -180, 0)", 1112.26],
  ["geodistance(@word, '1,1')", null],
])("%s is %p", (text, expected) => {
  expect(valueOf(text)).toBe(expected);
});

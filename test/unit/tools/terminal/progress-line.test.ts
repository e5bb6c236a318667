// The line that shows how far a long command is.
import { ProgressLine, shownName } from "../../../../src/tools/terminal/index";

test.each([
  ["half of the work", 0.5, /^\[#{15}-{15}\] 50 %, .* left {2}text\n$/],
  ["a source that has grown since it was measured", 1.5, /^\[#{30}\] 100 %, [^-]* left {2}text\n$/],
  ["a source that was empty at first", 1 / 0, /^\[#{30}\] 100 %/],
  ["an empty source", 0 / 0, /^\[-{30}\] 0 % {2}text\n$/],
])("the bar for %s", (_, share, expected) => {
  const printed: string[] = [];
  new ProgressLine({ print: (text) => printed.push(text) }).show(share, () => "text");
  expect(printed.join("")).toMatch(expected);
});

test("a key's name cannot send control characters to the terminal", () => {
  expect(shownName('a"\x1b\n\xff')).toBe(String.raw`"a\"\x1b\x0a\xff"`);
});

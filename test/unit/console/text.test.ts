// How the console writes numbers and values.
import { bytes, duration, named, percent } from "../../../src/console/model/format";
import { replyText, shown, withoutCutCharacter } from "../../../src/console/model/values";

const binary = (...codes: number[]) => ({ base64: Buffer.from(codes).toString("base64") });

test("numbers change their unit before they get long", () => {
  expect([0, 999, 1000, 1536, 2 ** 40].map(bytes)).toEqual(["0 B", "999 B", "0.977 KiB", "1.5 KiB", "1 TiB"]);
  expect([0.123, 999.6, 61_000, 170_000, 3 * 86_400_000].map(duration)).toEqual([
    "0.12 ms",
    "1 s",
    "61 s",
    "3 min",
    "3 days",
  ]);
  expect([0, 0.001, 0.5, 1].map(percent)).toEqual(["0%", "<1%", "50%", "100%"]);
  expect(["1", "12", "12345"].map((ids) => named("node", [...ids]))).toEqual([
    "node 1",
    "nodes 1 and 2",
    "5 nodes",
  ]);
});

test("bytes, control characters and changes of direction become escapes", () => {
  expect(shown("é\n\x1b[31m\u202e")).toBe("é\n\\x1b[31m\\u202e");
  expect(shown(binary(65, 10, 255))).toBe("A\\x0a\\xff");
  expect(shown("abcdef", 3)).toBe("abc…");
});

test("a text that is cut inside a character stays text", () => {
  expect(withoutCutCharacter(binary(65, 0xc3))).toBe("A");
  expect(withoutCutCharacter(binary(0xff, 65))).toEqual(binary(0xff, 65));
});

test("a reply is numbered, and says when it is cut", () => {
  expect(replyText([], 9)).toBe("(nothing)");
  expect(replyText(["0", ["a", null], []], 9)).toBe("1) 0\n2) 1) a\n   2) (nil)\n3) (empty)");
  expect(replyText([1, 2, 3], 2)).toBe("1) 1\n2) 2\n… the rest is not shown");
});

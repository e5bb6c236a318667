// Tests glob patterns: Redis's rules with their oddities, fast matching, and random patterns. If redis-server is
// installed, its KEYS command must find the same keys.
import { SeededRandom } from "../../../../src/base/primitives/index";
import { Glob } from "../../../../src/base/primitives/text/glob";
import { ReferenceServer } from "../../../compat/reference-server";
import { TypedClient, itemsOf } from "../../../compat/typed-client";

test.each([
  ["*", "", true],
  ["*", "anything", true],
  ["", "", true],
  ["", "a", false],
  ["**", "", false],
  ["a*", "a", true],
  ["a**", "a", true],
  ["*a", "a", true],
  ["?", "a", true],
  ["?", "", false],
  ["a?c", "abc", true],
  ["h[ae]llo", "hallo", true],
  ["h[ae]llo", "hillo", false],
  ["h[^e]llo", "hello", false],
  ["h[^e]llo", "hallo", true],
  ["h[a-b]llo", "hbllo", true],
  ["h[b-a]llo", "hbllo", true],
  ["h[a-b]llo", "hcllo", false],
  ["h\\*llo", "h*llo", true],
  ["h\\*llo", "hello", false],
  ["a\\", "a\\", true],
  ["[\\]]", "]", true],
  ["[\\^a]", "^", true],
  ["[a", "a", true],
  ["[a", "b", false],
  ["[^", "x", true],
  ["[", "[", false],
  ["[]", "]", false],
  ["[^]", "x", true],
  ["[a-]", "-", false],
  ["[a-]", "^", true],
  ["*[0-9]", "key7", true],
  ["a*b*c", "aXXbYYc", true],
  ["a*b*c", "aXXbYY", false],
  ["\xff?", "\xff\x00", true],
])("the pattern %j matches %j: %s", (pattern, text, expected) => {
  expect(new Glob(pattern).matches(text)).toBe(expected);
});

test("case can be ignored, except after a backslash in a class", () => {
  expect(new Glob("GE*", true).matches("get")).toBe(true);
  expect(new Glob("GE*").matches("get")).toBe(false);
  expect(new Glob("[A-C]x", true).matches("bX")).toBe(true);
  expect(new Glob("[\\A]", true).matches("a")).toBe(false);
});

test.each([
  ["many stars", `${"a*".repeat(2000)}b`],
  ["a long tail", `*${"a".repeat(4000)}b`],
  ["a long part", `*${"a".repeat(2000)}b${"a".repeat(2000)}*`],
  ["a part with wildcards", `*${"a?".repeat(120)}b*`],
  ["a long class", `*[${"b".repeat(4000)}]*`],
])("a pattern with %s reads each byte of a text only a few times", (_, pattern) => {
  const [glob, text] = [new Glob(pattern), "a".repeat(20_000)];
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its `this`
  const { charCodeAt } = String.prototype;
  let reads = 0;
  String.prototype.charCodeAt = function (at) {
    reads++;
    return charCodeAt.call(this, at);
  };
  const isMatch = glob.matches(text);
  String.prototype.charCodeAt = charCodeAt;
  expect([isMatch, reads < 5 * text.length]).toEqual([false, true]);
});

test("long parts with many near misses match as regular expressions do", () => {
  const random = new SeededRandom(1);
  const run = (most: number, rare: readonly string[]): string =>
    Array.from({ length: 1 + random.below(most) }, () =>
      random.below(60) === 0 ? random.pick(rare) : "a",
    ).join("");
  const results = new Set<boolean>();
  for (let round = 0; round < 1000; round++) {
    const rare = round % 2 === 0 ? ["b"] : ["b", "?", "[^a]", "[a-b]"];
    const [pattern, text] = [`*${run(300, rare)}*${run(5, rare)}`, run(2000, ["b"])];
    const expected = new RegExp(`^${pattern.replaceAll("?", ".").replaceAll("*", ".*")}$`).test(text);
    expect([pattern, text, new Glob(pattern).matches(text)]).toEqual([pattern, text, expected]);
    results.add(expected);
  }
  expect(results.size).toBe(2);
});

test.each(["user:*", "*.json", "*cart*", "item"])(
  "%s rules out a part of a text, whatever surrounds it",
  (pattern) => {
    expect(new Glob(pattern).mayMatch(Buffer.from("user:cart/something else/cart.json"), 9, 25)).toBe(false);
  },
);

test("random patterns match the same keys as redis-server's KEYS", async () => {
  const redis = await ReferenceServer.start();
  if (redis === undefined) {
    process.stdout.write("glob: SKIPPED the comparison, redis-server is not installed\n");
    return;
  }
  const seed = Number(process.env["BASALT_TEST_SEED"] ?? Date.now() % 1_000_000);
  process.stdout.write(`glob: seed ${seed} (BASALT_TEST_SEED)\n`);
  const random = new SeededRandom(seed);
  const text = (alphabet: string, length: number): string =>
    Array.from({ length: random.below(length + 1) }, () => random.pick([...alphabet])).join("");
  const client = await TypedClient.connect(redis.port);
  try {
    const keys = [...new Set(Array.from({ length: 150 }, () => text("ab-]^[\\*?\xff\0", 5)))];
    await client.pipeline(keys.map((key) => ["SET", key, ""]));
    const patterns = Array.from({ length: 2000 }, () => text("aab*?[[]]^-\\\xff\0", 8));
    const replies = await client.pipeline(patterns.map((pattern) => ["KEYS", pattern]));
    patterns.forEach((pattern, i) => {
      const glob = new Glob(pattern);
      const found = itemsOf(replies[i]!).map((item) => String(item.value));
      expect([pattern, found.sort()]).toEqual([pattern, keys.filter((key) => glob.matches(key)).sort()]);
      expect([
        pattern,
        found.filter((key) => !glob.mayMatch(Buffer.from(`a${key}b`, "latin1"), 1, 1 + key.length)),
      ]).toEqual([pattern, []]);
    });
  } finally {
    await client.close();
    await redis.stop();
  }
});

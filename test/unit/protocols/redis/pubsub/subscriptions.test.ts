// Tests the registry of subscriptions: its two directions agree, and patterns are found as if each one were tried.
import { SeededRandom } from "../../../../../src/base/primitives/index";
import { Glob } from "../../../../../src/base/primitives/text/glob";
import { PatternIndex } from "../../../../../src/protocols/redis/pubsub/pattern-index";
import { Subscriptions } from "../../../../../src/protocols/redis/pubsub/subscriptions";

function matches(index: PatternIndex<string>, channel: string): string[] {
  const found: string[] = [];
  index.match(channel, (pattern, subscribers) => found.push(`${pattern}:${[...subscribers].join("+")}`));
  return found.sort();
}

test("subscriptions are found until they are removed, and then leave nothing behind", () => {
  const subscriptions = new Subscriptions<string>();
  expect(subscriptions.add("channel", "news", "a")).toBe(true);
  expect(subscriptions.add("channel", "news", "a")).toBe(false);
  subscriptions.add("channel", "news", "b");
  subscriptions.add("shard", "news", "c");
  subscriptions.add("pattern", "n*", "a");
  expect([...subscriptions.of("channel", "news")]).toEqual(["a", "b"]);
  expect([...subscriptions.of("shard", "news")]).toEqual(["c"]);
  expect([...subscriptions.namesOfKind("shard")]).toEqual(["news"]);
  expect(subscriptions.countOf("channel", "a")).toBe(1);
  expect(subscriptions.patternCount).toBe(1);
  expect(subscriptions.subscriberCount).toBe(3);
  expect(subscriptions.remove("channel", "other", "a")).toBe(false);
  expect(subscriptions.remove("channel", "news", "b")).toBe(true);
  expect(subscriptions.has("b")).toBe(false);
  subscriptions.removeAll("a");
  subscriptions.removeAll("c");
  expect(subscriptions.isEmpty).toBe(true);
  expect(subscriptions.channelCount("channel")).toBe(0);
  expect(subscriptions.channelCount("shard")).toBe(0);
  expect(subscriptions.patternCount).toBe(0);
});

test("a subscriber's names are kept in the order of subscription", () => {
  const subscriptions = new Subscriptions<string>();
  for (const name of ["c", "a", "b"]) subscriptions.add("channel", name, "x");
  expect(subscriptions.namesOf("channel", "x")).toEqual(["c", "a", "b"]);
});

test("the index finds the same patterns as trying each one", () => {
  const random = new SeededRandom(7);
  const letters = ["a", "b", "ab", "*", "?", "[ab]", "\\*", "[", "^", "", "b*"];
  const word = (): string => Array.from({ length: random.below(5) }, () => random.pick(letters)).join("");
  const index = new PatternIndex<string>();
  const all = new Map<string, Set<string>>();
  const globs = new Map<string, Glob>();
  for (let step = 0; step < 3000; step++) {
    const pattern = word();
    const subscriber = random.pick(["x", "y"]);
    if (random.chance(0.6)) {
      index.add(pattern, subscriber);
      globs.set(pattern, new Glob(pattern));
      all.set(pattern, (all.get(pattern) ?? new Set()).add(subscriber));
    } else {
      index.remove(pattern, subscriber);
      all.get(pattern)?.delete(subscriber);
      if (all.get(pattern)?.size === 0) all.delete(pattern);
    }
    const channel = word();
    const expected = [...all]
      .filter(([each]) => globs.get(each)!.matches(channel))
      .map(([each, subscribers]) => `${each}:${[...subscribers].join("+")}`)
      .sort();
    expect(matches(index, channel)).toEqual(expected);
    expect(index.size).toBe(all.size);
  }
});

test("only patterns whose literal beginning fits are tried", () => {
  const index = new PatternIndex<string>();
  for (let i = 0; i < 1000; i++) index.add(`room:${i}:*`, "x");
  const spy = jest.spyOn(Glob.prototype, "matches");
  expect(matches(index, "room:77:hello")).toEqual(["room:77:*:x"]);
  expect(spy).toHaveBeenCalledTimes(1);
  spy.mockRestore();
});

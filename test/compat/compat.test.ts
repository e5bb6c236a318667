// Compares Basalt with a real redis-server over random sequences of every command. The long form is
// test/long/compat.test.ts. BASALT_TEST_SEED sets the seed, BASALT_COMPAT_COMMANDS the number of commands.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ReplyError, TypedReply } from "../../src/formats/resp/index";
import type { Reply } from "../../src/formats/resp/index";
import { REPOSITORY } from "../support/processes/basalt-process";
import { ABSOLUTE_FROM_SECONDS } from "./command-maker";
import { RULES, isSame } from "./comparison";
import { compatRound } from "./compat-round";

/** Everyone runs the same sequence here. The long form draws new seeds. */
const FIXED_SEED = 20_261_124;

interface Difference {
  readonly id: string;
  readonly where: string;
  readonly redis: string;
  readonly basalt: string;
  readonly reason: string;
}

test("random sequences of every command get the same replies as from redis-server", async () => {
  await compatRound({
    seed: Number(process.env["BASALT_TEST_SEED"] ?? FIXED_SEED),
    commands: Number(process.env["BASALT_COMPAT_COMMANDS"] ?? 10_000),
    restarts: 4,
  });
}, 1_200_000);

test("every accepted difference is described once, and every rule of the comparison names one", () => {
  const file = join(REPOSITORY, "test", "compat", "differences.json");
  const differences = JSON.parse(readFileSync(file, "utf8")) as Difference[];
  const ids = differences.map(({ id }) => id);
  expect(new Set(ids).size).toBe(ids.length);
  for (const difference of differences) {
    for (const text of [difference.where, difference.redis, difference.basalt, difference.reason]) {
      expect(text.length).toBeGreaterThan(0);
    }
  }
  for (const rule of RULES) expect(ids).toContain(rule.difference);
});

test("the comparison rejects replies that only look alike", () => {
  const text = (type: string, value: Reply): TypedReply => new TypedReply(type, value);
  expect(isSame(["SET", "k", "v"], text("+", "OK"), text("$", "OK"))).toBe(false);
  expect(isSame(["GET", "k"], text("$", null), text("_", null))).toBe(false);
  expect(isSame(["GET", "k"], text("$", "a"), text("$", "a"))).toBe(true);
  expect(isSame(["TTL", "k"], text(":", 1000), text(":", 1030))).toBe(true);
  expect(isSame(["TTL", "k"], text(":", 1000), text(":", 9000))).toBe(false);
  expect(isSame(["TTL", "k"], text(":", -1), text(":", 30))).toBe(false);
  const [a, b] = [text("$", "a"), text("$", "b")];
  expect(isSame(["KEYS", "*"], text("*", [a, b]), text("*", [b, a]))).toBe(true);
  expect(isSame(["KEYS", "*"], text("*", [a, b]), text("*", [a]))).toBe(false);
  expect(isSame(["HGETALL", "h"], text("*", [a, b]), text("*", [b, a]))).toBe(false);
  expect(isSame(["KEYS"], text("-", new ReplyError("ERR a")), text("-", new ReplyError("ERR b")))).toBe(
    false,
  );
});

describe("the comparison notices", () => {
  const word = (value: string): TypedReply => new TypedReply("$", value);
  const list = (...items: (TypedReply | string)[]): TypedReply =>
    new TypedReply(
      "*",
      items.map((item) => (typeof item === "string" ? word(item) : item)),
    );
  const nil = new TypedReply("$", null);

  test("a missing command or parameter", () => {
    const get = list("get", ..."12345678", list());
    expect(isSame(["COMMAND", "LIST"], list("get", "set", "migrate"), list("set", "get"))).toBe(true);
    expect(isSame(["COMMAND", "LIST"], list("get", "set"), list("get"))).toBe(false);
    expect(isSame(["COMMAND", "LIST"], list("get"), list())).toBe(false);
    for (const wrong of [list(), list(nil, nil), list(get)]) {
      expect(isSame(["COMMAND", "INFO", "get", "nosuch"], list(get, nil), wrong)).toBe(false);
    }
    expect(isSame(["COMMAND", "DOCS", "get"], list("get", list()), list())).toBe(false);
    expect(isSame(["CONFIG", "GET", "*"], list("databases", "16"), list("own", "1", "databases", "16"))).toBe(
      true,
    );
    expect(isSame(["CONFIG", "GET", "*"], list("databases", "16"), list())).toBe(false);
  });

  test("a function with another name, or in another library", () => {
    const library = (name: string, ...functions: string[]): TypedReply =>
      list("library_name", name, "functions", list(...functions.map((each) => list("name", each))));
    const same = (...libraries: TypedReply[]): boolean =>
      isSame(["FUNCTION", "LIST"], list(library("x", "ab", "c"), library("y", "d")), list(...libraries));
    expect(same(library("y", "d"), library("x", "c", "ab"))).toBe(true);
    expect(same(library("x", "ba", "c"), library("y", "d"))).toBe(false);
    expect(same(library("x", "ab", "d"), library("y", "c"))).toBe(false);
  });

  test.each([
    ["EXPIRETIME", 1],
    ["PEXPIRETIME", 1000],
  ])("the smallest error in an absolute time of %s", (name, unit) => {
    const offByOne = (seconds: number): boolean =>
      isSame([name, "k"], new TypedReply(":", seconds * unit), new TypedReply(":", seconds * unit + 1));
    expect(offByOne(ABSOLUTE_FROM_SECONDS + 1000)).toBe(false);
    expect(offByOne(1_800_000_000)).toBe(true);
  });
});

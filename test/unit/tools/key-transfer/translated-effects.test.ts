// The effects in Basalt of commands that only Redis 8 has. test/long/moving/current-sources.test.ts compares them with a real server.
import { Translator } from "../../../../src/tools/key-transfer/changes/translator";
import { DatabaseMap } from "../../../../src/tools/key-transfer/index";
import { RedisNode } from "../../protocols/redis/redis-node";

const client = new RedisNode().connect();
const translator = new Translator({
  databases: new DatabaseMap(undefined),
  isSharded: false,
  warn: jest.fn(),
});

function apply(lines: string): void {
  for (const words of `FLUSHALL; ${lines}`.split("; ").map((line) => line.split(" ")))
    for (const command of translator.translate({ name: words[0]!, words, database: 0 }, 0).commands)
      client.call(...command);
  expect(client.call("KEYS", "basalt*")).toEqual([]);
}

test.each([
  ["DIFF r a b c", "\x10\0"],
  ["diff1 r a b c", "\x0e\xff"],
  ["ANDOR r a b c", "\xe0\0"],
  ["ONE r a b c", "\x16\xff"],
  ["ONE r a a a", "\0"],
  ["ONE r r a", "\xf1"],
  ["DIFF r c a", "\x0a\xff"],
  ["DIFF r a absent", "\xf0"],
  ["ONE r absent", null],
  ["AND r a b", "\xc0"],
])("BITOP %s", (words, expected) => {
  apply(`MSET a \xf0 b \xcc c \xaa\xff r \x01; BITOP ${words}`);
  expect(client.call("GET", "r")).toBe(expected);
});

test.each([
  ["ZUNIONSTORE r 2 z count AGGREGATE count", "a 1 c 1 b 2"],
  ["ZUNIONSTORE r 3 z count absent WEIGHTS 2 3 4 AGGREGATE COUNT", "a 2 c 3 b 5"],
  ["ZINTERSTORE r 2 z count AGGREGATE COUNT", "b 2"],
  ["ZINTERSTORE r 2 z count", "b 8"],
])("%s", (line, expected) => {
  apply(`ZADD z inf a 7 b; SADD count b c; ${line}`);
  expect(client.call("ZRANGE", "r", 0, -1, "WITHSCORES")).toEqual(expected.split(" "));
});

test.each([
  ["silent IDS 1 1", ["1-0 0"]],
  ["FAIL IDS 2 1 2", ["1-0 1"]],
  ["FAIL IDS 3 1 2 3 RETRYCOUNT 5 force", ["1-0 5", "2-0 5"]],
])("XNACK %s releases entries with the counts %p", (words, expected) => {
  apply(
    `XADD s 1 f v; XADD s 2 f v; XGROUP CREATE s g 0; XREADGROUP GROUP g ada COUNT 1 STREAMS s >; XNACK s g ${words}`,
  );
  const pending = client.call("XPENDING", "s", "g", "-", "+", 9) as string[][];
  expect(pending.map(([id, , , count]) => `${id} ${count}`)).toEqual(expected);
  expect(client.call("XPENDING", "s", "g", "-", "+", 9, "ada")).toEqual([]);
});

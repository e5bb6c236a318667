// Tests how an inline request is split into words. If redis-server is installed, it must give the same result.
import { CommandParser, ParseStatus } from "../../../../src/formats/resp/index";
import { bytes, byteByByte, parse } from "./parsing";
import { LiveRedis } from "./live-redis";

/** The text after PING, and the single argument that it stands for. */
const ARGUMENTS: [written: string, read: string][] = [
  ["a", "a"],
  ["  a\t ", "a"],
  ["\v\fa", "a"],
  ["a\vb\fc", "a\vb\fc"],
  ['"a b"', "a b"],
  ["'a b'", "a b"],
  ['""', ""],
  ["''", ""],
  ['a"b c"', "ab c"],
  ["a'b c'", "ab c"],
  ['"a\\n\\r\\t\\b\\a\\\\\\"\\q"', 'a\n\r\t\b\x07\\"q'],
  ['"\\x00\\xfF\\x4"', "\x00\xffx4"],
  ['"\\xg1\\x"', "xg1x"],
  ["'a\\'b\\n\\\\x'", "a'b\\n\\\\x"],
  ["'a\\\\' '", "a\\' "],
  ['"it\'s"', "it's"],
  ["'say \"x\"'", 'say "x"'],
  ["\\n", "\\n"],
  ["\xe9\x80", "\xe9\x80"],
  ['"a"\v', "a"],
];

test.each(ARGUMENTS)("PING %j has the expected argument", (written, read) => {
  for (const end of ["\r\n", "\n"]) {
    const stream = bytes(`PING ${written}${end}`);
    expect(parse([stream]).commands).toEqual([["PING", read]]);
    expect(parse(byteByByte(stream)).commands).toEqual([["PING", read]]);
  }
});

test("a carriage return within the line separates two words", () => {
  expect(parse([bytes("PING a\rb\r\r\n")]).commands).toEqual([["PING", "a", "b"]]);
});

test("a NUL byte is part of a word", () => {
  expect(parse([bytes("PING a\0b\r\n")]).commands).toEqual([["PING", "a\0b"]]);
});

test("an inline request can follow an ordinary command in the same chunk, and is copied only if it has quotes", () => {
  const chunk = bytes("*1\r\n$4\r\nPING\r\nSET key value\r\nSET key 'a value'\r\n");
  const parser = new CommandParser();
  parser.push(chunk);
  const found: [words: string[], isCopied: boolean][] = [];
  while (parser.next() === ParseStatus.command) {
    const { args } = parser;
    const words = Array.from({ length: args.count }, (_, i) => args.string(i));
    found.push([words, args.buffer !== chunk]);
  }
  expect(found).toEqual([
    [["PING"], false],
    [["SET", "key", "value"], false],
    [["SET", "key", "a value"], true],
  ]);
});

test("a real redis-server splits inline requests the same way", async () => {
  const redis = await LiveRedis.start();
  if (redis === undefined) {
    console.log("skipped: redis-server is not installed");
    return;
  }
  try {
    for (const [written, read] of ARGUMENTS) {
      const answer = await redis.exchange(bytes(`PING ${written}\r\n`));
      expect([written, answer]).toEqual([written, `$${read.length}\r\n${read}\r\n`]);
    }
  } finally {
    await redis.stop();
  }
});

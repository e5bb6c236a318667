// Malformed commands on streams. None of them waits longer than a few milliseconds.
import type { ByteString } from "../../../src/base/primitives/index";

/** Splits lines into words. `""` is the empty word. */
export function commandsIn(lines: string): readonly (readonly ByteString[])[] {
  return lines
    .trim()
    .split("\n")
    .map((line) =>
      line
        .trim()
        .split(" ")
        .map((word) => (word === '""' ? "" : word)),
    );
}

const IDS = [
  "x",
  "",
  "-",
  "+",
  "$",
  ">",
  "(5",
  "5-",
  "-5",
  "5-1-1",
  "*-5",
  "-*",
  "01-02",
  "+5",
  "18446744073709551616",
];
const NUMBERS = ["x", "", "-1", "1.5", "9223372036854775808"];

export const MALFORMED_STREAM_COMMANDS: readonly (readonly ByteString[])[] = [
  ...commandsIn(`
    DEL m:x
    XADD m:x MAXLEN
    XADD m:x MAXLEN 5
    XADD m:x MAXLEN 5 a b
    XADD m:x MAXLEN 5 LIMIT 3 1 a b
    XADD m:x LIMIT 0 1 a b
    XADD m:x LIMIT 5 1 a b
    XADD m:x MAXLEN 5 MINID 5 1 a b
    XADD m:x MAXLEN 5 MAXLEN 3 1 a b
    XADD m:x MAXLEN ~ = 3 9 a b
    XADD m:x NOMKSTREAM LIMIT 5 NOMKSTREAM
    XADD m:x NOMKSTREAM 1 a b
    XADD m:x NOMKSTREAM 1 a
    XADD m:x 1 a
    XADD m:x 1 a b c
    XADD m:x 0 a b
    XADD m:x 0-* a b
    XADD m:x 0-* a b
    XADD m:x 5-* a b
    XADD m:x 5 a b
    XADD m:x 4-* a b
    XADD m:x 7-18446744073709551615 a b
    XADD m:x 7-* a b
    XADD m:x nomkstream MAXLEN = 9 8-* a b
    XRANGE m:x - + COUNT 0
    XRANGE m:x - + COUNT -1
    XRANGE m:x - + COUNT
    XRANGE m:x - + FOO 1
    XRANGE m:x - + COUNT 1 COUNT 2
    XRANGE m:x (18446744073709551615-18446744073709551615 +
    XRANGE m:x - (0-0
    XRANGE m:x (7 (7
    XRANGE nosuchkey x +
    XRANGE nosuchkey - + COUNT 0
    XREVRANGE m:x - +
    XREVRANGE m:x (10 (1
    XTRIM m:x FOO 5
    XTRIM m:x MAXLEN 5 6
    XTRIM m:x MAXLEN 5 LIMIT 4
    XTRIM m:x MAXLEN ~ 5 LIMIT 4 x
    XTRIM m:x MAXLEN ~
    XTRIM m:x LIMIT 0
    XTRIM m:x LIMIT 5
    XTRIM m:x LIMIT 0 MAXLEN 5
    XTRIM m:x LIMIT 5 MAXLEN ~ 50
    XTRIM m:x NOMKSTREAM MAXLEN 5
    XDEL nosuchkey x
    XDEL m:x 1 x
    XSETID nosuchkey 1
    XSETID nosuchkey x
    XSETID m:x 1
    XSETID m:x 900 ENTRIESADDED 0
    XSETID m:x 900 ENTRIESADDED
    XSETID m:x 900 MAXDELETEDID 901
    XSETID m:x 900 ENTRIESADDED 50 MAXDELETEDID 0
    XSETID m:x 900 FOO 1
    XREAD STREAMS m:x
    XREAD STREAMS m:x m:y 0
    XREAD COUNT 1 BLOCK 5
    XREAD COUNT 1 BLOCK 5 STREAMS
    XREAD COUNT -1 STREAMS m:x 0
    XREAD COUNT 0 STREAMS m:x 0
    XREAD BLOCK 1 STREAMS m:x $
    XREAD NOACK STREAMS m:x 0
    XREAD GROUP g c STREAMS m:x 0
    XREAD FOO STREAMS m:x 0
    XREAD STREAMS m:x s:0 0 x
    XREAD STREAMS s:0 m:x x 0
    XREAD STREAMS m:x m:x 0 $
    XADD m:x 18446744073709551615-18446744073709551615 a b
    XADD m:x * a b
    XADD m:x 18446744073709551615-* a b
    XREAD STREAMS m:x 18446744073709551615-18446744073709551615
    COMMAND GETKEYS XREAD STREAMS a b 0 0
    COMMAND GETKEYS XREAD COUNT 5 BLOCK 7 STREAMS a 0
    COMMAND GETKEYS XADD a * f v
    DEL m:x
    XADD m:x 5-5 a b
  `),
  ...IDS.flatMap((id) => [
    ["XADD", "m:x", id, "a", "b"],
    ["XADD", "m:x", "MINID", id, "900", "a"],
    ["XRANGE", "m:x", id, "+"],
    ["XRANGE", "m:x", "-", id],
    ["XREVRANGE", "nosuchkey", id, id],
    ["XDEL", "m:x", id],
    ["XSETID", "m:x", id],
    ["XSETID", "m:x", "900", "MAXDELETEDID", id],
    // Redis 7.0 does not know that "+" asks for the last entry.
    ["XREAD", "STREAMS", "m:x", id === "+" ? "-" : id],
    ["DEL", "m:x"],
    ["XADD", "m:x", "5-5", "a", "b"],
  ]),
  ...NUMBERS.flatMap((number) => [
    ["XADD", "m:x", "MAXLEN", number, "900", "a", "b"],
    ["XADD", "m:x", "MAXLEN", "~", "5", "LIMIT", number, "900", "a", "b"],
    ["XTRIM", "m:x", "MAXLEN", number],
    ["XRANGE", "m:x", "-", "+", "COUNT", number],
    ["XREAD", "COUNT", number, "STREAMS", "m:x", "0"],
    ["XREAD", "BLOCK", number, "STREAMS", "m:x", "0"],
    ["XSETID", "m:x", "900", "ENTRIESADDED", number],
  ]),
  ...commandsIn(`
    XADD s:0 1 a b
    XADD s:0 NOMKSTREAM 1 a b
    XLEN s:0
    XRANGE s:0 - +
    XRANGE s:0 x +
    XRANGE s:0 - + COUNT 0
    XREAD STREAMS s:0 0
    XREAD BLOCK 1 STREAMS s:0 $
    XTRIM s:0 MAXLEN 1
    XDEL s:0 x
    XSETID s:0 1
    XSETID s:0 x
  `),
];

// Random forms of DUMP and RESTORE. The restored values are those of the golden vectors, which Redis 7.0 knows, and damaged
// ones.
import type { ByteString } from "../../../src/base/primitives/index";
import { RdbType } from "../../../src/formats/rdb/index";
import { redisValues } from "../../unit/formats/rdb/redis-values";
import { ALL_KEYS, plain } from "../command-maker";
import type { CommandMaker, Pool, RandomCommand } from "../command-maker";

type Generate = (make: CommandMaker) => RandomCommand;

const POOL_OF: Readonly<Record<string, Pool>> = {
  string: "string",
  list: "list",
  set: "set",
  hash: "hash",
  zset: "sortedSet",
  stream: "stream",
};
const VALUES = redisValues()
  .filter(({ type }) => type !== RdbType.setListpack && type !== RdbType.stream3)
  .map(({ kind, payload }) => ({ kind, payload: Buffer.from(payload, "hex").toString("latin1") }));

function restore(make: CommandMaker): RandomCommand {
  const { random } = make;
  const { kind, payload } = random.pick(VALUES);
  const key = make.key(POOL_OF[kind]!);
  const options: ByteString[][] = [];
  let ttl = 0;
  if (random.chance(0.8)) options.push(["REPLACE"]);
  if (random.chance(0.3)) ttl = make.relativeSeconds() * 1000;
  if (random.chance(0.3)) {
    options.push(["ABSTTL"]);
    if (random.chance(0.8)) ttl = make.absoluteSeconds() * 1000;
  }
  if (random.chance(0.2))
    options.push(
      random.pick([
        ["IDLETIME", "7"],
        ["FREQ", "7"],
      ]),
    );
  random.shuffle(options);
  const words = make.words("RESTORE", key, ttl, random.chance(0.02) ? "damaged" : payload, ...options.flat());
  return plain(words, [key], ...options.map(([word]) => word!));
}

function dump(make: CommandMaker): RandomCommand {
  const key = make.random.pick(ALL_KEYS);
  return plain(make.words("DUMP", key), [key]);
}

export const SERIALIZATION_GENERATORS: readonly (readonly [weight: number, generate: Generate])[] = [
  [15, restore],
  [5, dump],
];

export const SERIALIZATION_TAGS: readonly string[] = [
  "DUMP",
  "RESTORE",
  "RESTORE REPLACE",
  "RESTORE ABSTTL",
  "RESTORE IDLETIME",
  "RESTORE FREQ",
];

const FOO = "\x00\x03foo\x0a\x00sI9\xdbM\xc1\xba\x97";

export const MALFORMED_SERIALIZATION_COMMANDS: readonly (readonly ByteString[])[] = [
  ["DUMP"],
  ["DUMP", "a", "b"],
  ["RESTORE", "s:0", "0"],
  ["RESTORE", "s:0", "0", FOO],
  ["RESTORE", "s:0", "x", FOO, "FOO"],
  ["RESTORE", "s:0", "x", FOO],
  ["RESTORE", "new", "x", FOO],
  ["RESTORE", "new", "-1", FOO],
  ["RESTORE", "new", "0", ""],
  ["RESTORE", "new", "0", `${FOO}x`],
  ["RESTORE", "new", "0", FOO, "IDLETIME"],
  ["RESTORE", "new", "0", FOO, "IDLETIME", "x"],
  ["RESTORE", "new", "0", FOO, "IDLETIME", "-1"],
  ["RESTORE", "new", "0", FOO, "FREQ", "256"],
  ["RESTORE", "new", "0", FOO, "FREQ", "-1"],
  ["RESTORE", "new", "0", FOO, "IDLETIME", "1", "FREQ", "1"],
  ["RESTORE", "new", "0", FOO, "FREQ", "1", "IDLETIME", "1"],
  ["RESTORE", "new", "0", FOO, "IDLETIME", "1", "IDLETIME", "2"],
  ["RESTORE", "new", "0", FOO, "REPLACE", "x"],
  // The first byte names no type, but the checksum is right.
  ["RESTORE", "new", "0", "\x08\x0a\x00\xbc\xa6\xbb\xb9\xf9\x05\xbf\xaa"],
];

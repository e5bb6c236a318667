// One differential run against its own redis-server, followed by a check of its coverage. Prints the seed and the
// coverage.
import { CompatRun, TRANSACTION_TAGS } from "./compat-run";
import type { CompatOptions } from "./compat-run";
import { REDIS_7_0 } from "./dialect";
import { ADMINISTRATION_REFUSALS, ADMINISTRATION_TAGS } from "./random/random-administration";
import { GEO_TAGS } from "./random/random-geo";
import { KEYLESS_TAGS, KEY_TAGS } from "./random/random-keys";
import { LIST_TAGS } from "./random/random-lists";
import { CONSUMER_GROUP_TAGS } from "./random/random-consumer-groups";
import { STREAM_TAGS } from "./random/random-streams";
import { BITMAP_TAGS } from "./random/random-bitmaps";
import { SCRIPT_TAGS } from "./random/random-scripts";
import { HASH_TAGS } from "./random/random-hashes";
import { SERIALIZATION_TAGS } from "./random/random-serialization";
import { SET_TAGS } from "./random/random-sets";
import { SKETCH_TAGS } from "./random/random-sketches";
import { SORTED_SET_TAGS } from "./random/random-sorted-sets";
import { SORT_TAGS } from "./random/random-sorting";
import { STRING_TAGS } from "./random/random-strings";
import { ReferenceServer } from "./reference-server";

/** The tags of commands with keys and of their options. */
const ON_KEYS: readonly string[] = [
  "GET",
  "SET",
  "MGET",
  "MSET",
  "DEL",
  "UNLINK",
  "EXISTS",
  "INCR",
  "DECR",
  "INCRBY",
  "DECRBY",
  "APPEND",
  "STRLEN",
  "GETRANGE",
  "SETRANGE",
  "EXPIRE",
  "PEXPIRE",
  "EXPIREAT",
  "PEXPIREAT",
  "TTL",
  "PTTL",
  "PERSIST",
  "TYPE",
  ...KEY_TAGS,
  ...HASH_TAGS,
  ...SET_TAGS,
  ...SORT_TAGS,
  ...STRING_TAGS,
  ...BITMAP_TAGS,
  ...SKETCH_TAGS,
  ...SORTED_SET_TAGS,
  ...GEO_TAGS,
  ...LIST_TAGS,
  ...SERIALIZATION_TAGS,
  ...STREAM_TAGS,
  ...CONSUMER_GROUP_TAGS,
  ...["NX", "XX", "GET", "EX", "PX", "EXAT", "PXAT", "KEEPTTL"].map((option) => `SET ${option}`),
  ...["EXPIRE", "PEXPIRE", "EXPIREAT", "PEXPIREAT"].flatMap((name) =>
    ["NX", "XX", "GT", "LT"].map((option) => `${name} ${option}`),
  ),
];

/** The tags of all other commands. */
const WITHOUT_KEYS: readonly string[] = [
  ...KEYLESS_TAGS,
  "SCAN",
  "SCAN MATCH",
  "SCAN COUNT",
  "SCAN TYPE",
  "HSCAN",
  "ZSCAN",
  "KEYS",
  "DBSIZE",
  "FLUSHDB",
  "FLUSHDB ASYNC",
  "FLUSHDB SYNC",
  "FLUSHALL",
  "FLUSHALL ASYNC",
  "FLUSHALL SYNC",
  "SELECT",
  "PING",
  "ECHO",
  "QUIT",
  "HELLO",
  "HELLO AUTH",
  "HELLO SETNAME",
  "COMMAND",
  ...["COUNT", "LIST", "INFO", "DOCS", "GETKEYS"].map((subcommand) => `COMMAND ${subcommand}`),
  ...["MODULE", "ACLCAT", "PATTERN"].map((filter) => `COMMAND LIST FILTERBY ${filter}`),
  "CONFIG GET",
  "CLIENT ID",
  "CLIENT SETNAME",
  "CLIENT GETNAME",
  ...TRANSACTION_TAGS,
  "INFO",
  "INFO keyspace",
  "INFO all",
  "INFO everything",
  "INFO default",
  ...ADMINISTRATION_TAGS,
  ...SCRIPT_TAGS,
];

const RARE = 150;

/** Tags of commands that the reference does not know, or that are always refused. */
const NEVER_SUCCEED: readonly string[] = [
  "CLIENT SETINFO",
  "SHUTDOWN ABORT",
  "OBJECT FREQ",
  ...ADMINISTRATION_REFUSALS,
];

export async function compatRound(
  options: Omit<CompatOptions, "dialect" | "mustCover" | "mustTry">,
): Promise<void> {
  const print = (line: string): void => void process.stdout.write(`${line}\n`);
  const reference = await ReferenceServer.start();
  if (reference === undefined) {
    print("compat: SKIPPED, redis-server is not installed (Debian: apt-get install redis-server)");
    return;
  }
  print(
    `compat: seed ${options.seed} (BASALT_TEST_SEED), ${options.commands} commands, redis-server ${reference.version}`,
  );
  const run = new CompatRun(reference, {
    ...options,
    dialect: REDIS_7_0,
    mustCover: [...ON_KEYS, ...WITHOUT_KEYS],
    mustTry: NEVER_SUCCEED,
  });
  try {
    await run.run();
  } finally {
    await reference.stop();
  }
  const { coverage } = run;
  print(coverage.table());
  for (const tag of WITHOUT_KEYS) expect([tag, coverage.of(tag).succeeded > 0]).toEqual([tag, true]);
  for (const tag of ON_KEYS) {
    const { total, succeeded } = coverage.of(tag);
    // If a tag came up rarely, chance decides whether its key existed.
    const isCovered = total < RARE ? succeeded > 0 : succeeded * 3 >= total;
    expect([tag, isCovered]).toEqual([tag, true]);
  }
  for (const tag of NEVER_SUCCEED) expect([tag, coverage.of(tag).total > 0]).toEqual([tag, true]);
}

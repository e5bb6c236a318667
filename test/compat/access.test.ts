// Compares the rights of users with redis-server: random rules for a few users, and commands that they may run or not.
// BASALT_TEST_SEED sets the seed, BASALT_COMPAT_STEPS the number of commands.
import { SeededRandom } from "../../src/base/primitives/index";
import type { ByteString } from "../../src/base/primitives/index";
import { TestedServer } from "../support/cluster/tested-server";
import { TypedClient, render } from "./typed-client";
import { inSharedWords } from "./older-words";
import { ReferenceServer } from "./reference-server";

const SEED = Number(process.env["BASALT_TEST_SEED"] ?? 3);
const STEPS = Number(process.env["BASALT_COMPAT_STEPS"] ?? 1000);

const USERS = ["ada", "bob", "eve", "default"];
const PASSWORDS = ["p", "q", ""];
const CATEGORIES = [
  "keyspace",
  "read",
  "write",
  "set",
  "sortedset",
  "list",
  "hash",
  "string",
  "bitmap",
  "hyperloglog",
  "geo",
  "stream",
  "pubsub",
  "admin",
  "fast",
  "slow",
  "blocking",
  "dangerous",
  "connection",
  "transaction",
  "scripting",
  "nosuch",
  "ALL",
];
const COMMANDS = [
  "get",
  "set",
  "mget",
  "MSET",
  "del",
  "config",
  "config|get",
  "config|set",
  "client",
  "client|id",
  "publish",
  "subscribe",
  "psubscribe",
  "xadd",
  "xgroup",
  "xgroup|create",
  "psync",
  "module|list",
  "bitfield",
  "select",
  "sort",
  "nosuch",
  "config|nosuch",
  "acl|whoami",
  "ping",
  "zunionstore",
  "copy",
];
const PATTERNS = ["*", "a*", "b", "?", "a b", "", "k[ab]", "ab"];
const KEYS = ["a", "ab", "b", "ka", "kb", "x"];
const HASH = "148de9c5a7a44d19e56cd9ae1a554bf67847afb0c58f6e12fa29ac7ddfca9940";

function ruleOfSelector(random: SeededRandom): ByteString {
  const sign = random.pick(["+", "-"]);
  const choices: (() => ByteString)[] = [
    () => `${sign}@${random.pick(CATEGORIES)}`,
    () => `${sign}@${random.pick(CATEGORIES)}`,
    () => sign + random.pick(COMMANDS),
    () => sign + random.pick(COMMANDS),
    () => `+select|${random.between(0, 1)}`,
    () => random.pick(["~", "%R~", "%W~", "%RW~", "%x~", "%r~"]) + random.pick(PATTERNS),
    () => random.pick(["~", "%R~", "%W~"]) + random.pick(PATTERNS),
    () => `&${random.pick(PATTERNS)}`,
    () => random.pick(["allkeys", "resetkeys", "allchannels", "resetchannels", "allcommands", "nocommands"]),
    () => random.pick(["resetkeys", "resetchannels"]),
  ];
  return random.pick(choices)();
}

function rule(random: SeededRandom): ByteString {
  if (random.chance(0.7)) return ruleOfSelector(random);
  const choices: (() => ByteString)[] = [
    () => random.pick([">", "<"]) + random.pick(PASSWORDS),
    () => random.pick(["#", "!"]) + random.pick([HASH, "abc"]),
    () => random.pick(["on", "off", "ON", "nopass", "resetpass", "reset", "clearselectors", "foo", ""]),
    () => random.pick(["sanitize-payload", "skip-sanitize-payload", "(", ")", "()"]),
    () => `(${Array.from({ length: random.between(1, 3) }, () => ruleOfSelector(random)).join(" ")})`,
  ];
  return random.pick(choices)();
}

/** A command that a user may be forbidden to run. */
function command(random: SeededRandom): ByteString[] {
  const key = (): ByteString => random.pick(KEYS);
  const choices: (() => ByteString[])[] = [
    () => ["GET", key()],
    () => ["SET", key(), "1"],
    () => ["SET", key(), "1", "GET"],
    () => ["BITFIELD", key(), "GET", "u8", "0"],
    () => ["BITFIELD", key(), "SET", "u8", "0", "1"],
    () => ["MSET", key(), "1", key(), "2"],
    () => ["MGET", key(), key()],
    () => ["EXISTS", key()],
    () => ["COPY", key(), key()],
    () => ["SINTERCARD", "2", key(), key()],
    () => ["ZUNIONSTORE", key(), "2", key(), key()],
    () => ["XREAD", "COUNT", "1", "STREAMS", key(), key(), "0", "0"],
    () => ["XREADGROUP", "GROUP", "g", "c", "STREAMS", key(), key(), ">", ">"],
    () => ["XGROUP", "CREATE", key(), "g", "$"],
    () => ["XLEN", key()],
    () => ["STRLEN", key()],
    () => ["BLPOP", key(), key(), "0.001"],
    () => ["LMOVE", key(), key(), "LEFT", "LEFT"],
    () => ["GEORADIUS", key(), "1", "1", "1", "km", "STORE", key()],
    () => ["OBJECT", "REFCOUNT", "absent"],
    () => ["SORT", key(), "BY", "nosort", "STORE", key()],
    () => ["SUBSTR", key(), "0", "1"],
    () => ["SORT", key(), "BY", "w*", "STORE", key()],
    () => ["SORT_RO", key(), "GET", "#"],
    () => ["PUBLISH", key(), "m"],
    () => ["SPUBLISH", key(), "m"],
    () => ["SELECT", random.pick(["0", "1"])],
    () => ["PING"],
    () => ["ACL", "WHOAMI"],
    () => ["CONFIG", random.pick(["GET", "NOSUCH"]), "maxmemory-policy"],
    () => ["NOSUCH", key()],
    () => ["GET"],
  ];
  return random.pick(choices)();
}

function administration(random: SeededRandom): ByteString[] {
  const user = random.pick(USERS);
  const choices: (() => ByteString[])[] = [
    () => ["ACL", "SETUSER", user, ...Array.from({ length: random.between(0, 4) }, () => rule(random))],
    () => ["ACL", "SETUSER", user, rule(random)],
    () => ["ACL", "SETUSER", user, "on", "nopass", "+@all"],
    () => ["ACL", "GETUSER", user],
    () => ["ACL", "DRYRUN", user, ...command(random)],
    () => ["ACL", "DRYRUN", user, ...command(random)],
    () => [random.pick(["ACL"]), random.pick(["LIST", "USERS"])],
  ];
  // A deleted user's clients end.
  if (random.chance(0.02)) return ["ACL", "DELUSER", random.pick(["ada", "bob", "nobody", "default"])];
  return random.pick(choices)();
}

/**
 * Basalt has some commands that redis-server 7.0 does not know. Redis lists single commands in the order of a hash table. This sorts each run of them, and leaves everything else in its
 * place.
 */
function comparableWithOlder(frame: string): string {
  const shared = inSharedWords(frame).replace(
    / [+-](?:client\|(?:setinfo|no-touch)|cluster\|myshardid|waitaof|sentinel[|a-z-]*)/g,
    "",
  );
  return shared.replace(/(?:[+-][a-z][^\s")]*(?: (?=[+-][a-z]))?){2,}/g, (run) =>
    run.split(" ").sort().join(" "),
  );
}

/** The difference "shortest-rules". */
function withoutCommandRules(frame: string): string {
  return frame.replace(/([+-]@all)(?: [+-][^\s")]+)+/g, "$1");
}

class Pair {
  private constructor(
    private readonly ends: readonly [TypedClient, TypedClient],
    private readonly comparable: (frame: string) => string,
  ) {}

  static async connect(redis: ReferenceServer, port: number): Promise<Pair> {
    return new Pair(
      [await TypedClient.connect(redis.port), await TypedClient.connect(port)],
      redis.isOlder ? comparableWithOlder : withoutCommandRules,
    );
  }

  /** Sends a command to both servers, which must reply the same. Returns the reply. */
  async call(...words: readonly ByteString[]): Promise<string> {
    const [redis, basalt] = await Promise.all(this.ends.map((end) => end.call(...words)));
    const { comparable } = this;
    const expected = comparable(render(redis!));
    expect(`${words.join(" ")} => ${comparable(render(basalt!))}`).toBe(`${words.join(" ")} => ${expected}`);
    return expected;
  }

  /** One client speaks RESP3, to compare the types of its replies. HELLO itself shows the server's version. */
  async useResp3(): Promise<void> {
    for (const end of this.ends) await end.call("HELLO", "3");
  }

  async close(): Promise<void> {
    for (const end of this.ends) await end.close();
  }
}

test(`users have the same rights as in redis-server (seed ${SEED})`, async () => {
  const reference = await ReferenceServer.startClosest();
  if (reference === undefined) return;
  const basalt = await TestedServer.start();
  const connect = (): Promise<Pair> => Pair.connect(reference, basalt.redisPort);
  const pairs: Pair[] = [];
  const replies = new Set<string>();
  try {
    const random = new SeededRandom(SEED);
    const root = await connect();
    pairs.push(root);
    await root.call("ACL", "SETUSER", "root", "on", "nopass", "+@all", "~*", "&*");
    await root.call("AUTH", "root", "x");
    const users = [await connect(), await connect()];
    pairs.push(...users);
    await users[0]!.useResp3();
    await root.useResp3();
    for (let step = 0; step < STEPS; step++) {
      if (random.chance(0.5)) await root.call(...administration(random));
      else if (random.chance(0.2)) {
        await random.pick(users).call("AUTH", random.pick(["eve", "eve", "default"]), random.pick(PASSWORDS));
      } else replies.add((await random.pick(users).call(...command(random))).slice(0, 90));
    }
  } finally {
    for (const pair of pairs) await pair.close();
    await reference.stop();
    await basalt.close();
  }
  // The run must have met every kind of denial, and commands that were allowed.
  const all = [...replies].join("\n");
  for (const part of ["permissions to run", "access a key", "access a channel", "OK"]) {
    expect(all).toContain(part);
  }
});

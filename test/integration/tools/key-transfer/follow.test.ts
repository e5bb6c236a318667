// `basalt import redis://… --follow` under bad conditions: connections are cut all the time, and Basalt is killed. In the end
// Basalt has exactly the data of Redis. INCR and RPUSH would show each command that was lost or applied twice.
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "../../../../src/base/primitives/index";
import { IMPORT } from "../../../unit/cli/transfer-commands";
import { ReferenceServer } from "../../../compat/reference-server";
import { TypedClient, isError, render } from "../../../compat/typed-client";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { CuttingProxy } from "../../../support/processes/cutting-proxy";
import { runnerOf } from "../../../unit/cli/runner";

const runImport = runnerOf("import", IMPORT);

const SCRIPT = "redis.call('INCR', KEYS[1]) redis.call('RPUSH', KEYS[2], ARGV[1]) return 1";

/** Often shorter than the time for which Basalt lags behind. */
const SHORT_MS = 100;
const LONG_MS = 1_000_000;

/** A session gets a new time to live whenever it is used. So it must not expire before a late change arrives. */
function session(key: string, round: number, ttlMs: number): string[][] {
  return [
    ["HSET", key, String(round), "x"],
    ["PEXPIRE", key, String(ttlMs)],
  ];
}

/** Commands whose effect differs if they run twice or never. */
function changes(random: SeededRandom, round: number): string[][] {
  const key = (name: string): string => `${name}:${random.below(5)}`;
  return [
    ["SELECT", String(random.below(3))],
    ...Array.from({ length: 40 }, () => ["INCR", key("counter")]),
    ["RPUSH", key("list"), String(round), "x".repeat(random.below(100))],
    ["MULTI"],
    ["APPEND", key("text"), "a"],
    ["HINCRBY", key("hash"), "f", "1"],
    ["SELECT", "0"],
    ["ZINCRBY", key("zset"), "1.5", "m"],
    ["EXEC"],
    ["EVAL", SCRIPT, "2", key("counter"), key("list"), String(round)],
    ["SET", key("expiring"), "x", "PX", "1"],
    ...session(key("session"), round, SHORT_MS),
    ["XGROUP", "CREATE", "stream", "group", "0", "MKSTREAM"],
    ["XADD", "stream", "MAXLEN", "~", "50", "*", "round", String(round)],
    ["XREADGROUP", "GROUP", "group", key("consumer"), "COUNT", "1", "STREAMS", "stream", ">"],
    ["SPOP", key("set")],
    ["SADD", key("set"), ...Array.from({ length: 5 }, () => String(random.below(1000)))],
    ...(random.chance(0.05) ? [["SWAPDB", "0", "1"]] : []),
    ...(random.chance(0.02) ? [["FLUSHDB"]] : []),
  ];
}

const READS: Readonly<Record<string, readonly string[]>> = {
  string: ["GET"],
  list: ["LRANGE", "0", "-1"],
  set: ["SORT", "ALPHA"],
  hash: ["HGETALL"],
  zset: ["ZRANGE", "0", "-1", "WITHSCORES"],
  stream: ["XRANGE", "-", "+"],
};

async function contentOf(port: number): Promise<Record<string, string>> {
  const client = await TypedClient.connect(port);
  const content: Record<string, string> = {};
  for (const database of ["0", "1", "2"]) {
    await client.call("SELECT", database);
    const keys = ((await client.call("KEYS", "*")).value as { value: string }[]).map(({ value }) => value);
    const types = await client.pipeline(keys.map((key) => ["TYPE", key]));
    const reads = keys.flatMap((key, at) => {
      const [name = "", ...options] = READS[String(types[at]!.value)] ?? ["TYPE"];
      return [
        [name, key, ...options],
        ["PEXPIRETIME", key],
      ];
    });
    const replies = (await client.pipeline(reads)).map(render);
    keys.forEach((key, at) => {
      content[`${database} ${key}`] = replies.slice(2 * at, 2 * at + 2).join(" ");
    });
    const pending = await client.call("XPENDING", "stream", "group", "-", "+", "1000");
    // Without the time since the last delivery.
    content[`${database} pending`] = render(pending).replace(/:\d+ :/g, ":");
  }
  await client.close();
  return content;
}

test("a live Redis is followed exactly, although connections are cut and Basalt is killed", async () => {
  const redis = await ReferenceServer.start(["--repl-diskless-sync-delay", "0"]);
  if (redis === undefined)
    return void process.stdout.write("follow: SKIPPED, redis-server is not installed\n");
  const directory = temporaryDirectory("follow");
  let basalt = await BasaltProcess.start({ directory: directory.path });
  const [toRedis, toBasalt] = [new CuttingProxy(redis.port), new CuttingProxy(basalt.redisPort)];
  const source = `redis://${await toRedis.open()}`;
  const server = await toBasalt.open();
  const random = new SeededRandom(Number(process.env["BASALT_TEST_SEED"] ?? 7));
  const writer = await TypedClient.connect(redis.port);
  let printed = "";
  let interrupt = (): void => undefined;
  try {
    const write = async (rounds: number): Promise<void> => {
      for (let round = 0; round < rounds; round++) {
        const replies = await writer.pipeline(changes(random, round));
        const failed = replies.find((reply) => isError(reply) && !render(reply).includes("BUSYGROUP"));
        if (failed !== undefined) throw new Error(render(failed));
      }
    };
    await write(20);
    const ended = runImport([source, "--follow", "--server", server], {
      environment: {},
      print: (text) => {
        printed += text;
      },
      complain: (sentence) => {
        printed += `${sentence}\n`;
      },
      onInterrupt: (handler) => {
        interrupt = handler;
      },
    });
    while (!printed.includes("Following the changes")) {
      await write(1);
      await sleep(20);
    }
    for (let time = 0; time < 8; time++) {
      await write(10);
      await sleep(random.below(150));
      if (time % 3 === 0) toRedis.cut();
      else toBasalt.cut();
      if (time === 5) {
        await basalt.kill();
        basalt = await BasaltProcess.start({ directory: directory.path });
        toBasalt.port = basalt.redisPort;
      }
    }
    await write(10);
    for (let each = 0; each < 5; each++) {
      await writer.pipeline([
        ...session(`session:${each}`, 0, LONG_MS),
        ["SET", `lasting:${each}`, "x", "EX", "5000"],
      ]);
    }
    interrupt();
    const code = await ended;
    // A cut may have met a reply.
    expect([code, printed.split("\n").at(-2)]).toEqual(
      printed.includes("their replies were lost")
        ? [1, expect.stringContaining("may differ")]
        : [0, expect.stringContaining("has everything that")],
    );
    const wanted = await contentOf(redis.port);
    expect(Object.keys(wanted).length).toBeGreaterThan(20);
    const found = await contentOf(basalt.redisPort);
    expect(Object.keys(found).sort()).toEqual(Object.keys(wanted).sort());
    const differing = Object.keys(wanted).filter((key) => found[key] !== wanted[key]);
    expect(differing.map((key) => [key, wanted[key]?.slice(0, 100), found[key]?.slice(0, 100)])).toEqual([]);
  } finally {
    toRedis.close();
    toBasalt.close();
    await writer.close();
    await redis.stop();
    await basalt.stop();
    directory.remove();
  }
});

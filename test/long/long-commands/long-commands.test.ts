// Commands with half a million arguments or elements run beside a client that sends PING. A leader that stops for half a second loses its
// leadership, so the report has the longest wait of a PING during each command. No time is asserted.
import { setTimeout as sleep } from "node:timers/promises";
import { reportLine } from "../../../scripts/test-reporter/report-line";
import { ReplyError } from "../../../src/resp/index";
import { BasaltProcess, temporaryDirectory } from "../../integration/support/basalt-process";
import { RedisClient } from "../../integration/support/redis-client";

const COUNT = 500_000;

type Words = readonly (string | number)[];

function many(wordsOf: (at: number) => Words): Words {
  return Array.from({ length: COUNT }, (_, at) => wordsOf(at)).flat();
}

const names = (): Words => many((at) => [`name${at}`]);
const pairs = (): Words => many((at) => [`name${at}`, at]);
const ids = (): Words => many((at) => [`${at + 1}-0`]);
const FILL_STREAM = "for i = 1, ARGV[1] do redis.call('XADD', KEYS[1], i .. '-0', 'field', i) end";

/** The first words of each command, and its many others. Later commands use the data of earlier ones. */
const COMMANDS: readonly (readonly [Words, (() => Words)?])[] = [
  [["MSET"], pairs],
  [["MGET"], names],
  [["EXISTS"], names],
  [["DEL"], names],
  [["HSET", "hash"], pairs],
  [["HMGET", "hash"], names],
  [["EVAL", "return redis.call('HGETALL', KEYS[1])", 1, "hash"]],
  [["EVAL", "table.sort(redis.call('HGETALL', KEYS[1]))", 1, "hash"]],
  [["HDEL", "hash"], names],
  [["SADD", "set"], names],
  [["SMISMEMBER", "set"], names],
  [["SREM", "set"], names],
  [["GEOADD", "places"], () => many((at) => [at % 170, at % 80, `name${at}`])],
  [["ZMSCORE", "places"], names],
  [["GEOPOS", "places"], names],
  [["GEOHASH", "places"], names],
  [["ZREM", "places"], names],
  [["RPUSH", "list"], names],
  [["EVAL", FILL_STREAM, 1, "stream", COUNT]],
  [["XGROUP", "CREATE", "stream", "group", 0]],
  [["XREADGROUP", "GROUP", "group", "consumer", "STREAMS", "stream", ">"]],
  [["XACK", "stream", "group"], ids],
  [["XDEL", "stream"], ids],
  [["PFADD", "sketch"], names],
  [["WATCH"], names],
  [["UNWATCH"]],
];

/** The longest wait for a PING until `reply` has come. */
async function longestWaitMs(pinger: RedisClient, reply: Promise<unknown>): Promise<number> {
  const command = { hasEnded: false };
  void reply.finally(() => (command.hasEnded = true)).catch(() => undefined);
  let longestMs = 0;
  while (!command.hasEnded) {
    const sentMs = performance.now();
    await pinger.send("PING");
    longestMs = Math.max(longestMs, performance.now() - sentMs);
    await sleep(1);
  }
  return longestMs;
}

test(`commands with ${COUNT} arguments or elements succeed beside another client`, async () => {
  const directory = temporaryDirectory("long-commands");
  const server = await BasaltProcess.start({ directory: directory.path });
  try {
    const client = await RedisClient.connect(server.redisPort);
    const pinger = await RedisClient.connect(server.redisPort);
    for (const [first, others] of COMMANDS) {
      const reply = client.sendWords([...first, ...(others?.() ?? [])]);
      const sentMs = performance.now();
      const waitMs = await longestWaitMs(pinger, reply);
      expect(await reply).not.toBeInstanceOf(ReplyError);
      const seconds = (performance.now() - sentMs) / 1000;
      const line = `${first.slice(0, 2).join(" ")}: ${seconds.toFixed(1)} s, longest PING ${waitMs.toFixed(0)} ms`;
      process.stdout.write(`${line}\n`);
      reportLine(line);
    }
  } finally {
    await server.kill();
    directory.remove();
  }
});

// Tests commands that change one large collection many times in a turn. Its rows are then written together
// (src/database/kv/batches/held-changes.ts).
//
// The same commands run on a second server, each in a batch of its own, and without any cache. Both servers must give the
// same replies, and must hold the same data after a change of leadership.
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import { ReplyError } from "../../../../../../src/formats/resp/index";
import type { Reply } from "../../../../../../src/formats/resp/index";
import { RedisNode } from "../../redis-node";
import type { CommandClient } from "../../redis-node";

type Words = readonly (string | number)[];

const FIRST_ELEMENTS = 300;
const KEYS = ["list", "stream", "scores", "hash", "set"] as const;

function preloads(): Words[] {
  const numbers = Array.from({ length: FIRST_ELEMENTS }, (_, i) => i);
  return [
    ["RPUSH", "list", ...numbers.map((i) => `element ${i}`)],
    ...numbers.map((i) => ["XADD", "stream", `${i + 1}-0`, "field", i]),
    ["ZADD", "scores", ...numbers.flatMap((i) => [i % 50, `m${i}`])],
    ["HSET", "hash", ...numbers.flatMap((i) => [`m${i}`, i])],
    ["SADD", "set", ...numbers.map((i) => `m${i}`)],
  ];
}

function contents(): Words[] {
  return [
    ["LRANGE", "list", 0, -1],
    ["XRANGE", "stream", "-", "+"],
    ["ZRANGE", "scores", 0, -1, "WITHSCORES"],
    ...["hash", "set"].map((key) => ["SORT", key, "ALPHA"]),
    ...KEYS.map((key) => ["PTTL", key]),
    ["HLEN", "hash"],
    ["SCARD", "set"],
    ["DEBUG", "DIGEST-VALUE", ...KEYS],
  ];
}

/** Changes one element. Such commands may hold the value. */
function change(random: SeededRandom, key: string): Words {
  const member = `m${random.below(600)}`;
  const value = random.chance(0.05) ? "v".repeat(random.below(6000)) : `v${random.below(1000)}`;
  switch (key) {
    case "list":
      return random.pick<Words>([
        ["LPUSH", key, value],
        ["RPUSH", key, value],
        ["LPOP", key],
        ["RPOP", key],
      ]);
    case "stream":
      return ["XADD", key, "*", "field", value];
    case "scores":
      return random.pick<Words>([
        ["ZADD", key, random.below(60), member],
        ["ZADD", key, random.below(60), member],
        ["ZINCRBY", key, random.below(9) - 4, member],
        ["ZPOPMIN", key],
        ["ZPOPMAX", key],
      ]);
    case "hash":
      return ["HSET", key, member, value];
    default:
      return ["SADD", key, member];
  }
}

/** Needs the latest data, or changes much. */
function interruption(random: SeededRandom): Words {
  return random.pick<Words>([
    ["ZCARD", "scores"],
    ["LLEN", "list"],
    ["HLEN", "hash"],
    ["XLEN", "stream"],
    ["ZRANK", "scores", `m${random.below(600)}`],
    ["ZADD", "scores", 1, `m${random.below(600)}`, 2, `m${random.below(600)}`],
    ["ZREM", "scores", `m${random.below(600)}`],
    ["SREM", "set", `m${random.below(600)}`],
    ["LPUSH", "list", "a", "b", "c"],
    ["XADD", "stream", "MAXLEN", FIRST_ELEMENTS, "*", "f", "v"],
    ["SADD", "scores", "wrong type"],
    ["LPUSH", "hash", "wrong type"],
    ["COPY", "scores", "copy", "REPLACE"],
    ["RENAME", "list", "list"],
    ["PEXPIRE", random.pick(KEYS), random.chance(0.9) ? 1_000_000 : 5],
    ["DEL", random.pick(KEYS)],
    ["SET", "other", "value"],
  ]);
}

function commandsOf(random: SeededRandom): Words[] {
  const commands: Words[] = [];
  while (commands.length < 100) {
    const key = random.pick(KEYS);
    for (let count = random.between(1, 30); count > 0; count--) commands.push(change(random, key));
    if (random.chance(0.6)) commands.push(interruption(random));
  }
  return commands;
}

/** Runs each command in a transaction of its own. */
function alone(client: CommandClient, commands: readonly Words[]): Reply[] {
  return commands.map((words) => {
    const [, , replies] = client.pipeline(["MULTI"], words, ["EXEC"]);
    const reply = (replies as Reply[])[0] ?? null;
    return reply instanceof ReplyError ? reply.message : reply;
  });
}

test.each([1, 2, 3])("a value that is held between commands stays right (seed %i)", (seed) => {
  const random = new SeededRandom(seed);
  const node = new RedisNode({ hotRowsBytes: random.pick([1, 50_000, 1 << 20]) });
  const reference = new RedisNode({ hotRowsBytes: 0 });
  const rows = new SeededRandom(seed + 100);
  node.isInMemory = () => rows.chance(0.9);
  const [client, other, compared] = [node.connect(), node.connect(), reference.connect()];
  for (let round = 0; round < 12; round++) {
    if (round % 6 === 0) {
      client.pipeline(["FLUSHALL"], ...preloads());
      compared.pipeline(["FLUSHALL"], ...preloads());
    }
    const commands = commandsOf(random);
    // Another client reads committed data in between, which must not disturb the held value.
    client.send(...commands.slice(0, 50));
    other.send(["ZCARD", "scores"], ["LLEN", "list"]);
    client.send(...commands.slice(50));
    const replies: Reply[] = [];
    for (let turn = 0; replies.length < commands.length && turn < 10_000; turn++) {
      node.turn();
      replies.push(...client.taken());
    }
    expect(replies).toEqual(alone(compared, commands));
    other.taken();
    for (const each of [node, reference]) each.advance(7);
    if (round % 3 === 2) {
      node.turn();
      node.kv.evaluator.leadership.following();
      node.kv.lead(node.kv.group.term + 1);
    }
    expect(client.pipeline(...contents())).toEqual(compared.pipeline(...contents()));
  }
});

test.each([4, 5])("a value that is held from batch to batch stays right (seed %i)", (seed) => {
  const random = new SeededRandom(seed);
  const node = new RedisNode({ hotRowsBytes: seed === 4 ? 1 : 1 << 20 });
  const [client, compared] = [node.connect(), new RedisNode({ hotRowsBytes: 0 }).connect()];
  for (const each of [client, compared]) each.pipeline(...preloads());
  for (let round = 0; round < 6; round++) {
    const commands = commandsOf(random);
    expect(commands.flatMap((words) => client.pipeline(words))).toEqual(alone(compared, commands));
  }
  expect(client.pipeline(...contents())).toEqual(compared.pipeline(...contents()));
});

test.each(["LPUSH", "RPUSH"])("%s of one element at a time keeps the order over many leaves", (command) => {
  const client = new RedisNode().connect();
  const elements = Array.from({ length: 1500 }, (_, i) => String(i).padEnd(60, "."));
  for (let at = 0; at < elements.length; at += 50)
    client.pipeline(...elements.slice(at, at + 50).map((element) => [command, "list", element]));
  expect(client.call("LRANGE", "list", 0, -1)).toEqual(
    command === "LPUSH" ? elements.toReversed() : elements,
  );
});

test("a pipeline of changes writes the header and the nodes of a large sorted set once", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.pipeline(...preloads());
  node.turn();
  const { statistics } = node.kv.evaluator;
  const before = statistics.operationsTotal;
  client.pipeline(...Array.from({ length: 200 }, (_, i): Words => ["ZADD", "scores", 7, `new ${i}`]));
  node.turn();
  // 200 rows of members, and a few leaves with their parents.
  expect(statistics.operationsTotal - before).toBeLessThan(200 + 40);
});

test("clients that watch or wait for a key hear of a change that is held", () => {
  const node = new RedisNode();
  const [client, watching, waiting] = [node.connect(), node.connect(), node.connect()];
  client.pipeline(...preloads());
  watching.call("WATCH", "scores");
  client.pipeline(["ZADD", "scores", 1, "new"], ["ZADD", "scores", 2, "newer"]);
  expect(watching.pipeline(["MULTI"], ["PING"], ["EXEC"]).at(-1)).toBeNull();
  waiting.send(["XREAD", "BLOCK", 0, "STREAMS", "stream", "$"]);
  node.turn();
  client.call("XADD", "stream", "*", "field", "awaited");
  node.turn();
  expect(JSON.stringify(waiting.taken())).toContain("awaited");
});

test("a held value expires although its batch is still open", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.pipeline(...preloads(), ["PEXPIRE", "scores", 5]);
  client.send(["ZADD", "scores", 1, "a"]);
  node.advance(10);
  expect(client.pipeline(["ZADD", "scores", 1, "b"], ["ZRANGE", "scores", 0, -1]).at(-1)).toEqual(["b"]);
});

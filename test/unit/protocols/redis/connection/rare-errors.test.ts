// Tests error texts that no single request can cause: after a lost leadership, a failing disk, a limit of half a
// gigabyte or a failed self-test. Each text is compared completely. test/compat/error-texts.test.ts covers the other
// errors.
import { Databases } from "../../../../../src/database/kv/databases";
import { refusalOf } from "../../../../../src/protocols/redis/path/admission/refusals";
import { ALL_COMMANDS, CommandTable } from "../../../../../src/protocols/redis/index";
import type { ClientLoop } from "../../../../../src/protocols/redis/path/client-loop";
import * as estimates from "../../../../../src/protocols/redis/commands/hyperloglogs/estimate";
import { Sketch } from "../../../../../src/protocols/redis/commands/hyperloglogs/sketch";
import { Arguments } from "../../../../../src/formats/resp/index";
import { ConnectionNode, TestSocket } from "../connection-node";
import { RedisNode } from "../redis-node";

afterEach(() => {
  jest.restoreAllMocks();
});

test("after a lost leadership, a write is reported as unknown or as not run", () => {
  const node = new ConnectionNode();
  const client = node.client();
  client.send("SET a 1");
  node.propose();
  client.send("SET b 1");
  node.evaluator.leadership.following();
  const texts = [
    "UNKNOWN outcome unknown: leadership was lost or the disk failed before the command was committed. It may or may not take effect, so check the data before you send it again",
    "TRYAGAIN This node is not the leader at present. The command was not run, so send it again",
  ];
  expect(client.text()).toBe(texts.map((text) => `-${text}\r\n`).join(""));
});

test("protected mode explains how to allow connections from outside", () => {
  const node = new ConnectionNode();
  const socket = new TestSocket(node.pool);
  Object.defineProperty(socket, "remoteAddress", { value: "192.168.1.7:5000" });
  node.server.accept(socket);
  const text =
    "DENIED Redis is running in protected mode because protected mode is enabled and no password is set for the default user. In this mode connections are only accepted from the loopback interface. If you want to connect from external computers to Redis you may adopt one of the following solutions: 1) Just disable protected mode sending the command 'CONFIG SET protected-mode no' from the loopback interface by connecting to Redis from the same host the server is running, however MAKE SURE Redis is not publicly accessible from internet if you do so. Use CONFIG REWRITE to make this change permanent. 2) Alternatively you can just disable the protected mode by editing the Redis configuration file, and setting the protected mode option to 'no', and then restarting the server. 3) If you started the server manually just for testing, restart it with the '--protected-mode no' option. 4) Setup a an authentication password for the default user. NOTE: You only need to do one of the above things in order for the server to start accepting connections from the outside.";
  expect(Buffer.concat(socket.received).toString()).toBe(`-${text}\r\n`);
});

test("a refused DEBUG explains how to allow it", () => {
  const node = new RedisNode({ limits: { debugCommand: "no" } });
  expect(node.connect().call("DEBUG", "DIGEST")).toBe(
    'ERR DEBUG command not allowed. If the enable-debug-command option is set to "local", you can run it from a local connection, otherwise you need to set this option in the configuration file, and then restart the server.',
  );
});

test("a refused DEBUG is not queued, and is refused before the password is missed", () => {
  const node = new RedisNode({ limits: { debugCommand: "no" } });
  const client = node.connect();
  client.call("MULTI");
  expect(client.call("DEBUG", "DIGEST")).toMatch(/^ERR DEBUG command not allowed/);
  expect(client.call("EXEC")).toBe("EXECABORT Transaction discarded because of previous errors.");
  node.server.settings.password = "secret";
  const stranger = node.connect();
  expect(stranger.call("GET", "key")).toBe("NOAUTH Authentication required.");
  expect(stranger.call("DEBUG", "DIGEST")).toMatch(/^ERR DEBUG command not allowed/);
});

test("a checkpoint that is running or has failed is reported", () => {
  const node = new RedisNode();
  const client = node.connect();
  const other = node.connect();
  client.send(["SAVE"]);
  other.send(["BGSAVE"]);
  expect(other.taken()).toEqual(["ERR Background save already in progress"]);
  node.turn();
  expect(client.taken()).toEqual(["OK"]);
  node.kv.disk.failing.add("checkpoint");
  expect(client.call("SHUTDOWN", "SAVE")).toBe("ERR Errors trying to SHUTDOWN. Check logs.");
});

test("a configuration file that cannot be written is reported with the reason", async () => {
  const client = new RedisNode({ rewriteConfig: () => Promise.resolve("disk full") }).connect();
  client.send(["CONFIG", "REWRITE"]);
  await Promise.resolve();
  await Promise.resolve();
  expect(client.taken()).toEqual(["ERR Rewriting config file: disk full"]);
});

test("a flush is refused if no database ids are left", () => {
  jest.spyOn(Databases.prototype, "canReplace").mockReturnValue(false);
  const client = new RedisNode().connect();
  const text = "ERR databases were flushed four billion times, so no database ID is left";
  client.call("SET", "a", 1);
  expect(client.call("FLUSHDB")).toBe(text);
  expect(client.call("FLUSHALL")).toBe(text);
  expect(client.call("GET", "a")).toBe("1");
});

/** Arguments with these lengths but without content, because the tested code never reads it. */
function wordsOfLength(...lengths: readonly number[]): Arguments {
  const args = new Arguments();
  let at = 0;
  for (const length of lengths) {
    args.add(at, at + length);
    at += length;
  }
  return args;
}

function connectionOf(node: RedisNode): ClientLoop {
  const [connection] = node.server.clients.values();
  return connection!;
}

test("an argument that is too long for a string is refused", () => {
  const node = new RedisNode();
  node.connect();
  const set = new CommandTable(ALL_COMMANDS).byFullName("set")!;
  const text = "ERR an argument is longer than 536870888 bytes";
  expect(refusalOf(connectionOf(node), set, wordsOfLength(3, 1, 536_870_889))).toBe(text);
  expect(refusalOf(connectionOf(node), set, wordsOfLength(3, 1, 536_870_888))).toBeUndefined();
});

test("a transaction of more than 1 GiB is refused", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.call("MULTI");
  const { transaction, reply } = connectionOf(node);
  const set = new CommandTable(ALL_COMMANDS).byFullName("set")!;
  const args = wordsOfLength(3, 1, 500 * 1024 * 1024);
  jest.spyOn(args, "copyOut").mockReturnValue(args);
  const begin = reply.length;
  for (let i = 0; i < 3; i++) expect(transaction.queue(set, args, reply)).toBe(true);
  expect(reply.length).toBeGreaterThan(begin);
  expect(client.pipeline(["EXEC"], ["PING"], ["PING"], ["PING"])).toEqual([
    "QUEUED",
    "QUEUED",
    "ERR the commands queued by MULTI exceed 1 GiB. This one was not queued, and EXEC will run none of them",
    "EXECABORT Transaction discarded because of previous errors.",
    "PONG",
    "PONG",
    "PONG",
  ]);
});

test("a result that takes too much memory is refused", () => {
  const client = new RedisNode({ limits: { maxResultBytes: 2 ** 20 } }).connect();
  client.call("ZADD", "z", 1, "x".repeat(60_000));
  client.call("ZADD", "z", ...Array.from({ length: 18 }, (_, i) => [i, `${i}${"x".repeat(60_000)}`]).flat());
  const text = "ERR the result takes more than 1 MiB of memory";
  expect(client.call("ZUNION", 1, "z")).toBe(text);
  expect(client.call("ZINTERSTORE", "target", 2, "z", "z")).toBe(text);
  expect(client.pipeline(["EXISTS", "target"], ["ZINTERCARD", 2, "z", "z"])).toEqual([0, 19]);
});

test("large results share a limit, small ones pass, and each gives its memory back", () => {
  const node = new RedisNode({ limits: { maxResultBytes: 2 ** 20 } });
  const client = node.connect();
  client.pipeline(["ZADD", "large", 1, "x".repeat(60_000)], ["ZADD", "small", 1, "x"]);
  const sorts = (key: string): unknown[] => client.pipeline(["ZUNION", 1, key], ["SORT", key, "ALPHA"]);
  expect([sorts("large").flat(), node.server.resultBytes]).toEqual([
    new Array(2).fill("x".repeat(60_000)),
    0,
  ]);
  node.server.resultBytes = 2 ** 21;
  expect(sorts("large")).toEqual(
    new Array(2).fill("ERR other commands hold too many large results in memory. Try again"),
  );
  expect([sorts("small"), node.server.resultBytes]).toEqual([[["x"], ["x"]], 2 ** 21]);
});

test.each([
  ["KEYS"],
  ["SCAN", "0", "MATCH"],
  ["HSCAN", "hash", "0", "MATCH"],
  ["SSCAN", "set", "0", "MATCH"],
  ["ZSCAN", "sorted", "0", "MATCH"],
  ["PSUBSCRIBE", "first"],
  ["PUBSUB", "CHANNELS"],
  ["CONFIG", "GET", "port"],
  ["COMMAND", "LIST", "FILTERBY", "PATTERN"],
  ["FUNCTION", "LIST", "LIBRARYNAME"],
])("%s refuses a pattern beyond the limits", (...words) => {
  const client = new RedisNode().connect();
  client.pipeline(["HSET", "hash", "a", 1], ["SADD", "set", "a"], ["ZADD", "sorted", 1, "a"]);
  expect(client.call(...words, `*${"?".repeat(257)}*`)).toBe(
    "ERR a pattern has more than 256 characters between two stars, and a ? or a class among them",
  );
  expect(client.call(...words, "*".repeat(65_537))).toBe(
    "ERR a channel or a pattern is longer than 65536 bytes",
  );
  expect(client.call(...words, `${"?".repeat(999)}*${"?".repeat(256)}*${"a".repeat(999)}*`)).toBeInstanceOf(
    Array,
  );
});

test("the number of long names is limited in a command, and among the subscriptions of a node", () => {
  const node = new RedisNode();
  const [client, other] = [node.connect(), node.connect()];
  const names = Array.from({ length: 257 }, (_, at) => String(at).padEnd(16_384));
  const text = "ERR more than 256 names of 16 KiB or more cannot be watched, awaited or subscribed to";
  expect(
    client.pipeline(["WATCH", ...names], ["BLPOP", ...names, 0], ["PSUBSCRIBE", ...names], ["DEL", ...names]),
  ).toEqual([text, text, text, 0]);
  other.send(["SUBSCRIBE", ...names.slice(1)]);
  node.advance(10);
  expect(client.pipeline(["SUBSCRIBE", names[0]!], ["SUBSCRIBE", names[1]!])).toEqual([
    text,
    ["subscribe", names[1], 1],
  ]);
  other.close();
  node.advance(10);
  expect(node.server.subscriptions.longNames).toBe(1);
});

test("a message is refused if thousands of patterns would search its long channel", () => {
  const node = new RedisNode();
  node
    .connect()
    .send(["PSUBSCRIBE", ...Array.from({ length: 1000 }, (_, at) => [`*<${at}>*`, `${at}:*`]).flat()]);
  const client = node.connect();
  expect(client.call("PUBLISH", "<7>".padEnd(16_000), "")).toBe(1);
  expect(client.call("PUBLISH", "<7>".padEnd(17_000), "")).toBe(
    "ERR this channel is too long for so many subscribed patterns with several stars",
  );
});

describe("PFSELFTEST fails", () => {
  const answer = (): unknown => new RedisNode().connect().call("PFSELFTEST");

  test("PFSELFTEST reports a register that does not rise", () => {
    jest.spyOn(Sketch.prototype, "raise").mockReturnValue(0);
    expect(answer()).toBe("TESTFAILED Register not raised");
  });

  test("PFSELFTEST reports lost registers", () => {
    jest.spyOn(Sketch.prototype, "mergeInto").mockReturnValue(true);
    expect(answer()).toBe("TESTFAILED Registers differ from what was put there");
  });

  test("PFSELFTEST reports a wrong estimate", () => {
    jest.spyOn(estimates, "estimateOf").mockReturnValue(0n);
    expect(answer()).toBe("TESTFAILED 1000 elements are 0");
  });
});

test("the event of a long key skips thousands of patterns that would search it", () => {
  const node = new RedisNode();
  const [listener, client] = [node.connect(), node.connect()];
  listener.send(["PSUBSCRIBE", "__keyspace@*", ...Array.from({ length: 1000 }, (_, at) => `*<${at}>*`)]);
  client.call("CONFIG", "SET", "notify-keyspace-events", "KA");
  const messagesFor = (bytes: number): number => {
    listener.taken();
    client.call("SET", "<7>".padEnd(bytes), "");
    return listener.taken().length;
  };
  expect([messagesFor(16_000), messagesFor(17_000)]).toEqual([2, 1]);
});

test("OBJECT IDLETIME under an LFU policy", () => {
  const client = new RedisNode().connect();
  client.pipeline(["CONFIG", "SET", "maxmemory-policy", "allkeys-lfu"], ["SET", "a", 1]);
  expect(client.call("OBJECT", "IDLETIME", "a")).toBe(
    "ERR An LFU maxmemory policy is selected, idle time not tracked. Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.",
  );
});

// Commands for callers without a connection, on three nodes in memory. Node n leads group n.
import { CommandRequests, ParsedCommand } from "../../../../../src/protocols/redis/index";
import type { CommandRequest } from "../../../../../src/protocols/redis/requests/request-runner";
import type { RequestOutcome } from "../../../../../src/protocols/redis/requests/request-outcome";
import { SeededRandom, slotOfString } from "../../../../../src/base/primitives/index";
import { TypedReply } from "../../../../../src/formats/resp/index";
import type { Reply } from "../../../../../src/formats/resp/index";
import { CommandMaker } from "../../../../compat/command-maker";
import { rareCommand } from "../../../../compat/random/random-commands";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { newShardedCluster } from "../redis-cluster";
import type { RedisCluster, RedisClusterOptions } from "../redis-cluster";

function keyOf(group: number, prefix = "key"): string {
  for (let i = 0; ; i++) if (slotOfString(`${prefix}${i}`) % 3 === group - 1) return `${prefix}${i}`;
}

const [A, B, C] = [keyOf(1), keyOf(2), keyOf(3)];

function plain(reply: Reply): unknown {
  if (reply instanceof TypedReply) return reply.value;
  return Array.isArray(reply) ? reply.map(plain) : Buffer.isBuffer(reply) ? reply.toString() : reply;
}

type Given = Partial<Omit<CommandRequest, "user">> & { readonly user?: string };

/** Sends requests to node 1. Lines that are joined by ";" are a transaction. */
class Caller {
  readonly cluster: RedisCluster;
  private readonly requests: CommandRequests;

  constructor(options: RedisClusterOptions = {}) {
    this.cluster = newShardedCluster(options);
    this.requests = new CommandRequests(this.cluster.node(1).server);
  }

  begin(lines: string | readonly (readonly string[])[], { user = "default", ...given }: Given = {}) {
    const { access, table } = this.cluster.node(1).server;
    const all = typeof lines === "string" ? lines.split("; ").map((line) => line.split(" ")) : lines;
    const commands = all.map((words) => new ParsedCommand(table, words));
    const request = { commands, isTransaction: commands.length > 1, database: 0, timeoutMs: 30_000 };
    let outcome: RequestOutcome | undefined;
    const cancel = this.requests.run(
      { ...request, remoteAddress: "127.0.0.1", user: access.users.get(user)!, ...given },
      (result) => {
        outcome = result;
      },
    );
    /** The replies, or "reason: error". */
    const result = (): unknown => {
      for (this.cluster.settle(); outcome === undefined;) this.cluster.pass(TICK_MS);
      if (outcome.kind === "done") return outcome.replies.map(plain);
      return `${outcome.reason}${outcome.at === undefined ? "" : ` at ${outcome.at}`}: ${outcome.error}`;
    };
    return { cancel, result };
  }

  run(lines: string | readonly (readonly string[])[], given?: Given): unknown {
    return this.begin(lines, given).result();
  }
}

test.each([false, true])("with cluster mode %s, a request sees one database", (clusterMode) => {
  const caller = new Caller({ settings: { clusterMode } });
  expect(caller.run(`MSET ${A} a ${B} b`)).toEqual(["OK"]);
  expect(caller.run(`SET ${C} c`)).toEqual(["OK"]);
  expect(caller.run(`MGET ${A} ${B} ${C}`)).toEqual([["a", "b", "c"]]);
  expect(caller.run(`APPEND ${B} x; APPEND ${C} yz; DBSIZE`)).toEqual([2, 3, 3]);
  expect(caller.run("DBSIZE")).toEqual([3]);
});

test.each([
  ["this node's shard", A, keyOf(1, "other")],
  ["another node's shard", B, keyOf(2, "other")],
  ["two shards", B, C],
])("a transaction in %s changes nothing if one command fails", (_, key, text) => {
  const caller = new Caller();
  const waiter = caller.cluster.connect(2);
  caller.run(`MSET ${key} 1 ${text} words`);
  waiter.send("BLPOP", `{${key}}list`, 0);
  const failing = `INCR ${key}; RPUSH {${key}}list x; INCR ${text}; DEL ${text}`;
  expect(caller.run(failing)).toBe("invalid at 2: ERR value is not an integer or out of range");
  expect(caller.run(`INCR ${key}; GET`)).toBe(
    "invalid at 1: ERR wrong number of arguments for 'get' command",
  );
  expect(caller.run(`INCR ${key}; NOSUCH`)).toMatch(/^invalid at 1: ERR unknown command 'NOSUCH'/);
  expect(caller.run(`FLUSHALL; LPOP ${key} -1`)).toMatch(/^invalid at 1: ERR value is out of range/);
  expect(waiter.taken()).toEqual([]);
  expect(caller.run(`INCR ${key}; GET ${text}`)).toEqual([2, "words"]);
});

test("a long transaction is rolled back, too", () => {
  const caller = new Caller();
  const large = "x".repeat(3 * 1024 * 1024);
  expect(caller.run(`SET ${A} ${large}; COPY ${A} {${A}}copy; INCR ${A}`)).toMatch(/^invalid at 2/);
  expect(caller.run("DBSIZE")).toEqual([0]);
});

test("a Redis client cannot ask for a rollback", () => {
  const client = new Caller().cluster.connect(1);
  expect(client.call("ALLORNOTHING")).toMatch(/^ERR unknown command/);
});

test.each([
  "SUBSCRIBE c",
  "MULTI",
  "MONITOR",
  "SELECT 1",
  "AUTH x",
  "HELLO 3",
  "WATCH k",
  "READONLY",
  "CLIENT TRACKING on",
  "CLIENT REPLY OFF",
  "QUIT",
  "SYNC",
])("%s needs a connection", (line) =>
  expect(new Caller().run(line)).toMatch(
    /^invalid: [A-Z ]+ needs a connection, and a request has none\. Use /,
  ),
);

test("user and database do not pass to the next request", () => {
  const caller = new Caller();
  caller.run(`ACL SETUSER reader on nopass +get ~${B}`);
  caller.run(`ACL SETUSER writer on nopass +set +exec ~*`);
  caller.run(`SET ${B} in3`, { database: 3 });
  expect(caller.run(`GET ${B}`, { user: "reader", database: 3 })).toEqual(["in3"]);
  expect(caller.run(`GET ${A}`, { user: "reader" })).toMatch(/^forbidden: NOPERM/);
  expect(caller.run(`SET ${A} 1; SET ${B} 1`, { user: "writer" })).toMatch(/^forbidden: NOPERM.*'multi'/);
  expect(caller.run(`MGET ${A} ${B}`)).toEqual([[null, null]]);
  expect(caller.cluster.node(1).server.clients.size).toBe(0);
});

test.each([A, B])(
  "a blocking command on %s ends at its timeout, and takes nothing for a caller that has left",
  (key) => {
    const caller = new Caller();
    expect(caller.run(`BLPOP ${key} 0`, { timeoutMs: 100 })).toEqual([null]);
    const [left, staying] = [caller.begin(`BLPOP ${key} 0`), caller.begin(`BLPOP ${key} 0`)];
    caller.cluster.pass(2 * TICK_MS);
    left.cancel!();
    caller.run(`RPUSH ${key} x y`);
    expect(staying.result()).toEqual([[key, "x"]]);
    expect(caller.run(`LRANGE ${key} 0 -1`)).toEqual([["y"]]);
  },
);

test("a request that is given up is unknown only if it may have written", () => {
  const caller = new Caller();
  const timeoutMs = 2 * TICK_MS;
  caller.cluster.connect(1).call("CLIENT", "PAUSE", 10 * TICK_MS, "WRITE");
  expect(caller.run(`SET ${A} held`, { timeoutMs })).toMatch(/^notRun: /);
  caller.cluster.pass(12 * TICK_MS);
  expect(caller.run(`GET ${A}`)).toEqual([null]);
  caller.cluster.hosts.isolate(1);
  expect(caller.run(`SET ${A} 1`, { timeoutMs })).toMatch(/^unknown: /);
  expect(caller.run(`MGET ${A} ${B}`, { timeoutMs })).toMatch(/^notRun: /);
});

test.each([false, true])(
  "with cluster mode %s, a transaction whose batch is lost runs once on the next leader",
  (clusterMode) => {
    const caller = new Caller({ settings: { clusterMode } });
    const { cluster } = caller;
    cluster.hosts.isolate(1);
    const begun = caller.begin(`INCR ${A}; INCR ${A}`);
    cluster.pass(4 * ELECTION_MS);
    cluster.hosts.heal();
    expect(begun.result()).toEqual([1, 2]);
    expect(caller.run(`GET ${A}`)).toEqual(["2"]);
  },
);

test("a replica answers an eventual read, and the next strong read goes to the leader again", () => {
  const caller = new Caller();
  const { cluster } = caller;
  caller.run(`SET ${B} old`);
  cluster.pass(4 * TICK_MS);
  for (const replica of [1, 3]) {
    cluster.hosts.isolate(replica);
    caller.run(`SET ${B} after${replica}`);
    expect(caller.run(`GET ${B}`, { replica })).toEqual([replica === 1 ? "old" : "after1"]);
    expect(caller.run(`GET ${B}`)).toEqual([`after${replica}`]);
    cluster.hosts.heal();
    cluster.pass(10 * TICK_MS);
  }
});

test("replies and open requests are limited", () => {
  const caller = new Caller({ settings: { maxClients: 1 } });
  caller.run(`SETRANGE ${A} ${17 * 1024 * 1024} x`);
  expect(caller.run(`GET ${A}`)).toMatch(/^tooLarge: The reply exceeds 16 MiB/);
  expect(caller.run(`GETDEL ${A}`)).toMatch(/^unknown: .* has taken effect/);
  caller.begin(`BLPOP ${A} 0`);
  expect(caller.run("PING")).toBe("overloaded: ERR max number of clients reached");
});

test("a changed limit of the parser counts for the next request", () => {
  const caller = new Caller();
  caller.run("PING");
  caller.cluster.connect(1).call("CONFIG", "SET", "proto-max-bulk-len", "1mb");
  const large = "x".repeat(2 * 1024 * 1024);
  expect(caller.run(`SET ${A} ${large}`)).toBe("invalid: ERR Protocol error: invalid bulk length");
  expect(caller.run(`SET ${A} 1; SET ${B} ${large}`)).toMatch(/^invalid: ERR Protocol error/);
  expect(caller.run("DBSIZE")).toEqual([0]);
});

const ROUNDS = Number(process.env["BASALT_TEST_ROUNDS"] ?? 30);

test("random commands get an answer, and a rollback takes any of them back", () => {
  const caller = new Caller();
  const make = new CommandMaker(
    new SeededRandom(Number(process.env["BASALT_TEST_SEED"] ?? 1)),
    caller.cluster.node(1).server.clock.wallMs(),
  );
  let rolledBack = 0;
  for (let round = 0; round < ROUNDS; round++) {
    if (round % 50 === 0) for (const { words } of make.population()) caller.run([words]);
    const commands = [rareCommand(make), rareCommand(make)].filter(({ expires }) => expires === undefined);
    const lines = commands.map(({ words }) => words);
    const before = caller.run("DEBUG DIGEST");
    const outcome = String(
      caller.run([...lines, ["LPOP", lines[0]?.[1] ?? A, "-1"]], { isTransaction: true }),
    );
    expect([lines, outcome, caller.run("DEBUG DIGEST")]).toEqual([
      lines,
      expect.stringMatching(/^invalid at/),
      before,
    ]);
    if (outcome.startsWith(`invalid at ${lines.length}`)) rolledBack++;
    for (const words of lines)
      expect(String(caller.run([words], { timeoutMs: 1000 }))).not.toMatch(/^(unknown|notRun)/);
  }
  expect(rolledBack).toBeGreaterThan(ROUNDS / 4);
});

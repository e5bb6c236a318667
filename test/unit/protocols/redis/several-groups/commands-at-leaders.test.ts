// With the leaders apart, commands go to their data. A server with one group is the judge.
import { readFileSync } from "node:fs";
import { slotOfString } from "../../../../../src/base/primitives/index";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { moveSlot, newShardedCluster } from "../redis-cluster";
import type { RedisCluster, RedisClusterOptions } from "../redis-cluster";
import { RedisNode } from "../redis-node";

const [A, B, C] = [0, 1, 2].map((rest) =>
  Array.from({ length: 30 }, (_, at) => `key${at}`).find((key) => slotOfString(key) % 3 === rest),
) as [string, string, string];
const KEYS: Record<string, string> = { A, B, C };
const commandsOf = (text: string) =>
  text.split("; ").map((each) => each.split(" ").map((word) => KEYS[word] ?? word));
const MANY = Array.from({ length: 600 }, (_, at) => `m${at}`).join(" ");

/** A client of node 2, and what its node sends to the groups. */
function begin(options: RedisClusterOptions = {}) {
  const cluster = newShardedCluster(options);
  const { server, transactions } = cluster.node(2);
  const request = jest.spyOn(transactions, "request");
  const client = cluster.connect(2);
  const run = (text: string, on = client) => {
    on.sendAll(...commandsOf(text));
    cluster.pass(4 * TICK_MS);
    return on.taken();
  };
  const sent = () => request.mock.calls.map((call) => call[2]);
  return {
    cluster,
    client,
    run,
    sent,
    statistics: server.coordinator!.statistics,
    scratch: jest.spyOn(server, "standInOn"),
  };
}

describe.each([9, 10])("at level %i", (level) => {
  test.each([
    "INCR A; SADD B x; GET A; LPUSH A wrong; ZADD C 1 x; HSET B wrong type",
    `RPUSH A ${MANY}; SADD B ${MANY}; LTRIM A 0 9; SREM B m1; DEL B; SADD B y; LPUSH A z`,
    "XADD A 1-1 f v; INCR B; XGROUP CREATE A g 0; XREADGROUP GROUP g c STREAMS A >; XACK A g 1-1; DEL A",
    "MULTI; INCR A; INCR B; EXEC; MULTI; INCR C; EXEC; INCR A; MULTI; GET C; MSET A 7 B 8; EXEC",
    "MULTI; INCR A; INCR B; EXEC; MULTI; INCR C; DISCARD; MULTI; INCR; INCR C; EXEC; EXEC",
    "MSET A 1 C 3; MGET C B A C; EXISTS A B C C; TOUCH A B; UNLINK A B A; DEL B C",
    "SADD A a b c; SADD B b c d; SET C 1; SINTER A B; SUNION A B; SINTER A C; SINTER A B none; DEL C",
    "SELECT 3; INCR A; INCR B; INCR C",
  ])("case %# gives the replies and the data of one server", (text) => {
    const { run, scratch, sent } = begin({ level });
    const single = new RedisNode().connect();
    for (const each of [text, "DUMP A; DUMP B; DUMP C"])
      expect(run(each)).toEqual(commandsOf(each).map((words) => single.call(...words)));
    expect(scratch.mock.calls.length === 0).toBe(level === 10);
    expect(sent().some((each) => "commands" in each)).toBe(level === 10);
  });
});

test("the effects name the logical database, also after a swap and a flush", () => {
  const { run } = begin();
  run(`FLUSHALL; SWAPDB 0 5; SADD A ${MANY}; INCR B; INCR C`);
  expect(run("SCARD A; SISMEMBER A m7; GET B; SELECT 5; DBSIZE")).toEqual([600, 1, "1", "OK", 0]);
});

test("all commands of a MULTI see the latest time of its groups", () => {
  const { cluster, run } = begin();
  const { hlc } = cluster.node(3).evaluators[2]!;
  const latestMs = hlc.nowMs() + 2000;
  hlc.observe(latestMs, 0);
  run("MULTI; SET A 1 PX 9000; SET B 1 PX 9000; INCR C; EXEC");
  expect(run("PEXPIRETIME A; PEXPIRETIME B")).toEqual([latestMs + 9000, latestMs + 9000]);
});

test("if one client's part is too large for its leader, the commands of all run once, each by itself", () => {
  const { cluster, run, statistics } = begin();
  run("SETRANGE A 2000000 x");
  const other = cluster.connect(2);
  other.sendAll(...commandsOf("MULTI; INCR B; INCR C; EXEC; MULTI; INCR B; EXEC"));
  expect(run("INCR B; GET A; INCR C")[1]).toHaveLength(2_000_001);
  expect(other.taken()).toHaveLength(7);
  expect([statistics.declined, ...run("GET B; GET C")]).toEqual([1, "3", "2"]);
});

test.each([
  ["a long MULTI", `MULTI; ${"INCR A; ".repeat(2100)}INCR C; EXEC`],
  ["a long value", `MSET A ${"x".repeat(1_100_000)} C 1`],
])("%s is not carried to the leaders", (_, text) => {
  const { run, sent } = begin();
  expect(run(`${text}; GET C`).at(-1)).toBe("1");
  expect(sent().filter((each) => "commands" in each)).toEqual([]);
});

test("SINTER looks the members of a small set up in a large one", () => {
  const { run, scratch, statistics } = begin();
  for (const prefix of "abcdm") run(`SADD A ${MANY.replaceAll("m", prefix)}`);
  run("SADD C m1 x");
  expect([run("SINTER A C"), statistics.declined]).toEqual([[["m1"]], 0]);
  expect(scratch).toHaveBeenCalled();
});

test("a MULTI behind another command is refused while one of its leaders is short of space", () => {
  const { cluster, run } = begin();
  const diskSpace = { isRefusedSomewhere: true, isRefusedBy: (node: number) => node === 3 };
  Object.assign(cluster.node(2).server, { diskSpace });
  expect(run("MSET A 1 B 1; MULTI; SET A 2; SET C 2; EXEC").at(-1)).toMatch(/^EXECABORT.*OOM/);
});

test("the slow log has carried commands, and MONITOR shows a pop once", () => {
  const { cluster, run } = begin({ settings: { slowlogSlowerThanUs: 0 } });
  expect(String(run("RPUSH A 1; INCR B; DEL C; SLOWLOG GET"))).toContain("RPUSH");
  const monitor = cluster.connect(2);
  run("MONITOR", monitor);
  run("BLPOP C A 0");
  expect(monitor.taken()).toEqual([expect.stringContaining("BLPOP")]);
});

test.each(["INCR A", "INCR B", "INCR A; INCR C"])("MONITOR shows one MULTI for %s", (commands) => {
  const { cluster, run } = begin();
  const monitor = cluster.connect(2);
  run("MONITOR", monitor);
  run(`MULTI; ${commands}; EXEC`);
  const names = monitor.taken().map((line) => /"(\w+)"/.exec(String(line))![1]);
  expect(names).toEqual(commandsOf(`MULTI; ${commands}; EXEC`).map(([name]) => name));
});

test("a right that is lost after QUEUED fails only its command, as in Redis", () => {
  const { cluster, run } = begin();
  run("ACL SETUSER u on nopass +@all ~*; AUTH u any; MULTI; INCR A; DECR B");
  run("ACL SETUSER u -decr", cluster.connect(2));
  expect(run("EXEC")).toEqual([[1, expect.objectContaining({ message: expect.stringMatching(/^NOPERM/) })]]);
  expect(run("GET B")).toEqual([null]);
});

test("a part and its replies have the bytes of the vectors", () => {
  const vectors = JSON.parse(readFileSync("test/vectors/shared-requests.json", "utf8")) as Record<
    string,
    string
  >;
  const { evaluator } = newShardedCluster().node(1);
  const part = Buffer.from(vectors["partOfTransaction"]!, "hex");
  const commands = evaluator.decodeCommands!(part)!;
  evaluator.beginLatest();
  expect((commands.run() as Buffer).toString("hex")).toBe(vectors["repliesToPart"]);
  expect([part.subarray(0, -1), part.subarray(1)].map(evaluator.decodeCommands!)).toEqual([
    undefined,
    undefined,
  ]);
});

describe("a blocking pop over several groups", () => {
  test("takes from the first key that has data, and waits, without a transaction", () => {
    const { client, cluster, run, sent } = begin();
    for (const key of ["A", "B", "C"]) run(`RPUSH ${key} 1`);
    expect(run(Array(4).fill("BRPOP C A B 0").join("; "))).toEqual([C, A, B].map((key) => [key, "1"]));
    run("RPUSH A 2", cluster.connect(3));
    expect(client.taken()).toEqual([[A, "2"]]);
    expect(new Set(sent().map(({ kind }) => kind))).toEqual(new Set(["find", "await", "abort"]));
    for (const node of [1, 2, 3])
      expect(cluster.node(node).evaluators[node - 1]!.keyWaits.isEmpty).toBe(true);
  });

  /** Node 3 keeps its answer to the next request of this kind, until the result is called. */
  function holdAnswer(cluster: RedisCluster, kind: string): () => void {
    const { transactions } = cluster.node(3);
    const serve = transactions.serve.bind(transactions);
    let release: (() => void) | undefined;
    transactions.serve = (group, request, done) => {
      if (request.kind !== kind) return serve(group, request, done);
      transactions.serve = serve;
      serve(group, request, (answer) => {
        release = () => done(answer);
      });
    };
    return () => release!();
  }

  test.each(["RPUSH C 1; RPUSH A 2", "MULTI; RPUSH C 1; RPUSH A 2; EXEC"])(
    "prefers its first key, although the other group tells of its data sooner: %s",
    (pushes) => {
      const { client, cluster, run } = begin();
      holdAnswer(cluster, "await");
      run("BLPOP C A 0");
      run(pushes, cluster.connect(1));
      expect(client.taken()).toEqual([[C, "1"]]);
    },
  );

  test("prefers a key that got its data after its group had answered, but before a later key did", () => {
    const { client, cluster, run } = begin();
    const { transactions } = cluster.node(1);
    const serve = transactions.serve.bind(transactions);
    let release: () => void;
    transactions.serve = (...request) => {
      transactions.serve = serve;
      release = () => serve(...request);
    };
    run("RPUSH B backlog; BLPOP C A B 0");
    for (const push of ["RPUSH C 1", "RPUSH A 2"]) run(push, cluster.connect(3));
    release!();
    cluster.pass(4 * TICK_MS);
    expect(client.taken()).toEqual([[C, "1"]]);
  });

  test.each(["leaves", "is unblocked"])(
    "takes nothing if its client %s while earlier keys are checked",
    (how) => {
      const { client, cluster, run } = begin();
      const [id] = run("CLIENT ID; BLPOP C A 0");
      const release = holdAnswer(cluster, "find");
      const other = cluster.connect(2);
      run("RPUSH A 1", other);
      if (how === "leaves") client.endInput();
      else run(`CLIENT UNBLOCK ${Number(id)} ERROR`, other);
      release();
      expect(run("LLEN A", other)).toEqual([1]);
      if (how !== "leaves")
        expect(run("LPOP B; RPUSH B 2; BLPOP B 0").slice(-3)).toEqual([null, 1, [B, "2"]]);
    },
  );

  test.each(["A", "B"])("goes on waiting for all keys if another client takes the element of %s", (key) => {
    const { client, cluster, run } = begin();
    run("BLPOP A B C 0");
    expect(run(`RPUSH ${key} 1; LPOP ${key}`, cluster.connect(key === "A" ? 1 : 2))).toEqual([1, "1"]);
    run("RPUSH C 2", cluster.connect(3));
    expect(client.taken()).toEqual([[C, "2"]]);
  });

  test.each(["A C", "A"])(
    "of %s takes nothing if its client closes its side before the wait begins",
    (keys) => {
      const { client, cluster, run } = begin();
      client.sendAll(...commandsOf(`BLPOP ${keys} 0`));
      client.endInput();
      cluster.pass(4 * TICK_MS);
      const other = cluster.connect(1);
      expect([run("RPUSH A 1", other), run("LLEN A", other), client.hasEnded]).toEqual([[1], [1], true]);
    },
  );

  test("reports wrong arguments and types at once, and otherwise times out", () => {
    const { run } = begin();
    const replies = run("SET C 1; BLMPOP 0 2 A B UP; BLPOP A B -1; BZPOPMIN A C 0; BLPOP A B 0.01");
    expect(replies.join()).toMatch(/^OK,ERR syntax error,ERR timeout is negative,WRONGTYPE[^,]*,$/);
  });

  test("that was invited for one key still waits for another one that has moved away", () => {
    const { client, cluster, run } = begin();
    const near = Array.from({ length: 30 }, (_, at) => `near${at}`).find(
      (key) => slotOfString(key) % 3 === 0,
    )!;
    run(`BLPOP A ${near} 0`);
    moveSlot(cluster, near, 3);
    run("RPUSH A 1; LPOP A", cluster.connect(1));
    run(`RPUSH ${near} 2`, cluster.connect(3));
    cluster.pass(ELECTION_MS);
    expect(client.taken()).toEqual([[near, "2"]]);
  });
});

test("XREADGROUP without BLOCK, and a BRPOP that finds data, need no stand-in", () => {
  const { cluster, run } = begin();
  const replies = run("XADD A 1-1 f v; XGROUP CREATE A g 0; XREADGROUP GROUP g c STREAMS A >; XACK A g 1-1");
  expect(replies.slice(2)).toEqual([[[A, [["1-1", ["f", "v"]]]]], 1]);
  expect(run("DEL A; RPUSH A 1; BRPOP A 0").at(-1)).toEqual([A, "1"]);
  expect(cluster.node(1).standIns.count).toBe(0);
});

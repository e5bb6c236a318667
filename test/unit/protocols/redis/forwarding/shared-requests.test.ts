// Tests the commands that the clients of a follower send to the leader in one request, and every reason to forward one as usual instead.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SHARED_SERVICE } from "../../../../../src/protocols/redis/path/forwarding/shared-messages";
import { plainRequest } from "../../../../../src/database/dispatch/index";
import { vectorsFolder } from "../../../vectors";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import type { Intercepted } from "../in-process-forwarding";
import { RedisCluster, moveSlot, newShardedCluster } from "../redis-cluster";
import type { ClusterClient } from "../redis-cluster";

/** Returns a list that receives every request and answer from now on. */
function tap(cluster: RedisCluster): Intercepted[] {
  const messages: Intercepted[] = [];
  cluster.forwarding.intercept = (message) => {
    messages.push(message);
    message.pass();
  };
  return messages;
}

const kindsOf = (messages: readonly Intercepted[]): string[] =>
  messages.filter(({ answer }) => answer === undefined).map(({ request }) => request.operation ?? "usual");

function ledByOne() {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const leader = cluster.connect(1);
  leader.call("SET", "key", "value");
  return { cluster, leader, messages: tap(cluster) };
}

/** Each key is read by a client of its own, in the same turn. */
function ask(cluster: RedisCluster, keys: readonly string[]): ClusterClient[] {
  return sendEach(
    cluster,
    keys.map((key) => ["GET", key]),
  );
}

function repliesOf(cluster: RedisCluster, clients: readonly ClusterClient[]): unknown[] {
  cluster.pass(2 * TICK_MS);
  return clients.flatMap((client) => client.taken());
}

const vectors = JSON.parse(readFileSync(join(vectorsFolder(), "shared-requests.json"), "utf8")) as {
  commands: string[][];
} & Record<
  "requestOfFormat2" | "requestWithRuns" | "answer" | "earlyAnswer" | "answerToRun" | "answerToInquiry",
  string
>;
const VECTOR_REPLIES = ["OK", 0, "v".repeat(300), 1];

function sendEach(cluster: RedisCluster, commands: readonly string[][]): ClusterClient[] {
  return commands.map((words) => {
    const client = cluster.connect(2);
    client.send(...words);
    return client;
  });
}

/** Holds the answers to shared requests back, or else the requests. Returns all messages. */
function holdBack(cluster: RedisCluster, what: "requests" | "answers"): Intercepted[] {
  const messages: Intercepted[] = [];
  cluster.forwarding.intercept = (message) => {
    messages.push(message);
    const kind = message.answer === undefined ? "requests" : "answers";
    if (message.request.operation !== SHARED_SERVICE || kind !== what) message.pass();
  };
  return messages;
}

test("the writes of a turn share a request, with the bytes of the vectors", () => {
  const { cluster, messages } = ledByOne();
  expect(repliesOf(cluster, sendEach(cluster, vectors.commands))).toEqual(VECTOR_REPLIES);
  expect(kindsOf(messages)).toEqual([SHARED_SERVICE]);
  expect(messages[0]!.request.command.toString("hex")).toBe(vectors.requestOfFormat2);
  expect(messages[1]!.answer).toMatchObject({ reply: Buffer.from(vectors.answer, "hex") });
  expect(cluster.node(2).forwarder.statistics.answered).toBe(vectors.commands.length);
});

test.each(["the same leader", "the next leader"])(
  "after a lost answer, %s tells which writes ran",
  (teller) => {
    const { cluster } = ledByOne();
    const messages = holdBack(cluster, "answers");
    const clients = sendEach(cluster, vectors.commands);
    expect(repliesOf(cluster, clients)).toEqual([]);
    if (teller === "the same leader") messages[1]!.lose();
    else cluster.hosts.isolate(1);
    cluster.pass(4 * ELECTION_MS);
    expect(repliesOf(cluster, clients)).toEqual(VECTOR_REPLIES);
    if (teller === "the same leader")
      expect(messages[3]!.answer).toMatchObject({ reply: Buffer.from(vectors.answerToInquiry, "hex") });
    cluster.forwarding.intercept = undefined;
    expect(cluster.connect(2).call("GET", "counter")).toBe("1");
  },
);

test("a request that arrives after its inquiry does not run", () => {
  const { cluster, leader } = ledByOne();
  const messages = holdBack(cluster, "requests");
  const clients = sendEach(cluster, [["INCR", "counter"]]);
  cluster.settle();
  tap(cluster);
  messages[0]!.lose();
  expect(repliesOf(cluster, clients)).toEqual([1]);
  const done = jest.fn();
  cluster.node(1).receiver.serve(messages[0]!.request, done);
  expect(done.mock.calls).toEqual([[{ kind: "notSent" }]]);
  expect(leader.call("GET", "counter")).toBe("1");
});

test("reads and writes of several databases and protocols need one request", () => {
  const { cluster, messages } = ledByOne();
  const [selecting, modern] = [cluster.connect(2), cluster.connect(2)];
  selecting.call("SELECT", 3);
  modern.call("HELLO", 3);
  const clients = sendEach(cluster, [
    ["GET", "key"],
    ["STRLEN", "key"],
    ["INCR", "counter"],
  ]);
  selecting.send("GET", "key");
  modern.send("GET", "absent");
  expect(repliesOf(cluster, [...clients, selecting, modern])).toEqual(["value", 5, 1, null, null]);
  expect(kindsOf(messages)).toEqual([SHARED_SERVICE]);
  const nulls = messages.map(({ answer }) => (answer?.kind === "answered" ? answer.reply.toString() : ""));
  expect(nulls.join("").match(/\$-1|_/g)).toEqual(["$-1", "_"]);
});

test("a shared write wakes a client that waits for it", () => {
  const { cluster, leader, messages } = ledByOne();
  leader.send("BLPOP", "queue", 0);
  const clients = sendEach(cluster, [
    ["RPUSH", "queue", "job"],
    ["LPOP", "queue"],
  ]);
  expect(repliesOf(cluster, [...clients, leader])).toEqual([1, null, ["queue", "job"]]);
  expect(kindsOf(messages)).toEqual([SHARED_SERVICE]);
});

test("nothing runs of a request that is damaged, of another format, or a write without a ticket", () => {
  const { cluster, messages } = ledByOne();
  const { receiver, forwarder } = cluster.node(1);
  const serve = (text: string): unknown => {
    const done = jest.fn();
    receiver.serve(plainRequest(forwarder.clientOf(0), Buffer.from(text), SHARED_SERVICE), done);
    return done.mock.calls;
  };
  for (const text of ["", "\x02\0", "\x03GET key\r\n"]) expect(serve(text)).toEqual([[{ kind: "notSent" }]]);
  for (const text of [
    "*2\r\n$3\r\nGET\r\n$90\r\n",
    "*2\r\n",
    "*x\r\n",
    "GET\r\n",
    "SET key new\r\n",
    "FLUSHALL\r\n",
  ]) {
    expect(serve(`\x02${text}\0\0\x02\0\x01`)).toMatchObject([[{ reply: Buffer.alloc(0) }]]);
    expect(cluster.connect(2).call("GET", "key")).toBe("value");
  }
  expect(kindsOf(messages)).not.toContain("usual");
});

test("many clients, long keys and long values get their replies", () => {
  const { cluster, leader, messages } = ledByOne();
  cluster.node(2).server.settings.maxClients = 1000;
  const values = new Map([
    ["medium", "m".repeat(4096)],
    ["chunked", "c".repeat(100_000)],
    ["k".repeat(70 * 900), "of a long key"],
  ]);
  for (const [key, value] of values) leader.call("SET", key, value);
  const keys = [...values.keys(), ...new Array<string>(300).fill("medium")];
  expect(repliesOf(cluster, ask(cluster, keys))).toEqual(keys.map((key) => values.get(key)));
  expect(kindsOf(messages).filter((kind) => kind === SHARED_SERVICE)).toHaveLength(2);
  // The first answer was full.
  expect(kindsOf(messages).filter((kind) => kind === "usual").length).toBeGreaterThan(1);
});

test("an expired key is absent", () => {
  const { cluster, leader } = ledByOne();
  leader.call("SET", "key", "value", "PX", 5 * TICK_MS);
  expect(cluster.connect(2).call("GET", "key")).toBe("value");
  cluster.pass(6 * TICK_MS);
  expect(cluster.connect(2).call("GET", "key")).toBeNull();
});

test("a write that is not committed stays unseen", () => {
  const { cluster, leader, messages } = ledByOne();
  const clients = ask(cluster, ["key"]);
  cluster.node(2).host.scheduler.endTurn();
  leader.send("SET", "key", "new");
  cluster.hop();
  expect(repliesOf(cluster, clients)).toEqual(["value"]);
  expect(kindsOf(messages)).toEqual([SHARED_SERVICE]);
});

test("a command behind a declined GET does not overtake it, and the next GETs travel as usual for a while", () => {
  const { cluster, messages } = ledByOne();
  cluster.node(1).server.pause.pause("all", TICK_MS);
  const [client] = ask(cluster, ["key"]);
  client!.send("SET", "key", "short");
  expect(repliesOf(cluster, [client!])).toEqual(["value", "OK"]);
  messages.length = 0;
  for (let i = 0; i < 40; i++) expect(client!.call("GET", "key")).toBe("short");
  expect([kindsOf(messages)[0], kindsOf(messages).at(-1)]).toEqual(["usual", SHARED_SERVICE]);
});

test("a locked key keeps no other client waiting", () => {
  const cluster = newShardedCluster();
  for (const [key, group] of [
    ["locked", 1],
    ["free", 1],
    ["far", 3],
  ] as const)
    moveSlot(cluster, key, group);
  const writer = cluster.connect(1);
  writer.call("MSET", "locked", "old", "free", "value");
  const { transactions } = cluster.node(3);
  const serve = transactions.serve.bind(transactions);
  const held: (() => void)[] = [];
  transactions.serve = (...given) => void held.push(() => serve(...given));
  writer.send("MSET", "locked", "new", "far", "new");
  cluster.pass(2 * TICK_MS);
  const clients = ask(cluster, ["locked", "free"]);
  expect(repliesOf(cluster, clients)).toEqual(["value"]);
  transactions.serve = serve;
  for (const pass of held) pass();
  expect(repliesOf(cluster, clients)).toEqual(["new"]);
});

test("a leader that was replaced shows no old value", () => {
  const { cluster } = ledByOne();
  const held: Intercepted[] = [];
  cluster.forwarding.intercept = (message) => void held.push(message);
  const clients = ask(cluster, ["key"]);
  cluster.settle();
  const { evaluator } = cluster.node(1);
  Object.defineProperty(evaluator, "isCurrent", { value: false });
  held.pop()!.pass();
  expect(held[0]!.answer).toMatchObject({ reply: Buffer.alloc(0) });
  cluster.forwarding.intercept = undefined;
  held[0]!.pass();
  expect(repliesOf(cluster, clients)).toEqual(["value"]);
});

test.each(["lost", "never answered"])("a GET whose request is %s goes to the next leader", (fate) => {
  const { cluster } = ledByOne();
  const held: Intercepted[] = [];
  cluster.forwarding.intercept = (message) => void held.push(message);
  const clients = ask(cluster, ["key"]);
  cluster.settle();
  cluster.forwarding.intercept = undefined;
  cluster.hosts.isolate(1);
  cluster.pass(4 * ELECTION_MS);
  if (fate === "lost") held[0]!.lose();
  expect(repliesOf(cluster, clients)).toEqual(["value"]);
  held[0]!.pass();
  expect(repliesOf(cluster, clients)).toEqual([]);
});

test("a leader that is paused answers after the pause", () => {
  const { cluster } = ledByOne();
  cluster.node(1).server.pause.pause("all", 10 * TICK_MS);
  const clients = ask(cluster, ["key"]);
  expect(repliesOf(cluster, clients)).toEqual([]);
  cluster.pass(10 * TICK_MS);
  expect(repliesOf(cluster, clients)).toEqual(["value"]);
});

test("a monitor sees the GET, and a subscriber its miss", () => {
  const { cluster, leader } = ledByOne();
  const monitor = cluster.connect(1);
  monitor.call("MONITOR");
  cluster.connect(2).call("GET", "key");
  expect(repliesOf(cluster, [monitor])).toEqual([expect.stringContaining('"GET" "key"')]);
  monitor.close();
  leader.call("CONFIG", "SET", "notify-keyspace-events", "Em");
  leader.call("SUBSCRIBE", "__keyevent@0__:keymiss");
  cluster.connect(2).call("GET", "absent");
  expect(repliesOf(cluster, [leader])).toEqual([["message", "__keyevent@0__:keymiss", "absent"]]);
});

test("the client's node checks the rights of its user", () => {
  const { cluster, leader, messages } = ledByOne();
  leader.call("ACL", "SETUSER", "ann", "on", ">secret", "~key", "+get");
  const ann = cluster.connect(2);
  expect([ann.call("AUTH", "ann", "secret"), ann.call("GET", "key")]).toEqual(["OK", "value"]);
  expect(ann.call("GET", "other")).toMatch(/^NOPERM/);
  expect(kindsOf(messages)).toEqual([SHARED_SERVICE]);
});

describe("runs", () => {
  const COUNT = "return redis.call('INCR', KEYS[1])";

  test("a read and a pipeline share a request, and the read waits for no commit", () => {
    const { cluster, messages } = ledByOne();
    const { timing } = cluster.node(1).evaluator.batches;
    const slow = jest.spyOn(timing, "holdsBack").mockReturnValue(true);
    const [reader] = ask(cluster, ["absent"]);
    const writer = cluster.connect(2);
    writer.sendAll(...vectors.commands);
    expect(repliesOf(cluster, [reader!, writer])).toEqual([null]);
    slow.mockRestore();
    timing.schedule();
    expect(repliesOf(cluster, [writer])).toEqual(VECTOR_REPLIES);
    expect(messages[0]!.request.command.toString("hex")).toBe(vectors.requestWithRuns);
    expect(messages.slice(1).map(({ answer }) => answer)).toMatchObject([
      { reply: Buffer.from(vectors.earlyAnswer, "hex"), isEarly: true },
      { reply: Buffer.from(vectors.answerToRun, "hex") },
    ]);
    expect(cluster.node(2).forwarder.statistics.answered).toBe(2);
  });

  test("if both answers are lost, the read runs again and the write does not", () => {
    const { cluster } = ledByOne();
    const messages = holdBack(cluster, "answers");
    const clients = sendEach(cluster, [
      ["GET", "key"],
      ["INCR", "counter"],
    ]);
    expect(repliesOf(cluster, clients)).toEqual([]);
    tap(cluster);
    messages[0]!.lose();
    expect(repliesOf(cluster, clients)).toEqual(["value", 1]);
  });

  test("a pipeline, a script and an EXEC share a request, and need no stand-in", () => {
    const { cluster, leader, messages } = ledByOne();
    leader.call("EVAL", COUNT, 1, "n");
    const clients = [cluster.connect(2), cluster.connect(2), cluster.connect(2)] as const;
    clients[0].sendAll(["INCR", "n"], ["GET", "n"], ["INCR", "key"], ["INCR", "n"]);
    clients[1].send("EVAL", COUNT, 1, "n");
    clients[2].sendAll(["MULTI"], ["INCR", "n"], ["EVAL", COUNT, 1, "n"], ["EXEC"]);
    const error: unknown = expect.stringMatching(/^ERR/);
    expect(repliesOf(cluster, clients)).toEqual([2, "2", error, 3, 4, "OK", "QUEUED", "QUEUED", [5, 6]]);
    expect([kindsOf(messages), cluster.node(1).standIns.count]).toEqual([[SHARED_SERVICE], 0]);
  });

  test("a declined command takes the rest of its run to a stand-in, and no other run", () => {
    const { cluster, leader, messages } = ledByOne();
    leader.call("SETRANGE", "long", 9_000_000, "v");
    const [declined, other] = [cluster.connect(2), cluster.connect(2)];
    declined.sendAll(["INCR", "n"], ["BITCOUNT", "long"], ["INCR", "n"]);
    other.sendAll(["MULTI"], ["INCR", "n"], ["EXEC"]);
    expect(repliesOf(cluster, [declined, other])).toEqual([1, 5, 3, "OK", "QUEUED", [2]]);
    expect(kindsOf(messages)).toEqual([SHARED_SERVICE, "usual"]);
  });

  test("a declined EXEC leaves nothing queued for the next run", () => {
    const { cluster, leader } = ledByOne();
    leader.call("SETRANGE", "long", 9_000_000, "v");
    const [declined, other] = [cluster.connect(2), cluster.connect(2)];
    declined.sendAll(["MULTI"], ["INCR", "n"], ["BITCOUNT", "long"], ["EXEC"]);
    other.send("INCR", "n");
    expect(repliesOf(cluster, [declined, other]).slice(3)).toEqual([[2, 5], 1]);
  });

  test("the first call of a script goes to a stand-in, which waits until all nodes know the script", () => {
    const { cluster, messages } = ledByOne();
    expect([1, 2].map(() => cluster.connect(2).call("EVAL", COUNT, 1, "n"))).toEqual([1, 2]);
    expect(kindsOf(messages)).toEqual([SHARED_SERVICE, "usual", SHARED_SERVICE]);
  });

  test("the rights of a user still limit its scripts", () => {
    const { cluster, leader, messages } = ledByOne();
    const script = "return redis.call('GET', 'key')";
    leader.call("EVAL", script, 0);
    leader.call("ACL", "SETUSER", "ann", "on", ">secret", "~own", "+@all");
    const ann = cluster.connect(2);
    ann.call("AUTH", "ann", "secret");
    expect(ann.call("EVAL", script, 0)).toMatch(/can't access|No permissions/);
    expect(kindsOf(messages)).toEqual(["usual"]);
  });
});

describe("a client that waits for each reply", () => {
  function forwarding() {
    const { cluster, leader } = ledByOne();
    const client = cluster.connect(2);
    client.call("GET", "key");
    const { server } = cluster.node(2);
    const [connection] = server.clients.values();
    return { cluster, leader, client, server, connection: connection! };
  }

  test("has its commands counted on its own node", () => {
    const { client, connection, server } = forwarding();
    expect([client.call("INCR", "n"), client.call("INCR", "key")]).toEqual([
      1,
      expect.stringMatching(/^ERR/),
    ]);
    expect([connection.lastCommand, connection.isBusy, connection.replies.answeredCount]).toEqual([
      "incr",
      false,
      3,
    ]);
    expect(server.table.byFullName("incr")).toMatchObject({ callsTotal: 2, failedTotal: 1 });
    expect(server.statistics.commandsTotal).toBe(3);
  });

  test("follows SELECT, MULTI, CLIENT REPLY and a pause", () => {
    const { client, cluster, server } = forwarding();
    expect([client.call("SELECT", 1), client.call("GET", "key")]).toEqual(["OK", null]);
    expect([client.call("MULTI"), client.call("INCR", "n"), client.call("EXEC")]).toEqual([
      "OK",
      "QUEUED",
      [1],
    ]);
    client.send("CLIENT", "REPLY", "SKIP");
    client.send("INCR", "n");
    expect(repliesOf(cluster, [client])).toEqual([]);
    server.pause.pause("write", ELECTION_MS);
    client.send("INCR", "n");
    expect(repliesOf(cluster, [client])).toEqual([]);
    server.pause.unpause();
    expect(repliesOf(cluster, [client])).toEqual([3]);
  });

  test("keeps the order if more commands come", () => {
    const { client, cluster } = forwarding();
    for (const words of [["INCR", "n"], ["PING"], ["GET", "n"]]) client.send(...words);
    expect(repliesOf(cluster, [client])).toEqual([1, "PONG", "1"]);
  });

  test.each(["finishAndClose", "leave", "peerEnded"] as const)(
    "gets its reply before it ends by %s",
    (end) => {
      const { client, cluster, connection } = forwarding();
      client.send("INCR", "n");
      if (end === "peerEnded") client["handler"].peerEnded!();
      else connection[end]();
      expect(repliesOf(cluster, [client])).toEqual([1]);
      expect(connection["isEndSent"]).toBe(true);
    },
  );
});

test.each([
  [["GET", "key"], "value"],
  [["SET", "key", "value"], "OK"],
])("a client that has sent %j during a handover goes on sharing requests", (words, reply) => {
  const { cluster, messages } = ledByOne();
  const client = cluster.connect(2);
  cluster.node(1).host.groups[0]!.transferLeadership(3);
  client.send(...words);
  expect(repliesOf(cluster, [client])).toEqual([reply]);
  expect(client.call(...words)).toEqual(reply);
  expect(messages.some(({ answer }) => answer?.kind === "notSent")).toBe(true);
  expect(kindsOf(messages.filter(({ request }) => !request.isInquiry))).not.toContain("usual");
});

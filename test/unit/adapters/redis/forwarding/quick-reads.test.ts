// Tests the GETs that the clients of a follower send to the leader in one question, and every reason to forward one as usual instead.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { QUICK_READ_SERVICE } from "../../../../../src/adapters/redis/forwarding/quick-reads/messages";
import { plainRequest } from "../../../../../src/dispatch/index";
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

function ledByOne(level?: number) {
  const cluster = new RedisCluster(level === undefined ? {} : { level });
  cluster.lead(1);
  const leader = cluster.connect(1);
  leader.call("SET", "key", "value");
  return { cluster, leader, messages: tap(cluster) };
}

/** Each key is read by a client of its own, in the same turn. */
function ask(cluster: RedisCluster, keys: readonly string[]): ClusterClient[] {
  return keys.map((key) => {
    const client = cluster.connect(2);
    client.send("GET", key);
    return client;
  });
}

function repliesOf(cluster: RedisCluster, clients: readonly ClusterClient[]): unknown[] {
  cluster.pass(2 * TICK_MS);
  return clients.flatMap((client) => client.taken());
}

test("the GETs of a turn share a question, with the bytes of the vectors", () => {
  const { reads, question, answer } = JSON.parse(
    readFileSync(join(vectorsFolder(), "quick-reads.json"), "utf8"),
  ) as { reads: [number, string, string | null | false][]; question: string; answer: string };
  const { cluster, leader, messages } = ledByOne();
  const clients = reads.map(([database, key, value]) => {
    leader.call("SELECT", database);
    if (value === false) leader.call("LPUSH", key, "element");
    else if (value !== null) leader.call("SET", key, value);
    const client = cluster.connect(2);
    client.call("SELECT", database);
    return client;
  });
  clients.forEach((client, at) => client.send("GET", reads[at]![1]));
  expect(repliesOf(cluster, clients)).toEqual(
    reads.map(([, , value]): unknown => (value === false ? expect.stringMatching(/^WRONGTYPE/) : value)),
  );
  expect(kindsOf(messages)).toEqual([QUICK_READ_SERVICE, "usual"]);
  expect(messages[0]!.request.command.toString("hex")).toBe(question);
  expect(messages[1]!.answer).toMatchObject({ reply: Buffer.from(answer, "hex") });
  expect(cluster.node(1).server.statistics).toMatchObject({ keyspaceMissesTotal: 1 });
  expect(cluster.node(2).forwarder.statistics.answered).toBe(reads.length + 1);
});

test("a question that is damaged, too long or of another format is refused", () => {
  const { cluster } = ledByOne();
  const { receiver, forwarder } = cluster.node(1);
  for (const hex of ["", "02", "010000", "0100000561", `01${"000000".repeat(257)}`]) {
    const done = jest.fn();
    receiver.serve(plainRequest(forwarder.clientOf(0), Buffer.from(hex, "hex"), QUICK_READ_SERVICE), done);
    expect(done.mock.calls).toEqual([[{ kind: "notSent" }]]);
  }
  expect(cluster.connect(2).call("GET", "key")).toBe("value");
});

test("many clients, long keys and long values get their replies", () => {
  const { cluster, leader, messages } = ledByOne();
  cluster.node(2).server.settings.maxClients = 1000;
  const values = new Map([
    ["medium", "m".repeat(4096)],
    ["long", "l".repeat(4097)],
    ["chunked", "c".repeat(100_000)],
    ["k".repeat(70 * 900), "of a long key"],
  ]);
  for (const [key, value] of values) leader.call("SET", key, value);
  const keys = [...values.keys(), ...new Array<string>(300).fill("medium")];
  expect(repliesOf(cluster, ask(cluster, keys))).toEqual(keys.map((key) => values.get(key)));
  expect(kindsOf(messages).filter((kind) => kind === QUICK_READ_SERVICE)).toHaveLength(2);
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
  expect(kindsOf(messages)).toEqual([QUICK_READ_SERVICE]);
});

test("a command behind a declined GET does not overtake it, and the next GETs travel as usual for a while", () => {
  const { cluster, leader, messages } = ledByOne();
  const long = "l".repeat(5000);
  leader.call("SET", "key", long);
  const [client] = ask(cluster, ["key"]);
  client!.send("SET", "key", "short");
  expect(repliesOf(cluster, [client!])).toEqual([long, "OK"]);
  messages.length = 0;
  for (let i = 0; i < 40; i++) expect(client!.call("GET", "key")).toBe("short");
  expect([kindsOf(messages)[0], kindsOf(messages).at(-1)]).toEqual(["usual", QUICK_READ_SERVICE]);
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
  expect(held[0]!.answer).toMatchObject({ reply: Buffer.from([0, 0]) });
  cluster.forwarding.intercept = undefined;
  held[0]!.pass();
  expect(repliesOf(cluster, clients)).toEqual(["value"]);
});

test.each(["lost", "never answered"])("a GET whose question is %s goes to the next leader", (fate) => {
  const { cluster } = ledByOne();
  const held: Intercepted[] = [];
  cluster.forwarding.intercept = (message) => void held.push(message);
  const clients = ask(cluster, ["key"]);
  cluster.settle();
  cluster.forwarding.intercept = undefined;
  cluster.hosts.isolate(1);
  cluster.pass(4 * ELECTION_MS);
  if (fate === "lost") held[0]!.lose();
  else cluster.node(2).server.forwarder!.checkLeaders();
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

test("pipelines, users with limits, and clusters below level 4 forward as usual", () => {
  const { cluster, leader, messages } = ledByOne();
  const pipelining = cluster.connect(2);
  pipelining.sendAll(["GET", "key"], ["GET", "key"]);
  expect(repliesOf(cluster, [pipelining])).toEqual(["value", "value"]);
  leader.call("ACL", "SETUSER", "ann", "on", ">secret", "~key", "+get");
  const ann = cluster.connect(2);
  expect([ann.call("AUTH", "ann", "secret"), ann.call("GET", "key")]).toEqual(["OK", "value"]);
  expect(kindsOf(messages)).not.toContain(QUICK_READ_SERVICE);
  const older = ledByOne(3);
  expect(older.cluster.connect(2).call("GET", "key")).toBe("value");
  expect(kindsOf(older.messages)).toEqual(["usual"]);
});

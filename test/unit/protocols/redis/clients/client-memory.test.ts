// Tests maxmemory-clients: whatever clients make a node keep has one limit, and those who hold most go first.
import type { Connection } from "../../../../../src/protocols/redis/path/connection/connection";
import { encodeCommand } from "../../../../../src/formats/resp/index";
import { ConnectionNode } from "../connection-node";
import type { TestClient } from "../connection-node";

const [KIB, MIB] = [1024, 1024 * 1024];
const EVICTED =
  "-ERR clients hold more memory than maxmemory-clients, and this one holds most. Its commands without a reply have not run";
const TOO_LONG =
  "-ERR this pipeline exceeds maxmemory-clients or client-query-buffer-limit, so the rest of it has not run. Read replies earlier";
const LARGE = "x".repeat(50 * KIB);

/** Clients may hold 1 MiB. */
const smallNode = () => new ConnectionNode({ memoryBytes: 4 * MIB });
const hasLeft = ({ socket }: TestClient) => socket.destroyed || socket.ended;

function deafClient(node: ConnectionNode, ...commands: string[]) {
  const client = node.client();
  if (commands.length > 0) client.send(...commands);
  client.replies();
  client.socket.takesAll = false;
  return client;
}

function passSeconds(node: ConnectionNode, seconds: number) {
  for (let second = 0; second < seconds; second++) {
    node.clock.monotonic += 1000;
    node.server.clientList.checkOutputs();
    node.settle();
  }
}

function readAll(client: TestClient) {
  while (client.socket.bufferedBytes > 0) client.drain();
  return client.replies();
}

test("subscribers that do not read are disconnected at the limit, and one that reads gets every message", () => {
  const node = smallNode();
  const stuck = Array.from({ length: 10 }, () => deafClient(node, "SUBSCRIBE news"));
  const reader = node.client();
  reader.send("SUBSCRIBE news");
  for (let message = 0; message < 40; message++) {
    node.ask(`PUBLISH news ${LARGE}`);
    for (const client of stuck.filter(hasLeft)) client.socket.take();
    expect(stuck.reduce((sum, { socket }) => sum + socket.bufferedBytes, 0)).toBeLessThan(1.2 * MIB);
  }
  expect(stuck.every(hasLeft)).toBe(true);
  expect(reader.replies()).toHaveLength(41);
  expect(node.ask("INFO stats")[0]).toContain("evicted_clients:10\r\n");
});

test.each([
  ["a transaction", "MULTI", (at: number) => `SET k${at} ${LARGE}`],
  ["subscriptions", "PING", (at: number) => `SUBSCRIBE ${at}${LARGE}`],
  ["patterns", "PING", (at: number) => `PSUBSCRIBE ${at}${LARGE}`],
  ["watched keys", "PING", (at: number) => `WATCH ${at}${LARGE}`],
  ["prefixes", "HELLO 3", (at: number) => `CLIENT TRACKING on BCAST PREFIX ${at}:${LARGE}`],
])("a client with too much in %s gets an error, and others stay", (_, first, commandAt) => {
  const node = smallNode();
  const [greedy, modest] = [node.client(), node.client()];
  modest.send("MULTI", `SET modest ${LARGE}`);
  greedy.send(first);
  let sent = 0;
  for (; !hasLeft(greedy) && sent < 100; sent++) {
    greedy.send(commandAt(sent));
    node.settle();
  }
  expect(sent).toBeGreaterThan(15);
  expect(sent).toBeLessThan(25);
  expect(greedy.replies().at(-1)).toBe(EVICTED);
  greedy.close();
  modest.send("EXEC");
  node.settle();
  expect(modest.replies()).toEqual(["OK", "QUEUED", ["OK"]]);
  expect(node.ask("DBSIZE")).toEqual([1]);
  passSeconds(node, 1);
  expect(node.server.clientMemory.totalBytes).toBe(0);
});

test("blocked clients count with their commands, and an evicted one takes no element", () => {
  const node = smallNode();
  const clients = Array.from({ length: 30 }, () => node.client());
  for (const client of clients) {
    client.send(`BLPOP jobs ${LARGE} 0`);
    node.settle();
  }
  const evicted = clients.filter(hasLeft);
  expect(evicted.length).toBeGreaterThan(5);
  for (const client of evicted) expect(client.replies().at(-1)).toBe(EVICTED);
  const jobs = clients.map((_, at) => at).join(" ");
  node.ask(`RPUSH jobs ${jobs}`);
  expect(node.ask("LLEN jobs")).toEqual([evicted.length]);
});

test("one large entry for many blocked readers is not copied for all of them before some are evicted", () => {
  const node = smallNode();
  const clients = Array.from({ length: 50 }, () => deafClient(node, "XREAD BLOCK 0 STREAMS events $"));
  node.settle();
  const acquire = node.pool.acquire.bind(node.pool);
  let peakBytes = 0;
  jest.spyOn(node.pool, "acquire").mockImplementation((bytes) => {
    peakBytes = Math.max(peakBytes, node.pool.lentBytes);
    return acquire(bytes);
  });
  node.ask(`XADD events * a ${LARGE}`);
  expect(clients.filter(hasLeft).length).toBeGreaterThan(20);
  // Each reply takes a block of 256 KiB.
  expect(peakBytes).toBeLessThan(25 * 256 * KIB);
});

test("the logs of slow and of denied commands keep only the start of a long name", () => {
  const node = smallNode();
  node.ask("CONFIG SET slowlog-log-slower-than 0");
  const client = node.client();
  client.send(`CLIENT SETNAME ${LARGE}`, `AUTH ${LARGE} wrong`);
  node.settle();
  for (const log of node.ask("SLOWLOG GET", "ACL LOG")) {
    expect(JSON.stringify(log)).toMatch(/x{4096}\.\.\. \(\d+ more bytes\)/);
    expect(JSON.stringify(log)).not.toContain("x".repeat(4097));
  }
});

describe("many long reads at once", () => {
  const VALUE_BYTES = 3 * MIB;
  function nodeWithValue(memoryBytes: number) {
    const node = new ConnectionNode({ memoryBytes });
    for (let at = 0; at < VALUE_BYTES; at += 32 * KIB) node.ask(`APPEND large ${"v".repeat(32 * KIB)}`);
    return node;
  }
  function work(node: ConnectionNode) {
    for (let round = 0; round < 10; round++) {
      node.settle();
      node.loadAll();
    }
  }
  const hasBegun = ({ socket }: TestClient) => socket.bufferedBytes > 0 || socket.received.length > 0;

  test("take turns, so that clients that read are all answered", () => {
    const node = nodeWithValue(128 * MIB);
    const clients = Array.from({ length: 30 }, () => deafClient(node));
    for (const client of clients) client.send("GET large");
    work(node);
    expect(clients.map(hasBegun)).toEqual(clients.map((_, at) => at < 8));
    for (let round = 0; round < 30; round++) {
      for (const client of clients) client.drain();
      work(node);
    }
    for (const client of clients)
      expect(client.replies().map((reply) => String(reply).length)).toEqual([VALUE_BYTES]);
  });

  test("do not wait for clients that do not read, and those are evicted with their rows", () => {
    const node = nodeWithValue(64 * MIB);
    const stuck = Array.from({ length: 24 }, () => deafClient(node));
    const reader = node.client();
    for (const client of [...stuck, reader]) client.send("GET large");
    for (let round = 0; round < 4; round++) {
      work(node);
      node.clock.monotonic += 100;
      node.scheduler.pass(100);
    }
    work(node);
    expect(String(reader.replies()[0])).toHaveLength(VALUE_BYTES);
    // Their output alone would let sixteen stay.
    expect(stuck.filter((client) => !hasLeft(client)).length).toBeLessThan(8);
  });
});

test("the reads of another node's clients wait while many replies to that node are unsent, and keep their order", () => {
  const node = smallNode();
  const unsent = new Map([[2, MIB]]);
  Object.assign(node.server.replyBacklog, {
    links: { unsentReplyBytes: (to: number) => unsent.get(to) ?? 0 },
  });
  const [behind, other] = [2, 3].map((homeNode) => {
    const client = node.client();
    (client["handler"] as Connection).client.homeNode = homeNode;
    client.send(`INCR n${homeNode}`, `GET n${homeNode}`, `INCR n${homeNode}`);
    return client;
  });
  node.settle();
  node.scheduler.pass(100);
  node.settle();
  expect([behind!.replies(), other!.replies()]).toEqual([[1], [1, "1", 2]]);
  unsent.clear();
  node.scheduler.pass(100);
  node.settle();
  expect(behind!.replies().slice(-2)).toEqual(["1", 2]);
});

test("large replies to another node that wait for their commit hold its reads back, too", () => {
  const node = smallNode();
  const standIns = Array.from({ length: 10 }, () => node.client());
  node.client().send(`XADD events * a ${LARGE} b ${LARGE}`);
  for (const client of standIns) {
    const origin = client["handler"] as Connection;
    origin.client.homeNode = 2;
    origin.outputChanged = () => node.server.replyBacklog.count(origin.client);
    client.send("XREAD BLOCK 0 STREAMS events 0");
  }
  expect(node.pool.lentBytes).toBeLessThan(MIB);
  for (let round = 0; round < 10; round++) {
    node.settle();
    node.loadAll();
    node.scheduler.pass(10);
  }
  for (const client of standIns) expect(client.text().length).toBeGreaterThan(2 * LARGE.length);
});

describe("commands that have begun to arrive", () => {
  const command = encodeCommand(["SET", "large", "x".repeat(3 * MIB)]);
  function begin(node: ConnectionNode, ...before: string[]) {
    const client = node.client();
    if (before.length > 0) client.send(...before);
    client.sendBytes(command.subarray(0, -2));
    node.settle();
    return client;
  }

  test("by default, one may exceed the limit, but not two", () => {
    const node = smallNode();
    const first = begin(node);
    expect(hasLeft(first)).toBe(false);
    const clients = [first, begin(node)];
    expect(clients.filter(hasLeft).map((client) => client.replies())).toEqual([[EVICTED]]);
    const last = clients.find((client) => !hasLeft(client))!;
    last.sendBytes(command.subarray(-2));
    for (let round = 0; round < 20; round++) node.settle();
    expect(last.replies()).toEqual(["OK"]);
  });

  test.each([
    ["1mb", true],
    ["25%", true],
    ["4mb", false],
    ["0", false],
  ])("maxmemory-clients %s has no exception", (limit, isEvicted) => {
    const node = smallNode();
    expect(node.ask(`CONFIG SET maxmemory-clients ${limit}`)).toEqual(["OK"]);
    expect(hasLeft(begin(node))).toBe(isEvicted);
  });

  test("a lower limit acts at once, but spares CLIENT NO-EVICT", () => {
    const node = smallNode();
    node.ask("CONFIG SET maxmemory-clients 0");
    const clients = [begin(node, "CLIENT NO-EVICT on"), begin(node)];
    node.ask("CONFIG SET maxmemory-clients 4mb");
    expect(clients.map(hasLeft)).toEqual([false, true]);
  });
});

describe("a client that sends its whole pipeline before it reads", () => {
  const ECHO = `ECHO ${"e".repeat(1000)}`;
  /** Sends pairs of commands while the node reads them. Returns their number. */
  function sendUpTo(client: TestClient, pairs: number) {
    let sent = 0;
    for (; sent < pairs && !client.socket.paused; sent++) client.send(ECHO, "GET n");
    return sent;
  }

  test("gets all replies if its commands fit, however late it reads", () => {
    const node = smallNode();
    const client = deafClient(node);
    expect(sendUpTo(client, 650)).toBe(650);
    passSeconds(node, 60);
    expect(readAll(client)).toHaveLength(1300);
    expect(hasLeft(client)).toBe(false);
  });

  test("is made to wait if they do not fit, and loses nothing while it reads a little", () => {
    const node = smallNode();
    const client = deafClient(node);
    const sent = sendUpTo(client, 10_000);
    expect(sent).toBeLessThan(1000);
    passSeconds(node, 2);
    expect(readAll(client)).toHaveLength(2 * sent);
    passSeconds(node, 9);
    expect([hasLeft(client), client.socket.paused]).toEqual([false, false]);
  });

  test("gets an error for each further command after three seconds of that", () => {
    const node = smallNode();
    const client = deafClient(node);
    const sent = sendUpTo(client, 10_000);
    passSeconds(node, 4);
    expect(client.socket.paused).toBe(false);
    expect(sendUpTo(client, 10_000)).toBe(10_000);
    client.send("SET n 1");
    expect(node.server.clientMemory.totalBytes).toBeLessThan(MIB / 2);
    const replies = readAll(client);
    expect(replies).toHaveLength(2 * (sent + 10_000) + 1);
    expect(new Set(replies.splice(replies.indexOf(TOO_LONG)))).toEqual(new Set([TOO_LONG]));
    expect(new Set(replies)).toEqual(new Set([ECHO.slice(5), null]));
    expect(client.socket.ended).toBe(true);
    expect(node.ask("GET n")).toEqual([null]);
  });
});

test("tracking forgets its oldest keys at an eighth of the memory, and tells their client", () => {
  const node = smallNode();
  const client = node.client();
  client.send("HELLO 3", "CLIENT TRACKING on");
  for (let at = 0; at < 20; at++) client.send(`GET ${at}:${LARGE}`);
  node.settle();
  const told = [...client.text().matchAll(/invalidate\r\n\*1\r\n\$\d+\r\n(\d+):/g)].map(([, at]) =>
    Number(at),
  );
  expect(told).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
});

// Tests blocking commands that take several turns, because they wait for rows or for a lease. Other clients act meanwhile. A
// change in that time must not be missed.
import { RedisNode } from "../redis-node";
import type { CommandClient } from "../redis-node";

const STREAMS = ["a", "b", "c", "d"];
const ENTRIES = 100;
const ENOUGH_TURNS = 100;

/** At most one load ends in each turn. */
function run({ kv }: RedisNode, turns: number): void {
  for (let turn = 0; turn < turns; turn++) {
    kv.settle();
    if (kv.storage.pendingLoad) kv.storage.stepLoad();
    while (kv.storage.deliver());
  }
}

/** Streams whose last entries are deleted, so that a reader has to search their trees. None of their rows is in memory. */
function coldStreams(): RedisNode {
  const node = new RedisNode();
  const client = node.connect();
  const ids = Array.from({ length: 2 * ENTRIES }, (_, i) => i + 1);
  for (const key of STREAMS) {
    client.pipeline(...ids.map((id) => ["XADD", key, id, "f", "v".repeat(50)]));
    client.pipeline(["XDEL", key, ...ids.slice(ENTRIES)], ["XGROUP", "CREATE", key, "g", ENTRIES]);
  }
  node.kv.evaluator.leadership.following();
  node.kv.lead(node.kv.group.term + 1);
  node.isInMemory = () => false;
  return node;
}

/** Adds an entry in this turn. */
function add(node: RedisNode, key: string): void {
  node.isInMemory = () => true;
  node.connect().send(["XADD", key, "999-0", "f", "new"]);
  node.isInMemory = () => false;
}

function sent(node: RedisNode, words: readonly (string | number)[]): CommandClient {
  const client = node.connect();
  client.send(words);
  return client;
}

const XREAD = ["XREAD", "BLOCK", 0, "STREAMS", ...STREAMS, ...STREAMS.map(() => ENTRIES)];

// The command becomes a long read in turn 4, and takes about 20 turns.
test.each([2, 6, 12, 20, 24])("XREAD gets an entry that is added in turn %i of loading its rows", (turns) => {
  const node = coldStreams();
  const reader = sent(node, XREAD);
  run(node, turns);
  add(node, "a");
  run(node, ENOUGH_TURNS);
  expect(reader.taken()).toEqual([[["a", [["999-0", ["f", "new"]]]]]]);
});

test.each([12, 21, 22, 24])("the client of XREAD may leave in turn %i of loading its rows", (turns) => {
  const node = coldStreams();
  const reader = sent(node, XREAD);
  run(node, turns);
  reader.close();
  run(node, ENOUGH_TURNS);
  expect(node.kv.evaluator.keyWaits.isEmpty).toBe(true);
  expect(node.connect().call("DEL", ...STREAMS)).toBe(STREAMS.length);
});

test("a client gets the data that has ended its wait, although another of its keys changes before it runs", () => {
  const node = new RedisNode();
  const waiter = sent(node, ["BLPOP", "a", "b", 0]);
  node.turn();
  // Without a lease, each command waits for a confirmation. The waiting client asks for its own one last.
  node.kv.group.hasLease = false;
  sent(node, ["RPUSH", "a", "stays"]);
  sent(node, ["RPUSH", "b", "goes"]);
  sent(node, ["LPOP", "b"]);
  for (let round = 0; round < 3; round++) {
    node.kv.group.confirm(true);
    node.turn();
  }
  expect(waiter.taken()).toEqual([["a", "stays"]]);
});

test("a wait that ends just when leadership is lost does not affect the client's next command", () => {
  const node = new RedisNode();
  const other = node.connect();
  const client = node.connect();
  const id = client.call("CLIENT", "ID") as number;
  client.send(["BLPOP", "l", 0]);
  node.turn();
  node.kv.evaluator.leadership.following();
  other.send(["CLIENT", "UNBLOCK", id]);
  node.kv.lead(node.kv.group.term + 1);
  node.turn();
  expect(client.taken()).toEqual([null]);
  expect(client.call("XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">")).toMatch(/^NOGROUP No such key/);
});

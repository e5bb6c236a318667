// Long commands on documents and sketches compute on a snapshot, so that other clients can write meanwhile.
import type { Reply } from "../../../../../../src/resp/index";
import { RedisNode } from "../../redis-node";
import type { CommandClient } from "../../redis-node";

const ITEMS = Array.from({ length: 3000 }, (_, at) => `item${at}`);
const DOCUMENT = JSON.stringify({ items: ITEMS.map((name) => ({ name, price: 1 })) });
const INCREMENT = ["JSON.NUMINCRBY", "k", "$..price", "1"];
const LAST_PRICE = ["JSON.GET", "k", "$.items[-1].price"];

class Scene {
  readonly node = new RedisNode();
  readonly slow = this.node.connect();
  readonly other = this.node.connect();

  constructor(...setup: readonly (readonly (string | number)[])[]) {
    for (const words of setup) this.other.call(...words);
    // Every step of a command seems to take long.
    const { clock } = this.node.kv;
    clock.monotonicMs = () => (clock.monotonic += 2);
  }

  /** Returns when the command computes on its snapshot. */
  begin(words: readonly (string | number)[]): void {
    this.slow.send(words);
    for (let turn = 0; turn < 100 && this.node.server.preparations.size === 0; turn++) this.node.turn();
    expect(this.node.server.preparations.size).toBe(1);
  }

  replyOf(client: CommandClient, eachTurn?: () => unknown): Reply {
    for (let turn = 0; turn < 100_000; turn++) {
      const [reply] = client.taken();
      if (reply !== undefined) return reply;
      eachTurn?.();
      this.node.turn();
    }
    throw new Error("no reply");
  }
}

test.each([
  [["JSON.SET", "k", "$", DOCUMENT], INCREMENT, LAST_PRICE, "[2]"],
  [["JSON.SET", "k", "$", DOCUMENT], ["JSON.DEL", "k", "$..price"], LAST_PRICE, "[]"],
  [
    ["TOPK.RESERVE", "k", 3000, 9000, 3, 0.9],
    ["TOPK.ADD", "k", ...ITEMS],
    ["TOPK.QUERY", "k", "item2999"],
    [1],
  ],
  [["BF.RESERVE", "k", 0.001, 100], ["BF.MADD", "k", ...ITEMS], ["BF.EXISTS", "k", "item2999"], 1],
  [["PING"], ["CF.INSERT", "k", "ITEMS", ...ITEMS, ...ITEMS], ["CF.EXISTS", "k", "item2999"], 1],
  [["CMS.INITBYDIM", "k", 200_000, 5], ["CMS.MERGE", "k", 3, "k", "k", "k"], ["CMS.QUERY", "k", "a"], [0]],
  [["CMS.INITBYDIM", "k", 1_700_000, 5], ["CMS.MERGE", "k", 1, "k"], ["CMS.QUERY", "k", "a"], [0]],
])("another key is written while command %# computes", (setup, words, question, answer) => {
  const scene = new Scene(setup);
  scene.begin(words);
  expect([scene.other.call("SET", "unrelated", 1), scene.slow.taken()]).toEqual(["OK", []]);
  expect(String(scene.replyOf(scene.slow))).not.toMatch(/^ERR/);
  expect([scene.other.call(...question), scene.node.server.preparations.size]).toEqual([answer, 0]);
});

test("a command on the same document waits, and both count", () => {
  const scene = new Scene(["JSON.SET", "k", "$", DOCUMENT]);
  scene.begin(INCREMENT);
  expect(scene.other.call("JSON.NUMINCRBY", "k", "$.items[-1].price", 10)).toBe("[12]");
  expect(scene.replyOf(scene.slow)).toMatch(/^\[2,.*,2\]$/);
});

test.each([
  ["deleted", ["DEL", "k"], /key that doesn't exist/],
  ["flushed", ["FLUSHALL"], /key that doesn't exist/],
  ["replaced", ["SET", "k", "text"], /^WRONGTYPE/],
  [
    "changed by a script",
    ["EVAL", "return redis.call('JSON.SET', 'k', '$.items[0].price', 7)", 0],
    /^\[8,2,/,
  ],
])("the command begins again if its key is %s meanwhile", (_, change, reply) => {
  const scene = new Scene(["JSON.SET", "k", "$", DOCUMENT]);
  scene.begin(INCREMENT);
  scene.other.call(...change);
  expect(scene.replyOf(scene.slow)).toMatch(reply);
});

test("a key that expires meanwhile does not come back", () => {
  const scene = new Scene(["JSON.SET", "k", "$", DOCUMENT], ["PEXPIRE", "k", 1_000_000]);
  scene.begin(INCREMENT);
  for (let turn = 0; turn < 3; turn++) scene.node.turn();
  scene.node.kv.clock.wall += 2_000_000;
  expect([scene.replyOf(scene.slow), scene.other.call("EXISTS", "k")]).toEqual([
    expect.stringMatching(/key that doesn't exist/),
    0,
  ]);
});

test("the command ends although its key changes all the time", () => {
  const scene = new Scene(["JSON.SET", "k", "$", DOCUMENT]);
  scene.begin(INCREMENT);
  let seconds = 1_000_000;
  expect(scene.replyOf(scene.slow, () => scene.other.send(["EXPIRE", "k", seconds++]))).toMatch(/^\[2,/);
  expect(scene.slow.call(...LAST_PRICE)).toBe("[2]");
});

test("a client that is killed changes nothing, and those that wait for it go on", () => {
  const scene = new Scene(["JSON.SET", "k", "$", DOCUMENT]);
  const id = scene.slow.call("CLIENT", "ID") as number;
  scene.begin(INCREMENT);
  const waiting = scene.node.connect();
  waiting.send(["JSON.NUMINCRBY", "k", "$.items[-1].price", 10]);
  scene.other.call("CLIENT", "KILL", "ID", id);
  expect(scene.replyOf(waiting)).toBe("[11]");
});

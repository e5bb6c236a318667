// Long commands on documents and sketches compute on a snapshot, so that other clients can write meanwhile.
import type { PreparedWrite } from "../../../../../../src/protocols/redis/path/execution/prepared-writes";
import { deleteOrphans } from "../../../../../../src/database/kv/sweeper/orphans";
import { Space, elementPrefixLength } from "../../../../../../src/storage/engine/index";
import type { Reply } from "../../../../../../src/formats/resp/index";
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
  /** While `replyOf` waits: how often the group was held, and the turns of the current and of the longest hold. */
  holds = 0;
  hold = 0;
  longestHold = 0;

  constructor(...setup: readonly (readonly (string | number)[])[]) {
    for (const words of setup) this.other.call(...words);
    // Every step of a command seems to take long.
    const { clock } = this.node.kv;
    clock.monotonicMs = () => {
      clock.monotonic += 2;
      return clock.monotonic;
    };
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
      this.hold = this.node.kv.evaluator.busy ? this.hold + 1 : 0;
      if (this.hold === 1) this.holds++;
      this.longestHold = Math.max(this.longestHold, this.hold);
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

test.each([
  [[["EXPIRE", "k", 1_000_000]], 2],
  [[["MULTI"], ["EXPIRE", "k", 1_000_000], ["EXEC"]], 2],
  [[["EVAL", "redis.call('EXPIRE', 'k', 1000000)", 0]], 4],
])("the command ends although %j changes its key all the time", (commands, tries) => {
  const scene = new Scene(["JSON.SET", "k", "$", DOCUMENT]);
  scene.begin(INCREMENT);
  const write = [...scene.node.server.preparations][0] as PreparedWrite;
  const reply = scene.replyOf(scene.slow, () => scene.other.send(...commands));
  expect([reply, write["tries"]]).toEqual([expect.stringMatching(/^\[2,/), tries]);
  expect(scene.slow.call(...LAST_PRICE)).toBe("[2]");
});

describe("a command that stores much", () => {
  const many = Array.from({ length: 1800 }, (_, at) => [`item${1999 - at}`, 1]).flat();
  const sketch = [
    ["CMS.INITBYDIM", "k", 400_000, 20],
    ["CMS.INCRBY", "k", "old", 7],
  ];
  const counts = ["CMS.QUERY", "k", "old", "item1999"];
  const wide = JSON.stringify({
    kept: "x".repeat(50_000),
    items: ITEMS.map(() => ({ price: 1, text: "y".repeat(400) })),
  });

  /** Deletes all that the sweeper may delete now. */
  function sweep({ node }: Scene): void {
    const { evaluator } = node.kv;
    if (evaluator.busy) return;
    const rows = node.rows(String.fromCharCode(Space.element));
    for (const prefix of new Set(rows.map((row) => row.slice(0, elementPrefixLength(row))))) {
      evaluator.beginLatest(Infinity);
      deleteOrphans(evaluator, prefix);
      evaluator.finish();
    }
  }

  test.each([
    [sketch, ["CMS.INCRBY", "k", ...many], counts, [7, 1]],
    [
      [
        ["CMS.INITBYDIM", "k", 100_000, 20],
        ["CMS.INCRBY", "k", "old", 7, ...many.slice(0, 40)],
      ],
      ["CMS.MERGE", "k", 2, "k", "k"],
      counts,
      [14, 2],
    ],
  ])("%#: lets others write, and its rows are no garbage", (setup, words, question, answer) => {
    const scene = new Scene(...setup);
    scene.begin(words);
    let holds = 0;
    const reply = scene.replyOf(scene.slow, () => {
      if (scene.hold === 0 && scene.holds > holds) {
        holds = scene.holds;
        if (holds <= 3) sweep(scene);
      }
    });
    expect([String(reply).startsWith("ERR"), holds > 2, scene.longestHold < 30]).toEqual([false, true, true]);
    expect(scene.other.call(...question)).toEqual(answer);
  });

  test("a document keeps its unchanged parts", () => {
    const scene = new Scene(["JSON.SET", "k", "$", wide]);
    const more = "z".repeat(4000);
    scene.begin(["JSON.STRAPPEND", "k", "$..text", `"${more}"`]);
    scene.replyOf(scene.slow);
    sweep(scene);
    expect(scene.holds).toBeGreaterThan(2);
    expect(scene.other.call("JSON.GET", "k") === wide.replaceAll('y"}', `y${more}"}`)).toBe(true);
  });

  test("a change between two stages begins the work again", () => {
    const scene = new Scene(...sketch);
    scene.begin(["CMS.INCRBY", "k", ...many]);
    let isChanged = false;
    scene.replyOf(scene.slow, () => {
      if (isChanged || scene.holds < 2) return;
      isChanged = true;
      scene.other.send(["EVAL", "redis.call('CMS.INCRBY', 'k', 'old', 1)", 0]);
    });
    expect(scene.slow.call(...counts)).toEqual([8, 1]);
  });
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

test("long commands that arrive together for one document all count", () => {
  const scene = new Scene(["JSON.SET", "k", "$", DOCUMENT]);
  const clients = [scene.slow, scene.other, scene.node.connect()];
  for (const client of clients) client.send(INCREMENT);
  expect(clients.map((client) => String(scene.replyOf(client))[1]).sort()).toEqual(["2", "3", "4"]);
});

test("a client that leaves while its command computes changes nothing, and holds nobody up", () => {
  const scene = new Scene(["JSON.SET", "k", "$", DOCUMENT]);
  scene.begin(INCREMENT);
  scene.slow.close();
  expect(scene.other.call("JSON.NUMINCRBY", "k", "$.items[-1].price", 10)).toBe("[11]");
  expect(scene.node.kv.storage.statistics()["pinnedSnapshots"]).toBe(0);
});

test("two commands on one key that both begin before either computes run one after the other", () => {
  const scene = new Scene(["JSON.SET", "k", "$", DOCUMENT]);
  const { longWrites } = scene.node.kv.evaluator;
  const run = jest.spyOn(longWrites, "run").mockImplementationOnce(() => undefined);
  scene.other.send(INCREMENT);
  while (run.mock.calls.length === 0) scene.node.turn();
  scene.begin(INCREMENT);
  longWrites.run(...run.mock.calls[0]!);
  expect([scene.slow, scene.other].map((client) => String(scene.replyOf(client)).slice(-3))).toEqual([
    ",2]",
    ",3]",
  ]);
  expect([scene.other.call(...LAST_PRICE), scene.node.server.preparations.size]).toEqual(["[3]", 0]);
});

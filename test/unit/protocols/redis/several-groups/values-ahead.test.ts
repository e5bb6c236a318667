// RENAME, COPY and the STORE commands between groups with one leader stage the rows of a large value ahead, and need no transaction.
import { slotOfString } from "../../../../../src/base/primitives/index";
import { deleteOrphans } from "../../../../../src/database/kv/sweeper/orphans";
import type { Reply } from "../../../../../src/formats/resp/index";
import { Space, elementPrefixLength, notInMemory } from "../../../../../src/storage/engine/index";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { gatherLeaders, newGatheredCluster } from "../redis-cluster";
import type { Words } from "./spanning-cases";

const keyOf = (group: number, name: string): string =>
  Array.from({ length: 30 }, (_, at) => `${name}${at}`).find((key) => slotOfString(key) % 3 === group - 1)!;
const [FROM, TO] = [keyOf(2, "from"), keyOf(3, "to")];
const COUNT = 5500;
const MEMBERS = Array.from({ length: COUNT }, (_, at) => `m${at}`);

class Scene {
  readonly cluster = newGatheredCluster();
  readonly node = this.cluster.node(1);
  readonly other = this.cluster.connect(1);
  readonly slow: ReturnType<Scene["cluster"]["connect"]>;
  private goOn: (() => void) | undefined;

  constructor(node = 1) {
    this.slow = this.cluster.connect(node);
    this.other.call("SADD", FROM, ...MEMBERS);
  }

  get transactions(): number {
    return [...this.cluster.nodes.values()].reduce(
      (sum, { server }) => sum + server.coordinator!.statistics.committed,
      0,
    );
  }

  /** Returns when the command has staged its first rows. It stands still until `reply` is called. */
  begin(...words: Words): this {
    const { views } = this.node.evaluators[2]!;
    const locate = views.locate.bind(views);
    views.locate = (ready) => {
      views.locate = locate;
      this.goOn = () => locate(ready);
    };
    this.slow.send(...words);
    for (let turn = 0; turn < 100 && this.goOn === undefined; turn++) this.cluster.pass(TICK_MS);
    expect(this.goOn).toBeDefined();
    return this;
  }

  reply(): Reply {
    this.goOn?.();
    for (let turn = 0; turn < 1000; turn++) {
      this.cluster.pass(TICK_MS);
      const [reply] = this.slow.taken();
      if (reply !== undefined) return reply;
    }
    throw new Error("no reply");
  }

  /** Whether the sweeper would delete the staged rows. */
  sweeps(): boolean {
    const evaluator = this.node.evaluators[2]!;
    const [lower, upper] = [Space.element, Space.element + 1].map((space) => String.fromCharCode(space));
    const page = this.node.host.storage.scan(
      3,
      { lower: lower!, upper: upper!, maxRows: 1, maxBytes: 1 },
      "anywhere",
    );
    if (page === notInMemory) throw new Error("a read that may block is answered");
    const row = page.keys[0]!;
    evaluator.beginLatest(3);
    const outcome = deleteOrphans(evaluator, row.slice(0, elementPrefixLength(row)));
    evaluator.abandon();
    return outcome === true;
  }
}

test.each([1, 2])(
  "on node %i, other keys are written during a RENAME, and only writers of its keys wait",
  (node) => {
    const scene = new Scene(node);
    const { cluster, other } = scene;
    other.call("EXPIRE", FROM, 1000);
    other.call("SET", TO, "old");
    scene.begin("RENAME", FROM, TO);
    const writers = [FROM, TO].map((key) => {
      const writer = cluster.connect(1);
      writer.send("SADD", key, "late");
      return writer;
    });
    expect([2, 3].map((group) => other.call("SET", keyOf(group, "other"), 1))).toEqual(["OK", "OK"]);
    expect([other.call("SCARD", FROM), other.call("GET", TO), scene.sweeps()]).toEqual([COUNT, "old", false]);
    expect(writers.flatMap((writer) => writer.taken())).toEqual([]);
    expect(scene.reply()).toBe("OK");
    cluster.pass(TICK_MS);
    expect(writers.flatMap((writer) => writer.taken())).toEqual([1, 1]);
    expect(new Set(other.call("SMEMBERS", TO) as string[])).toEqual(new Set([...MEMBERS, "late"]));
    expect([other.call("SCARD", FROM), scene.transactions, scene.node.server.preparations.size]).toEqual([
      1, 0, 0,
    ]);
    expect(other.call("TTL", TO)).toBeGreaterThan(900);
  },
);

test("COPY reaches another database, with the times of a hash's fields", () => {
  const { other } = new Scene();
  other.call("DEL", FROM);
  other.call("HSET", FROM, ...MEMBERS.flatMap((member) => [member, "v"]));
  other.call("HPEXPIREAT", FROM, 4_000_000_000_000, "FIELDS", 1, "m7");
  expect(other.call("COPY", FROM, TO, "DB", 4)).toBe(1);
  expect([other.call("HLEN", FROM), other.call("EXISTS", TO), other.call("SELECT", 4)]).toEqual([
    COUNT,
    0,
    "OK",
  ]);
  expect(other.call("HPEXPIRETIME", TO, "FIELDS", 2, "m7", "m8")).toEqual([4_000_000_000_000, -1]);
  expect(other.call("HKEYS", TO)).toHaveLength(COUNT);
});

test.each<[string, Words, Reply, number]>([
  [
    "a script changes its source",
    ["EVAL", `return redis.call('SADD', '${FROM}', 'late')`, 1, `{${FROM}}`],
    1,
    COUNT + 1,
  ],
  ["a script creates its target", ["EVAL", `return redis.call('SADD', '${TO}', 'a')`, 1, `{${TO}}`], 0, 1],
  ["the database is flushed", ["FLUSHDB"], 0, 0],
])("the staged rows are not used if %s", (_, change, reply, members) => {
  const scene = new Scene().begin("COPY", FROM, TO);
  scene.other.call(...change);
  expect(scene.reply()).toBe(reply);
  expect(scene.other.call("SMEMBERS", TO)).toHaveLength(members);
});

test("the staged rows are not used after another node has led their group", () => {
  const scene = new Scene().begin("RENAME", FROM, TO);
  gatherLeaders(scene.cluster, 2, [3]);
  gatherLeaders(scene.cluster, 1, [3]);
  const { longWrites } = scene.node.evaluators[2]!;
  const keepStaged = jest.spyOn(longWrites, "keepStaged");
  expect(scene.reply()).toBe("OK");
  expect(keepStaged).toHaveBeenCalledTimes(1);
  expect(scene.other.call("SMEMBERS", TO)).toHaveLength(COUNT);
});

test("a transaction takes over if another node keeps the target's group", () => {
  const scene = new Scene().begin("RENAME", FROM, TO);
  gatherLeaders(scene.cluster, 2, [3]);
  expect([scene.reply(), scene.transactions]).toEqual(["OK", 1]);
  expect(scene.other.call("SMEMBERS", TO)).toHaveLength(COUNT);
});

test("if the client leaves, writers go on, and the sweeper gets the rows", () => {
  const scene = new Scene().begin("RENAME", FROM, TO);
  scene.slow.close();
  expect(() => scene.reply()).toThrow("no reply");
  scene.cluster.pass(ELECTION_MS);
  expect([scene.other.call("SADD", FROM, "late"), scene.other.call("EXISTS", TO), scene.sweeps()]).toEqual([
    1,
    0,
    true,
  ]);
});

describe("a STORE command", () => {
  const THIRD = keyOf(1, "third");

  test.each<[Words, number, Words, Reply]>([
    [["SUNIONSTORE", TO, FROM, THIRD], COUNT + 1, ["SISMEMBER", TO, "extra"], 1],
    [["SDIFFSTORE", TO, FROM, THIRD], COUNT - 1, ["SISMEMBER", TO, "m7"], 0],
    [["ZUNIONSTORE", TO, 2, FROM, THIRD, "WEIGHTS", 2, 5], COUNT + 1, ["ZSCORE", TO, "m7"], "7"],
    [["ZINTERSTORE", TO, 1, FROM], COUNT, ["ZRANGE", TO, 0, 1], ["m0", "m1"]],
    [["ZUNIONSTORE", TO, 2, TO, FROM], COUNT + 1, ["ZSCORE", TO, "old"], "1"],
  ])("%j lets other keys of its groups be written", (words, length, question, answer) => {
    const scene = new Scene();
    const { other } = scene;
    other.call("SADD", THIRD, "m7", "extra");
    other.call("SADD", TO, "old");
    scene.begin(...words);
    expect([1, 2, 3].map((group) => other.call("SET", keyOf(group, "other"), 1))).toEqual(["OK", "OK", "OK"]);
    expect(other.call("SMEMBERS", TO)).toEqual(["old"]);
    expect([scene.reply(), other.call(...question), scene.transactions]).toEqual([length, answer, 0]);
  });

  describe.each<[Words]>([
    [["SUNIONSTORE", TO, THIRD]],
    [["ZUNIONSTORE", TO, 1, THIRD]],
    [["ZRANGESTORE", TO, THIRD, 0, -1]],
  ])("%j with a result of medium size", (words) => {
    const members = MEMBERS.slice(0, 2500);
    const isSet = words[0] === "SUNIONSTORE";

    /** Returns how often rows were staged ahead. */
    function stagings(scene: Scene): number {
      const keepStaged = jest.spyOn(scene.node.evaluators[2]!.longWrites, "keepStaged");
      scene.slow.send(...words);
      expect([scene.reply(), scene.transactions]).toEqual([members.length, 0]);
      const stored = isSet ? scene.other.call("SMEMBERS", TO) : scene.other.call("ZRANGE", TO, 0, -1);
      expect(new Set(stored as string[])).toEqual(new Set(members));
      return keepStaged.mock.calls.length;
    }

    function filledScene(): Scene {
      const scene = new Scene();
      if (isSet) scene.other.call("SADD", THIRD, ...members);
      else scene.other.call("ZADD", THIRD, ...members.flatMap((member) => [1, member]));
      return scene;
    }

    test("ends in its first turn", () => expect(stagings(filledScene())).toBe(0));

    test("stages its rows ahead if that turn takes too long", () => {
      const scene = filledScene();
      const { clock } = scene.node.server;
      const now = clock.monotonicMs.bind(clock);
      let lostMs = 0;
      jest.spyOn(clock, "monotonicMs").mockImplementation(() => {
        const isOverGroups = scene.node.evaluators.some((each) => each.activeSession !== each.session);
        if (isOverGroups && lostMs < 50) lostMs += 10;
        return now() + lostMs;
      });
      expect(stagings(scene)).toBe(1);
    });
  });

  test("is made again if a source changes", () => {
    const scene = new Scene().begin("SUNIONSTORE", TO, FROM, THIRD);
    scene.other.call("EVAL", `return redis.call('SADD', '${THIRD}', 'late')`, 1, `{${THIRD}}`);
    expect(scene.reply()).toBe(COUNT + 1);
  });

  test("leaves out a source that has expired meanwhile", () => {
    const scene = new Scene();
    scene.other.call("SADD", THIRD, "extra");
    scene.other.call("PEXPIRE", THIRD, 2000);
    scene.begin("SUNIONSTORE", TO, FROM, THIRD).cluster.pass(2000);
    expect(scene.reply()).toBe(COUNT);
  });

  test("reads a database whose id is not its number", () => {
    const scene = new Scene();
    const { other } = scene;
    other.call("SADD", THIRD, "extra");
    other.call("SWAPDB", 0, 5);
    other.call("SELECT", 5);
    scene.slow.call("SELECT", 5);
    expect(scene.begin("SUNIONSTORE", TO, FROM, THIRD).reply()).toBe(COUNT + 1);
    expect(other.call("SMEMBERS", TO)).toHaveLength(COUNT + 1);
  });
});

test("a view that comes after its client has left is released", () => {
  const { cluster, node, slow } = new Scene();
  const { views } = node.evaluators[1]!;
  const pin = jest.spyOn(views, "pin").mockImplementationOnce(() => undefined);
  slow.send("RENAME", FROM, TO);
  cluster.pass(10 * TICK_MS);
  slow.close();
  views.pin(pin.mock.calls[0]![0]);
  cluster.pass(10 * TICK_MS);
  expect(node.host.storage.statistics()["pinnedSnapshots"]).toBe(0);
});

test("a staged value waits for a long write of its source's group, and still needs no transaction", () => {
  const scene = new Scene().begin("RENAME", FROM, TO);
  const { longWrites, scheduler } = scene.node.evaluators[1]!;
  const ended = jest.fn();
  longWrites.run(function* () {
    yield (resume) => void scheduler.after(40 * TICK_MS, resume);
  }, ended);
  expect([scene.reply(), ended.mock.calls.length]).toEqual(["OK", 1]);
  expect([scene.other.call("SCARD", TO), scene.transactions]).toEqual([COUNT, 0]);
});

describe.each([
  ["another", TO],
  ["the same", keyOf(2, "to")],
])("with its target in %s group", (_, target) => {
  test.each([["SUNIONSTORE"], ["ZUNIONSTORE", 2]])(
    "%s tells of a missing source as it does for small values",
    (name, ...count) => {
      const { cluster, other } = new Scene();
      const [listener, small] = [cluster.connect(1), keyOf(2, "small")];
      other.call("SADD", small, "m");
      other.call("CONFIG", "SET", "notify-keyspace-events", "Em");
      listener.call("SUBSCRIBE", "__keyevent@0__:keymiss");
      for (const source of [small, FROM]) {
        other.call(name, target, ...count, source, keyOf(2, "absent"));
        cluster.pass(TICK_MS);
        expect([source, listener.taken().map((message) => (message as string[])[2])]).toEqual([
          source,
          [keyOf(2, "absent")],
        ]);
      }
    },
  );
});

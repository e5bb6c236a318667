// Fields of hashes that expire. The clock moves only when a test moves it. test/long/current-servers.test.ts compares the replies with those of
// Redis and Valkey.
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import { NO_CLIENT, Sweeper, liveHashOf, loaded } from "../../../../../../src/database/kv/index";
import type { Reply } from "../../../../../../src/formats/resp/index";
import { Space, nameSubKey } from "../../../../../../src/storage/engine/index";
import { elementsOf } from "../../../../../../src/protocols/redis/commands/strings/string-values";
import { RedisNode } from "../../redis-node";
import type { CommandClient, RedisNodeOptions } from "../../redis-node";

const ELEMENTS = String.fromCharCode(Space.element);
const HEADERS = String.fromCharCode(Space.header);
const SIZES = [
  ["small", 3],
  ["large", 200],
  ["very large", 1500],
] as const;

const namesOf = (count: number, prefix = "f"): string[] =>
  Array.from({ length: count }, (_, i) => prefix + i);
const fields = (names: readonly string[]): (string | number)[] => ["FIELDS", names.length, ...names];
const pairs = (names: readonly string[]): string[] => names.flatMap((name) => [name, name]);
const sorted = (reply: Reply): string[] => (reply as string[]).map(String).sort();

class Hashes {
  readonly node: RedisNode;
  readonly client: CommandClient;

  constructor(options: RedisNodeOptions = {}) {
    this.node = new RedisNode(options);
    this.client = this.node.connect();
  }

  get nowMs(): number {
    return this.node.kv.clock.wall;
  }

  ask(line: string): Reply {
    return this.client.call(...line.split(" "));
  }

  /** The hash h gets the lasting field "kept", and others that expire after 100 ms. */
  fill(count: number): this {
    this.client.call("HSET", "h", "kept", "kept");
    this.client.call("HSETEX", "h", "PX", 100, "FIELDS", count, ...pairs(namesOf(count)));
    return this;
  }

  sweep(): void {
    const { evaluator, storage, scheduler, group } = this.node.kv;
    const sweeper = new Sweeper(evaluator, { storage, scheduler, group: group.id, rowsPerSecond: 100_000 });
    sweeper.start();
    for (let turn = 0; turn < 60; turn++) {
      this.node.turn();
      scheduler.pass(50);
    }
    sweeper.stop();
  }

  /** Returns a function that takes the events since its last call. */
  listen(): () => Reply[] {
    const listener = this.node.connect();
    this.ask("CONFIG SET notify-keyspace-events KA");
    listener.call("SUBSCRIBE", "__keyspace@0__:h");
    return () => {
      this.node.turn();
      return listener.taken().map((message) => (message as Reply[])[2]!);
    };
  }
}

describe.each(SIZES)("in a %s hash", (_, count) => {
  test.each<[string, Reply]>([
    ["HGET h f1", null],
    ["HMGET h f1 kept", [null, "kept"]],
    ["HEXISTS h f2", 0],
    ["HSTRLEN h f2", 0],
    ["HLEN h", 1],
    ["HGETALL h", ["kept", "kept"]],
    ["HVALS h", ["kept"]],
    ["HSCAN h 0 COUNT 9999 NOVALUES", ["0", ["kept"]]],
    ["HRANDFIELD h", "kept"],
    ["HRANDFIELD h -2 WITHVALUES", ["kept", "kept", "kept", "kept"]],
    ["HRANDFIELD h 5", ["kept"]],
    ["HPTTL h FIELDS 2 f1 kept", [-2, -1]],
    ["HEXPIRE h 9 FIELDS 1 f1", [-2]],
    ["HPERSIST h FIELDS 1 f1", [-2]],
    ["HGETDEL h FIELDS 1 f1", [null]],
    ["HDEL h f1 f2", 0],
    ["HSET h f1 x", 1],
    ["HSETNX h f1 x", 1],
    ["HSETEX h FNX FIELDS 1 f1 x", 1],
    ["HINCRBY h f1 5", 5],
    ["SORT_RO keys BY nosort GET *->f1 GET *->kept", [null, "kept"]],
  ])("%s sees no expired field", (line, expected) => {
    const hashes = new Hashes().fill(count);
    hashes.ask("RPUSH keys h");
    hashes.node.advance(100);
    expect(hashes.ask(line)).toEqual(expected);
  });

  test("the key ends with its last field, and keeps its own time to live apart", () => {
    const hashes = new Hashes().fill(count);
    const events = hashes.listen();
    expect(hashes.ask("HPEXPIRE h 300 FIELDS 1 kept")).toEqual([1]);
    expect(
      ["TTL h", "PERSIST h", "PEXPIRE h 999 XX", "PEXPIRE h 999 NX", "PTTL h"].map((line) =>
        hashes.ask(line),
      ),
    ).toEqual([-1, 0, 0, 1, 999]);
    hashes.ask("COPY h string");
    hashes.ask("SET string v KEEPTTL");
    hashes.node.advance(299);
    expect(hashes.ask("EXISTS h")).toBe(1);
    hashes.node.advance(1);
    expect(["KEYS h", "DBSIZE", "TYPE h", "PTTL string"].map((line) => hashes.ask(line))).toEqual([
      [],
      1,
      "none",
      699,
    ]);
    expect(events()).toEqual(["hexpire", "expire", "hexpired", "del"]);
    hashes.sweep();
    expect(hashes.node.rows(ELEMENTS)).toEqual([]);
  });

  test("the sweeper deletes expired fields, and the hash gets back the rows that it had without them", () => {
    const hashes = new Hashes().fill(count);
    const events = hashes.listen();
    hashes.sweep();
    expect([events(), hashes.ask("HLEN h")]).toEqual([[], count + 1]);
    hashes.node.advance(100);
    hashes.sweep();
    expect(new Set(events())).toEqual(new Set(["hexpired"]));
    expect(hashes.node.page(ELEMENTS).values).toEqual(count < 128 ? [] : ["kept"]);
    expect(hashes.node.page(HEADERS).values[0]!.charCodeAt(2)).toBe(count < 128 ? 3 : 2);
  });

  test("COPY, RENAME, MOVE and RESTORE keep the times", () => {
    const hashes = new Hashes().fill(count);
    const payload = String(hashes.ask("DUMP h"));
    expect(hashes.client.call("RESTORE", "restored", 5000, payload)).toBe("OK");
    for (const line of [
      "COPY h copy",
      "RENAME h renamed",
      "MOVE renamed 1",
      "SELECT 1",
      "MOVE renamed 0",
      "SELECT 0",
    ])
      hashes.ask(line);
    hashes.sweep();
    const keys = ["copy", "renamed", "restored"];
    for (const key of keys) expect(hashes.ask(`HPTTL ${key} FIELDS 2 f2 kept`)).toEqual([100, -1]);
    expect(keys.map((key) => hashes.ask(`PTTL ${key}`))).toEqual([-1, -1, 5000]);
    hashes.node.advance(100);
    hashes.client.call("RESTORE", "late", 0, payload);
    hashes.client.call("RESTORE", "dumped late", 0, String(hashes.ask("DUMP copy")));
    for (const key of [...keys, "late", "dumped late"])
      expect(hashes.client.call("HKEYS", key)).toEqual(["kept"]);
  });

  test("EXEC fails if a field of a watched hash has expired", () => {
    const hashes = new Hashes().fill(count);
    const exec = (ms: number): Reply => {
      hashes.ask("WATCH h");
      hashes.node.advance(ms);
      return hashes.client.pipeline(["MULTI"], ["PING"], ["EXEC"])[2]!;
    };
    expect([exec(99), exec(1), exec(1)]).toEqual([["PONG"], null, ["PONG"]]);
  });

  test("a field that a read has left out stays away when the clock goes back", () => {
    const hashes = new Hashes().fill(count);
    hashes.node.advance(100);
    expect(hashes.ask("HKEYS h")).toEqual(["kept"]);
    hashes.node.kv.evaluator.leadership.following();
    hashes.node.kv.clock.wall -= 100;
    hashes.node.kv.lead(++hashes.node.kv.group.term);
    expect(hashes.ask("HKEYS h")).toEqual(["kept"]);
  });
});

test("a restored hash whose fields have all expired does not exist", () => {
  const hashes = new Hashes();
  hashes.ask("HSETEX h PX 100 FIELDS 1 a 1");
  const payload = String(hashes.ask("DUMP h"));
  hashes.node.advance(100);
  expect([hashes.client.call("RESTORE", "g", 0, payload), hashes.ask("EXISTS g")]).toEqual(["OK", 0]);
});

test("NX and XX of HSETEX concern the key", () => {
  const hashes = new Hashes();
  const lines = ["XX", "NX", "NX", "XX", "NX XX"].map((option) => `HSETEX h ${option} FIELDS 1 a 1`);
  expect(lines.map((line) => hashes.ask(line))).toEqual([0, 1, 0, 1, "ERR syntax error"]);
});

test.each([1, 2, 3, 4])("random changes agree with a map of fields, seed %d", (seed) => {
  const random = new SeededRandom(seed);
  const hashes = new Hashes({ seed, hotRowsBytes: seed % 2 === 0 ? 0 : 1 << 20 });
  const { client, node } = hashes;
  node.isInMemory = () => random.chance(0.7);
  const pool = [...namesOf(seed === 1 ? 12 : 400), "n".repeat(seed > 2 ? 70_000 : 1)];
  /** The time of each field. Its value is its name. */
  const model = new Map<string, number>();
  const exist = (name: string): boolean => model.has(name);
  for (let step = 0; step < 250; step++) {
    const count = random.chance(0.15) ? random.between(1, pool.length) : random.between(1, 3);
    const names = random
      .shuffle([...(random.chance(0.5) && model.size > 0 ? model.keys() : pool)])
      .slice(0, count);
    const ms = hashes.nowMs + random.between(1, 40);
    const kind = random.below(8);
    if (kind < 3) {
      client.call("HSETEX", "h", "PXAT", ms, "FIELDS", names.length, ...pairs(names));
      for (const name of names) model.set(name, ms);
    } else if (kind === 3) {
      expect(client.call("HPEXPIREAT", "h", ms, ...fields(names))).toEqual(
        names.map((name) => (exist(name) ? 1 : -2)),
      );
      for (const name of names.filter(exist)) model.set(name, ms);
    } else if (kind === 4 && random.chance(0.3)) {
      expect(client.call("HSET", "h", ...pairs(names))).toBe(names.filter((name) => !exist(name)).length);
      for (const name of names) model.set(name, 0);
    } else if (kind === 5) {
      expect(client.call("HDEL", "h", ...names)).toBe(names.filter((name) => model.delete(name)).length);
    } else {
      node.advance(random.between(0, 15));
      for (const [name, time] of model) if (time !== 0 && time <= hashes.nowMs) model.delete(name);
      if (random.chance(0.1)) hashes.sweep();
    }
    expect(client.call("EXISTS", "h")).toBe(Math.min(model.size, 1));
    if (random.chance(0.8)) continue;
    expect(sorted(client.call("HKEYS", "h"))).toEqual([...model.keys()].sort());
    const times = pool.map((name) => (model.get(name) === 0 ? -1 : (model.get(name) ?? -2)));
    expect(client.call("HPEXPIRETIME", "h", ...fields(pool))).toEqual(times);
  }
});

test("a command deletes no expired field while very many operations are not applied", () => {
  const hashes = new Hashes().fill(200);
  const events = hashes.listen();
  hashes.node.advance(100);
  const others = ["MSET", ...pairs(namesOf(50_001))];
  const replies = hashes.client.pipeline(["MULTI"], others, ["HGET", "h", "f1"], ["HLEN", "h"], ["EXEC"]);
  expect([replies[4], events()]).toEqual([["OK", null, 1], []]);
  expect([hashes.ask("HGET h f1"), events()]).toEqual([null, ["hexpired"]]);
});

test("scans among very many changed fields that are not applied miss none, and find the last time", () => {
  const hashes = new Hashes().fill(2000);
  const [many, gone] = [namesOf(25_000, "new"), namesOf(2000).slice(5)];
  hashes.client.call("HPEXPIRE", "h", 50, ...fields(namesOf(5)));
  const replies = hashes.client.pipeline(
    ["MULTI"],
    ["HDEL", "h", ...gone],
    ["HSET", "h", ...pairs(many)],
    ["HKEYS", "h"],
    ["HDEL", "h", "kept", ...many],
    ["EXEC"],
  );
  expect(sorted((replies[5] as Reply[])[2]!)).toEqual(["kept", ...namesOf(5), ...many].sort());
  hashes.node.advance(49);
  expect(hashes.ask("EXISTS h")).toBe(1);
  hashes.node.advance(1);
  expect(hashes.ask("EXISTS h")).toBe(0);
});

test("the reader of a hash hides its expired fields, and shows all else as it is", () => {
  const { node } = new Hashes().fill(200);
  node.advance(100);
  const done = jest.fn();
  node.kv.evaluator.longReads.run(
    NO_CLIENT,
    function* (all) {
      const header = (yield* loaded(() => all.header(0, "h")))!;
      const hash = { database: 0, key: "h", header };
      const { reader, isFiltered } = yield* loaded(() => liveHashOf(all, hash));
      const bytesOf = (name: string) =>
        loaded(() => reader.bytes(elementsOf(0, "h", header) + nameSubKey(name)));
      expect([isFiltered, yield* bytesOf("f1"), yield* bytesOf("kept")]).toEqual([
        true,
        null,
        Buffer.from("kept"),
      ]);
      expect(yield* loaded(() => reader.header(reader.database(0), "h"))).toEqual(header);
      expect([reader.isHeaderReady(0, "h"), reader.bytesRead, reader.expireFields(hash)]).toEqual([
        true,
        all.bytesRead,
        header,
      ]);
      expect(yield* reader.countKeys(0, "live")).toBe(1);
    },
    done,
  );
  for (let turn = 0; turn < 50; turn++) node.turn();
  expect(done.mock.calls).toEqual([[0]]);
});

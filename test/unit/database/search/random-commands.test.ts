// Random writes and queries, compared with a plain model. BASALT_TEST_SEED chooses other ones.
import { SeededRandom } from "../../../../src/base/primitives/index";
import type { Reply } from "../../../../src/formats/resp/index";
import { newShardedCluster } from "../../protocols/redis/redis-cluster";
import { RedisNode } from "../../protocols/redis/redis-node";
import {
  SHAPE_PARAMETERS,
  blobOf,
  hashOf,
  randomItem,
  randomQuery,
  randomVector,
  schemaOf,
  squaredDistance,
} from "./plain-model";
import type { Item } from "./plain-model";

const SEED = Number(process.env["BASALT_TEST_SEED"] ?? 1);
const STEPS = 400;
/** The index has only the first prefix. */
const KEYS = Array.from({ length: 48 }, (_, at) => (at < 40 ? `item:${at}` : `other:${at}`));
const LIFE_MS = 500;

type Word = string | number;

interface Target {
  readonly call: (...words: Word[]) => Reply;
  readonly pass: (ms: number) => void;
}

function oneNode(random: SeededRandom): Target {
  const node = new RedisNode();
  const client = node.connect();
  node.isInMemory = () => random.chance(0.8);
  return { call: (...words) => client.call(...words), pass: (ms) => node.advance(ms) };
}

function threeShards(random: SeededRandom): Target {
  const cluster = newShardedCluster();
  const clients = [1, 2, 3].map((id) => cluster.connect(id));
  return { call: (...words) => random.pick(clients).call(...words), pass: (ms) => cluster.pass(ms) };
}

class Run {
  private readonly items = new Map<string, Item>();
  found = 0;

  constructor(
    private readonly target: Target,
    private readonly random: SeededRandom,
    private readonly on: "HASH" | "JSON",
  ) {}

  create(): void {
    expect(
      this.target.call("FT.CREATE", "i", "ON", this.on, "PREFIX", 1, "item:", "SCHEMA", ...schemaOf(this.on)),
    ).toBe("OK");
  }

  write(): void {
    const { items, random, on } = this;
    const { call, pass } = this.target;
    const [key, other] = [random.pick(KEYS), random.pick(KEYS)];
    const item = items.get(key);
    const choice = random.below(100);
    if (item === undefined || choice < 50) return this.set(key, randomItem(random));
    if (choice < 65) {
      const name = random.pick(Object.keys(item));
      if (on === "JSON") call("JSON.DEL", key, `$.${name}`);
      else if (choice < 62) call("HDEL", key, name);
      else pass(LIFE_MS * (call("HPEXPIRE", key, LIFE_MS, "FIELDS", 1, name) as number[])[0]! + 1);
      items.set(key, Object.fromEntries(Object.entries(item).filter(([each]) => each !== name)));
      if (call("EXISTS", key) === 0) items.delete(key);
    } else if (choice < 80 && other !== key) {
      call(...(choice < 72 ? ["RENAME", key, other] : ["COPY", key, other, "REPLACE"]));
      if (choice < 72) items.delete(key);
      items.set(other, item);
    } else if (choice < 99) {
      call(...(choice < 88 ? ["DEL", key] : choice < 94 ? ["SET", key, "text"] : ["PEXPIRE", key, LIFE_MS]));
      if (choice >= 94) pass(LIFE_MS + 1);
      items.delete(key);
    } else {
      expect(call("FT.DROPINDEX", "i")).toBe("OK");
      this.create();
    }
  }

  private set(key: string, item: Item): void {
    const { call } = this.target;
    const old = this.items.get(key);
    if (old === undefined) call("DEL", key);
    this.items.set(key, { ...old, ...item });
    if (this.on === "HASH") call("HSET", key, ...hashOf(item));
    else call(old === undefined ? "JSON.SET" : "JSON.MERGE", key, "$", JSON.stringify(item));
  }

  query(): void {
    const { random } = this;
    const { text, holds } = randomQuery(random);
    const matches = [...this.items]
      .filter(([key, item]) => key.startsWith("item:") && holds(item))
      .sort(([one], [other]) => (one < other ? -1 : 1));
    this.found += matches.length;
    const ask = (command: string, query: string, ...options: Word[]): [string, Reply[]] => [
      text,
      this.target.call(
        command,
        "i",
        query,
        ...options,
        "DIALECT",
        2,
        "PARAMS",
        4,
        ...SHAPE_PARAMETERS,
      ) as Reply[],
    ];

    const [, all] = ask("FT.SEARCH", text, "NOCONTENT", "LIMIT", 0, 100);
    expect([text, all[0], all.slice(1).sort()]).toEqual([text, matches.length, matches.map(([key]) => key)]);

    const [offset, count] = [random.below(4), random.between(1, 6)];
    const page = matches
      .toSorted(([, one], [, other]) => (other.price ?? -99) - (one.price ?? -99))
      .slice(offset, offset + count);
    const shown = page.flatMap(([key, { price }]) => [
      key,
      price === undefined ? [] : ["price", String(price)],
    ]);
    expect(
      ask("FT.SEARCH", text, "SORTBY", "price", "DESC", "RETURN", 1, "price", "LIMIT", offset, count),
    ).toEqual([text, [matches.length, ...shown]]);

    const center = randomVector(random);
    const nearest = matches
      .flatMap(([key, { vector }]) =>
        vector === undefined ? [] : [[key, squaredDistance(vector, center)] as const],
      )
      .sort(([, one], [, other]) => one - other)
      .slice(0, count);
    expect(
      ask(
        "FT.SEARCH",
        `(${text})=>[KNN ${count} @vector $v AS d]`,
        "RETURN",
        1,
        "d",
        "PARAMS",
        2,
        "v",
        blobOf(center),
      ),
    ).toEqual([
      text,
      [nearest.length, ...nearest.flatMap(([key, distance]) => [key, ["d", String(distance)]])],
    ]);

    const prices = matches.flatMap(([, { price = 0 }]) => (price > 0 ? price : []));
    const groups = [0, 1, 2].flatMap((rest) => {
      const own = prices.filter((price) => Math.floor(price) % 3 === rest);
      return own.length === 0
        ? []
        : [["rest", rest, "count", own.length, "sum", own.reduce((sum, each) => sum + each)].map(String)];
    });
    const steps =
      "FILTER @price>0 APPLY floor(@price)%3 AS rest GROUPBY 1 @rest REDUCE COUNT 0 AS count REDUCE SUM 1 @price AS sum SORTBY 1 @rest";
    expect(ask("FT.AGGREGATE", text, ...steps.split(" "))).toEqual([text, [groups.length, ...groups]]);
  }
}

describe.each([
  ["one node", oneNode],
  ["three shards", threeShards],
])(`%s, seed ${SEED}`, (_, newTarget) => {
  test.each(["HASH", "JSON"] as const)("queries on %s find what the model finds", (on) => {
    const random = new SeededRandom(SEED);
    const run = new Run(newTarget(random), random, on);
    run.create();
    for (let step = 0; step < STEPS; step++) {
      run.write();
      if (random.chance(0.3)) run.query();
    }
    expect(run.found).toBeGreaterThan(STEPS);
  });
});

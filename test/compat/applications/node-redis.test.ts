// node-redis with each data type, scripts, functions, transactions and messages, over RESP2 and RESP3.
import { createClient, defineScript } from "redis";
import { startApplicationServer } from "./application-server";
import type { ApplicationServer } from "./application-server";

let server: ApplicationServer;

beforeAll(async () => {
  server = await startApplicationServer();
});

afterAll(() => server.stop());

const ADD_TO_BOTH = defineScript({
  NUMBER_OF_KEYS: 2,
  SCRIPT: "return redis.call('INCRBY', KEYS[1], ARGV[1]) + redis.call('INCRBY', KEYS[2], ARGV[1])",
  parseCommand(parser, one: string, other: string, by: number) {
    parser.pushKeys([one, other]);
    parser.push(String(by));
  },
  transformReply: (sum: number) => sum,
});

const LIBRARY =
  "#!lua name=greetings\nredis.register_function('greet', function(k, a) return 'hello ' .. a[1] end)";

function connect(RESP: 2 | 3) {
  return createClient({ RESP, url: server.url, scripts: { addToBoth: ADD_TO_BOTH } });
}

describe.each([2, 3] as const)("over RESP%i", (RESP) => {
  let redis: ReturnType<typeof connect>;

  beforeAll(async () => {
    redis = connect(RESP);
    await redis.connect();
    await redis.flushAll();
  });

  afterAll(() => redis.close());

  test("strings, bitmaps and HyperLogLogs", async () => {
    expect(await redis.set("text", "hello", { expiration: { type: "EX", value: 100 } })).toBe("OK");
    expect(await redis.mGet(["text", "none"])).toEqual(["hello", null]);
    expect(Number(await redis.incrByFloat("number", 1.5))).toBe(1.5);
    expect([await redis.setBit("bits", 7, 1), await redis.bitCount("bits")]).toEqual([0, 1]);
    expect([await redis.pfAdd("visitors", ["a", "b"]), await redis.pfCount("visitors")]).toEqual([1, 2]);
  });

  test("hashes, lists and sets", async () => {
    expect(await redis.hSet("hash", { one: "1", two: "2" })).toBe(2);
    expect({ ...(await redis.hGetAll("hash")) }).toEqual({ one: "1", two: "2" });
    expect(await redis.rPush("list", ["a", "b", "c"])).toBe(3);
    expect(await redis.lMove("list", "list", "LEFT", "RIGHT")).toBe("a");
    expect(await redis.lRange("list", 0, -1)).toEqual(["b", "c", "a"]);
    expect(await redis.sAdd("set", ["a", "b"])).toBe(2);
    expect([...(await redis.sMembers("set"))].sort()).toEqual(["a", "b"]);
  });

  test("JSON documents", async () => {
    const { json } = redis;
    expect(await json.set("cart", "$", { owner: "Ada", items: [{ cents: 250 }] })).toBe("OK");
    expect(await json.arrAppend("cart", "$.items", { cents: 900 })).toEqual([2]);
    expect(await json.numIncrBy("cart", "$..cents", 10)).toEqual([260, 910]);
    expect(await json.get("cart", { path: "$.items[?(@.cents > 500)]" })).toEqual([{ cents: 910 }]);
    expect(await json.merge("cart", "$", { items: null })).toBe("OK");
    expect(await json.mGet(["cart", "none"], "$")).toEqual([[{ owner: "Ada" }], null]);
  });

  test("filters and sketches", async () => {
    const { bf, cf, cms, topK, tDigest } = redis;
    expect([await bf.add("seen", "a"), await bf.mExists("seen", ["a", "b"])]).toEqual([true, [true, false]]);
    expect(await bf.info("seen")).toMatchObject({ Capacity: 100, "Number of items inserted": 1 });
    expect([await cf.add("cuckoo", "a"), await cf.del("cuckoo", "a")]).toEqual([true, true]);
    await Promise.all([
      cms.initByProb("counts", 0.01, 0.01),
      topK.reserve("top", 1),
      tDigest.create("times"),
    ]);
    expect(await cms.incrBy("counts", { item: "a", incrementBy: 3 })).toEqual([3]);
    await Promise.all([topK.add("top", ["a", "a"]), tDigest.add("times", [1, 2, 9])]);
    expect(await topK.listWithCount("top")).toEqual([{ item: "a", count: 2 }]);
    expect(await tDigest.quantile("times", [0.5, 1])).toEqual([2, 9]);
  });

  test("sorted sets and places", async () => {
    const scores = [
      { score: 1, value: "a" },
      { score: Infinity, value: "b" },
    ];
    expect(await redis.zAdd("scores", scores)).toBe(2);
    expect(await redis.zRangeWithScores("scores", 0, -1)).toEqual(scores);
    expect(await redis.zScore("scores", "b")).toBe(Infinity);
    await redis.geoAdd("cities", { longitude: 13.361389, latitude: 38.115556, member: "Palermo" });
    const near = { longitude: 13, latitude: 38 };
    expect(await redis.geoSearch("cities", near, { radius: 100, unit: "km" })).toEqual(["Palermo"]);
  });

  test("streams with consumer groups", async () => {
    await redis.xGroupCreate("log", "group", "$", { MKSTREAM: true });
    const id = await redis.xAdd("log", "*", { event: "started" });
    const read = await redis.xReadGroup("group", "me", { key: "log", id: ">" });
    expect(read).toMatchObject([{ name: "log", messages: [{ id, message: { event: "started" } }] }]);
    expect(await redis.xPending("log", "group")).toMatchObject({ pending: 1, firstId: id });
    expect(await redis.xAck("log", "group", id)).toBe(1);
  });

  test("blocking commands", async () => {
    const other = redis.duplicate();
    await other.connect();
    const waited = other.blPop("queue", 10);
    await redis.rPush("queue", "work");
    expect(await waited).toEqual({ key: "queue", element: "work" });
    await other.close();
  });

  test("scripts and functions", async () => {
    expect([await redis.addToBoth("x", "y", 2), await redis.addToBoth("x", "y", 3)]).toEqual([4, 10]);
    expect(await redis.functionLoad(LIBRARY, { REPLACE: true })).toBe("greetings");
    expect(await redis.fCall("greet", { arguments: ["you"] })).toBe("hello you");
    expect(await redis.functionList()).toMatchObject([{ library_name: "greetings", engine: "LUA" }]);
  });

  test("transactions and messages", async () => {
    expect(await redis.multi().set("balance", 5).decr("balance").exec()).toEqual(["OK", 4]);
    const listener = redis.duplicate();
    await listener.connect();
    const heard = new Promise((resolve) => {
      void listener
        .subscribe("news", (...message) => resolve(message))
        .then(() => redis.publish("news", "rain"));
    });
    expect(await heard).toEqual(["rain", "news"]);
    await listener.close();
  });
});

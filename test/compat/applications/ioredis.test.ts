// ioredis with each data type, scripts, functions, transactions and messages.
import { Redis } from "ioredis";
import { startApplicationServer } from "./application-server";
import type { ApplicationServer } from "./application-server";

let server: ApplicationServer;
let redis: Redis;

beforeAll(async () => {
  server = await startApplicationServer();
  redis = new Redis(server.port);
});

afterAll(async () => {
  redis.disconnect();
  await server.stop();
});

test("strings, bitmaps and HyperLogLogs", async () => {
  expect(await redis.set("text", "hello", "EX", 100, "NX")).toBe("OK");
  expect(await redis.getrange("text", 1, 3)).toBe("ell");
  expect(await redis.mget("text", "none")).toEqual(["hello", null]);
  expect(await redis.incrbyfloat("number", 1.5)).toBe("1.5");
  expect([await redis.setbit("bits", 7, 1), await redis.bitcount("bits")]).toEqual([0, 1]);
  expect([await redis.pfadd("visitors", "a", "b", "a"), await redis.pfcount("visitors")]).toEqual([1, 2]);
  const bytes = Buffer.from([0, 255, 13, 10, 128]);
  await redis.set("bytes", bytes);
  expect(await redis.getBuffer("bytes")).toEqual(bytes);
});

test("hashes, lists and sets", async () => {
  expect(await redis.hset("hash", { one: "1", two: "2" })).toBe(2);
  expect(await redis.hgetall("hash")).toEqual({ one: "1", two: "2" });
  expect(await redis.rpush("list", "a", "b", "c")).toBe(3);
  expect(await redis.lmove("list", "list", "LEFT", "RIGHT")).toBe("a");
  expect(await redis.lrange("list", 0, -1)).toEqual(["b", "c", "a"]);
  expect(await redis.sadd("set", "a", "b")).toBe(2);
  expect(await redis.smismember("set", "a", "z")).toEqual([1, 0]);
  const fields: string[] = [];
  for await (const part of redis.hscanStream("hash")) fields.push(...(part as string[]));
  expect(fields.sort()).toEqual(["1", "2", "one", "two"]);
});

test("sorted sets and places", async () => {
  expect(await redis.zadd("scores", 2, "b", 1, "a", 3, "c")).toBe(3);
  expect(await redis.zrevrange("scores", 0, 1, "WITHSCORES")).toEqual(["c", "3", "b", "2"]);
  expect(await redis.zrank("scores", "b")).toBe(1);
  expect(await redis.geoadd("cities", 13.361389, 38.115556, "Palermo", 15.087269, 37.502669, "Catania")).toBe(
    2,
  );
  expect(await redis.geodist("cities", "Palermo", "Catania", "KM")).toBe("166.2742");
  expect(await redis.geosearch("cities", "FROMLONLAT", 15, 37, "BYRADIUS", 100, "km")).toEqual(["Catania"]);
});

test("streams with consumer groups", async () => {
  await redis.xgroup("CREATE", "log", "group", "$", "MKSTREAM");
  const id = await redis.xadd("log", "*", "event", "started");
  const read = await redis.xreadgroup("GROUP", "group", "me", "COUNT", 10, "STREAMS", "log", ">");
  expect(read).toEqual([["log", [[id, ["event", "started"]]]]]);
  expect(await redis.xpending("log", "group")).toEqual([1, id, id, [["me", "1"]]]);
  expect(await redis.xack("log", "group", id!)).toBe(1);
});

test("blocking commands", async () => {
  const other = redis.duplicate();
  const waited = other.blpop("queue", 10);
  await redis.rpush("queue", "work");
  expect(await waited).toEqual(["queue", "work"]);
  other.disconnect();
});

test("scripts that ioredis defines as commands, and functions", async () => {
  const add = "return redis.call('INCRBY', KEYS[1], ARGV[1]) + redis.call('INCRBY', KEYS[2], ARGV[1])";
  redis.defineCommand("addToBoth", { numberOfKeys: 2, lua: add });
  const scripts = redis as unknown as { addToBoth(one: string, other: string, by: number): Promise<number> };
  expect([await scripts.addToBoth("x", "y", 2), await scripts.addToBoth("x", "y", 3)]).toEqual([4, 10]);
  const library =
    "#!lua name=greetings\nredis.register_function('greet', function(k, a) return 'hello ' .. a[1] end)";
  expect(await redis.function("LOAD", library)).toBe("greetings");
  expect(await redis.fcall("greet", 0, "you")).toBe("hello you");
});

test("transactions, pipelines and messages", async () => {
  await redis.watch("balance");
  expect(await redis.multi().set("balance", 5).decr("balance").exec()).toEqual([
    [null, "OK"],
    [null, 4],
  ]);
  const replies = await redis.pipeline().get("balance").lpush("balance", 1).exec();
  expect(replies?.map(([error, reply]) => error?.message.slice(0, 9) ?? reply)).toEqual(["4", "WRONGTYPE"]);
  const listener = redis.duplicate();
  const heard = new Promise((resolve) => void listener.once("pmessage", (...message) => resolve(message)));
  await listener.psubscribe("news.*");
  expect(await redis.publish("news.today", "rain")).toBe(1);
  expect(await heard).toEqual(["news.*", "news.today", "rain"]);
  listener.disconnect();
});

// rate-limiter-flexible counts requests with a script, over ioredis and node-redis.
import { Redis } from "ioredis";
import { RateLimiterRedis } from "rate-limiter-flexible";
import type { RateLimiterRes } from "rate-limiter-flexible";
import { createClient } from "redis";
import { startApplicationServer } from "./application-server";
import type { ApplicationServer } from "./application-server";

let server: ApplicationServer;

beforeAll(async () => {
  server = await startApplicationServer();
});

afterAll(() => server.stop());

async function limitsRequests(storeClient: unknown, useRedisPackage: boolean): Promise<void> {
  const settings = { storeClient, useRedisPackage, keyPrefix: useRedisPackage ? "node" : "io" };
  const limiter = new RateLimiterRedis({ ...settings, points: 5, duration: 60, blockDuration: 600 });
  const asked = await Promise.allSettled(Array.from({ length: 8 }, () => limiter.consume("visitor")));
  expect(asked.map(({ status }) => status)).toEqual(
    [..."yyyyynnn"].map((answer) => (answer === "y" ? "fulfilled" : "rejected")),
  );
  const left = asked.map((each) => (each.status === "fulfilled" ? each.value.remainingPoints : 0));
  expect(left).toEqual([4, 3, 2, 1, 0, 0, 0, 0]);
  const refused = (asked[5] as PromiseRejectedResult).reason as RateLimiterRes;
  expect(refused.msBeforeNext).toBeGreaterThan(590_000);

  expect((await limiter.penalty("other", 3)).consumedPoints).toBe(3);
  expect((await limiter.reward("other", 2)).consumedPoints).toBe(1);
  expect(await limiter.delete("visitor")).toBe(true);
  expect(await limiter.get("visitor")).toBeNull();
  const forever = new RateLimiterRedis({ ...settings, points: 1, duration: 0 });
  expect((await forever.consume("always")).msBeforeNext).toBe(-1);
}

test("rate-limiter-flexible limits requests over ioredis", async () => {
  const client = new Redis(server.port);
  await limitsRequests(client, false);
  client.disconnect();
});

test("rate-limiter-flexible limits requests over node-redis", async () => {
  const client = createClient({ url: server.url });
  await client.connect();
  await limitsRequests(client, true);
  await client.close();
});

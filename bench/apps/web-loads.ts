// The commands that web servers send to Redis for each request, through the usual libraries.
import { promisify } from "node:util";
import session from "express-session";
import type { SessionData } from "express-session";
import { Redis } from "ioredis";
import { RateLimiterRedis } from "rate-limiter-flexible";
import { createClient } from "redis";
import { BasaltError, SeededRandom } from "../../src/base/primitives/index";
import type { Completed } from "../harness/index";

const HOST = "127.0.0.1";
/** Requests that the web server handles at the same time. They share one connection. */
const CONCURRENCY = 50;
const VISITORS = 10_000;
const SESSION_MS = 30 * 60_000;
const CART_BYTES = 400;
/** One request in this many changes its session. */
const SAVE_EVERY = 5;

/** Each request reads its session, and then saves it or renews its time, as express-session does. */
export async function runSessions(port: number, seconds: number): Promise<Completed> {
  const client = await createClient({ socket: { host: HOST, port, reconnectStrategy: false } }).connect();
  const { RedisStore } = await import("connect-redis");
  const store = new RedisStore({ client });
  const load = promisify<string, SessionData | null | undefined>((id, done) => void store.get(id, done));
  const save = promisify(
    (id: string, data: SessionData, done: (error?: unknown) => void) => void store.set(id, data, done),
  );
  const touch = promisify(
    (id: string, data: SessionData, done: (error?: unknown) => void) => void store.touch(id, data, done),
  );
  const cart = "x".repeat(CART_BYTES);
  try {
    return await requestsFor(seconds, async (visitor, request) => {
      const found = await load(visitor);
      const cookie = Object.assign(new session.Cookie(), { maxAge: SESSION_MS });
      const data = { ...(found ?? { cart }), cookie } as SessionData;
      await (!found || request % SAVE_EVERY === 0 ? save(visitor, data) : touch(visitor, data));
    });
  } finally {
    client.destroy();
  }
}

/** Each request takes a point of its visitor. The limit is never reached. */
export async function runLimiter(port: number, seconds: number): Promise<Completed> {
  const storeClient = new Redis({ host: HOST, port, retryStrategy: () => null });
  const limiter = new RateLimiterRedis({ storeClient, points: 1_000_000, duration: 60 });
  try {
    await storeClient.ping();
    return await requestsFor(seconds, async (visitor) => {
      const { consumedPoints } = await limiter.consume(visitor);
      if (!(consumedPoints >= 1)) throw new BasaltError("WRONG_REPLY", "A request was not counted.");
    });
  } finally {
    storeClient.disconnect();
  }
}

async function requestsFor(
  seconds: number,
  handle: (visitor: string, request: number) => Promise<void>,
): Promise<Completed> {
  const random = new SeededRandom(1);
  const startedMs = performance.now();
  let operations = 0;
  const work = async (): Promise<void> => {
    while (performance.now() < startedMs + seconds * 1000)
      await handle(`visitor-${random.next32() % VISITORS}`, operations++);
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, work));
  return { operations, elapsedUs: (performance.now() - startedMs) * 1000 };
}

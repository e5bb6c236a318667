// Redlock: locks with scripts.
import { Redlock } from "@sesamecare-oss/redlock";
import { Redis } from "ioredis";
import { pause } from "../../support/cluster/deadlines";
import { startApplicationServer } from "./application-server";
import type { ApplicationServer } from "./application-server";

let server: ApplicationServer;
let client: Redis;

beforeAll(async () => {
  server = await startApplicationServer();
  client = new Redis(server.port);
});

afterAll(async () => {
  client.disconnect();
  await server.stop();
});

test("a lock of Redlock excludes others until it is released", async () => {
  const locks = new Redlock([client], { retryCount: 1, retryDelay: 10 });
  const lock = await locks.acquire(["a", "b"], 10_000);
  await expect(locks.acquire(["b", "c"], 10_000)).rejects.toThrow("quorum");
  expect(await client.exists("c")).toBe(0);
  const longer = await lock.extend(60_000);
  expect(await client.pttl("a")).toBeGreaterThan(50_000);
  await longer.release();
  await (await locks.acquire(["b", "c"], 10_000)).release();
  expect(await client.exists("a", "b", "c")).toBe(0);
});

test("one holder at a time is inside a lock of Redlock, and the lock is extended while it works", async () => {
  const locks = new Redlock([client], { retryCount: -1, retryDelay: 5, automaticExtensionThreshold: 250 });
  let inside = 0;
  const work = async (): Promise<void> => {
    expect(++inside).toBe(1);
    await pause(5);
    inside--;
  };
  await Promise.all(Array.from({ length: 10 }, () => locks.using(["place"], 5000, work)));
  await locks.using(["long"], 500, async (signal) => {
    await pause(700);
    expect(signal.aborted).toBe(false);
    expect(await client.exists("long")).toBe(1);
  });
});

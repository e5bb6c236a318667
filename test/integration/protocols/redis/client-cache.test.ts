// The cache of node-redis relies on CLIENT TRACKING.
import { createClient } from "redis";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";

test("node-redis answers from its cache until another client changes the key", async () => {
  const directory = temporaryDirectory("client-cache");
  const server = await BasaltProcess.start({ directory: directory.path });
  const url = `redis://127.0.0.1:${server.redisPort}`;
  const reader = createClient({ url, RESP: 3, clientSideCache: { maxEntries: 100, recordStats: true } });
  const writer = createClient({ url, RESP: 3 });
  try {
    await Promise.all([reader.connect(), writer.connect()]);
    for (let round = 0; round < 20; round++) {
      await writer.set("key", String(round));
      // The message may arrive a moment after the writer's reply.
      while ((await reader.get("key")) !== String(round)) await new Promise(setImmediate);
      for (let i = 0; i < 5; i++) expect(await reader.get("key")).toBe(String(round));
    }
    const calls = /cmdstat_get:calls=(\d+)/.exec(await writer.info("commandstats"))?.[1];
    expect(Number(calls)).toBeLessThan(60);
  } finally {
    reader.destroy();
    writer.destroy();
    await server.kill();
    directory.remove();
  }
});

import { eventually } from "../../../support/cluster/deadlines";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { RedisClient } from "../../../support/processes/redis-client";

const WAITING = 500;
const KIB = 1024;

test("a short command that waits keeps little memory alive, although other requests pass", async () => {
  const directory = temporaryDirectory("buffer-pool");
  const basalt = await BasaltProcess.start({ directory: directory.path });
  try {
    const busy = await RedisClient.connect(basalt.redisPort);
    const externalBytes = async () =>
      Number(/used_memory_external:(\d+)/.exec(String(await busy.send("INFO", "memory")))![1]);
    const before = await externalBytes();
    const clients = [busy];
    while (clients.length <= WAITING) {
      const client = await RedisClient.connect(basalt.redisPort);
      clients.push(client);
      await Promise.all([client.send("MULTI"), client.send("SET", "key", "value")]);
      const passing = Array.from({ length: 20 }, () => ["EXISTS", "k".repeat(3 * KIB)]);
      await Promise.all([["MULTI"], ...passing, ["DISCARD"]].map((words) => busy.sendWords(words)));
    }
    // These requests also make V8 collect the garbage.
    await eventually(30_000, "each waiting command keeps over 24 KiB", async () => {
      await busy.send("COMMAND", "DOCS");
      return (await externalBytes()) - before < WAITING * 24 * KIB || undefined;
    });
    expect(await clients[1]!.send("EXEC")).toEqual(["OK"]);
    await Promise.all(clients.map((client) => client.close()));
  } finally {
    await basalt.kill();
    directory.remove();
  }
});

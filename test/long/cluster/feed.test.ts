// Feeds on real nodes: through kills and moves, after a restore from an archive, on a server with several cores, and a hundred at once.
import { join } from "node:path";
import { Redis } from "ioredis";
import { eventually, pause } from "../../support/cluster/deadlines";
import { withCluster } from "../../support/cluster/process-cluster";
import { basalt, windowReaches } from "../../support/processes/archive-commands";
import { BasaltProcess, temporaryDirectory } from "../../support/processes/basalt-process";
import { freePorts } from "../../support/processes/free-ports";
import { RedisClient } from "../../support/processes/redis-client";
import { FeedReplay, entriesOf } from "../../sim/feeds/feed-replay";

const KEYS = Array.from({ length: 200 }, (_, at) => `counter:${at}`);
const WRITERS = 6;
const JOBS = ["shards add --move", "reshard move 0-9000 3", "reshard split 3"];
const LIMIT_MS = 60_000;

/** Replays a feed up to a new mark. The replay checks that each INCR follows the one before. */
async function replayOf(client: RedisClient, feed: string): Promise<FeedReplay> {
  expect(await client.send("FEED", "MARK", feed, "end")).toBe("OK");
  const replay = new FeedReplay();
  for (let last = "0"; ;) {
    const reply = await client.send(
      "XREAD",
      "COUNT",
      5000,
      "BLOCK",
      LIMIT_MS,
      "STREAMS",
      `basalt:feed:${feed}`,
      last,
    );
    const entries = entriesOf((reply as unknown[][])[0]![1]);
    for (const entry of entries) replay.apply(entry);
    if (entries.at(-1)!.text === "end") return replay;
    last = entries.at(-1)!.id;
  }
}

async function expectReplayGivesKeys(client: RedisClient): Promise<void> {
  const { databases } = await replayOf(client, "all");
  expect(databases[0]!.size).toBeGreaterThan(0);
  expect(KEYS.map((key) => databases[0]!.get(key) ?? null)).toEqual(await client.send("MGET", ...KEYS));
}

/** Single commands, a pipeline and a transaction over any shards. Errors are part of the test. */
async function writeSome(client: RedisClient): Promise<void> {
  const incr = (): Promise<unknown> => client.send("INCR", KEYS[Math.floor(Math.random() * KEYS.length)]!);
  await incr();
  await Promise.all(Array.from({ length: 8 }, incr));
  await Promise.all([client.send("MULTI"), incr(), incr(), client.send("EXEC")]);
}

test("replaying the feed gives the keys, after kills, moves and flushes under load", () =>
  withCluster({ shards: 3 }, async (cluster) => {
    await cluster.administer("feed", "create", "all", "--match", "*", "--values", "1kb");
    const state = { isOver: false };
    const writers = Array.from({ length: WRITERS }, async (_, at) => {
      while (!state.isOver) {
        const client = await cluster
          .connect(cluster.running[at % cluster.running.length]!)
          .catch(() => undefined);
        try {
          while (client !== undefined && !state.isOver) await writeSome(client);
        } catch {
          // Its node was killed.
        }
        await client?.close();
        await pause(50);
      }
    });
    try {
      for (const [at, job] of JOBS.entries()) {
        const [, id] = /Job (\d+)/.exec(await cluster.administer(...job.split(" "), "--detach"))!;
        await pause(300);
        await cluster.kill(at + 1);
        await pause(1500);
        await cluster.start(at + 1);
        await cluster.caughtUp(at + 1);
        const ended = await cluster.watchJob(
          Number(id),
          LIMIT_MS,
          "a job has not ended",
          (each) => each.state !== "running",
        );
        expect(ended.state).toBe("done");
        const client = await cluster.connect(at + 1);
        if (at < JOBS.length - 1) expect(await client.send("FLUSHALL")).toBe("OK");
        await client.close();
      }
    } finally {
      state.isOver = true;
      await Promise.all(writers);
    }
    const client = await cluster.connect(1);
    await expectReplayGivesKeys(client);
    await client.close();
  }));

async function withServer(
  flags: readonly string[],
  use: (server: BasaltProcess, client: RedisClient) => Promise<void>,
): Promise<void> {
  const directory = temporaryDirectory("feeds");
  const server = await BasaltProcess.start({ directory: directory.path, flags });
  try {
    const client = await RedisClient.connect(server.redisPort);
    await use(server, client);
    await client.close();
  } finally {
    await server.kill();
    directory.remove();
  }
}

test("a feed has the changes of all cores", () =>
  withServer(["--cores", "2"], async (_, client) => {
    expect(await client.send("FEED", "CREATE", "all", "MATCH", "*", "VALUES", 100)).toBe("OK");
    for (let round = 0; round < 200; round++)
      await (round === 100 ? client.send("FLUSHDB") : writeSome(client));
    await expectReplayGivesKeys(client);
  }));

test("a feed goes on without a gap from a moment of the archive in the middle of the load", async () => {
  const [port] = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  const folder = temporaryDirectory("feed-archive");
  const [archive, restored] = [join(folder.path, "archive"), join(folder.path, "restored")];
  let moment = "";
  await withServer(["--shards", "3", "--grpc-port", String(port)], async (_, client) => {
    await client.send("FEED", "CREATE", "all", "MATCH", "*", "VALUES", 100);
    expect(await basalt("archive", "start", archive, "--address", address)).toMatch(/^0 /);
    await windowReaches(address, Date.now());
    for (let round = 0; round < 300; round++) {
      if (round === 200) moment = new Date().toISOString();
      await writeSome(client);
    }
    await windowReaches(address, Date.now());
  });
  expect(await basalt("restore", archive, "--at", moment, "--dir", restored)).toMatch(/^0 /);
  const server = await BasaltProcess.start({ directory: restored });
  try {
    const client = await RedisClient.connect(server.redisPort);
    await writeSome(client);
    await expectReplayGivesKeys(client);
    await client.close();
  } finally {
    await server.kill();
    folder.remove();
  }
});

test("a hundred feeds on all keys need little more memory than other writes, and each gets every change", () =>
  withServer(["--memory", "256mb"], async (server, client) => {
    const [feeds, writes] = [100, 20_000];
    for (let feed = 0; feed < feeds; feed++)
      await client.send("FEED", "CREATE", `f${feed}`, "MATCH", "*", "VALUES", 100);
    const redis = new Redis(server.redisPort, "127.0.0.1");
    let highestBytes = 0;
    const measure = async (): Promise<void> => {
      const info = String(await client.send("INFO", "memory"));
      highestBytes = Math.max(highestBytes, Number(/used_memory_rss:(\d+)/.exec(info)![1]));
    };
    for (let first = 0; first < writes; first += 500) {
      await Promise.all(
        Array.from({ length: 500 }, (_, at) => redis.set(`key:${first + at}`, "v".repeat(64))),
      );
      await measure();
    }
    redis.disconnect();
    for (let feed = 0; feed < feeds; feed++) {
      await eventually(LIMIT_MS, `feed ${feed} lacks entries`, async () => {
        await measure();
        return (await client.send("XLEN", `basalt:feed:f${feed}`)) === writes ? true : undefined;
      });
    }
    process.stderr.write(`A hundred feeds: at most ${Math.round(highestBytes / 2 ** 20)} MiB resident.\n`);
    // A node without feeds that writes as fast as it can reaches 1.3 times this budget, too.
    expect(highestBytes).toBeLessThan(1.6 * 256 * 2 ** 20);
  }));

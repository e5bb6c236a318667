// Rounds of load. Each ends with a restart. After an orderly stop all data must be the same; after a crash all
// acknowledged writes must be there. Each round begins with an empty server, which bounds the stored data.
import { setTimeout as sleep } from "node:timers/promises";
import { EVICTION_POLICIES } from "../../src/base/primitives/index";
import type { Reply } from "../../src/formats/resp/index";
import { eventually } from "../support/cluster/deadlines";
import { ConnectionLost, RedisClient } from "../support/processes/redis-client";
import { differences, stopExpiry, takePicture } from "./data-picture";
import { playEpisode } from "./episodes";
import { CREATE_FEED, checkFeed, deleteFeeds } from "./feed-check";
import type { HammerClient, Workshop } from "./hammer-client";
import { PingWatch } from "./ping-watch";
import type { ServerUnderTest } from "./server/server-under-test";

const DIFFERENCES_SHOWN = 10;
const BETWEEN_LOSSES_MS = 2000;
const CACHE_BYTES = 200_000;
const EVICTION_LIMIT_MS = 60_000;

export type RoundEnd = "stop" | "kill";

/** Loads for some time, restarts and checks; resolves with a line about it. */
export async function playRound(
  clients: readonly HammerClient[],
  workshop: Workshop,
  seconds: number,
  end: RoundEnd,
  hasFeed: boolean,
): Promise<string> {
  const { server, alarm, journal } = workshop;
  if (hasFeed) await ask(server.port(0), ...CREATE_FEED);
  const before = journal.count;
  const watch = new PingWatch(server, alarm, workshop.pingLimitMs);
  let isOver = false;
  const playing = clients.map(async (client) => {
    client.mayWipe = end === "stop";
    while (!isOver) await playEpisode(client).catch((error: unknown) => rethrowUnless(isOver, error));
  });
  const played = Promise.all([...playing, workshop.standby?.play(workshop, () => isOver)]);
  try {
    await alarm.guard(Promise.race([played, loseNodes(server, watch, seconds * 1000)]));
    isOver = true;
    if (end === "kill") await server.kill();
    await alarm.guard(played);
  } finally {
    isOver = true;
    await watch.stop();
  }
  const checked = end === "kill" ? [await checkAfterCrash(clients, workshop)] : [];
  if (hasFeed) checked.push(await replayFeed(workshop));
  // Their streams change by themselves.
  await deleteFeeds((...words) => ask(server.port(0), ...words));
  if (end === "stop") checked.push(await checkAfterStop(workshop));
  await beginAnew(clients, workshop);
  const commands = journal.count - before;
  const slowest = `slowest PING ${Math.round(watch.slowestMs)} ms, slowest request ${journal.takeSlowest()}`;
  return `${commands} commands, ${slowest}; ${checked.join("; ")}`;
}

/** Loads a server that evicts. Any key may vanish, so only the size is checked. */
export async function playCacheRound(
  clients: readonly HammerClient[],
  workshop: Workshop,
  seconds: number,
): Promise<string> {
  const adminPort = workshop.server.port(0);
  let isOver = false;
  const playing = clients.map(async (client) => {
    while (!isOver) await playEpisode(client);
  });
  // Clients set these parameters back now and then.
  const limit = (bytes: number, policy: string): Promise<unknown> =>
    ask(adminPort, "CONFIG", "SET", "maxmemory", String(bytes), "maxmemory-policy", policy);
  const changePolicies = async (): Promise<void> => {
    for (const policy of EVICTION_POLICIES) {
      await limit(CACHE_BYTES, policy);
      await sleep((seconds * 1000) / EVICTION_POLICIES.length);
    }
  };
  await Promise.all([
    ...playing,
    changePolicies().finally(() => {
      isOver = true;
    }),
  ]);
  await deleteFeeds((...words) => ask(adminPort, ...words));
  await limit(CACHE_BYTES, "allkeys-lru");
  const used = await eventually(EVICTION_LIMIT_MS, "the data stays above its limit", async () => {
    const bytes = Number(/used_data:(\d+)/.exec((await ask(adminPort, "INFO", "memory")) as string)?.[1]);
    return bytes <= CACHE_BYTES ? bytes : undefined;
  });
  await limit(0, "noeviction");
  // A client's CONFIG REWRITE may have saved the limit. The next start would then evict acknowledged writes.
  for (const { port } of workshop.server.nodes) {
    const reply = await ask(port, "CONFIG", "REWRITE");
    if (reply !== "OK") workshop.alarm.raise(`CONFIG REWRITE is answered with ${String(reply)}`);
  }
  await beginAnew(clients, workshop);
  return `${used} of ${CACHE_BYTES} bytes are in use`;
}

/** Repeats the command if its connection ends, because clients send CLIENT KILL. */
function ask(port: number, ...words: readonly string[]): Promise<Reply> {
  return eventually(EVICTION_LIMIT_MS, `${words.join(" ")} is not answered`, async () => {
    const client = await RedisClient.connect(port);
    try {
      const reply = await client.send(...words);
      await client.close();
      return reply;
    } catch (error) {
      if (error instanceof ConnectionLost) return undefined;
      throw error;
    }
  });
}

/** Kills the nodes of a cluster one after another. Resolves after this time, when all of them are running. */
async function loseNodes(server: ServerUnderTest, watch: PingWatch, forMs: number): Promise<void> {
  const endMs = performance.now() + forMs;
  while (performance.now() < endMs) {
    await sleep(Math.min(BETWEEN_LOSSES_MS, endMs - performance.now()));
    await server.loseNode();
    watch.follow();
  }
}

async function checkAfterCrash(clients: readonly HammerClient[], workshop: Workshop): Promise<string> {
  await workshop.server.start();
  const wrong: string[] = [];
  let keys = 0;
  for (const { ownKeys, number } of clients) {
    const client = await RedisClient.connect(workshop.server.port(number));
    keys += ownKeys.size;
    wrong.push(...(await ownKeys.check(client)));
    await client.close();
  }
  if (wrong.length > 0) raise(workshop, "After SIGKILL, acknowledged writes are missing", wrong);
  return `killed, ${keys} keys as acknowledged`;
}

async function replayFeed(workshop: Workshop): Promise<string> {
  const client = await RedisClient.connect(workshop.server.port(0));
  const { entries, found } = await checkFeed(client, Number(workshop.facts.settings.get("databases")));
  await client.close();
  if (found.length > 0) raise(workshop, "Replaying the feed does not give the keys", found);
  return `${entries} entries of a feed replayed`;
}

async function checkAfterStop({ server, facts, ...workshop }: Workshop): Promise<string> {
  const databases = Number(facts.settings.get("databases"));
  const client = await RedisClient.connect(server.port(0));
  await stopExpiry(client, databases);
  const before = await takePicture(client, databases);
  await client.close();
  const onStandby = (await workshop.standby?.differencesFrom(before, databases)) ?? [];
  if (onStandby.length > 0) raise(workshop, "The data of the standby differs", onStandby);
  await server.stop();
  await server.start();
  const again = await RedisClient.connect(server.port(0));
  const after = await takePicture(again, databases);
  await again.close();
  const found = differences(before, after);
  if (found.length > 0) raise(workshop, "After an orderly restart the data differs", found);
  return `restarted, ${before.keys.size} keys unchanged`;
}

async function beginAnew(clients: readonly HammerClient[], { server }: Workshop): Promise<void> {
  const client = await RedisClient.connect(server.port(0));
  await client.send("FLUSHALL");
  await client.close();
  for (const { ownKeys } of clients) ownKeys.forget();
}

function raise({ alarm }: Pick<Workshop, "alarm">, title: string, found: readonly string[]): void {
  alarm.raise([`${title}:`, ...found.slice(0, DIFFERENCES_SHOWN)].join("\n  "));
}

/** A client may fail to connect while the server is being ended, not before. */
function rethrowUnless(isOver: boolean, error: unknown): void {
  if (!isOver) throw error;
}

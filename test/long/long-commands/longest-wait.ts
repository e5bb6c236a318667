// Measures for how long a command stops a node.
import { setTimeout as sleep } from "node:timers/promises";
import type { RedisClient } from "../../support/processes/redis-client";

/** The longest wait for a PING until `reply` has come. */
export async function longestWaitMs(pinger: RedisClient, reply: Promise<unknown>): Promise<number> {
  const command = { hasEnded: false };
  void reply
    .finally(() => {
      command.hasEnded = true;
    })
    .catch(() => undefined);
  let longestMs = 0;
  while (!command.hasEnded) {
    const sentMs = performance.now();
    await pinger.send("PING");
    longestMs = Math.max(longestMs, performance.now() - sentMs);
    await sleep(1);
  }
  return longestMs;
}

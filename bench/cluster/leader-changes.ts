// Measures how long clients cannot write when the leader is killed, and when it is stopped cleanly and hands its
// leadership over. Two clients write at each node meanwhile. Afterwards, the node starts again and catches up.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../src/base/primitives/index";
import { say } from "../harness/index";
import { asking } from "../servers/index";
import type { RunningCluster, ServerProcess } from "../servers/index";
import { GapWriter } from "./gap-writer";

const WRITERS_PER_NODE = 2;
const CATCH_UP_MS = 30_000;
/** How long a change of leader may take before the cluster counts as stuck. */
const CHANGE_LIMIT_MS = 60_000;
/** A node that has restarted does not vote at first. */
const SETTLE_MS = 1000;

/** How often to change the leader. After `lastMs`, no second or later round begins. */
export interface Rounds {
  readonly count: number;
  readonly lastMs: number;
}

/** Returns for each round the time from `kill -9` of the leader to the next successful write, in ms. */
export function killLeaders(cluster: RunningCluster, rounds: Rounds): Promise<number[]> {
  return changeLeaders(cluster, rounds, "kill -9", async (leader, writers) => {
    const killedMs = performance.now();
    const next = Promise.race(writers.map((writer) => writer.nextSuccess(killedMs)));
    await leader.kill();
    return (await next) - killedMs;
  });
}

/** Returns for each round the longest time that any client had to wait between two writes, in ms. */
export function stopLeaders(cluster: RunningCluster, rounds: Rounds): Promise<number[]> {
  return changeLeaders(cluster, rounds, "clean stop", async (leader, writers) => {
    for (const writer of writers) writer.takeLongestGap();
    await leader.kill("SIGTERM");
    const stoppedMs = performance.now();
    await Promise.all(writers.map((writer) => writer.nextSuccess(stoppedMs)));
    return Math.max(...writers.map((writer) => writer.takeLongestGap()));
  });
}

async function changeLeaders(
  cluster: RunningCluster,
  { count, lastMs }: Rounds,
  title: string,
  change: (leader: ServerProcess, writers: readonly GapWriter[]) => Promise<number>,
): Promise<number[]> {
  const { ports } = cluster;
  const writers = Array.from(
    { length: WRITERS_PER_NODE * ports.length },
    (_, at) => new GapWriter(ports, at % ports.length),
  );
  const gaps: number[] = [];
  try {
    for (let round = 1; round <= count; round++) {
      await sleep(SETTLE_MS);
      const leader = await cluster.leader();
      gaps.push(await Promise.race([change(leader, writers), tooLate(title)]));
      say(`${title} ${round} of ${count}: ${gaps.at(-1)!.toFixed(0)} ms`);
      await leader.restart();
      await caughtUp(await cluster.leader(), cluster.members.length - 1);
      if (performance.now() > lastMs) break;
    }
  } finally {
    for (const writer of writers) writer.stop();
  }
  return gaps;
}

async function tooLate(title: string): Promise<never> {
  await sleep(CHANGE_LIMIT_MS, undefined, { ref: false });
  throw new BasaltError("NO_LEADER", `${title}: nobody could write for ${CHANGE_LIMIT_MS / 1000} s.`);
}

/** Waits until all other nodes have synced a new write. */
async function caughtUp(leader: ServerProcess, others: number): Promise<void> {
  const confirmed = await asking(leader.port, async (node) => {
    await node.ask("SET", "gap:marker", "1");
    return node.ask("WAIT", String(others), String(CATCH_UP_MS));
  });
  if (confirmed !== others)
    throw new BasaltError("NOT_CAUGHT_UP", `A node did not catch up within ${CATCH_UP_MS / 1000} s.`);
}

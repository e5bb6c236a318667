// Starts nodes with all their usual ports, writes one key, and measures what they do afterwards.
import { setTimeout as sleep } from "node:timers/promises";
import type { Rig } from "../harness/index";
import { ThreadClock, threadFile, threadsOf } from "../measure/index";
import { asking, withFreePorts } from "../servers/index";
import type { ServerProcess } from "../servers/index";

const PORTS = ["kv", "dynamodb", "router", "manager", "router-metrics", "manager-metrics"];

export interface IdleUse {
  /** Of a core, for all threads. */
  readonly percent: number;
  /** The part of that which is not on the main thread or in the addon. Most of it is V8's compiler. */
  readonly helpersPercent: number;
  /** Of all threads. A thread that is only preempted does not count, so a busy machine hardly changes this. */
  readonly wakeUpsPerSecond: number;
}

/** One shard is on one node, and more are on three. */
export async function startIdleNodes(rig: Rig, shards: number): Promise<readonly ServerProcess[]> {
  const nodes =
    shards === 1
      ? [await rig.server(await withFreePorts(rig.basalt, PORTS))]
      : (await rig.cluster({ flags: ["--shards", shards], ports: PORTS })).members;
  await asking(nodes[0]!.port, (node) => node.ask("SET", "key", "value"));
  return nodes;
}

export async function watchIdleNode({ pid }: ServerProcess, seconds: number): Promise<IdleUse> {
  const clock = new ThreadClock(pid);
  const read = () => ({ atMs: performance.now(), wakeUps: wakeUpsOf(pid), ...clock.read() });
  const before = read();
  await sleep(seconds * 1000);
  const after = read();
  const perMs = (name: keyof typeof after): number =>
    (after[name] - before[name]) / (after.atMs - before.atMs);
  return {
    percent: (perMs("workUs") + perMs("helpersUs")) / 10,
    helpersPercent: perMs("helpersUs") / 10,
    wakeUpsPerSecond: 1000 * perMs("wakeUps"),
  };
}

function wakeUpsOf(pid: number): number {
  const of = (thread: string): number =>
    Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(threadFile(pid, thread, "status") ?? "")?.[1] ?? 0);
  return threadsOf(pid).reduce((sum, thread) => sum + of(thread), 0);
}

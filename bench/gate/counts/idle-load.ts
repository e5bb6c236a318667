// Counts how often the threads of idle nodes wake up.
import { say } from "../../harness/index";
import type { Rig } from "../../harness/index";
import { startIdleNodes, watchIdleNode } from "../../idle/idle-nodes";

/** Per second and node. */
const LIMITS = [
  { title: "one idle node", shards: 1, wakeUps: 10 },
  { title: "three idle nodes", shards: 3, wakeUps: 45 },
] as const;
const SLICE_SECONDS = 2;
/** A start or a hiccup only adds wake-ups, so one good slice is enough. */
const MAX_SLICES = 45;

/** Returns the figures that exceed their limits. */
export async function countIdleWakeUps(rig: Rig): Promise<string[]> {
  const failures: string[] = [];
  for (const { title, shards, wakeUps } of LIMITS) {
    await rig.endAll();
    const nodes = await startIdleNodes(rig, shards);
    let least = Infinity;
    for (let slice = 0; slice < MAX_SLICES && least > wakeUps; slice++) {
      const uses = await Promise.all(nodes.map((node) => watchIdleNode(node, SLICE_SECONDS)));
      least = Math.min(least, Math.max(...uses.map((use) => use.wakeUpsPerSecond)));
    }
    say(`${title}: ${Math.round(least)} wake-ups per second, of at most ${wakeUps}`);
    if (least > wakeUps) failures.push(`${title}: wake-ups`);
  }
  return failures;
}

// Runs events one after another on one cluster, each after some quiet seconds, and cuts the trace of the load into their parts.
import { setTimeout as sleep } from "node:timers/promises";
import { say } from "../harness/index";
import type { Rig } from "../harness/index";
import { Latencies } from "../load/index";
import type { LatencyTrace } from "../load/index";
import type { ClusterEvent } from "./event";
import { Stage } from "./stage";
import { percentsBetween, readThreads } from "./thread-use";

/** New connections settle, and the last event fades. */
const SETTLE_MS = 1000;

export interface CoursePlan {
  readonly events: readonly ClusterEvent[];
  readonly keys: number;
  readonly scale: number;
  readonly warmUpSeconds: number;
  readonly quietSeconds: number;
}

/** A stretch of the load. Its times are those of `Date.now()`. */
export interface Stretch {
  readonly fromMs: number;
  readonly toMs: number;
  /** Of a core, by the kind of thread, in all nodes together. */
  readonly percents: ReadonlyMap<string, number>;
}

export interface Course {
  readonly traces: readonly LatencyTrace[];
  /** In the order of the plan. */
  readonly events: readonly { readonly quiet: Stretch; readonly during: Stretch }[];
}

export async function runCourse(rig: Rig, plan: CoursePlan): Promise<Course> {
  const stage = await Stage.start(rig, plan.keys);
  const events: Course["events"][number][] = [];
  try {
    for (const event of plan.events) {
      say(event.title);
      const scene = { stage, scale: plan.scale, begin: () => undefined };
      await event.prepare?.(scene);
      await stage.startLoad();
      await Promise.all([stage.untilGathered(), sleep(events.length === 0 ? 1000 * plan.warmUpSeconds : 0)]);
      await sleep(SETTLE_MS);
      const quiet = await watch(stage, () => sleep(1000 * plan.quietSeconds));
      events.push({ quiet, during: await watch(stage, (begin) => event.run({ ...scene, begin })) });
      await event.finish?.(scene);
    }
    await stage.stopLoad();
  } finally {
    stage.admin.close();
  }
  await rig.endAll();
  return { traces: stage.traces, events };
}

async function watch({ cluster }: Stage, run: (begin: () => void) => Promise<void>): Promise<Stretch> {
  const read = () => ({ use: readThreads(cluster.pids), atMs: Date.now() });
  let from = read();
  await run(() => {
    from = read();
  });
  const to = read();
  return {
    fromMs: from.atMs,
    toMs: to.atMs,
    percents: percentsBetween(from.use, to.use, to.atMs - from.atMs),
  };
}

export function latenciesIn({ traces }: Course, { fromMs, toMs }: Stretch): Latencies {
  return Latencies.joined(
    traces.map((trace) =>
      trace.latencies({ fromSeconds: trace.secondsAt(fromMs), toSeconds: trace.secondsAt(toMs) }),
    ),
  );
}

/** The seconds of load before this time. The pauses of the load are left out. */
export function loadSecondsAt({ traces }: Course, atMs: number): number {
  return traces.reduce((sum, trace) => sum + Math.min(Math.max(trace.secondsAt(atMs), 0), trace.seconds), 0);
}

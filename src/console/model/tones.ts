// What the colours mean. A tone is also the name of a CSS class.
import type { ClusterNode, Health, Job } from "../../client/index";

export type Tone = "good" | "warn" | "bad" | "busy" | "quiet";

export const HEALTH_TONES: Readonly<Record<Health, Tone>> = {
  healthy: "good",
  degraded: "warn",
  unhealthy: "bad",
};

const HUES = 8;

/** The class with a shard's own colour. */
export function hueOf(shard: string): string {
  return `hue-${(Number(shard) - 1) % HUES}`;
}

export function stateOfNode({ state, drain, disk_short }: ClusterNode): [Tone, string] {
  if (state !== "up") return ["bad", state === "lost" ? "Lost" : "Not answering"];
  if (disk_short) return ["warn", "Disk nearly full"];
  if (drain === "none") return ["good", "Up"];
  return drain === "draining" ? ["busy", "Draining"] : ["quiet", "Drained"];
}

export function stateOfJob({ status, cancelling, waits_for_space, completed_at }: Job): [Tone, string] {
  if (completed_at !== null) {
    if (status === "completed") return ["good", "Completed"];
    return status === "failed" ? ["bad", "Failed"] : ["quiet", "Cancelled"];
  }
  if (cancelling) return ["quiet", "Cancelling"];
  if (status === "paused") return ["warn", "Paused"];
  if (waits_for_space) return ["warn", "Waiting for disk space"];
  return status === "pending" ? ["quiet", "Pending"] : ["busy", "Running"];
}

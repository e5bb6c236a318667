// States and errors in words and colours for the operator. A tone is also the name of a CSS class.
import { BasaltError } from "../../../client/index";
import type { ClusterNode, Health, Job, Shard } from "../../../client/index";
import { capitalized } from "./format";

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

export function stateOfHealth(health: Health): [Tone, string] {
  return [HEALTH_TONES[health], capitalized(health)];
}

export function stateOfShard(
  { health, status, slot_count, ranges }: Shard,
  isMoving: boolean,
): [Tone, string] {
  if (health !== "healthy") return stateOfHealth(health);
  if (isMoving) return ["busy", "Moving keys"];
  if (status === "readonly") return ["warn", "Read-only"];
  return slot_count + ranges.length === 0 ? ["quiet", "No keys"] : stateOfHealth(health);
}

export function stateOfNode({ state, drain, disk_short }: ClusterNode): [Tone, string] {
  if (state !== "up") return ["bad", state === "lost" ? "Lost" : "Not answering"];
  if (disk_short) return ["warn", "Disk nearly full"];
  if (drain === "none") return ["good", "Up"];
  return drain === "draining" ? ["busy", "Draining"] : ["quiet", "Drained"];
}

export function stateOfJob({
  status,
  cancelling,
  waits_for_space,
  completed_at,
  progress,
}: Job): [Tone, string] {
  if (completed_at !== null) {
    if (status === "completed") return ["good", "Completed"];
    return status === "failed" ? ["bad", "Failed"] : ["quiet", "Cancelled"];
  }
  if (cancelling) return ["quiet", "Cancelling"];
  if (status === "paused") return ["warn", "Paused"];
  if (waits_for_space) return ["warn", "Waiting for disk space"];
  if (progress >= 1) return ["busy", "Finishing"];
  return status === "pending" ? ["quiet", "Pending"] : ["busy", "Running"];
}

/** The node has sent no reply of its own. */
export function isSilence(error: unknown): boolean {
  return error instanceof BasaltError && (error.status === undefined || error.code === "BAD_REPLY");
}

export function messageOf(error: unknown): string {
  if (isSilence(error))
    return "The node has not answered. If you asked for a change, check whether it has happened before you try again.";
  return error instanceof Error ? error.message : String(error);
}

/** The APIs speak to programmers, and name fields, codes and exceptions. */
const REWORDINGS: readonly (readonly [RegExp, string])[] = [
  [/^`queries\.\d+` has failed, so nothing was changed: /, ""],
  [
    /^(?:TRYAGAIN |CLUSTERDOWN |ServiceUnavailable: |No leader has been found).*/s,
    "A shard has no leader at the moment, so this cannot be done. Nothing was changed.",
  ],
  [
    /^UNKNOWN .*/s,
    "The shard has lost its leader meanwhile. Check whether the change has happened before you try again.",
  ],
  [
    /^(?:NOPERM |AccessDeniedException: User).*/s,
    "Your user's rules for data do not allow this. An admin can change them.",
  ],
  [/^WRONGTYPE .*/s, "This key has another type by now. Open it again."],
  [/^`(?:\w+\.\d+\.)?(\w+)[\w.]*` in the \w+ is wrong\. Expected:? /, "Check the $1. It must be "],
  [/^`(?:\w+\.\d+\.)?(\w+)[\w.]*` in the \w+ /, "The $1 "],
  [/^(?:\w+Exception: (?:One or more parameter values were invalid: )?|ERR |READONLY |OOM )/, ""],
];

/** An error as a sentence for an operator. */
export function explain(error: unknown): string {
  if (!(error instanceof BasaltError)) return messageOf(error);
  const text = REWORDINGS.reduce((text, [form, words]) => text.replace(form, words), messageOf(error));
  return capitalized(text).replace(/(?<![.?])$/, ".");
}

export const CHANGED =
  "Somebody has changed this meanwhile, so nothing was saved. Go back, and open it again.";

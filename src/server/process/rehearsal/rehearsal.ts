// Decides when a node rehearses, and for how long. README.md explains why it does.
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { residentMemory } from "../../../base/observability/index";
import { errorText } from "../../../base/primitives/index";
import type { FullNode } from "../../protocol-wiring/index";
import { openFilesLimit } from "../descriptor-limit";
import { defaultMemory } from "../memory/memory-budget";
import { readDisk } from "../real-node";
import type { Surroundings } from "../real-node";

/** Of the whole process. V8 goes on compiling for a moment after the end. */
const CPU_MS = 8000;
/** Clients that come at once should not meet the start of a rehearsal. The pause doubles each time that clients interrupt one. */
const FIRST_CALM_SECONDS = 2;
/** The pacer asks for longer rests if clients leave less than a core idle. */
const MAX_REST_PER_WORK = 2;
/** With the limits of `scripts/node`, V8 would need over twice the time for the code of a cluster (perf-reports/latency.md). */
const LESS_INLINING = ["--max-inlined-bytecode-size=200", "--max-inlined-bytecode-size-cumulative=450"];
const NEEDED_MEMORY_BYTES = 128 * 2 ** 20;
const NEEDED_OPEN_FILES = 4096;
const NEEDED_DISK_BYTES = 2 * 2 ** 30;

/** Resolves when the rehearsal is over and has left nothing behind. A failure is only logged, because the node works without it. */
export async function rehearse(
  node: FullNode,
  surroundings: Surroundings,
  stopping: AbortSignal,
): Promise<void> {
  const { config, logger } = surroundings;
  const { start } = node.options.disk;
  const directory = join(config.dataDir, "rehearsal");
  if (node.cluster === undefined || config.core !== undefined || (start.kind === "member" && start.isAlone))
    return;
  try {
    await rm(directory, { recursive: true, force: true });
    if (config.rehearse === "no") return;
    for (const flag of LESS_INLINING) setFlagsFromString(flag);
    let usedMs = 0;
    for (let calmSeconds = FIRST_CALM_SECONDS; usedMs < CPU_MS; calmSeconds *= 2) {
      await untilCalm(node, calmSeconds, stopping);
      const lacking = await lackingRoom(surroundings);
      if (lacking !== undefined) return logger.info({ lacking }, "this node does not rehearse");
      const beganMs = cpuMs();
      const { play } = await import("./play.js");
      await play(surroundings, directory, {
        goesOn: () => !stopping.aborted && isCalm(node) && usedMs + cpuMs() - beganMs < CPU_MS,
        restMs: (workMs) => node.database.options.pacer!.restMs(workMs),
      }).finally(() => rm(directory, { recursive: true, force: true }));
      usedMs += cpuMs() - beganMs;
    }
    logger.info({ cpuMs: Math.round(usedMs) }, "this node has rehearsed");
  } catch (error) {
    if (!stopping.aborted)
      logger.warn(
        { problem: errorText(error) },
        "the rehearsal has failed, so this node will be slower when it first leads",
      );
  }
}

async function untilCalm(node: FullNode, seconds: number, signal: AbortSignal): Promise<void> {
  for (
    let left = seconds;
    left > 0;
    left = isCalm(node) && node.whyNotReady() === undefined ? left - 1 : seconds
  )
    await sleep(1000, undefined, { signal });
}

function isCalm({ database, diskHealth, monitor }: FullNode): boolean {
  return (
    database.options.pacer!.restPerWork <= MAX_REST_PER_WORK &&
    diskHealth?.isPrompt !== false &&
    monitor?.isShort !== true
  );
}

async function lackingRoom({ config }: Surroundings): Promise<string | undefined> {
  if ((openFilesLimit() ?? Infinity) < NEEDED_OPEN_FILES) return "file descriptors";
  if (residentMemory().ownBytes + NEEDED_MEMORY_BYTES > (config.memory ?? defaultMemory())) return "memory";
  const { freeBytes } = await readDisk(config.dataDir);
  return freeBytes < NEEDED_DISK_BYTES + (config.minFreeDisk ?? 0) ? "disk space" : undefined;
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

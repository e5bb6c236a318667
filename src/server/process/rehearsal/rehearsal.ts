// Decides whether and when a node rehearses. README.md explains why it does.
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { residentMemory } from "../../../base/observability/index";
import { errorText } from "../../../base/primitives/index";
import type { FullNode } from "../../protocol-wiring/index";
import { openFilesLimit } from "../descriptor-limit";
import { defaultMemory } from "../memory/memory-budget";
import { readDisk } from "../real-node";
import type { Surroundings } from "../real-node";
import { inlineLess } from "./less-inlining";
import { Pace } from "./pace";

/** Clients that come at once should not meet the start of a rehearsal. The pause doubles each time that clients interrupt one. */
const FIRST_CALM_SECONDS = 2;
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
    // An assertion of a scratch node ends the process, and must not do so at every start.
    const hasCrashed = existsSync(directory);
    await rm(directory, { recursive: true, force: true });
    if (config.rehearse === "no") return;
    inlineLess();
    if (hasCrashed)
      return logger.info("this node does not rehearse, because its last process ended during a rehearsal");
    const pace = new Pace(node, stopping);
    let pipelines = 0;
    for (let calmSeconds = FIRST_CALM_SECONDS; !pace.isOver; calmSeconds *= 2) {
      await pace.untilCalm(calmSeconds);
      const lacking = await lackingRoom(surroundings);
      if (lacking !== undefined) return logger.info({ lacking }, "this node does not rehearse");
      const { play } = await import("./play.js");
      pipelines += await play(surroundings, directory, pace).finally(() =>
        rm(directory, { recursive: true, force: true }),
      );
    }
    node.cluster.reporter.hasRehearsed = true;
    logger.info({ pipelines, cpuMs: Math.round(pace.usedMs) }, "the rehearsal is over");
  } catch (error) {
    if (!stopping.aborted)
      logger.warn(
        { problem: errorText(error) },
        "the rehearsal has failed, so this node will be slower when it first leads",
      );
  }
}

async function lackingRoom({ config }: Surroundings): Promise<string | undefined> {
  if ((openFilesLimit() ?? Infinity) < NEEDED_OPEN_FILES) return "file descriptors";
  if (residentMemory().ownBytes + NEEDED_MEMORY_BYTES > (config.memory ?? defaultMemory())) return "memory";
  const { freeBytes } = await readDisk(config.dataDir);
  return freeBytes < NEEDED_DISK_BYTES + (config.minFreeDisk ?? 0) ? "disk space" : undefined;
}

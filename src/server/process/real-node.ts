// Gives a node the parts of a real process: random numbers, memory, archives, and all protocols.
import { randomInt } from "node:crypto";
import { statfs } from "node:fs/promises";
import * as path from "node:path";
import { VERSION } from "../../base/config/index";
import type { ServerConfig } from "../../base/config/index";
import type { Logger } from "../../base/observability/index";
import { SeededRandom } from "../../base/primitives/index";
import type { Clock, Scheduler, Tracer } from "../../base/primitives/index";
import type { WhileWaiting } from "../../cluster/control/index";
import { OutputBlockPool } from "../../formats/resp/index";
import { loadAddon } from "../../storage/addon/index";
import { archiveOpener } from "../../storage/archive-files/index";
import { assembleNode } from "../assembly/index";
import type { DiskReading, NodeOptions, NodeTuning } from "../assembly/index";
import { allProtocols } from "../protocol-wiring/index";
import type { FullNode } from "../protocol-wiring/index";
import { readArchivedItems } from "./archived-items";
import type { CertificateExpiry } from "./certificate-expiry";
import { coresForRedis } from "./cores/one-server";
import type { AskCores } from "./cores/one-server";
import { clientsWithin, openFilesLimit, tablesIn } from "./descriptor-limit";
import { defaultMemory, feedShare, inFlightShare, memoryShares, searchShare } from "./memory/memory-budget";
import { REAL_PROCESSOR } from "./processor";

export interface Surroundings {
  readonly config: ServerConfig;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly tracer: Tracer | undefined;
  readonly askCores: AskCores | undefined;
  readonly tuning: NodeTuning;
  readonly mayFollow: boolean;
  readonly expiry: CertificateExpiry;
  readonly whileWaiting: WhileWaiting;
}

/** `shutdown` is called when a client sends SHUTDOWN. */
export function realNode(
  surroundings: Surroundings,
  parts: Pick<NodeOptions, "config" | "disk" | "network" | "standby" | "users">,
  shutdown: () => void,
): FullNode {
  const { config } = surroundings;
  const redisProcess = {
    fittingClients: clientsWithin(openFilesLimit(), tablesIn(config.dataDir), Infinity),
    pool: new OutputBlockPool(),
    cores: surroundings.askCores && coresForRedis(config, surroundings.askCores),
    version: VERSION,
    dataDirectory: path.resolve((config.core?.server ?? config).dataDir),
    searchDirectory: path.resolve(config.dataDir, "search"),
    searchBytes: searchShare(config),
    memoryBytes: config.memory ?? defaultMemory(),
    allocator: loadAddon().allocator,
    shutdown,
  };
  const machine = {
    ...surroundings,
    ...parts,
    random: new SeededRandom(randomInt(2 ** 47)),
    processNumber: randomInt(2 ** 47),
    processor: REAL_PROCESSOR,
    certificates: () => surroundings.expiry.state,
    hotRowsBytes: memoryShares(config).hotRowsBytes,
    maxInFlightBytes: inFlightShare(config),
    feedBytes: feedShare(config),
    openArchive: archiveOpener(redisProcess.dataDirectory),
  };
  return assembleNode(machine, allProtocols(redisProcess, readArchivedItems));
}

/** Reads the disk that holds `directory`. A thread of Node's pool waits for it, not the JavaScript thread. */
export async function readDisk(directory: string): Promise<DiskReading> {
  const { bavail, blocks, bsize } = await statfs(directory);
  return { freeBytes: bavail * bsize, totalBytes: blocks * bsize };
}

// Connects the governor to this process: its resident memory, its allocator, V8's collector and the caches of its node.
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { loadAddon } from "../../../storage/addon/index";
import type { Clock, Scheduler } from "../../../base/primitives/index";
import type { ServerConfig } from "../../../base/config/index";
import { residentMemory } from "../../../base/observability/index";
import type { Logger } from "../../../base/observability/index";
import type { FullNode } from "../../protocol-wiring/index";
import { defaultMemory, memoryShares } from "./memory-budget";
import { MemoryGovernor } from "./memory-governor";

type Collector = (options?: { type: "minor" }) => void;

/** The flag stays set, because it belongs to all threads, and a search thread may be about to use it. */
function loadCollector(): Collector {
  setFlagsFromString("--expose-gc");
  return runInNewContext("gc") as Collector;
}

export function governorOf(
  node: FullNode,
  {
    config,
    clock,
    scheduler,
    logger,
  }: { config: ServerConfig; clock: Clock; scheduler: Scheduler; logger: Logger },
): MemoryGovernor {
  const { storage } = node.options.disk;
  const { memory } = node.shards;
  const { allocator } = loadAddon();
  const { cacheBytes, hotRowsBytes } = memoryShares(config);
  let collector: Collector | undefined;
  const collect: Collector = (...options) => {
    collector ??= loadCollector();
    collector(...options);
  };
  const governor = new MemoryGovernor({
    // An option for a single cache may exceed its part.
    memoryBytes: Math.max(config.memory ?? defaultMemory(), cacheBytes + hotRowsBytes),
    hotRows: { bytes: hotRowsBytes, isFixed: config.hotRowsBytes !== undefined },
    blockCache: { bytes: cacheBytes, isFixed: config.cacheBytes !== undefined },
    clock,
    scheduler,
    logger,
    process: {
      ownBytes: () => residentMemory().ownBytes,
      freeBytes: () => allocator.usage()?.freeBytes ?? 0,
      releaseFree: (done) => storage.releaseMemory(done),
      collectGarbage: () => collect(),
      collectYoungGarbage: () => collect({ type: "minor" }),
      hotRowsBytes: () => memory.heldRowsBytes,
      limitHotRows: (bytes) => memory.afford(bytes),
      limitBlockCache: (bytes) => storage.limitCache?.(bytes) ?? 0,
    },
  });
  node.redis.clientMemory.onEvicted = () => governor.poll();
  return governor;
}

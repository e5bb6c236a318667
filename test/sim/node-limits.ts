// The limits of a run's processes, drawn from its seed. Many are small, so that rare paths become common.
import type { SeededRandom } from "../../src/base/primitives/index";
import type { ServerConfig } from "../../src/base/config/index";
import type { EvaluatorLimits } from "../../src/database/kv/index";
import { createLogger } from "../../src/base/observability/index";
import { limitCollections } from "./collection-limits";

/** The limits and probabilities that differ from run to run. */
export interface NodeLimits {
  readonly hotRowsBytes: number;
  readonly maxInFlightBytes: number;
  readonly maxBatchBytes: number;
  /** A longer batch is split into fragments. */
  readonly maxEntryBytes: number;
  readonly maxEffectsBytes: number;
  readonly stageBytes: number;
  /** The chance that a short EXEC runs as a long write, and the chance that a step has used up its turn. */
  readonly longExecs: number;
  readonly slowSteps: number;
  readonly outputLimitBytes: number;
  readonly keepEntries: number;
  readonly maxLogBytes: number;
  /** The chance that storage finds a row in memory. */
  readonly inMemory: number;
  readonly sweptRowsPerSecond: number;
  /**
   * The chance that a batch counts as awaited although the evaluator does not say so. This may change only the timing.
   */
  readonly awaited: number;
}

/** The limits that belong to the evaluator. */
export function evaluatorLimits(limits: NodeLimits): EvaluatorLimits {
  const { maxBatchBytes, maxEntryBytes, maxEffectsBytes, stageBytes } = limits;
  return { maxBatchBytes, maxEntryBytes, maxEffectsBytes, stageBytes, lingerMs: 5 };
}

/** The sweeper's turns are far below the real limit of effects, but two expired fields may exceed a simulated one. */
export function liftEffectsLimit({ limits }: { readonly limits: EvaluatorLimits }): void {
  Object.assign(limits, { maxEffectsBytes: 1 << 30 });
}

/** The limits that are options of a server. */
export function configuredLimits(limits: NodeLimits): Partial<ServerConfig> {
  const { outputLimitBytes, sweptRowsPerSecond: sweepRate } = limits;
  return { outputLimitBytes, sweepRate, maxClients: 1000 };
}

export const SILENT = createLogger("silent");
/** What a simulated process tells Redis clients about itself. */
export const SIMULATED_PROCESS = { version: "0.0.0", dataDirectory: "/data", shutdown: () => undefined };

/** Draws the limits of a run, and applies those that are constants in src/. */
export function randomLimits(random: SeededRandom): NodeLimits {
  limitCollections(random);
  return {
    hotRowsBytes: random.pick([0, 1500, 6000, 1 << 20]),
    maxInFlightBytes: random.pick([400, 3000, 1 << 20, 1 << 20]),
    maxBatchBytes: random.pick([100, 600, 1 << 20, 1 << 20]),
    outputLimitBytes: random.pick([60, 400, 1 << 20, 1 << 20]),
    keepEntries: random.pick([0, 5, 1000]),
    maxLogBytes: random.pick([500, 5000, 1 << 28]),
    maxEntryBytes: random.pick([60, 200, 1 << 20]),
    maxEffectsBytes: random.pick([400, ...Array.from({ length: 7 }, () => 1 << 30)]),
    stageBytes: random.pick([1, 1, 150, 1 << 20]),
    longExecs: random.pick([0, 0.3, 1]),
    slowSteps: random.pick([0, 0.3, 0.8]),
    inMemory: random.pick([1, 0.95, 0.6, 0.1]),
    sweptRowsPerSecond: random.pick([20, 200, 20_000]),
    awaited: random.pick([0, 0.5, 1]),
  };
}

// How an evaluator is made: the parts that it uses, and its limits.
import type { Clock, Pacer, Scheduler } from "../../base/primitives/index";
import type { RowStorage } from "../../storage/engine/index";
import type { LightLoad } from "./batches/light-load";
import type { EvaluatorStatistics } from "./evaluator-statistics";
import type { FeedList } from "./feeds/feed-list";
import type { NodeMemory } from "./node-memory";
import type { RoundServices } from "./rounds/round-services";
import type { StandbyState } from "./standby-state";

export interface EvaluatorOptions extends Partial<EvaluatorLimits> {
  readonly storage: RowStorage;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** Stretches `lingerMs`. */
  readonly pacer?: Pacer;
  /** Shared by all groups of the node. */
  readonly memory: NodeMemory;
  /** By default, the group has its own. */
  readonly statistics?: EvaluatorStatistics;
  /** By default, the group has its own. */
  readonly load?: LightLoad;
  /** Without these, the group takes part in no round. */
  readonly rounds?: RoundServices;
  /** On a standby, only `Evaluator.leadership.copy` changes rows. The effects of evaluations, such as the deletion of an expired key, are dropped. */
  readonly standby?: StandbyState | undefined;
  /** Tells whether the present evaluation rests on a guess and will be taken back. By default, none does. */
  readonly isVoid?: () => boolean;
  /** Only for the evaluator of a transaction over several groups: see `Session.claimAllKeys`. */
  readonly claimAllKeys?: () => boolean;
  /** Only for that evaluator: the feeds of which this node has heard. */
  readonly knownFeeds?: () => FeedList;
}

export interface EvaluatorLimits {
  /** A batch of this size is sealed before its turn ends. */
  readonly maxBatchBytes: number;
  /** A longer batch is split into entries of about this size. */
  readonly maxEntryBytes: number;
  /** A command with larger effects is refused. Staged rows do not count. */
  readonly maxEffectsBytes: number;
  /** Staged rows are logged in entries of about this size. */
  readonly stageBytes: number;
  /** A batch for which no client waits stays open this long, to share its entry with the next write. */
  readonly lingerMs: number;
}

/** The group's part in transactions over several groups. */
export interface GroupTransactions {
  /** A term begins. Locks the keys of prepared transactions, before anything is evaluated. */
  leading(): void;
  /** Leadership was lost. */
  following(): void;
}

const MIB = 1024 * 1024;
/** Slightly more than the largest request that Redis accepts (1 GiB). */
const DEFAULT_EFFECTS_BYTES = 1088 * MIB;

export function limitsOf(options: Partial<EvaluatorLimits>): EvaluatorLimits {
  return {
    maxBatchBytes: options.maxBatchBytes ?? MIB,
    maxEntryBytes: options.maxEntryBytes ?? 4 * MIB,
    maxEffectsBytes: options.maxEffectsBytes ?? DEFAULT_EFFECTS_BYTES,
    stageBytes: options.stageBytes ?? MIB,
    lingerMs: options.lingerMs ?? 0,
  };
}

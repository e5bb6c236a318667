// Counts of what evaluators do. All groups of a node may share one object, so that its figures describe the node.
import { LatencyHistogram } from "../../base/primitives/index";

export class EvaluatorStatistics {
  batchesTotal = 0;
  operationsTotal = 0;
  bytesTotal = 0;
  /** Batches that were proposed as parts of rounds, and parts that a new leader has found pending. */
  partsTotal = 0;
  recoveredPartsTotal = 0;
  loadsTotal = 0;
  congestionsTotal = 0;
  /** Keys that were deleted because they had expired. */
  expiredTotal = 0;
  evictedTotal = 0;
  readonly batchOperations = new LatencyHistogram();
  readonly batchBytes = new LatencyHistogram();
  /** From sealing to commit. */
  readonly commitUs = new LatencyHistogram();
}

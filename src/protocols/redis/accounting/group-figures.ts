// Figures of all groups of this node together.
import type { Placement } from "../../../database/kv/index";

export interface GroupFigures {
  readonly hotRows: number;
  readonly hotRowsBytes: number;
  readonly hitsTotal: number;
  readonly missesTotal: number;
  readonly inFlightBytes: number;
  /** Clients that watch keys. */
  readonly watchers: number;
}

export function groupFigures(placement: Placement): GroupFigures {
  const sum = { hotRows: 0, hotRowsBytes: 0, hitsTotal: 0, missesTotal: 0, inFlightBytes: 0, watchers: 0 };
  for (const { evaluator } of placement.all) {
    if (evaluator === undefined) continue;
    const { rows, bytes, hitsTotal, missesTotal } = evaluator.cacheStatistics;
    sum.hotRows += rows;
    sum.hotRowsBytes += bytes;
    sum.hitsTotal += hitsTotal;
    sum.missesTotal += missesTotal;
    sum.inFlightBytes += evaluator.backpressure.inFlightBytes;
    sum.watchers += evaluator.watches.watcherCount;
  }
  return sum;
}

// How much log the nodes of a run keep, and how they transfer snapshots. Most runs keep little, so that a node that was
// down for a moment needs a snapshot.
import type { SeededRandom } from "../../../../src/base/primitives/index";
import type { CompactionLimits } from "../../../../src/raft/host/log/compaction";
import type { SnapshotLimits } from "../../../../src/raft/host/snapshots/snapshot-limits";

export interface ReplicationLimits {
  readonly compaction: Partial<CompactionLimits>;
  readonly snapshots: Partial<SnapshotLimits>;
  /** The size of the files of a snapshot. */
  readonly snapshotFileBytes: number;
}

export const SHORT_LOG = {
  keepEntries: 5,
  minEntries: 1,
  keepBytes: 0,
  keepBytesForActive: 0,
  enoughBytes: 1,
};

export function randomReplicationLimits(random: SeededRandom, keepEntries: number): ReplicationLimits {
  const keepBytes = random.pick([0, 0, 500, 1 << 26]);
  return {
    compaction: {
      keepEntries,
      minEntries: random.pick([1, 20]),
      keepBytes,
      keepBytesForActive: keepBytes + random.pick([0, 5000]),
    },
    snapshots: { chunkBytes: random.pick([50, 700, 1 << 18]), chunksInFlight: random.between(1, 8) },
    snapshotFileBytes: random.pick([100, 2000]),
  };
}

// Keeps the milestones of all groups (raft/host/log/history.ts) over a restart. A crash may lose the last ones, which are then read from the log.
import { Layout, StoredFormat } from "../../../base/primitives/index";
import type { Milestone } from "../../../raft/host/index";
import { writeInBackground } from "../background-metadata";
import type { Needs } from "../cluster-scope";

const RECORD = "milestones";
const { varint } = Layout;
export const MILESTONES = new StoredFormat(
  Layout.of({
    group: Layout.u32,
    replica: Layout.replicaId,
    milestones: Layout.of<Milestone>({ index: varint, term: varint, ms: varint }).list(Layout.u16),
  })
    .list()
    .format(1),
  "The record of the logs' milestones",
  "CORRUPT_METADATA",
  "Remove the node, and let it join again with an empty directory.",
);

export class StoredMilestones {
  private readonly written = new WeakSet<readonly Milestone[]>();

  /** Throws BasaltError CORRUPT_METADATA. */
  constructor(private readonly options: Needs<"replicas" | "storage">) {
    const record = options.storage.readMetadata(RECORD);
    const groups = record === undefined ? [] : MILESTONES.decode(record);
    for (const { group, raft } of options.replicas) {
      const stored = groups.find((each) => each.group === group && each.replica === raft.replicaId);
      // A lone node has nobody to contradict, and could not replace an old entry that is damaged.
      if (stored !== undefined || !raft.isAlone) raft.history.restore(stored?.milestones ?? []);
    }
  }

  /** Writes only if a group has a new milestone. */
  write(): void {
    const { replicas, storage } = this.options;
    const isWritten = (milestones: readonly Milestone[]): boolean =>
      milestones.length === 0 || this.written.has(milestones);
    if (replicas.every(({ raft }) => isWritten(raft.history.milestones))) return;
    const groups = replicas.map(({ group, raft }) => ({
      group,
      replica: raft.replicaId,
      milestones: raft.history.milestones,
    }));
    for (const { milestones } of groups) this.written.add(milestones);
    writeInBackground(storage, RECORD, MILESTONES.encode(groups), "mayLag");
  }
}

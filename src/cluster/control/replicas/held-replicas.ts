// Which replica of each group this node has, or had last. The node syncs this before it opens a replica, and before it deletes one.
//
// Its copy of the catalog cannot serve: after a crash it may be older than before, and list a replica that the node has deleted.
// Opened again, that replica would be empty but have its old vote.
import { Layout, StoredFormat } from "../../../base/primitives/index";
import type { Storage } from "../../../storage/engine/index";

export interface HeldReplica {
  readonly generation: number;
  /** Its data are deleted, or about to be. */
  readonly isRetired: boolean;
}

const RECORD = "replicas";
const ENTRY = Layout.of({ group: Layout.u32, generation: Layout.u32, isRetired: Layout.flag });
export const HELD_REPLICAS = new StoredFormat(
  ENTRY.list()
    .format(1)
    .as<Map<number, HeldReplica>>(
      (replicas) => Array.from(replicas, ([group, replica]) => ({ group, ...replica })),
      (entries) => new Map(entries.map(({ group, ...replica }) => [group, replica])),
    ),
  "The list of this node's replicas",
  "CORRUPT_METADATA",
  "Remove the node, and let it join again with an empty directory.",
);
/** Of a group without an entry. */
const FIRST: HeldReplica = { generation: 0, isRetired: false };

export class HeldReplicas {
  private readonly byGroup: Map<number, HeldReplica>;

  /** Throws BasaltError CORRUPT_METADATA. */
  constructor(private readonly storage: Pick<Storage, "readMetadata" | "writeMetadata">) {
    this.byGroup = HELD_REPLICAS.decode(storage.readMetadata(RECORD) ?? HELD_REPLICAS.encode(new Map()));
  }

  get all(): ReadonlyMap<number, HeldReplica> {
    return this.byGroup;
  }

  of(group: number): HeldReplica {
    return this.byGroup.get(group) ?? FIRST;
  }

  /** The lowest generation that this node may still open. */
  lowestGeneration(group: number): number {
    const { generation, isRetired } = this.of(group);
    return isRetired ? generation + 1 : generation;
  }

  /** Syncs all entries at once. */
  write(entries: ReadonlyMap<number, HeldReplica>): void {
    if (entries.size === 0) return;
    for (const [group, replica] of entries) this.byGroup.set(group, replica);
    this.storage.writeMetadata(RECORD, HELD_REPLICAS.encode(this.byGroup));
  }
}

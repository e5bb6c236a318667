// The groups in which a node that has joined is still a newcomer (raft/host/leadership/newcomer.ts). The node syncs a group's entry before it
// opens the group, because a restart must not end the wait.
//
// These are the groups that exist when the node joins. It may be a first voter of a later one, which needs its campaign.
import { Layout, StoredFormat } from "../../base/index";
import type { Storage } from "../../storage/index";

interface Entries {
  /** The groups of the catalog have been entered. */
  readonly isComplete: boolean;
  readonly groups: readonly number[];
}

const RECORD = "new replicas";
export const NEW_REPLICAS = new StoredFormat<Entries>(
  Layout.of({ isComplete: Layout.flag, groups: Layout.u32.list() }).format(1),
  "The list of this node's new replicas",
  "CORRUPT_METADATA",
  "Remove the node, and let it join again with an empty directory.",
);

export class NewReplicas {
  private entries: Entries;

  /** Throws BasaltError CORRUPT_METADATA. */
  constructor(private readonly storage: Pick<Storage, "readMetadata" | "writeMetadata">) {
    const stored = storage.readMetadata(RECORD);
    this.entries =
      typeof stored === "string" ? NEW_REPLICAS.decode(stored) : { isComplete: true, groups: [] };
  }

  has(group: number): boolean {
    return this.entries.groups.includes(group);
  }

  /** The node has just joined, and opens these groups before it has a catalog. */
  begin(groups: readonly number[]): void {
    this.write({ isComplete: false, groups });
  }

  /** Only the first call after `begin` counts. */
  complete(groups: readonly number[]): void {
    if (!this.entries.isComplete)
      this.write({ isComplete: true, groups: [...this.entries.groups, ...groups] });
  }

  remove(group: number): void {
    if (this.has(group))
      this.write({ ...this.entries, groups: this.entries.groups.filter((id) => id !== group) });
  }

  private write(entries: Entries): void {
    this.storage.writeMetadata(RECORD, NEW_REPLICAS.encode(entries));
    this.entries = entries;
  }
}

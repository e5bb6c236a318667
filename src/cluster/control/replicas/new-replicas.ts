// The groups in which a node that has joined is still a newcomer (raft/host/leadership/newcomer.ts). The node syncs a group's entry before it
// opens the group, because a restart must not end the wait.
//
// These are the groups that exist when the node joins. It may be a first voter of a later one, which needs its campaign. The leader's answer
// names them. With a leader of an earlier release, they are those of the node's first catalog.
import { Layout, StoredFormat } from "../../../base/primitives/index";
import type { Admission, NewcomerRecord } from "../../../raft/host/index";
import type { Storage } from "../../../storage/engine/index";
import { writeInBackground } from "../background-metadata";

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

const ADMISSIONS_RECORD = "admissions";
export const ADMISSIONS = new StoredFormat<readonly (Admission & { readonly group: number })[]>(
  Layout.of({ group: Layout.u32, term: Layout.u64, index: Layout.u64 }).list().format(1),
  "The list of this node's admissions",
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

  /** undefined if the node is no newcomer in the group. */
  recordOf(group: number): NewcomerRecord | undefined {
    if (!this.has(group)) return undefined;
    return {
      admission: this.admissions().find((each) => each.group === group),
      heard: (admission) => {
        const others = this.admissions().filter((each) => each.group !== group && this.has(each.group));
        writeInBackground(
          this.storage,
          ADMISSIONS_RECORD,
          ADMISSIONS.encode([...others, { group, ...admission }]),
        );
      },
      arrived: () => this.remove(group),
    };
  }

  /** The node has just joined a cluster whose groups all have lower ids than this one. */
  beginBelow(nextGroup: number): void {
    this.write({ isComplete: true, groups: Array.from({ length: nextGroup - 1 }, (_, at) => at + 1) });
  }

  /** The node has just joined, and opens these groups before it has a catalog. */
  begin(groups: readonly number[]): void {
    const known = this.entries.groups;
    this.write({
      isComplete: known.length > 0 && this.entries.isComplete,
      groups: [...new Set([...known, ...groups])],
    });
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

  private has(group: number): boolean {
    return this.entries.groups.includes(group);
  }

  private admissions(): ReturnType<typeof ADMISSIONS.decode> {
    const stored = this.storage.readMetadata(ADMISSIONS_RECORD);
    return stored === undefined ? [] : ADMISSIONS.decode(stored);
  }

  private write(entries: Entries): void {
    writeInBackground(this.storage, RECORD, NEW_REPLICAS.encode(entries));
    this.entries = entries;
  }
}

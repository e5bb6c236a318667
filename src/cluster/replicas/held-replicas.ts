// Which replica of each group this node has, or had last. The node syncs this before it opens a replica, and before it deletes one.
//
// Its copy of the catalog cannot serve: after a crash it may be older than before, and list a replica that the node has deleted.
// Opened again, that replica would be empty but have its old vote.
import { BasaltError } from "../../base/index";
import type { ByteString } from "../../base/index";
import { getU32String, u32String } from "../../storage/index";
import type { Storage } from "../../storage/index";

export interface HeldReplica {
  readonly generation: number;
  /** Its data are deleted, or about to be. */
  readonly isRetired: boolean;
}

const RECORD = "replicas";
const FORMAT = "\x01";
const ENTRY_BYTES = 9;
/** Of a group without an entry. */
const FIRST: HeldReplica = { generation: 0, isRetired: false };

export class HeldReplicas {
  private readonly byGroup: Map<number, HeldReplica>;

  /** Throws BasaltError CORRUPT_METADATA. */
  constructor(private readonly storage: Pick<Storage, "readMetadata" | "writeMetadata">) {
    this.byGroup = decodeHeldReplicas(storage.readMetadata(RECORD) ?? FORMAT);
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
    this.storage.writeMetadata(RECORD, encodeHeldReplicas(this.byGroup));
  }
}

export function encodeHeldReplicas(replicas: ReadonlyMap<number, HeldReplica>): ByteString {
  const entries = Array.from(replicas, ([group, { generation, isRetired }]) => {
    return u32String(group) + u32String(generation) + (isRetired ? "\x01" : "\x00");
  });
  return FORMAT + entries.join("");
}

export function decodeHeldReplicas(record: ByteString): Map<number, HeldReplica> {
  if (!record.startsWith(FORMAT) || (record.length - FORMAT.length) % ENTRY_BYTES !== 0) {
    throw new BasaltError(
      "CORRUPT_METADATA",
      "The list of this node's replicas cannot be decoded. Remove the node, and let it join again with an empty directory.",
    );
  }
  const replicas = new Map<number, HeldReplica>();
  for (let at = FORMAT.length; at < record.length; at += ENTRY_BYTES) {
    const generation = getU32String(record, at + 4);
    replicas.set(getU32String(record, at), { generation, isRetired: record[at + 8] !== "\x00" });
  }
  return replicas;
}

// With --rejoin, an empty directory that has heard of a cluster notes the address of a member. It never founds a cluster afterwards,
// even if that member is down when the node starts again.
import { Layout, StoredFormat } from "../../../base/primitives/index";
import type { Storage } from "../../../storage/engine/index";

const NAME = "known cluster";
export const KNOWN_CLUSTER = new StoredFormat(
  Layout.utf8(Layout.u16).format(1),
  "The address of a known cluster",
  "CORRUPT_METADATA",
);

/** Throws BasaltError CORRUPT_METADATA. */
export function knownMember(storage: Pick<Storage, "readMetadata">): string | undefined {
  const stored = storage.readMetadata(NAME);
  return stored === undefined ? undefined : KNOWN_CLUSTER.decode(stored);
}

/** Syncs the address, unless there is one. */
export function noteMember(storage: Pick<Storage, "readMetadata" | "writeMetadata">, address: string): void {
  if (knownMember(storage) === undefined) storage.writeMetadata(NAME, KNOWN_CLUSTER.encode(address));
}

// The record that marks the directory of a standby. standby/README.md has the format.
import { Layout, StoredFormat } from "../../../base/primitives/index";
import type { LaidOut } from "../../../base/primitives/index";
import type { Storage } from "../../../storage/engine/index";

const PHASES = ["following", "promoting", "promoted"] as const;
const ROLE_NAME = "standby";
const ROLE_LAYOUT = Layout.of({
  phase: Layout.u8.choice(PHASES),
  /** From its promotion on, the moment up to which the node has the data of its primary. Before that, 0. */
  momentMs: Layout.u48,
  /** The id of the primary. */
  cluster: Layout.text(Layout.u16),
});
export type StandbyRole = LaidOut<typeof ROLE_LAYOUT>;
export const ROLE = new StoredFormat(ROLE_LAYOUT.format(1), "The record of a standby", "CORRUPT_METADATA");

/** undefined for a directory that has never been a standby's. */
export function readStandbyRole(storage: Pick<Storage, "readMetadata">): StandbyRole | undefined {
  const stored = storage.readMetadata(ROLE_NAME);
  return stored === undefined ? undefined : ROLE.decode(stored);
}

export function writeStandbyRole(storage: Pick<Storage, "writeMetadata">, role: StandbyRole): void {
  storage.writeMetadata(ROLE_NAME, ROLE.encode(role));
}

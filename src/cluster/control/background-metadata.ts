// Metadata that a timer or a message of Raft writes, so that no caller could handle an error.
import { BasaltError } from "../../base/primitives/index";
import type { Storage } from "../../storage/engine/index";

/** A storage that fails tells the node by itself, which then stops. It syncs nothing more, so no vote or acknowledgement can follow. */
export function inBackground(write: () => void): void {
  try {
    write();
  } catch (error) {
    if (!(error instanceof BasaltError) || error.code !== "STORAGE_FAILED") throw error;
  }
}

export function writeInBackground(
  storage: Pick<Storage, "writeMetadata">,
  ...write: Parameters<Storage["writeMetadata"]>
): void {
  inBackground(() => storage.writeMetadata(...write));
}

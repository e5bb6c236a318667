// Audit entries that group 1 has not taken in time. The node syncs them to its own metadata before it answers their callers, and sends them again
// after a restart.
import type { Storage } from "../../storage/index";
import { decodeJsonRow, encodeJsonRow } from "../json-rows";
import type { Appended } from "./audit-rows";

export type EntryStorage = Pick<Storage, "readMetadata" | "writeMetadata">;
type Entries = Appended["entries"];

const NAME = "audit entries";

export class KeptEntries {
  private stored: string;

  constructor(private readonly storage: EntryStorage) {
    this.stored = storage.readMetadata(NAME) ?? "";
  }

  get isEmpty(): boolean {
    return this.stored === "";
  }

  read(): Entries {
    return this.isEmpty ? [] : (decodeJsonRow(this.stored, "The list of waiting audit entries") as Entries);
  }

  /** Blocks until they are on the disk. */
  replace(entries: Entries): void {
    const value = entries.length === 0 ? "" : encodeJsonRow(entries);
    if (value !== this.stored) this.storage.writeMetadata(NAME, (this.stored = value));
  }
}

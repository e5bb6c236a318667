// Walks back from an entry of an archive's audit log, through those of the same action.
import { auditEntryOf } from "../../database/access/index";
import type { StoredEntry as AuditEntry } from "../../database/access/index";
import { chainOf, listingOf, momentOf, pagesOf } from "../../storage/archive-files/index";
import type { ArchiveFiles, ArchiveWindow, ShardFile } from "../../storage/archive-files/index";
import { timeInEra } from "../../base/primitives/index";
import { FIRST_GROUP } from "../../database/routing/index";
import {
  OperationReader,
  OperationTag,
  PAYLOAD_HEADER_BYTES,
  Space,
  readPayloadHeader,
} from "../../storage/engine/index";

export interface FoundEntry {
  readonly entry: AuditEntry;
  /** Of group 1. */
  readonly history: number;
}

/** Yields the successes, newest first. Files that end before `sinceMs` are not read. */
export async function* earlierEntries(
  files: ArchiveFiles,
  window: ArchiveWindow,
  { entry, history }: FoundEntry,
  sinceMs = 0,
): AsyncGenerator<AuditEntry, void, void> {
  const { segments } = chainOf(await listingOf(files, FIRST_GROUP), window, FIRST_GROUP, history);
  const last = segments.findIndex(({ lastMs }) => lastMs > storedMsOf(entry.id));
  let { id } = entry;
  for (const file of segments.slice(0, last < 0 ? undefined : last + 1).reverse()) {
    if (timeInEra(file.lastMs) < sinceMs) return;
    for (const each of (await entriesIn(files, file, entry.action)).reverse()) {
      // Files may overlap.
      if (each.id >= id) continue;
      ({ id } = each);
      yield each;
    }
  }
}

/** An id begins with the time at which its entry was stored. */
export function storedMsOf(id: string): number {
  return parseInt(id.slice(0, 12), 16);
}

async function entriesIn(files: ArchiveFiles, file: ShardFile, action: string): Promise<AuditEntry[]> {
  const entries: AuditEntry[] = [];
  for await (const page of pagesOf(files, file)) {
    for (const { payload: bytes } of page.filter((logged) => momentOf(logged) !== undefined)) {
      const payload = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
      const { operationCount } = readPayloadHeader(payload);
      const reader = new OperationReader(payload, PAYLOAD_HEADER_BYTES, payload.length, operationCount);
      while (reader.next()) {
        const { tag, keyStart, keyEnd, valueStart, valueEnd } = reader;
        if (tag !== OperationTag.put || payload[keyStart] !== Space.groupRow) continue;
        const entry = auditEntryOf(
          payload.toString("latin1", keyStart, keyEnd),
          payload.toString("latin1", valueStart, valueEnd),
        );
        if (entry?.action === action && entry.error === "") entries.push(entry);
      }
    }
  }
  return entries;
}

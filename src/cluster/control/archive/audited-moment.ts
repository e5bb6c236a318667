// Finds the last moment before the change that an audit entry records. It needs only the archived log of group 1.
//
// The entry is made after the change, so its time is too late. But these changes also write a certain row of group 1. With several groups that
// is the end of a transaction, and the moment must precede its prepare. Otherwise the restored node would commit it.
//
//   log of group 1     … SET a ─── prepare ─── end, with the row of databases ─── audit entry "database.flush_all"
//                               ▲ the moment
import { USERS_VERSION, USER_PREFIX, auditEntryOf, databasesOfEntry } from "../../../database/access/index";
import type { StoredEntry as AuditEntry } from "../../../database/access/index";
import {
  chainOf,
  historiesOf,
  listingOf,
  momentOf,
  pagesOf,
  readAhead,
} from "../../../storage/archive-files/index";
import type { ArchiveFiles, ArchiveWindow, Moment, ShardFile } from "../../../storage/archive-files/index";
import { ERA_MS, eraOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { LOGICAL_DATABASES, PREPARED_RECORD, isLater, physicalDatabases } from "../../../database/kv/index";
import { FIRST_GROUP } from "../../../database/routing/index";
import {
  MetaField,
  OperationReader,
  OperationTag,
  PAYLOAD_HEADER_BYTES,
  Space,
  metaKey,
  readPayloadHeader,
} from "../../../storage/engine/index";
import type { StoredEntry } from "../../../storage/engine/index";

export interface AuditedMoment {
  readonly entry: AuditEntry;
  readonly moment: Moment;
  /** Of group 1. */
  readonly history: number;
  /** The archive lacks a part of the log after the entry. */
  readonly hasGapAfter: boolean;
}

interface Change {
  readonly index: number;
  readonly moment: Moment;
  readonly key: ByteString;
  /** undefined for a deletion. */
  readonly value: ByteString | undefined;
}

const PREPARED = String.fromCharCode(Space.transaction, PREPARED_RECORD);
const SEARCHED_SPACES: readonly number[] = [Space.meta, Space.groupRow, Space.transaction];
/** A command may wait for locks and leaders before its entry is made. */
const SEARCH_MS = 60_000;
export const ENTRY_ID = /^[0-9a-f]{16}$/;

/** `wanted` is the id of an entry, or an action, of which the last success counts. undefined if the archive has no such entry. */
export async function momentBefore(
  files: ArchiveFiles,
  window: ArchiveWindow,
  wanted: string,
): Promise<AuditedMoment | undefined> {
  const listing = await listingOf(files, FIRST_GROUP);
  for (const [age, history] of historiesOf(window.spans, FIRST_GROUP).toReversed().entries()) {
    const chain = chainOf(listing, window, FIRST_GROUP, history);
    // An audit entry follows its change, so it may lie after the window's end.
    const endIndex = chain.segments.at(-1)?.last ?? 0;
    const later = listing.segments.filter(
      (file) => file.history === history && file.first > endIndex && !file.isPartial,
    );
    const segments = [...chain.segments, ...later];
    const found = await findEntry(files, segments, wanted);
    if (found === undefined) continue;
    const { entry, stored } = found;
    const ms = eraOf(stored.moment.ms) * ERA_MS + entry.timeMs;
    const isMeant = entry.error === "" || entry.error === "UNKNOWN" ? matcherOf(entry) : () => false;
    const start = await lastStart(changesIn(files, near(segments, ms)), isMeant, stored);
    const hasGapAfter = age > 0 || chain.holes.some(({ last }) => last > stored.index);
    return { entry, moment: previous(start ?? { ms, counter: 0 }), history, hasGapAfter };
  }
  return undefined;
}

/**
 * The result takes all changes in their order, and recognizes those that the entry may record. Another client can write the same row before
 * the entry is stored: it flushes another database, or creates the deleted table again.
 */
function matcherOf(entry: AuditEntry): (change: Change) => boolean {
  const rows = rowsOf(entry);
  const all = Array.from({ length: LOGICAL_DATABASES }, (_, database) => database);
  const databases = databasesOfEntry(entry) ?? all;
  let before: readonly number[] = [];
  return ({ key, value }) => {
    if (!rows.includes(key)) return false;
    if (entry.action === "table.delete") return value === undefined;
    // SWAPDB 0 0 changes no id.
    if (entry.resource !== "database" || value === undefined || databases[0] === databases[1]) return true;
    const after = physicalDatabases(value);
    const haveChanged = databases.every((database) => after[database] !== before[database]);
    before = after;
    return haveChanged;
  };
}

/** The rows that show the change. They are named exactly, or a change beside it would be taken for it. */
function rowsOf({ action, resource, resourceId }: AuditEntry): readonly ByteString[] {
  if (resource === "database") return [metaKey(MetaField.databases)];
  if (resource === "table") return [`${metaKey(MetaField.table)}\x01${resourceId}`];
  if (action === "config.set") return [metaKey(MetaField.settings)];
  if (resource !== "user" || action === "user.save") return [];
  if (resourceId === "" || resourceId.endsWith("…")) return [USERS_VERSION];
  return resourceId.split(" ").map((name) => USER_PREFIX + Buffer.from(name).toString("latin1"));
}

async function findEntry(
  files: ArchiveFiles,
  segments: readonly ShardFile[],
  wanted: string,
): Promise<{ readonly entry: AuditEntry; readonly stored: Change } | undefined> {
  // An id begins with the time at which the entry was stored.
  const candidates = ENTRY_ID.test(wanted) ? near(segments, parseInt(wanted.slice(0, 12), 16)) : segments;
  for await (const [, pages] of readAhead(candidates.toReversed(), (file) => pagesOf(files, file))) {
    let found;
    for await (const stored of changesOf(pages, 0)) {
      const entry = stored.value === undefined ? undefined : auditEntryOf(stored.key, stored.value);
      if (entry?.id === wanted || (entry?.action === wanted && entry.error === "")) found = { entry, stored };
    }
    if (found !== undefined) return found;
  }
  return undefined;
}

function near(segments: readonly ShardFile[], ms: number): readonly ShardFile[] {
  const end = segments.findIndex(({ lastMs }) => lastMs > ms + SEARCH_MS / 10);
  return segments.slice(0, end < 0 ? undefined : end + 1).filter(({ lastMs }) => lastMs >= ms - SEARCH_MS);
}

/** The time of the log entry with which the last meant change began, before the audit entry was stored. */
async function lastStart(
  changes: AsyncIterable<Change>,
  isMeant: (change: Change) => boolean,
  audit: Change,
): Promise<Moment | undefined> {
  const prepared = new Map<ByteString, Moment>();
  let entry = { index: 0, start: audit.moment, changesRows: false };
  let found: Moment | undefined;
  const endEntry = (): void => {
    if (entry.changesRows && !isLater(entry.start, audit.moment)) found = entry.start;
  };
  for await (const change of changes) {
    const { index, moment, key, value } = change;
    if (index > entry.index) {
      endEntry();
      entry = { index, start: moment, changesRows: false };
    }
    if (isMeant(change)) entry.changesRows = true;
    if (!key.startsWith(PREPARED)) continue;
    const began = prepared.get(key);
    if (value !== undefined) prepared.set(key, moment);
    else if (prepared.delete(key) && isLater(entry.start, began!)) entry.start = began!;
  }
  endEntry();
  return found;
}

async function* changesIn(files: ArchiveFiles, segments: readonly ShardFile[]): AsyncGenerator<Change> {
  let lastIndex = 0;
  for await (const [{ last }, pages] of readAhead(segments, (file) => pagesOf(files, file))) {
    yield* changesOf(pages, lastIndex);
    lastIndex = Math.max(lastIndex, last);
  }
}

/** The operations on rows that belong to no key, in the entries after `after`. */
async function* changesOf(
  pages: AsyncIterable<readonly StoredEntry[]>,
  after: number,
): AsyncGenerator<Change> {
  for await (const page of pages) {
    for (const entry of page) {
      const moment = momentOf(entry);
      if (moment === undefined || entry.index <= after) continue;
      const { index, payload: bytes } = entry;
      const payload = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
      const { operationCount } = readPayloadHeader(payload);
      const reader = new OperationReader(payload, PAYLOAD_HEADER_BYTES, payload.length, operationCount);
      while (reader.next()) {
        const { tag, keyStart, keyEnd, valueStart, valueEnd } = reader;
        if (!SEARCHED_SPACES.includes(payload[keyStart]!)) continue;
        const value = tag === OperationTag.put ? payload.toString("latin1", valueStart, valueEnd) : undefined;
        yield { index, moment, key: payload.toString("latin1", keyStart, keyEnd), value };
      }
    }
  }
}

function previous({ ms, counter }: Moment): Moment {
  return counter > 0 ? { ms, counter: counter - 1 } : { ms: ms - 1, counter: 0xffff };
}

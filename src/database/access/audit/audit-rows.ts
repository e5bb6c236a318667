// The audit log as rows of group 1. It has several lanes, each with a limit of its own. So a flood in one cannot push out the entries of another.
import { bytesOf, prefixEnd } from "../../../base/primitives/index";
import type { ByteString, Eras } from "../../../base/primitives/index";
import { jsonCodec } from "../../dispatch/index";
import type { Operation, Rows } from "../../dispatch/index";
import { loaded } from "../../kv/index";
import type { Steps } from "../../kv/index";
import { FIRST_GROUP } from "../../routing/index";
import { groupRowKey, versionBytes } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import { decodeJsonRow, encodeJsonRow } from "../json-rows";

/** The most entries of each lane, in the order of the lanes' numbers. */
export const LANE_LIMITS = {
  changes: 100_000,
  balancer: 20_000,
  refusals: 20_000,
  logins: 20_000,
  strangers: 10_000,
  data: 20_000,
} as const;
export type Lane = keyof typeof LANE_LIMITS;
export const LANES = Object.keys(LANE_LIMITS) as readonly Lane[];

export interface AuditEntry {
  readonly timeMs: number;
  readonly node: number;
  /** Empty if the caller is not known. */
  readonly user: string;
  readonly via: string;
  readonly ip: string;
  readonly action: string;
  readonly resource: string;
  readonly resourceId: string;
  readonly detail: string;
  /** Empty for a success. */
  readonly error: string;
  readonly count: number;
}

/** The id is the time at which the leader has stored the entry: 16 hexadecimal digits. */
export type StoredEntry = AuditEntry & { readonly id: string };

export interface AuditFilter {
  readonly user?: string | undefined;
  /** An action, or the part before its dot. */
  readonly action?: string | undefined;
  readonly success?: boolean | undefined;
  readonly sinceMs: number;
  readonly untilMs?: number | undefined;
  /** Only entries with a lower id. */
  readonly before?: string | undefined;
  readonly limit: number;
}

/** By lane: its number of entries, and an id at or before its oldest. */
type Head = Partial<Record<Lane, { readonly count: number; readonly oldest: string } | undefined>>;

const HEAD_ROW = groupRowKey(FIRST_GROUP, "audit\0");
const PAGE = { maxRows: 500, maxBytes: 1024 * 1024 } as const;
/** An entry's time comes from another clock than its id. */
const CLOCK_SKEW_MS = 60_000;
const targets = () => [{ group: FIRST_GROUP }];

function rowOf(lane: Lane, id = ""): ByteString {
  const name = `audit${String.fromCharCode(1 + LANES.indexOf(lane))}`;
  return groupRowKey(FIRST_GROUP, name + Buffer.from(id, "hex").toString("latin1"));
}

const idOfRow = (row: ByteString): string => bytesOf(row.slice(-8)).toString("hex");
const idAt = (ms: number, counter = 0): string => idOfRow(versionBytes(Math.max(0, Math.floor(ms)), counter));

/** undefined for any other row. */
export function auditEntryOf(key: ByteString, value: ByteString): StoredEntry | undefined {
  if (!LANES.some((lane) => key.startsWith(rowOf(lane)))) return undefined;
  return { ...(decodeJsonRow(value, "An audit entry") as AuditEntry), id: idOfRow(key) };
}

export interface Appended {
  readonly entries: readonly (readonly [Lane, AuditEntry])[];
  readonly retentionMs: number;
}

/** Also deletes a page of entries that are too old or too many. Its output says whether more are to be deleted. */
export function appendOperation(
  limits: Readonly<Record<Lane, number>>,
  eras: Eras,
): Operation<Appended, boolean> {
  return {
    name: "access.appendAudit",
    // The log is bounded, and a shortage of space must not hide changes.
    kind: "remove",
    codec: jsonCodec(),
    targets,
    *run(rows, { entries, retentionMs }) {
      const stored = yield* loaded(() => rows.get(HEAD_ROW));
      const head = stored === null ? {} : (decodeJsonRow(stored, "The head of the audit log") as Head);
      let hasMore = false;
      for (const lane of LANES) {
        const room = limits[lane] - entries.filter(([each]) => each === lane).length;
        if (yield* trim(rows, head, lane, room, idAt(eras.stampAt(rows.nowMs - retentionMs)))) hasMore = true;
      }
      for (const [lane, entry] of entries) {
        const { versionMs, versionCounter } = rows.newVersion();
        const id = idAt(versionMs, versionCounter);
        rows.put(rowOf(lane, id), encodeJsonRow(entry));
        head[lane] = { count: (head[lane]?.count ?? 0) + 1, oldest: head[lane]?.oldest ?? id };
      }
      const row = encodeJsonRow(head);
      if (row !== (stored ?? encodeJsonRow({}))) rows.put(HEAD_ROW, row);
      return hasMore;
    },
  };
}

/** Returns true if a whole page was not enough. */
function* trim(rows: Rows, head: Head, lane: Lane, room: number, firstKept: string): Steps<boolean> {
  const state = head[lane];
  if (state === undefined || (state.count <= room && state.oldest >= firstKept)) return false;
  const { keys, next } = yield* loaded(() =>
    rows.scan(rowOf(lane, state.oldest), prefixEnd(rowOf(lane))!, { ...PAGE, valuePrefixBytes: 1 }),
  );
  const gone = keys.filter((key, at) => at < state.count - room || idOfRow(key) < firstKept);
  for (const key of gone) rows.delete(key);
  const count = state.count - gone.length;
  const oldest = keys[gone.length] ?? keys.at(-1);
  head[lane] =
    count === 0 ? undefined : { count, oldest: oldest === undefined ? state.oldest : idOfRow(oldest) };
  return gone.length === keys.length && next !== undefined;
}

/** Reads one page of a lane, newest first. `next` is the `before` of the next page. */
export const readAuditPage: Operation<
  AuditFilter & { readonly lane: Lane },
  { readonly entries: readonly StoredEntry[]; readonly next: string | null }
> = {
  name: "access.readAudit",
  kind: "read",
  codec: jsonCodec(),
  targets,
  *run(rows, filter) {
    const { lane, before, sinceMs, limit } = filter;
    const lower = rowOf(lane, idAt(sinceMs - CLOCK_SKEW_MS));
    const upper = before === undefined ? prefixEnd(rowOf(lane))! : rowOf(lane, before);
    if (lower >= upper) return { entries: [], next: null };
    const { keys, values, next } = yield* loaded(() => rows.scan(lower, upper, { ...PAGE, reverse: true }));
    const entries = keys
      .map((key, at) => auditEntryOf(key, values[at]!)!)
      .filter((entry) => matches(entry, filter));
    return {
      entries: entries.slice(0, limit),
      next: next === undefined ? null : idOfRow(keys.at(-1) ?? next),
    };
  },
};

function matches(entry: AuditEntry, { user, action, success, sinceMs, untilMs }: AuditFilter): boolean {
  return (
    entry.timeMs >= sinceMs &&
    entry.timeMs < (untilMs ?? Infinity) &&
    (user === undefined || entry.user === user) &&
    (success === undefined || success === (entry.error === "")) &&
    (action === undefined || entry.action === action || entry.action.startsWith(`${action}.`))
  );
}

export type EntryStorage = Pick<Storage, "readMetadata" | "writeMetadata">;
type Entries = Appended["entries"];

const NAME = "audit entries";

/**
 * Audit entries that group 1 has not taken in time. The node syncs them to its own metadata before it answers their callers, and sends
 * them again after a restart.
 */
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
    if (value !== this.stored) {
      this.stored = value;
      this.storage.writeMetadata(NAME, this.stored);
    }
  }
}

/** The databases of FLUSHDB or SWAPDB. */
export function databasesOfEntry({ resource, resourceId }: AuditEntry): readonly number[] | undefined {
  return resource === "database" && /^\d+( \d+)?$/.test(resourceId)
    ? resourceId.split(" ").map(Number)
    : undefined;
}

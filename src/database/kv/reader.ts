// The reading half of a session. Commands that only read use this interface. So the same code serves a short read in
// one turn, a long read over a pinned view, and a read inside a transaction.
import { bytesOf, prefixEnd } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import type { SlotSample, SlotSampleRequest, ValueHeader } from "../../storage/engine/index";
import type { AwaitedBatch } from "./batches/release";
import { Run } from "./values/run";
import type { Gap, NamedRows } from "./values/run";
import type { ScanLimits } from "./rows/scan";
import { loaded, notReady } from "./steps";
import type { NotReady, Page, Steps } from "./steps";

/** Receives the batch that must be committed before the announced event is true; undefined if it is true already. */
export type Announcement = (awaited: AwaitedBatch | undefined) => void;

export type SlotRange = Omit<SlotSampleRequest, "snapshot">;

export interface Reader {
  /** The time at which this command judges expiry. */
  readonly nowMs: number;
  /** The bytes that `get` has returned so far. Only differences have a meaning. */
  readonly bytesRead: number;
  /** The physical id of a logical database (0 to 15). */
  database(logical: number): number;
  /** The live header of a key; null if the key is absent or expired. */
  header(database: number, userKey: ByteString): ValueHeader | null | NotReady;
  /** Whether `header` would answer now. Several calls in a row load all missing headers together. */
  isHeaderReady(database: number, userKey: ByteString): boolean;
  /** The value of any other row; null if there is none. */
  get(key: ByteString): ByteString | null | NotReady;
  /** The same for an element, usually without a copy. Valid until the evaluation ends. A long row loads faster if its `length` is foreseen. */
  bytes(key: ByteString, length?: number): Buffer | null | NotReady;
  /** The same as `get` of `nodeKey(prefix, number)`, but faster. Only this finds the nodes that `Session.putNode` has put. */
  getNode(prefix: ByteString, number: number): ByteString | null | NotReady;
  /** A page of rows in [lower, upper), in key order. Header rows may have expired: check them with `isLive`. */
  scan(lower: ByteString, upper: ByteString, limits: ScanLimits): Page | NotReady;
  /**
   * The first page of the rows with a prefix, usually without a scan if they are few. The values must be short. `edition` is a u32 of the same
   * view that rises whenever such a row is added (values/known-names.ts).
   */
  scanNamed?(prefix: ByteString, edition: number, limits: ScanLimits): Page | NotReady;
  /** The run that covers a sub-key, if it is in memory or worth keeping there. Most commands use `runFrom`. */
  cachedRun(rows: NamedRows, subKey: ByteString): Run | Gap | NotReady;
  /** The number of live keys in a logical database, or of those without a time to live. */
  countKeys(logical: number, which: "live" | "lasting"): Steps<number>;
  /** The first `maxRows` headers of each slot in a range, to estimate how many keys the slot has. */
  sampleSlots(range: SlotRange): Steps<readonly SlotSample[]>;
  /**
   * For a hash with due fields: deletes some of those that have expired, if this reader can, and fixes the time. Returns the
   * header afterwards. Commands use `liveHashOf`, which also hides the others.
   */
  expireFields(hash: { database: number; key: ByteString; header: ValueHeader }): ValueHeader | NotReady;
  /**
   * The reply depends on `nowMs` having passed. Logs that time, so that no later leader judges expiry by an earlier
   * one.
   */
  fixTime(): void;
  /** Calls `announcement` when the command has succeeded. */
  announce(announcement: Announcement): void;
}

/** `bytes` of a reader that has only texts. */
export function bytesByGet(reader: Pick<Reader, "get">, key: ByteString): Buffer | null | NotReady {
  const value = reader.get(key);
  return typeof value === "string" ? bytesOf(value) : value;
}

/** Whether a scanned header is live. Leaving out an expired one makes the reply depend on the time. */
export function isLive(reader: Pick<Reader, "nowMs" | "fixTime">, { expiryMs }: ValueHeader): boolean {
  if (expiryMs === 0 || expiryMs > reader.nowMs) return true;
  reader.fixTime();
  return false;
}

/** The elements of a hash or set from a sub-key on. If they are not in memory as a run, a scan with these limits makes one. */
export function runFrom(
  reader: Reader,
  rows: NamedRows,
  from: ByteString,
  limits: ScanLimits,
): Run | NotReady {
  const found = reader.cachedRun(rows, from);
  if (found === notReady) return notReady;
  if (found instanceof Run) return found.from(from);
  const { prefix } = rows;
  const upper = found.next === undefined ? prefixEnd(prefix)! : prefix + found.next;
  const page = reader.scan(prefix + from, upper, limits);
  if (page === notReady) return notReady;
  return Run.of(rows, page, [0, page.keys.length], from, page.next?.slice(prefix.length) ?? found.next);
}

/** Visits the rows of [lower, upper) page by page, with a pause after each page. `visit` returns false to end early. */
export function* eachPage(
  reader: Reader,
  lower: ByteString,
  upper: ByteString,
  limits: ScanLimits,
  visit: (page: Page) => boolean | void,
): Steps {
  let next: ByteString | undefined = lower;
  while (next !== undefined) {
    const from: ByteString = next;
    const page: Page = yield* loaded(() => reader.scan(from, upper, limits));
    if (visit(page) === false) return;
    next = page.next;
    if (next !== undefined) yield "pause";
  }
}

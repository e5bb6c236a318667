// Brings the streams of feeds back into database 0 after a flush or a swap, which only change the map of databases.
//
// Example: FLUSHALL gives database 0 the physical id 16. The same batch notes that streams are stranded in id 0, and their keys are locked.
// Their rows are copied to id 16 page by page, and the headers last. Consumers only notice a pause, and other keys nothing.
// The next leader finds the note, and copies everything again.
import { prefixEnd } from "../../../base/primitives/index";
import type { ByteString, Scheduler } from "../../../base/primitives/index";
import {
  changedHeader,
  elementPrefix,
  hasElementRows,
  headerKey,
  versionBytes,
} from "../../../storage/engine/index";
import type { ValueHeader } from "../../../storage/engine/index";
import { whenCommitted } from "../batches/release";
import type { ReleaseSource } from "../batches/release";
import type { Databases } from "../databases";
import { YOUNGEST_ATTEMPT } from "../locks/attempt";
import { KeyLock } from "../locks/key-locks";
import type { KeyLocks } from "../locks/key-locks";
import type { Ownership } from "../ownership/ownership";
import type { GroupSession } from "../session";
import { notReady } from "../steps";
import type { NotReady } from "../steps";
import type { GroupFeeds } from "./group-feeds";
import { STRANDED, STRANDED_ROW } from "./outbox-rows";

const PAGE = { maxRows: 1000, maxBytes: 512 * 1024 } as const;

export interface RescueScope extends ReleaseSource {
  readonly available: boolean;
  readonly feeds: GroupFeeds;
  readonly databases: Databases;
  readonly locks: KeyLocks;
  readonly ownership: Ownership;
  readonly scheduler: Scheduler;
  whenFree(task: () => void): void;
  beginLatest(attempt: number): GroupSession;
  finish(): number;
  loadThen(retry: () => void): void;
}

interface Stream {
  readonly key: ByteString;
  readonly header: ValueHeader;
}

interface Rescue {
  /** Physical ids. */
  readonly from: number;
  readonly to: number;
  readonly streams: readonly Stream[];
  readonly lock: KeyLock;
  /** The streams whose elements are copied, and the next row of the one after them. */
  copied: number;
  next: ByteString | undefined;
  phase: "idle" | "copying" | "ending";
}

export class StreamRescue {
  private rescue: Rescue | undefined;

  constructor(private readonly scope: RescueScope) {}

  /** Whether a physical database has rows that are still needed. */
  needs(database: number): boolean {
    return this.rescue?.from === database;
  }

  /** Call this when the effects of the flush or the swap are kept. */
  readonly stranded = (from: number): void => {
    if (this.begin(from)) this.scope.feeds.rows.put(STRANDED_ROW, STRANDED.encode(from));
  };

  leading(): void {
    const { feeds } = this.scope;
    const row = feeds.outboxes.length === 0 ? null : feeds.stored(STRANDED_ROW);
    if (row !== null) this.begin(STRANDED.decode(row));
  }

  /** The evaluator ends the lock. */
  following(): void {
    this.rescue = undefined;
  }

  /** Begins to copy, or goes on after a handover that has failed. The protocol calls this whenever it may write. */
  resume(): void {
    const { rescue, scope } = this;
    if (rescue?.phase !== "idle") return;
    rescue.phase = "copying";
    scope.scheduler.atTurnEnd("evaluate", () => this.advance(rescue, 0));
  }

  private begin(from: number): boolean {
    const { feeds, ownership, databases, locks } = this.scope;
    const streams = feeds.list.feeds.flatMap(({ stream: key }) => {
      const header = ownership.hides(headerKey(from, key)) ? null : feeds.headerOf(from, key);
      return header === null ? [] : [{ key, header: changedHeader(header, {}) }];
    });
    if (streams.length === 0) return false;
    const to = databases.physical(0, undefined);
    const keys = streams.flatMap(({ key }) =>
      [from, to].map((database) => ({ database, userKey: key, isWritten: true })),
    );
    const lock = new KeyLock({ attempt: YOUNGEST_ATTEMPT, keys, locksAll: false, expiresMs: 0 });
    locks.add(lock);
    this.rescue = { from, to, streams, lock, copied: 0, next: undefined, phase: "idle" };
    return true;
  }

  private advance(rescue: Rescue, attempt: number): void {
    const { scope } = this;
    scope.whenFree(() => {
      if (this.rescue !== rescue) return;
      if (!scope.available) {
        rescue.phase = "idle";
        return;
      }
      const session = scope.beginLatest(attempt);
      const isLast = rescue.copied === rescue.streams.length;
      // The lock lets this evaluation pass.
      rescue.lock.isEnding = true;
      const outcome = isLast ? this.putHeaders(session, rescue) : this.copyPage(session, rescue);
      const sequence = outcome === notReady ? undefined : scope.finish();
      rescue.lock.isEnding = isLast;
      if (sequence === undefined) return scope.loadThen(() => this.advance(rescue, attempt + 1));
      if (sequence < 0) return;
      if (isLast) return this.end(rescue, sequence);
      whenCommitted({ source: scope, sequence }, scope.scheduler, () => this.advance(rescue, 0));
    });
  }

  private copyPage(session: GroupSession, rescue: Rescue): void | NotReady {
    const stream = rescue.streams[rescue.copied]!;
    const [source, target] = [prefixOf(rescue.from, stream), prefixOf(rescue.to, stream)];
    const page = session.scan(rescue.next ?? source, prefixEnd(source)!, PAGE);
    if (page === notReady) return notReady;
    page.keys.forEach((key, at) => session.put(target + key.slice(source.length), page.values[at]!));
    rescue.next = page.next;
    if (page.next === undefined) rescue.copied++;
  }

  private putHeaders(session: GroupSession, { from, to, streams }: Rescue): undefined {
    for (const stream of streams) {
      const { key, header } = stream;
      session.putHeader(to, key, header);
      // The sweeper deletes a flushed database as a whole.
      if (this.scope.databases.logical(from) < 0) continue;
      session.delete(headerKey(from, key));
      const source = prefixOf(from, stream);
      if (hasElementRows(header)) session.deleteRange(source, prefixEnd(source)!);
    }
    session.delete(STRANDED_ROW);
  }

  private end(rescue: Rescue, sequence: number): void {
    const { scope } = this;
    rescue.phase = "ending";
    scope.locks.endEvaluated(rescue.lock);
    whenCommitted({ source: scope, sequence }, scope.scheduler, () => {
      if (this.rescue !== rescue) return;
      this.rescue = undefined;
      scope.locks.end(rescue.lock);
    });
  }
}

function prefixOf(database: number, { key, header }: Stream): ByteString {
  return elementPrefix(database, key, versionBytes(header.versionMs, header.versionCounter));
}

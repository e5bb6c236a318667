// The rows that a transaction has read from the leaders of several groups. The command of the transaction is evaluated over
// them, as an ordinary command is over the storage of its group.
//
//   session reads a row ── it is here ─────▶ answer
//                       └─ it is missing ──▶ `notInMemory` ──▶ `loadMany` asks the leader of its group, which watches the key
//
// **Guesses.** A script may reach for many keys that it has not named, one after another. So that this does not take a round for each of them,
// a header that is missing counts as absent at first, and the evaluation goes on. So does a member of a large hash, set or sorted set. At the
// end, all these rows are read in one round, and the command runs again.
//
//   100 scripts that each add a job     guess 100 absent jobs ──▶ read 100 headers at once ──▶ run again ──▶ prepare
//
// The command sees a map of databases that begins as the identity, so its physical databases are the logical ones. After a
// FLUSHDB, it uses higher numbers. Those databases are empty, and nobody is asked about them.
//
// KEYS and its like read the headers of whole databases, of which each group has a part. Before they do, all keys are locked. The pages
// of all groups are joined, and dropped soon: while the locks last, they can be read again. Queries of time series read the index of labels
// under the same locks.
//
// Two groups have different clocks. Expiry is judged by the latest one. So a key can be expired here although its own
// leader still shows it.
import { TurnBatch, assert, eraOf, textOf, timeInEra, writeText } from "../../../base/primitives/index";
import type { ByteString, Scheduler } from "../../../base/primitives/index";
import {
  ABSENT_LENGTH,
  MetaField,
  NOT_IN_MEMORY_LENGTH,
  Space,
  databaseOfKey,
  decodeValueHeader,
  firstExpiryOf,
  headerKeyOfElement,
  isMemberRow,
  isPlainRow,
  metaKey,
  notInMemory,
} from "../../../storage/engine/index";
import type {
  AppliedRecord,
  NotInMemory,
  RowStorage,
  ScanPage,
  ScanRequest,
  Snapshot,
} from "../../../storage/engine/index";
import { FIRST_TIME, LOGICAL_DATABASES, laterTime, scanName } from "../../kv/index";
import { ownerOfRow } from "../../routing/index";
import type { RowRoutes } from "../../routing/index";
import type { HlcTime, ReadRequest, RowRange, TransactionAnswer } from "../protocol";
import { joinedPage } from "./joined-page";
import { isKeyRow, keyOfRow } from "../transaction-keys";

/** The rows that are needed from one group. */
export type WantedRows = Pick<ReadRequest, "keys" | "rows" | "ranges" | "commands" | "time">;
export type FoundRows = Extract<TransactionAnswer, { kind: "rows" }>;

export interface ReadSetScope {
  readonly scheduler: Scheduler;
  readonly routes: RowRoutes;
  readonly allGroups: () => readonly number[];
  /** All keys are locked. */
  readonly hasAllKeys: () => boolean;
  /** The command needs all keys. Locks them on a later turn, then runs the command again from its start. */
  readonly lockAllKeys: () => void;
  /** Asks the leader of a group. `arrived` is not called if the attempt ends first. */
  read(group: number, wanted: WantedRows, arrived: (found: FoundRows) => void): void;
}

/** An evaluation that may rest on guesses. Its result then does not count: `fetch` reads all guessed rows, and the command runs again. */
export interface GuessingEvaluation {
  /** The first guess was made. */
  begun(): void;
  /** After a guess, the evaluation needs a range of rows, which could contradict the guess. It does not go on. */
  stuck(): void;
}

interface Row {
  readonly value: ByteString | null;
  /** Only for headers. 0 if the key does not expire. */
  readonly expiryMs: number;
}

/** These rows describe the group itself. A transaction has none. */
const OWN_ROWS: ReadonlySet<ByteString> = new Set(
  [MetaField.applied, MetaField.databases, MetaField.ownedKeys].map(metaKey),
);
const ABSENT: Row = { value: null, expiryMs: 0 };
const NO_ROWS: ScanPage = { keys: [], values: [], done: true };
/** Of a whole database, only the last pages are kept. */
const MAX_HEADER_PAGES = 8;
/** A script that looks for a free name may never find one that counts as taken. So the number of guesses is limited. */
const MAX_GUESSES = 10_000;

export class ReadSet implements RowStorage {
  private readonly rows = new Map<ByteString, Row>();
  private readonly pages = new Map<string, ScanPage>();
  /** The names of those pages that have headers, the oldest first. */
  private readonly headerPages: string[] = [];
  /** The group that was first asked about each key. */
  private readonly sources = new Map<ByteString, number>();
  private wantedRows = new Set<ByteString>();
  private wantedPages = new Map<string, ScanRequest>();
  /** Everything that is wanted in one turn is requested together. */
  private readonly waiting: TurnBatch<() => void>;
  /** Headers that have arrived since the present evaluation began. */
  private readonly lateHeaders = new Set<ByteString>();
  /** Rows that the present evaluation takes for absent although they have not been read. */
  private readonly guesses = new Set<ByteString>();
  private hasGuessedMember = false;
  /** The headers of collections of which a range was read. It may have shown any member, so none is guessed. */
  private readonly scanned = new Set<ByteString>();
  /** The headers and elements that the present evaluation has found, each element behind its header. */
  readonly used = new Set<ByteString>();
  /** A group has answered with headers. From then on, a change of libraries or scripts refuses the attempt. */
  private isWatching = false;
  /** Rows that belong to no key were requested before that. They may have changed unnoticed. */
  private hasEarlyRows = false;
  /** The present evaluation, if it may guess. */
  private guessing: GuessingEvaluation | undefined;
  /** The latest clock of the groups that have answered. */
  clock: HlcTime = FIRST_TIME;
  /** The milliseconds of `clock` when the last evaluation began. */
  private beganMs: number | undefined;
  /** A key counts as expired although its group shows it. So the time must be logged before the reply is sent. */
  hidesExpired = false;
  /** The present evaluation has read a hash with a field that has expired since `judgedMs`. */
  private showsExpired = false;

  constructor(private readonly scope: ReadSetScope) {
    this.waiting = new TurnBatch(scope.scheduler, "evaluate", (waiting) => this.send(waiting));
  }

  /** An evaluation begins. Its versions are above `clock`. */
  begin(guessing: GuessingEvaluation | undefined): void {
    if (this.hasEarlyRows && this.isWatching) this.forgetUnkeyed();
    this.lateHeaders.clear();
    this.guesses.clear();
    this.showsExpired = false;
    this.hasGuessedMember = false;
    this.used.clear();
    this.guessing = guessing;
    this.beganMs = this.clock.ms;
  }

  /** The time at which expiry is judged. It stands still during an evaluation, although further answers bring later clocks. */
  get judgedMs(): number {
    return timeInEra(this.beganMs ?? this.clock.ms);
  }

  /** The present evaluation must run again: it shows an expired field, or a group's time was reset and it may hide live keys. */
  get isOutdated(): boolean {
    return this.showsExpired || eraOf(this.beganMs ?? this.clock.ms) !== eraOf(this.clock.ms);
  }

  /** The present evaluation rests on guesses. */
  get hasGuessed(): boolean {
    return this.guesses.size > 0;
  }

  /** Whether an evaluation may write the key: its versions must be above all that the key may have had. */
  mayWrite(header: ByteString): boolean {
    return isNew(header) || (this.rows.has(header) && !this.lateHeaders.has(header));
  }

  /** The keys of all rows that were read one by one. */
  get keys(): readonly ByteString[] {
    return [...this.rows.keys()];
  }

  /** Whether a key that was read has expired since. */
  get hasExpired(): boolean {
    for (const { expiryMs } of this.rows.values())
      if (expiryMs !== 0 && expiryMs <= timeInEra(this.clock.ms)) return true;
    return false;
  }

  /** Reads these rows, and those that were guessed. */
  fetch(keys: Iterable<ByteString>, arrived: () => void): void {
    for (const key of [...keys, ...this.guesses]) this.want(key);
    this.waiting.add(arrived);
  }

  /** Whether all keys are locked. If not, they will be, and the command runs again. */
  claimAllKeys(): boolean {
    if (this.scope.hasAllKeys()) return true;
    this.scope.lockAllKeys();
    return false;
  }

  /** Rows that belong to no key are not watched. So those that were read before all keys were locked may be old. */
  forgetUnkeyed(): void {
    this.hasEarlyRows = false;
    for (const key of this.rows.keys()) if (key.charCodeAt(0) === Space.meta) this.rows.delete(key);
    this.pages.clear();
  }

  // ── Storage ───────────────────────────────────────────────────────────────────────────────────────────────────────

  readApplied(): AppliedRecord {
    return { index: 0, term: 0, hlcMs: this.clock.ms, hlcCounter: this.clock.counter };
  }

  get(_group: number, key: ByteString): ByteString | null | NotInMemory {
    const row = this.lookUp(key);
    return row === undefined ? notInMemory : row.value;
  }

  getBehind(_group: number, buffer: Buffer, keyStart: number, keyEnd: number): number {
    const key = textOf(buffer, keyStart, keyEnd);
    const row = this.lookUp(key);
    if (row === undefined) return NOT_IN_MEMORY_LENGTH;
    const { value } = row;
    if (value === null) return ABSENT_LENGTH;
    if (keyEnd + value.length <= buffer.length) writeText(value, buffer, keyEnd);
    return value.length;
  }

  scan(_group: number, request: ScanRequest): ScanPage | NotInMemory {
    // The range could show a member that was guessed to be absent.
    if (this.hasGuessedMember && request.lower.charCodeAt(0) === Space.element) return notInMemory;
    return this.findPage(request) ?? notInMemory;
  }

  loadMany(_group: number, keys: readonly ByteString[], done: (values: (ByteString | null)[]) => void): void {
    if (this.guesses.size >= MAX_GUESSES) return this.guessing?.stuck();
    for (const key of keys) this.want(key);
    this.waiting.add(() => done(keys.map((key) => this.lookUp(key)?.value ?? null)));
  }

  loadScan(_group: number, request: ScanRequest, done: (page: ScanPage) => void): void {
    if (this.findPage(request) === undefined) {
      if (isOneRow(request)) this.want(request.lower);
      else if (isInAllGroups(request) && !this.claimAllKeys()) return;
      else this.wantedPages.set(nameOf(request), request);
    }
    if (this.hasGuessed) this.guessing?.stuck();
    else this.waiting.add(() => done(this.findPage(request) ?? NO_ROWS));
  }

  /** Rows never change here. If they change in their group, the transaction is refused. */
  pinSnapshot(): Snapshot {
    return { id: 0, release: () => undefined };
  }

  loadBytes(): void {
    assert(false, "an evaluation over a read set defers no rows");
  }

  countRows(): () => void {
    assert(false, "a command over whole databases is not evaluated over a read set");
  }

  sampleSlots(): void {
    assert(false, "a command over whole databases is not evaluated over a read set");
  }

  // ──────────────────────────────────────────────────────────────────────────────────────────────────────────────────

  private find(key: ByteString): Row | undefined {
    if (isNew(key) || OWN_ROWS.has(key)) return ABSENT;
    const row = this.rows.get(key);
    if (row === undefined || row.expiryMs === 0 || row.expiryMs > this.judgedMs) return row;
    this.hidesExpired = true;
    return ABSENT;
  }

  /** A row as the present evaluation sees it. */
  private lookUp(key: ByteString): Row | undefined {
    const space = key.charCodeAt(0);
    if ((space !== Space.header && space !== Space.element) || isNew(key)) return this.find(key);
    const header = space === Space.header ? key : headerKeyOfElement(key);
    if (this.guesses.has(header) || this.guesses.has(key)) return ABSENT;
    this.used.add(header).add(key);
    return this.find(key) ?? this.guess(key, header);
  }

  /** Other elements than members are never guessed: their absence would contradict the header that leads to them. */
  private guess(key: ByteString, header: ByteString): Row | undefined {
    const { guesses, guessing } = this;
    if (guessing === undefined || guesses.size >= MAX_GUESSES) return undefined;
    if (key !== header) {
      if (this.scanned.has(header)) return undefined;
      const value = this.rows.get(header)?.value ?? null;
      if (value === null || !isMemberRow(decodeValueHeader(value), key)) return undefined;
      this.hasGuessedMember = true;
    }
    if (guesses.size === 0) guessing.begun();
    guesses.add(key);
    return ABSENT;
  }

  private findPage(request: ScanRequest): ScanPage | undefined {
    const { lower } = request;
    assert(
      !isPlainRow(lower) || (lower.charCodeAt(0) === Space.groupRow && this.scope.hasAllKeys()),
      "a transaction scans no plain rows but those of a locked group, because nobody would watch the range",
    );
    if (isNew(lower)) return NO_ROWS;
    if (isOneRow(request)) {
      const row = this.find(lower);
      if (row === undefined) return undefined;
      return row.value === null ? NO_ROWS : { keys: [lower], values: [row.value], done: true };
    }
    return this.pages.get(nameOf(request));
  }

  private want(key: ByteString): void {
    if (this.find(key) === undefined) this.wantedRows.add(key);
  }

  private send(waiting: readonly (() => void)[]): void {
    const { scope } = this;
    const byGroup = this.takeWanted();
    let unanswered = byGroup.size;
    const tell = (): void => {
      for (const arrived of waiting) arrived();
    };
    if (unanswered === 0) return tell();
    for (const [group, { headers, rows, ranges }] of byGroup) {
      const keys = headers.map((row) => keyOfRow(row)!);
      this.hasEarlyRows ||= !this.isWatching && rows.length + ranges.length > 0 && !scope.hasAllKeys();
      scope.read(group, { keys, rows, ranges }, (found) => {
        this.clock = laterTime(this.clock, found.clock);
        headers.forEach((key, at) => this.addHeader(key, found.headers[at]!));
        rows.forEach((key, at) => this.add(key, found.rows[at]!, 0));
        ranges.forEach((range, at) => this.addPage(range, found.ranges[at]!));
        if (--unanswered === 0) tell();
      });
    }
  }

  private takeWanted(): Map<number, Wanted> {
    const { allGroups } = this.scope;
    const byGroup = new Map<number, Wanted>();
    const wantedOf = (group: number): Wanted => {
      let wanted = byGroup.get(group);
      if (wanted === undefined) {
        wanted = { headers: [], rows: [], ranges: [] };
        byGroup.set(group, wanted);
      }
      return wanted;
    };
    for (const key of this.wantedRows) {
      const { headers, rows } = wantedOf(this.sourceOf(key));
      (isKeyRow(key) ? headers : rows).push(key);
    }
    for (const request of this.wantedPages.values()) {
      const { reverse = false, valuePrefixBytes = 0 } = request;
      const groups = isInAllGroups(request) ? allGroups() : [this.sourceOf(request.lower)];
      for (const group of groups) wantedOf(group).ranges.push({ ...request, reverse, valuePrefixBytes });
    }
    this.wantedRows = new Set();
    this.wantedPages = new Map();
    return byGroup;
  }

  /**
   * All rows of a key come from one group, because only that group watches the key, and refuses once the key has left. After a move, the
   * new owner would show elements that contradict the header.
   */
  private sourceOf(row: ByteString): number {
    const key = row.charCodeAt(0) === Space.element ? headerKeyOfElement(row) : row;
    let group = this.sources.get(key);
    if (group === undefined) {
      group = ownerOfRow(row, this.scope.routes);
      this.sources.set(key, group);
    }
    return group;
  }

  private addHeader(key: ByteString, value: ByteString | null): void {
    this.isWatching = true;
    this.lateHeaders.add(key);
    if (value === null || isPlainRow(key)) return this.add(key, value, 0);
    const header = decodeValueHeader(value);
    const firstMs = firstExpiryOf(header);
    this.showsExpired ||= firstMs > this.judgedMs && firstMs <= timeInEra(this.clock.ms);
    this.add(key, value, header.expiryMs);
  }

  private add(key: ByteString, value: ByteString | null, expiryMs: number): void {
    this.rows.set(key, { value, expiryMs });
  }

  private addPage(request: ScanRequest, found: FoundRows["ranges"][number]): void {
    const page = { keys: [...found.keys], values: [...found.values], done: found.isDone };
    const name = nameOf(request);
    if (request.lower.charCodeAt(0) === Space.element) this.scanned.add(headerKeyOfElement(request.lower));
    // Another group has answered before.
    const other = this.pages.get(name);
    this.pages.set(name, other === undefined ? page : joinedPage(other, page, request.maxRows));
    if (other !== undefined || !isOfHeaders(request)) return;
    this.headerPages.push(name);
    if (this.headerPages.length > MAX_HEADER_PAGES) this.pages.delete(this.headerPages.shift()!);
  }
}

interface Wanted {
  /** Headers and plain rows. The group watches their keys. */
  readonly headers: ByteString[];
  readonly rows: ByteString[];
  readonly ranges: (ScanRequest & RowRange)[];
}

/** The size of the rows in an answer. Pages of headers do not count, because they are not kept. */
export function sizeOf({ headers, rows, ranges, replies }: FoundRows): number {
  let bytes = replies?.length ?? 0;
  for (const row of headers) bytes += row?.length ?? 0;
  for (const row of rows) bytes += row?.length ?? 0;
  for (const { keys, values } of ranges) {
    if (keys[0]?.charCodeAt(0) === Space.header) continue;
    for (let at = 0; at < keys.length; at++) bytes += keys[at]!.length + values[at]!.length;
  }
  return bytes;
}

/** Whether the row belongs to a database that the transaction has emptied. */
function isNew(key: ByteString): boolean {
  const space = key.charCodeAt(0);
  const isOfKeys = space === Space.header || space === Space.element || space === Space.label;
  return isOfKeys && databaseOfKey(key) >= LOGICAL_DATABASES;
}

function isOneRow({ lower, upper }: ScanRequest): boolean {
  return upper.length === lower.length + 1 && upper === `${lower}\0`;
}

/** Whether each group has a part of the range: the keys of a database, or the index of their labels. */
function isInAllGroups(request: Pick<ScanRequest, "lower">): boolean {
  return isOfHeaders(request) || request.lower.charCodeAt(0) === Space.label;
}

function isOfHeaders({ lower }: Pick<ScanRequest, "lower">): boolean {
  return lower.charCodeAt(0) === Space.header;
}

function nameOf(request: ScanRequest): string {
  // Between nodes, 0 stands for whole values.
  return scanName(request.lower, request.upper, { valuePrefixBytes: 0, ...request });
}

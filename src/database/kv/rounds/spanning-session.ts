// The session of a command whose keys lie in several groups that this node leads. The command runs once, on the real rows: each call goes to
// the session of the key's group. `Evaluator.finish` then joins their batches in one round.
//
// The first group is the *host*. It has the rows that belong to no key, such as scripts, and the reply waits for its batch. The command sees the
// host's physical databases. The others may have other ids for them, so its keys are translated.
import { assert, slotOf, slotOfString } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { databaseOfRow, slotOfRow, withDatabase } from "../../../storage/engine/index";
import type { SlotSample, ValueHeader } from "../../../storage/engine/index";
import type { Splice } from "../batches/batch";
import type { StoredHash } from "../hash-fields/stored-fields";
import type { HybridClock } from "../hybrid-clock";
import type { KeyLock } from "../locks/key-locks";
import type { Announcement } from "../reader";
import type { HeaderRow } from "../rows/header-row";
import type { Gap, NamedRows, Run } from "../values/run";
import type { ScanLimits, ScanResult } from "../rows/scan";
import type { GroupSession, Session } from "../session";
import type { Savepoint } from "../session/effects";
import type { CommandUses } from "../session/key-uses";
import { notReady } from "../steps";
import type { NotReady, Page, Steps } from "../steps";

export interface SpannedGroup {
  readonly session: GroupSession;
  readonly hlc: HybridClock;
}

export interface SlotOwners<Group> {
  siteOf(slot: number): { readonly evaluator: Group | undefined };
}

export class SpanningSession<Group extends SpannedGroup = SpannedGroup> implements Session {
  /** The host comes first. */
  readonly groups: Group[];
  private readonly host: GroupSession;
  /** For each group, the beginning of the evaluation. Empty in the committed view. */
  private readonly starts: Savepoint[] = [];
  /** The logical databases of the physical ids that the command has asked for. */
  private readonly logical = new Map<number, number>();

  /** A command usually asks for the same key and the same database several times. */
  private lastKey: ByteString | undefined;
  private lastOwner: GroupSession;
  private lastPhysical = -1;

  /** The host's evaluation has begun. */
  constructor(
    host: Group,
    private readonly owners: SlotOwners<Group>,
  ) {
    this.groups = [host];
    this.host = host.session;
    this.lastOwner = host.session;
  }

  /** The group's evaluation has begun. Add it before the first command on its keys. */
  add(other: Group): void {
    const { session } = other;
    if (session.mayWrite) this.starts[this.groups.length] = session.savepoint();
    this.groups.push(other);
    this.lastKey = undefined;
  }

  // ── Finding the group ─────────────────────────────────────────────────────────────────────────────────────────────

  /** A key that its command does not name stays with the host, as it would in one group. */
  private at(slot: number | undefined): GroupSession {
    const group = slot === undefined ? undefined : this.owners.siteOf(slot).evaluator;
    return group !== undefined && this.groups.includes(group) ? group.session : this.host;
  }

  private ofKey(userKey: ByteString): GroupSession {
    if (userKey !== this.lastKey) {
      this.lastKey = userKey;
      this.lastOwner = this.at(slotOfString(userKey));
    }
    return this.lastOwner;
  }

  private ofRow(key: ByteString): GroupSession {
    return this.at(slotOfRow(key));
  }

  private idIn(session: GroupSession, database: number): number {
    return session === this.host ? database : session.database(this.logical.get(database)!);
  }

  private rowIn(session: GroupSession, key: ByteString): ByteString {
    return session === this.host ? key : withDatabase(key, this.idIn(session, databaseOfRow(key)));
  }

  // ── Keys ──────────────────────────────────────────────────────────────────────────────────────────────────────────

  database(logical: number): number {
    const physical = this.host.database(logical);
    if (physical !== this.lastPhysical) this.logical.set(physical, logical);
    this.lastPhysical = physical;
    return physical;
  }

  header(database: number, userKey: ByteString): ValueHeader | null | NotReady {
    const session = this.ofKey(userKey);
    return session.header(this.idIn(session, database), userKey);
  }

  headerOf(database: number, source: Buffer, start: number, end: number): HeaderRow | null | NotReady {
    const session = this.at(slotOf(source, start, end));
    return session.headerOf(this.idIn(session, database), source, start, end);
  }

  isHeaderReady(database: number, userKey: ByteString): boolean {
    const session = this.ofKey(userKey);
    return session.isHeaderReady(this.idIn(session, database), userKey);
  }

  beforePut(database: number, userKey: ByteString): void | NotReady {
    const session = this.ofKey(userKey);
    return session.beforePut(this.idIn(session, database), userKey);
  }

  isReadyForPut(database: number, userKey: ByteString): boolean {
    const session = this.ofKey(userKey);
    return session.isReadyForPut(this.idIn(session, database), userKey);
  }

  putHeader(database: number, userKey: ByteString, header: ValueHeader): void {
    const session = this.ofKey(userKey);
    session.putHeader(this.idIn(session, database), userKey, header);
  }

  putInlineString(
    database: number,
    source: Buffer,
    keyStart: number,
    keyEnd: number,
    value: Buffer,
    valueStart: number,
    valueEnd: number,
    expiryMs: number,
  ): void {
    const session = this.at(slotOf(source, keyStart, keyEnd));
    const id = this.idIn(session, database);
    session.putInlineString(id, source, keyStart, keyEnd, value, valueStart, valueEnd, expiryMs);
  }

  maySplice(database: number, source: Buffer, start: number, end: number): boolean {
    const session = this.at(slotOf(source, start, end));
    return session.maySplice(this.idIn(session, database), source, start, end);
  }

  putSpliced(row: HeaderRow, splice: Splice): void {
    this.ofKey(row.userKey).putSpliced(row, splice);
  }

  removeHeader(database: number, userKey: ByteString, header: ValueHeader): void {
    const session = this.ofKey(userKey);
    session.removeHeader(this.idIn(session, database), userKey, header);
  }

  abandonElements(database: number, userKey: ByteString, header: ValueHeader): void {
    const session = this.ofKey(userKey);
    session.abandonElements(this.idIn(session, database), userKey, header);
  }

  expireFields(hash: StoredHash, maxFields?: number): ValueHeader | NotReady {
    const session = this.ofKey(hash.key);
    return session.expireFields({ ...hash, database: this.idIn(session, hash.database) }, maxFields);
  }

  isOftenRewritten(userKey: ByteString, header: ValueHeader): boolean {
    return this.ofKey(userKey).isOftenRewritten(userKey, header);
  }

  get uses(): CommandUses {
    const { groups, host } = this;
    return {
      get areCounted(): boolean {
        return host.uses.areCounted;
      },
      set areCounted(areCounted: boolean) {
        for (const { session } of groups) session.uses.areCounted = areCounted;
      },
      usageOf: (hash, nowMs) => {
        const session = this.ofKey(hash.key);
        return session.uses.usageOf({ ...hash, database: this.idIn(session, hash.database) }, nowMs);
      },
      setUsage: (database, userKey, idleSeconds, frequency) => {
        const session = this.ofKey(userKey);
        session.uses.setUsage(this.idIn(session, database), userKey, idleSeconds, frequency);
      },
    };
  }

  /** The key is not known yet, so the version is new in all groups. */
  newVersion(): { versionMs: number; versionCounter: number } {
    const { hlc: first } = this.groups[0]!;
    for (const { hlc } of this.groups) first.observe(hlc.ms, hlc.counter);
    const version = this.host.newVersion();
    for (const { hlc } of this.groups) hlc.observe(first.ms, first.counter);
    return version;
  }

  // ── Rows ──────────────────────────────────────────────────────────────────────────────────────────────────────────

  get(key: ByteString): ByteString | null | NotReady {
    const session = this.ofRow(key);
    return session.get(this.rowIn(session, key));
  }

  getNode(prefix: ByteString, number: number): ByteString | null | NotReady {
    const session = this.ofRow(prefix);
    return session.getNode(this.rowIn(session, prefix), number);
  }

  putNode(prefix: ByteString, number: number, value: ByteString | null): void {
    const session = this.ofRow(prefix);
    session.putNode(this.rowIn(session, prefix), number, value);
  }

  bytes(key: ByteString, length?: number): Buffer | null | NotReady {
    const session = this.ofRow(key);
    return session.bytes(this.rowIn(session, key), length);
  }

  hadElements(database: number, source: Buffer, start: number, end: number): boolean {
    const session = this.at(slotOf(source, start, end));
    return session.hadElements(this.idIn(session, database), source, start, end);
  }

  put(key: ByteString, value: ByteString | Uint8Array): void {
    const session = this.ofRow(key);
    session.put(this.rowIn(session, key), value);
  }

  delete(key: ByteString): void {
    const session = this.ofRow(key);
    session.delete(this.rowIn(session, key));
  }

  deleteGarbage(lower: ByteString, upper: ByteString): void {
    const session = this.ofRow(lower);
    session.deleteGarbage(this.rowIn(session, lower), this.rowIn(session, upper));
  }

  beginElements(prefix: ByteString): void {
    const session = this.ofRow(prefix);
    session.beginElements(this.rowIn(session, prefix));
  }

  /** The range lies within one key, or belongs to none. */
  scan(from: ByteString, to: ByteString, limits: ScanLimits): ScanResult | NotReady {
    const session = this.ofRow(from);
    const lower = this.rowIn(session, from);
    const page = session.scan(lower, this.rowIn(session, to), limits);
    if (page === notReady || lower === from) return page;
    const back = (key: ByteString): ByteString => withDatabase(key, databaseOfRow(from));
    return { ...page, keys: page.keys.map(back), next: page.next && back(page.next) };
  }

  cachedRun({ prefix, hasContents }: NamedRows, subKey: ByteString): Run | Gap | NotReady {
    const session = this.ofRow(prefix);
    return session.cachedRun({ prefix: this.rowIn(session, prefix), hasContents }, subKey);
  }

  keepPage(page: Page): void {
    if (page.keys.length === 0) return;
    const session = this.ofRow(page.keys[0]!);
    session.keepPage({ ...page, keys: page.keys.map((key) => this.rowIn(session, key)) });
  }

  // ── The whole evaluation ──────────────────────────────────────────────────────────────────────────────────────────

  get nowMs(): number {
    return this.host.nowMs;
  }

  get mayWrite(): boolean {
    return this.host.mayWrite;
  }

  get hasWritten(): boolean {
    return this.groups.some(({ session }) => session.hasWritten);
  }

  get fits(): boolean {
    return this.groups.every(({ session }) => session.fits);
  }

  get hasLocks(): boolean {
    return this.groups.some(({ session }) => session.hasLocks);
  }

  get latestNeeded(): boolean {
    return this.groups.some(({ session }) => session.latestNeeded);
  }

  get awaitedLock(): KeyLock | undefined {
    return this.groups.find(({ session }) => session.awaitedLock !== undefined)?.session.awaitedLock;
  }

  get bytesRead(): number {
    return this.groups.reduce((sum, { session }) => sum + session.bytesRead, 0);
  }

  inLatestView(): NotReady {
    return this.host.inLatestView();
  }

  announce(announcement: Announcement): void {
    this.host.announce(announcement);
  }

  nameChanges(event: string): void {
    for (const { session } of this.groups) session.nameChanges(event);
  }

  observeAll(): void {
    for (const { session } of this.groups) session.observeAll();
  }

  fixTime(): void {
    for (const { session } of this.groups) session.fixTime();
  }

  sign(author: ByteString): void {
    for (const { session } of this.groups) session.sign(author);
  }

  withoutWatches(write: () => void): void {
    const within =
      (inner: () => void, { session }: Group) =>
      (): void =>
        session.withoutWatches(inner);
    this.groups.reduce(within, write)();
  }

  savepoint(): Savepoint {
    return this.host.savepoint(this.groups.slice(1).map(({ session }) => session.savepoint()));
  }

  rollbackTo(savepoint: Savepoint): void {
    for (const [at, { session }] of this.groups.entries())
      session.rollbackTo(at === 0 ? savepoint : (savepoint.others?.[at - 1] ?? this.starts[at]!));
  }

  rollback(): void {
    for (const { session } of this.groups) session.rollback();
  }

  // ── Left to a transaction over all groups ─────────────────────────────────────────────────────────────────────────

  claimAllKeys(): boolean {
    return false;
  }

  countKeys(): Steps<number> {
    return needsAllGroups();
  }

  sampleSlots(): Steps<readonly SlotSample[]> {
    return needsAllGroups();
  }

  get bulk(): never {
    return needsAllGroups();
  }
}

function needsAllGroups(): never {
  assert(false, "a command on all keys runs as a transaction");
}

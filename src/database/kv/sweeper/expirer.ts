// Deletes keys and fields of hashes when they expire. Storage keeps them in order of time, so keys that are not due cost nothing.
//
// A *search* reads the due keys of one database in pages. Searches and hashes take turns, so a million keys that expire in one
// database, or a million fields in one hash, do not hold up the others. Commands run between the turns.
//
// While there are clients, turns are short and the pacer puts rests between them. That lasts only while the keys with an expiry become
// fewer. So writers cannot add them faster than they are deleted. Storage does not count fields with an expiry, so for these the data must shrink.
import { IDLE_POLL_MS, nextPoll } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { EXPIRY_KINDS, Space, databaseOfKey, userKeyOfHeader } from "../../../storage/engine/index";
import type { ExpiringPage, ExpiringRequest, Tally } from "../../../storage/engine/index";
import type { Evaluator } from "../evaluator";
import { hasDueFields } from "../hash-fields/expired-fields";
import { notReady } from "../steps";
import type { NotReady } from "../steps";
import { CandidateChecks } from "./candidate-checks";
import { IDLE_MS } from "./sweeper-options";
import type { SweeperOptions } from "./sweeper-options";

/** Searches begin at most this often, so that deletions share their syncs. */
const ROUND_MS = 50;
/** Between two turns that wait for no page. */
const TURN_PAUSE_MS = 1;
const KEYS_A_TURN = 1000;
/** A check reads the whole header, so large ones come in shorter pages. */
const HEADER_BYTES_A_TURN = 4 * 1024 * 1024;
const FIELDS_A_TURN = 1000;
/** A turn that gives way to clients has this share of the keys, bytes and fields. */
const PACED_SHARE = 1 / 8;
/** It gives way only while the backlog shrinks by one of these for each millisecond. */
const LEAST_PROGRESS_PER_MS = { keys: 1, bytes: 16 };
/** Rewriting a header takes as long as deleting this many fields. */
const FIELDS_OF_A_HEADER = 10;

export interface ExpirerScope
  extends Required<Omit<SweeperOptions, "rowsPerSecond" | "pacer">>, Pick<SweeperOptions, "pacer"> {
  /** Of storage. Cheap while the group is idle. */
  readonly appliedIndex: () => number;
}

export class Expirer {
  private readonly checks: CandidateChecks;
  /** By their next pages. */
  private readonly searches: ExpiringRequest[] = [];
  /** The header keys of hashes with due fields. */
  private readonly dueHashes = new Set<ByteString>();
  private fieldsInTurn = 0;
  private roundMs = -Infinity;
  /** When the current work began, and the keys with an expiry and `bytesWithFields` at that time. */
  private backlog = { sinceMs: 0, keys: 0, bytes: 0 };
  private isPaced = false;
  private known: { readonly index: number; readonly tallies: readonly Tally[] } | undefined;
  private cancel: (() => void) | undefined;
  private stopped = false;

  constructor(
    private readonly evaluator: Evaluator,
    private readonly scope: ExpirerScope,
  ) {
    this.checks = new CandidateChecks(evaluator, scope.isHeld);
  }

  start(): void {
    this.schedule(ROUND_MS);
  }

  stop(): void {
    this.stopped = true;
    this.cancel?.();
  }

  /** The time until the next key or field is due. */
  get waitMs(): number {
    let nextMs = Infinity;
    for (const { firstMs } of this.tallies)
      for (const kind of EXPIRY_KINDS) if (firstMs[kind] !== 0) nextMs = Math.min(nextMs, firstMs[kind]);
    return nextMs - this.evaluator.hlc.nowMs();
  }

  /** Without those of flushed databases. */
  private get tallies(): readonly Tally[] {
    const { storage, group, appliedIndex } = this.scope;
    const index = appliedIndex();
    if (this.known?.index !== index)
      this.known = { index, tallies: storage.readTallies(group, Space.header) };
    return this.known.tallies.filter(({ id }) => this.evaluator.databases.logical(id) >= 0);
  }

  /** `idleMs`: an idle node may wait this long. A write or an election ends that wait. */
  private schedule(delayMs: number, idleMs = delayMs): void {
    if (this.stopped) return;
    const { scheduler } = this.scope;
    const turn = (): void => this.evaluator.whenFree(() => this.turn());
    this.cancel =
      delayMs < IDLE_MS
        ? scheduler.after(delayMs, turn)
        : nextPoll(scheduler, turn, IDLE_MS, idleMs < IDLE_POLL_MS ? IDLE_MS : IDLE_POLL_MS);
  }

  private get isWorking(): boolean {
    return this.searches.length > 0 || this.dueHashes.size > 0;
  }

  private turn(): void {
    const { evaluator, searches } = this;
    if (!evaluator.available || this.scope.isHeld()) {
      searches.length = 0;
      this.dueHashes.clear();
      return this.schedule(IDLE_MS, evaluator.available ? IDLE_MS : Infinity);
    }
    if (evaluator.congested) return evaluator.whenRelieved(() => this.schedule(0));
    if (this.checks.loading > 0) return this.schedule(TURN_PAUSE_MS);
    const beganMs = evaluator.clock.monotonicMs();
    if (!this.isWorking || beganMs >= this.roundMs + ROUND_MS) this.beginRound();
    this.expireSomeFields();
    const workMs = evaluator.clock.monotonicMs() - beganMs;
    const at = searches.findIndex(({ kind }) => kind === "keys" || this.dueHashes.size < KEYS_A_TURN);
    if (at < 0) return this.pause(workMs);
    const search = searches.splice(at, 1)[0]!;
    const { storage, group } = this.scope;
    storage.findExpiring(group, { ...search, maxRows: this.ofTurn(search.maxRows) }, (page) =>
      evaluator.whenFree(() => this.checkPage(search, page, workMs)),
    );
  }

  private ofTurn(count: number): number {
    return this.isPaced ? Math.ceil(PACED_SHARE * count) : count;
  }

  private pause(workMs: number): void {
    if (this.stopped || !this.evaluator.available) return this.schedule(IDLE_MS);
    if (!this.isWorking) return this.schedule(Math.max(ROUND_MS, this.waitMs));
    this.schedule(Math.max(TURN_PAUSE_MS, this.isPaced ? this.scope.pacer!.restMs(workMs) : 0));
  }

  private beginRound(): void {
    const { evaluator, searches } = this;
    const untilMs = evaluator.hlc.nowMs();
    this.roundMs = evaluator.clock.monotonicMs();
    const { tallies } = this;
    this.judgeProgress(tallies);
    for (const { id: database, firstMs, rows, bytes } of tallies) {
      const maxRows = Math.min(KEYS_A_TURN, Math.ceil((HEADER_BYTES_A_TURN * rows) / bytes));
      for (const kind of EXPIRY_KINDS) {
        if (firstMs[kind] === 0 || firstMs[kind] > untilMs) continue;
        if (!searches.some((other) => other.database === database && other.kind === kind))
          searches.push({ database, kind, untilMs, maxRows });
      }
    }
  }

  /** The size of the databases that have fields with an expiry. */
  private bytesWithFields(tallies: readonly Tally[]): number {
    const headers = tallies.filter(({ firstMs }) => firstMs.fields !== 0);
    if (headers.length === 0) return 0;
    const { storage, group } = this.scope;
    const elements = storage
      .readTallies(group, Space.element)
      .filter(({ id }) => headers.some((header) => header.id === id));
    return [...headers, ...elements].reduce((sum, { bytes }) => sum + bytes, 0);
  }

  private judgeProgress(tallies: readonly Tally[]): void {
    const keys = tallies.reduce((sum, { expiring }) => sum + expiring, 0);
    const bytes = this.bytesWithFields(tallies);
    if (!this.isWorking) this.backlog = { sinceMs: this.roundMs, keys, bytes };
    // Deletions show in the tallies only when they are applied.
    const elapsedMs = this.roundMs - this.backlog.sinceMs - IDLE_MS;
    const isGaining =
      elapsedMs < 0 ||
      this.backlog.keys - keys >= LEAST_PROGRESS_PER_MS.keys * elapsedMs ||
      (bytes > 0 && this.backlog.bytes - bytes >= LEAST_PROGRESS_PER_MS.bytes * elapsedMs);
    this.isPaced = isGaining && this.scope.pacer?.yields === true;
  }

  private checkPage(search: ExpiringRequest, { rows, done }: ExpiringPage, workMs: number): void {
    const { clock } = this.evaluator;
    const beganMs = clock.monotonicMs();
    this.scope.statistics.rowsExaminedTotal += rows.length;
    for (const { key } of rows) {
      if (search.kind === "fields") this.dueHashes.add(key);
      else this.checks.evaluate(() => this.expire(key));
    }
    if (!done) this.searches.push({ ...search, after: rows.at(-1) });
    if (this.isWorking && !this.isPaced) this.turn();
    else this.pause(workMs + clock.monotonicMs() - beganMs);
  }

  /** The key may have moved to another group, or its database may have been flushed. */
  private isGone(row: ByteString): boolean {
    const { ownership, databases } = this.evaluator;
    return ownership.hides(row) || databases.logical(databaseOfKey(row)) < 0;
  }

  /** Reading an expired header deletes it. */
  private expire(row: ByteString): boolean | NotReady {
    const { session } = this.evaluator;
    if (this.isGone(row)) return false;
    if (session.header(databaseOfKey(row), userKeyOfHeader(row)) === notReady) return notReady;
    if (session.hasWritten) this.scope.statistics.expiredTotal++;
    return session.hasWritten;
  }

  private expireSomeFields(): void {
    this.fieldsInTurn = 0;
    for (const row of this.dueHashes) {
      if (this.fieldsInTurn >= this.ofTurn(FIELDS_A_TURN)) break;
      this.dueHashes.delete(row);
      this.fieldsInTurn += FIELDS_OF_A_HEADER;
      this.checks.evaluate(() => this.expireFields(row));
    }
  }

  /** A hash that still has due fields afterwards goes to the end of the queue. */
  private expireFields(row: ByteString): boolean | NotReady {
    const { session } = this.evaluator;
    if (this.isGone(row)) return false;
    const [database, key] = [databaseOfKey(row), userKeyOfHeader(row)];
    const header = session.header(database, key);
    if (header === notReady) return notReady;
    if (header === null && session.hasWritten) this.scope.statistics.expiredTotal++;
    if (header === null || !hasDueFields(header, session.nowMs)) return false;
    const changed = session.expireFields({ database, key, header }, this.ofTurn(FIELDS_A_TURN));
    if (changed === notReady) return notReady;
    this.fieldsInTurn += header.length - changed.length;
    if (hasDueFields(changed, session.nowMs)) this.dueHashes.add(row);
    return true;
  }
}

// The rows of one evaluation of an operation. Every access checks the owner and the locks of its row.
//
// A put cannot answer "not ready". So an obstacle is only noted here, and the caller takes the whole evaluation back.
import { assert } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { PLAIN_PHYSICAL, isLater, notReady } from "../../kv/index";
import type {
  Evaluator,
  Markers,
  HlcTime,
  NotReady,
  Page,
  ReadOnlyGroups,
  ScanLimits,
  GroupSession,
  Steps,
} from "../../kv/index";
import { ownerOfRow } from "../../routing/index";
import type { KeySet, RowRoutes } from "../../routing/index";
import {
  Space,
  isPlainRow,
  isTableRow,
  needsKeyStamp,
  needsStamp,
  stamped,
  stampedKey,
} from "../../../storage/engine/index";
import type { TallyName } from "../../../storage/engine/index";
import type { GroupCounts, Rows } from "./operation";

/** A client may read at a time that is this far ahead of the leader's time. */
const MAX_AHEAD_MS = 1000;

/** Where an operation is evaluated. */
export interface OperationSite {
  readonly evaluator: Evaluator;
  /** undefined for the evaluator of a transaction, which shows the rows of all groups. */
  readonly group: number | undefined;
  readonly routes: RowRoutes;
}

export class OperationRows implements Rows {
  /** The operation has reached for a row of another group. */
  spansGroups = false;
  /** The operation has tried to change a row of a read-only group. */
  meetsReadOnly = false;
  /** The operation needs this time to be closed. */
  unclosed: HlcTime | undefined;
  /** The operation needs these counts. A later evaluation gets them in `counted`. */
  uncounted: readonly TallyName[] | undefined;
  counted: GroupCounts | undefined;
  /** The first row that the operation could not change, because it is locked. */
  lockedRow: ByteString | undefined;
  private commitTime: HlcTime | undefined;

  constructor(
    private readonly place: OperationSite,
    private readonly session: GroupSession,
    /** Of the locks, from the first evaluation of this run. */
    private readonly lockMark: number,
    private readonly readOnly?: ReadOnlyGroups,
  ) {
    // Changes are checked by themselves.
    session.view.passesReadLocks = true;
  }

  get nowMs(): number {
    return this.session.nowMs;
  }

  get stampMs(): number {
    return this.session.stampMs;
  }

  get clock(): HlcTime {
    const { hlc, options } = this.place.evaluator;
    return options.standby?.closedTime ?? hlc.read();
  }

  get ownedKeys(): KeySet | undefined {
    return this.place.evaluator.ownership.row?.owned;
  }

  get mayDeleteGarbage(): boolean {
    const { locks, ownership } = this.place.evaluator;
    return ownership.row?.move === undefined && locks.wholeFor(false, true) === undefined;
  }

  newVersion(): { versionMs: number; versionCounter: number } {
    return this.session.newVersion();
  }

  withKeys(): Evaluator {
    assert(this.place.group !== undefined, "an operation uses Redis keys in one group");
    this.session.view.passesReadLocks = !this.session.mayWrite;
    return this.place.evaluator;
  }

  groupOf(key: ByteString): number {
    return ownerOfRow(key, this.place.routes);
  }

  get(key: ByteString): ByteString | null | NotReady {
    return isTableRow(key) || this.isHere(key) ? this.session.get(key) : notReady;
  }

  scan(lower: ByteString, upper: ByteString, limits: ScanLimits, markers?: Markers): Page | NotReady {
    assert(isPlainRow(lower) || isTableRow(lower), "an operation scans plain rows");
    if (markers === undefined || this.isLocked(lower, upper)) return this.session.scan(lower, upper, limits);
    return this.place.evaluator.markerRuns.scan(this.session, { lower, upper }, limits, markers);
  }

  isLocked(lower: ByteString, upper: ByteString): boolean {
    return this.place.evaluator.locks.inRange(lower, upper, true, this.session.mayWrite) !== undefined;
  }

  isRowLocked(key: ByteString): boolean {
    return this.place.evaluator.locks.on(PLAIN_PHYSICAL, key, false, true) !== undefined;
  }

  passLaterLocks(): void {
    this.place.evaluator.locks.readMark = this.lockMark;
  }

  put(key: ByteString, value: ByteString): void {
    if (!this.mayChange(key)) return;
    const stampsKey = needsKeyStamp(key);
    // In a transaction, each group stamps its rows when it knows the commit time.
    if (this.place.group === undefined || !(stampsKey || needsStamp(key, value)))
      return this.session.put(key, value);
    if (this.commitTime === undefined) {
      const { versionMs, versionCounter } = this.newVersion();
      this.commitTime = { ms: versionMs, counter: versionCounter };
    }
    const { ms, counter } = this.commitTime;
    if (stampsKey) this.session.put(stampedKey(key, ms, counter), value);
    else this.session.put(key, stamped(value, ms, counter));
  }

  delete(key: ByteString): void {
    if (this.mayChange(key)) this.session.delete(key);
  }

  deleteGarbage(lower: ByteString, upper: ByteString): void {
    assert(
      isPlainRow(lower) && this.place.group !== undefined && this.mayDeleteGarbage,
      "an operation deletes a range of plain rows in one group",
    );
    this.session.deleteGarbage(lower, upper);
  }

  isFuture(time: HlcTime): boolean {
    const { clock, hlc } = this.place.evaluator;
    return isLater(time, this.clock) && time.ms > hlc.eraMs + clock.wallMs() + MAX_AHEAD_MS;
  }

  *closeTime(time: HlcTime): Steps {
    const { evaluator, group } = this.place;
    assert(group !== undefined, "only an operation of one group closes a time");
    if (!evaluator.isClosed(time)) {
      this.unclosed = time;
      yield "load";
    }
    // A write has to see every transaction that it overwrites.
    if (!this.session.mayWrite) evaluator.locks.readTime = time;
  }

  *count(tallies: readonly TallyName[]): Steps<GroupCounts> {
    assert(this.place.group !== undefined && tallies.length > 0, "an operation counts rows in one group");
    while (this.counted === undefined) {
      this.uncounted = tallies;
      yield "load";
    }
    return this.counted;
  }

  private mayChange(key: ByteString): boolean {
    assert(this.session.mayWrite, "an operation that reads does not write");
    if (this.readOnly?.isAny === true && this.isReadOnly(key, this.readOnly)) {
      this.meetsReadOnly = true;
      return false;
    }
    if (isTableRow(key)) {
      assert(
        this.place.group === undefined && this.session.claimAllKeys(),
        "a table changes while all keys are locked",
      );
      return true;
    }
    if (!this.isHere(key)) return false;
    if (this.session.beforeRowChange(key) !== notReady) return true;
    this.lockedRow ??= key;
    return false;
  }

  /** The record of a client's transaction is no data, and lies in any group. */
  private isReadOnly(key: ByteString, groups: ReadOnlyGroups): boolean {
    return (
      groups.isAll ||
      isTableRow(key) ||
      (key.charCodeAt(0) !== Space.clientTransaction && groups.has(this.groupOf(key)))
    );
  }

  private isHere(key: ByteString): boolean {
    assert(isPlainRow(key), "an operation uses plain rows");
    const { group } = this.place;
    if (group === undefined || this.groupOf(key) === group) return true;
    this.spansGroups = true;
    return false;
  }
}

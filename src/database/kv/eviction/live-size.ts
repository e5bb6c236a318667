// The size of a group without data that is already deleted, on its leader and for one term.
//
// Storage's tallies also count keys that have expired, and the elements of values that were deleted or replaced. A blind SET leaves no
// trace of those. So every key whose header changes is a suspect, and a *pass* looks for elements of the suspects that no header names.
//
// 1. It deletes the keys and fields that are due.
// 2. It notes the size, and takes the suspects.
// 3. It deletes their orphans. If there were none, the noted size was live, and counts from now on.
//
// Clients that keep replacing large values would spoil every pass. So after a few, writes wait for one.
import type { ByteString } from "../../../base/primitives/index";
import { EXPIRY_KINDS, Space, elementPrefix, userKeyOfHeader } from "../../../storage/engine/index";
import type { ExpiringPage, ExpiringRequest, Garbage, Storage } from "../../../storage/engine/index";
import { hasDueFields } from "../hash-fields/expired-fields";
import { notReady } from "../steps";
import type { NotReady } from "../steps";
import { deleteOrphans } from "../sweeper/orphans";
import type { StoredSize } from "./stored-size";
import type { Upkeep } from "./upkeep";

const ELEMENTS = String.fromCharCode(Space.element);
/** With more suspects, a pass looks at all values that have elements. */
const MAX_SUSPECTS = 65_536;
/** It does so, too, while there are no more of them than this. That is cheaper than noting suspects. */
const FEW_VALUES = 64;
const MAX_VALUES_A_STEP = 1024;
const DUE_KEYS_A_STEP = 256;
/** Between two passes, while the database is below its limit. */
const CALM_PAUSE_MS = 50;
/** Writes wait after this many spoilt passes: if the database may be above its limit, and otherwise. */
const [SPOILT_WHEN_PRESSED, SPOILT_WHEN_CALM] = [3, 20];
/** After this time in one pass, the stored size counts. Otherwise the limit would not hold meanwhile. */
const MAX_PASS_MS = 5000;

export class LiveSize {
  holdsWrites = false;
  /** The last size that was certainly live, less what was evicted since. */
  private liveBytes = 0;
  private evictedBytes = 0;
  /** The beginnings of their elements' keys. */
  private suspects: Set<ByteString> | "all" = "all";
  private hasFewValues = false;
  private hasElements = true;
  /** The last batch that may have written an element. */
  private elementSequence: number;
  private isInPass = false;
  /** When the last pass began. */
  private passMs = -Infinity;
  private spoiltPasses = 0;

  constructor(
    private readonly upkeep: Upkeep,
    private readonly storage: Storage,
    private readonly stored: () => StoredSize,
  ) {
    const { open } = upkeep.evaluator.overlay;
    this.elementSequence = open.isEmpty ? open.sequence - 1 : open.sequence;
  }

  get bytes(): number {
    const { bytes, headerBytes } = this.stored();
    const isOverdue = this.isInPass && this.nowMs > this.passMs + MAX_PASS_MS;
    if (this.isClean || isOverdue) this.liveBytes = bytes;
    return Math.max(this.hasDue ? 0 : headerBytes, Math.min(bytes, this.liveBytes));
  }

  /** Whether all stored bytes are live. */
  get isClean(): boolean {
    const { overlay, orphanSequence } = this.upkeep.evaluator;
    this.hasElements = this.stored().hasElements || this.elementSequence > overlay.appliedSequence;
    const isSuspected = this.hasElements && (this.suspects === "all" || this.suspects.size > 0);
    return !isSuspected && !this.isInPass && !this.hasDue && orphanSequence <= overlay.appliedSequence;
  }

  /** Hears of each key that an evaluation changes. */
  keyChanged(database: number, userKey: ByteString, isHeader: boolean): void {
    const { busy, overlay } = this.upkeep.evaluator;
    // The stages of a long write are not told.
    if (!isHeader || busy) {
      this.hasElements = true;
      this.elementSequence = overlay.open.sequence;
    }
    if (isHeader && this.hasElements) this.suspect(database, userKey);
  }

  evicted(bytes: number): void {
    this.evictedBytes += bytes;
    this.liveBytes = Math.max(0, this.liveBytes - bytes);
  }

  /** Call this often. `isPressed` tells whether the stored sizes exceed the limit. */
  tick(isPressed: boolean): void {
    if (this.isInPass || !this.upkeep.mayWrite || this.isClean) return;
    if (!isPressed && this.nowMs < this.passMs + CALM_PAUSE_MS) return;
    this.holdsWrites = this.spoiltPasses >= (isPressed ? SPOILT_WHEN_PRESSED : SPOILT_WHEN_CALM);
    void this.pass();
  }

  private get nowMs(): number {
    return this.upkeep.evaluator.clock.monotonicMs();
  }

  private get hasDue(): boolean {
    return this.stored().dueMs <= this.upkeep.evaluator.hlc.lastReadMs();
  }

  private suspect(database: number, userKey: ByteString): void {
    const { suspects } = this;
    if (suspects === "all") return;
    if (this.hasFewValues || suspects.size >= MAX_SUSPECTS) this.suspects = "all";
    else suspects.add(elementPrefix(database, userKey, ""));
  }

  private async pass(): Promise<void> {
    const { upkeep } = this;
    const { evaluator } = upkeep;
    this.isInPass = true;
    this.passMs = this.nowMs;
    if (this.hasDue) await this.deleteDue();
    if (!upkeep.leads) return;
    const { suspects, evictedBytes } = this;
    const [{ bytes }, { appliedSequence }] = [this.stored(), evaluator.overlay];
    this.suspects = new Set();
    await upkeep.applied();
    const isDone = !this.hasElements || (await this.deleteOrphansOf(suspects));
    const isSpoilt = !isDone || evaluator.orphanSequence > appliedSequence;
    if (isSpoilt) await upkeep.applied();
    if (!upkeep.leads) return;
    if (this.holdsWrites) this.liveBytes = this.stored().bytes;
    else if (!isSpoilt) this.liveBytes = Math.max(0, bytes - (this.evictedBytes - evictedBytes));
    this.spoiltPasses = isSpoilt && !this.holdsWrites ? this.spoiltPasses + 1 : 0;
    this.isInPass = false;
    this.holdsWrites = false;
  }

  /** The expirer would do this, too, but later. */
  private async deleteDue(): Promise<void> {
    const { upkeep, storage } = this;
    const { group, hlc } = upkeep.evaluator;
    const untilMs = hlc.nowMs();
    for (const { id: database, firstMs } of this.stored().headers) {
      for (const kind of EXPIRY_KINDS.filter((each) => firstMs[each] !== 0 && firstMs[each] <= untilMs)) {
        let request: ExpiringRequest | undefined = { database, kind, untilMs, maxRows: DUE_KEYS_A_STEP };
        while (request !== undefined && upkeep.mayWrite) {
          const asked: ExpiringRequest = request;
          const page = await new Promise<ExpiringPage>((done) => storage.findExpiring(group, asked, done));
          await Promise.all(page.rows.map(({ key }) => this.expireWhole(database, userKeyOfHeader(key))));
          request = page.done ? undefined : { ...asked, after: page.rows.at(-1) };
        }
      }
    }
    await upkeep.applied();
  }

  private async expireWhole(database: number, key: ByteString): Promise<void> {
    while ((await this.upkeep.evaluate(() => this.expire(database, key))) === true)
      await this.upkeep.applied();
  }

  /** Reading an expired header deletes it. Returns true if further fields are due. */
  private expire(database: number, key: ByteString): boolean | NotReady {
    const { session, ownership } = this.upkeep.evaluator;
    if (ownership.hides(elementPrefix(database, key, ""))) return false;
    const header = session.header(database, key);
    if (header === notReady) return notReady;
    if (header === null || !hasDueFields(header, session.nowMs)) return false;
    const changed = session.expireFields({ database, key, header });
    return changed === notReady
      ? notReady
      : changed.length < header.length && hasDueFields(changed, session.nowMs);
  }

  /** Walks the suspects in storage's order, in long steps where they lie close together. Returns false if an orphan had to stay. */
  private async deleteOrphansOf(suspects: Set<ByteString> | "all"): Promise<boolean> {
    const { upkeep, storage } = this;
    const { evaluator } = upkeep;
    const sorted = suspects === "all" ? [ELEMENTS] : [...suspects].sort();
    let [at, from, maxRows, examined, isDone] = [0, sorted[0], FEW_VALUES, 0, true];
    while (from !== undefined && upkeep.leads) {
      const request = { from, maxRows, databases: evaluator.databases.all() };
      const { orphans, next, rowsExamined } = await new Promise<Garbage>((done) =>
        storage.findGarbage(evaluator.group, request, done),
      );
      examined += rowsExamined;
      const remove = async (prefix: ByteString): Promise<void> => {
        if ((await upkeep.evaluate(() => deleteOrphans(evaluator, prefix))) !== undefined) return;
        isDone = false;
        if (this.suspects !== "all") this.suspects.add(prefix);
      };
      await Promise.all(orphans.map(remove));
      if (next === undefined) break;
      const before = at;
      while (at < sorted.length && sorted[at]! < next && !next.startsWith(sorted[at]!)) at++;
      maxRows = at - before === 1 ? Math.max(2, maxRows / 2) : Math.min(MAX_VALUES_A_STEP, maxRows * 2);
      from = at < sorted.length && sorted[at]! < next ? next : sorted[at];
    }
    if (suspects === "all") this.hasFewValues = examined <= FEW_VALUES;
    return isDone;
  }
}

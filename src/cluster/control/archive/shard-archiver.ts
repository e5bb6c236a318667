// Sends a group's log and bases to the archive, for one leadership. Each round has three steps:
//
//   1. Write the row with the group's progress. This entry is also a mark: all later entries, of any leader, have later timestamps.
//   2. Upload the entries up to the mark. The archive then has every change before the mark's time.
//   3. Begin a base if the chain lacks one, or if it is due.
//
// Whenever another keeper has taken the window, the leader first compares its log with the store's.
import { momentOf, outcomeOf, writeBase } from "../../../storage/archive-files/index";
import type { LogPoint, SegmentStart, ShardProgress } from "../../../storage/archive-files/index";
import { BasaltError } from "../../../base/primitives/index";
import { OperationReader, PAYLOAD_HEADER_BYTES, readPayloadHeader } from "../../../storage/engine/index";
import type { SnapshotDescription, StoredEntry } from "../../../storage/engine/index";
import type { Needs } from "../cluster-scope";
import { Tenure } from "../moves/tenure";
import { LOG_ENDS } from "../nodes/log-ends";
import type { Replica } from "../shards/shard-groups";
import { CHAIN_ROW, chainOf } from "./archive-rows";
import type { Chain } from "./archive-rows";
import type { ArchiveRun } from "./archive-run";
import { hasPoint, storedPoints } from "./log-comparison";
import { Nap } from "./nap";

export type Upload = SegmentStart & { readonly keeperId: string };

/** The leader's answer to the keeper. The optional fields are absent until it has compared its log. */
export interface ArchiverState {
  /** undefined while no moment can be restored. */
  readonly progress: ShardProgress | undefined;
  /** Empty if nothing has failed. */
  readonly problem: string;
  /** The keeper for which the log was compared with the store; null for none. */
  readonly comparedFor: string | null;
  readonly history?: number;
  /** Why this leader has begun the chain anew. Empty if it has not. */
  readonly reason?: string;
  readonly baseMs?: number;
  /** The time of the last uploaded entry that may have changed data. */
  readonly changedMs?: number | undefined;
}

export interface ShardArchiverOptions extends Needs<"storage" | "scheduler" | "logger"> {
  /** Asks the other replicas to upload a segment. Resolves with its end, or with undefined if none can. */
  readonly uploadElsewhere: (replica: Replica, upload: Upload) => Promise<LogPoint | undefined>;
  readonly hasRoomForBase: (group: number) => boolean;
  /** The storage accepts no more calls. */
  readonly isHalted: () => boolean;
}

const ROUND_MS = 1500;
const KEEPER_POLL_MS = 100;
const BASE_RETRY_MS = 5000;
const BASE_EVERY_MS = 24 * 3_600_000;
const EXPORT = { maxBytesPerSecond: 64 * 1024 * 1024 } as const;
/** An idle group logs only these rows. No restore needs them, so they wait for the next segment. */
const BOOKKEEPING = [CHAIN_ROW.key, LOG_ENDS.key];
const IDLE = { entriesPerRound: 16, bytesPerRound: 16 * 1024, waitingEntries: 5000 } as const;
/** Any timestamp is later. */
const BEGINNING_MS = 1;
const NOT_IDLE: LogPoint = { index: 0, ms: 0 };
const GAP = "Its log could not wait for the store any longer.";
const DIVERGED =
  "Its log differs from the archive's, as it does when a data directory is put back from an older copy.";

export class ShardArchiver {
  readonly tenure: Tenure;
  /** The keeper has found a hole that no base follows. This is the time of the newest base that it knew of. */
  lackingBaseMs: number | undefined;
  private chain!: Chain;
  private comparedFor: string | undefined;
  private reason = "";
  /** The chain has begun after this entry, as far as this leader knows. */
  private chainStart = 0;
  /** The entries from the end of the chain up to here are bookkeeping. */
  private idle = NOT_IDLE;
  private toMs = 0;
  private changedMs: number | undefined;
  private isWritingBase = false;
  private readonly nap: Nap;
  private readonly problems = { log: "", base: "" };

  constructor(
    private readonly options: ShardArchiverOptions,
    private readonly run: ArchiveRun,
    private readonly replica: Replica,
  ) {
    this.tenure = new Tenure(replica.evaluator, options.scheduler);
    this.nap = new Nap(options.scheduler);
    void this.tenure.settle(this.work());
  }

  get state(): ArchiverState {
    const { toMs, comparedFor, reason } = this;
    const problem = this.run.hang || this.problems.log || this.problems.base;
    if (comparedFor === undefined) return { progress: undefined, problem, comparedFor: null };
    const { history, fromMs, lastIndex, lastMs, baseMs } = this.chain;
    const idle = this.idle.index > lastIndex ? this.idle : undefined;
    const progress =
      toMs === 0 || fromMs === 0 ? undefined : { history, fromMs, toMs, lastIndex, lastMs, idle };
    return { progress, problem, comparedFor, history, reason, baseMs, changedMs: this.changedMs };
  }

  /** Somebody waits until the archive has this time. */
  hurryTo(ms: number): void {
    if (this.toMs < ms && this.problems.log === "") this.nap.wake();
  }

  private async work(): Promise<void> {
    const { tenure, run, replica } = this;
    const applied = await this.applied();
    const stored = chainOf(this.options.storage, replica.group, run.setting);
    if (stored !== undefined) this.chain = stored;
    else this.beginChain(applied, undefined);
    while (run.keeperId === undefined) await tenure.sleep(KEEPER_POLL_MS);
    for (;;) {
      this.problems.log = await run.problemOf(this.round(run.keeperId));
      tenure.check();
      if (this.problems.log === "" && !this.isWritingBase && this.needsBase)
        void tenure.settle(this.addBase());
      await this.nap.take(ROUND_MS);
      tenure.check();
    }
  }

  private async round(keeperId: string): Promise<void> {
    if (keeperId !== this.comparedFor) await this.compare(keeperId);
    await this.uploadUpTo(await this.mark(), keeperId);
  }

  /** Logs the chain, which also proves that this node still leads. Resolves with an applied entry that is not before that one. */
  private async mark(): Promise<number> {
    const row = CHAIN_ROW.encode(this.chain);
    await this.tenure.evaluate((session) => session.put(CHAIN_ROW.key, row));
    return this.applied();
  }

  /** Begins a new history unless the log has all that the store has of this one. */
  private async compare(keeperId: string): Promise<void> {
    const { storage, logger } = this.options;
    const { replica, run } = this;
    this.comparedFor = undefined;
    const { files, window } = await run.reach(keeperId);
    const points = await storedPoints(files, window, replica.group, this.chain);
    const applied = await this.mark();
    if (!points.every((point) => hasPoint(storage, replica, this.chain, applied, point))) {
      logger.error(
        { shard: replica.group },
        "the log of a shard differs from the archive's, so a new history begins",
      );
      this.reason = DIVERGED;
      this.beginChain(applied, this.chain.history);
    }
    this.comparedFor = keeperId;
  }

  /** Resolves with an applied entry that is not before any committed one. */
  private async applied(): Promise<number> {
    const { views, committedIndex } = this.replica.evaluator;
    await this.tenure.wait((resume) => void views.whenApplied(committedIndex, resume));
    return this.options.storage.readApplied(this.replica.group).index;
  }

  /** A log that is whole needs no base. So a new group leaves no gap in the window. */
  private beginChain(applied: number, formerHistory: number | undefined): void {
    const { startedMs } = this.run.setting;
    const baseMs = this.replica.evaluator.hlc.read().ms;
    const isWhole = this.replica.raft.log.firstIndex() === 1;
    // Earlier moments belong to the former history.
    const firstMs = formerHistory === undefined ? BEGINNING_MS : baseMs;
    this.chainStart = isWhole ? 0 : applied;
    this.chain = {
      startedMs,
      history: Math.max(baseMs, (formerHistory ?? 0) + 1),
      lastIndex: this.chainStart,
      lastMs: 0,
      fromMs: isWhole ? firstMs : 0,
      baseMs,
      baseBytes: 0,
      logBytes: 0,
    };
    this.idle = NOT_IDLE;
    this.toMs = 0;
  }

  private async uploadUpTo(last: number, keeperId: string): Promise<void> {
    const { tenure, run, replica } = this;
    const isIdle = this.passIdle(last);
    if (isIdle && last - this.chain.lastIndex < IDLE.waitingEntries) return;
    while (this.chain.lastIndex < last) {
      const { history, lastIndex, lastMs } = this.chain;
      const upload = { history, first: lastIndex + 1, previousMs: lastMs, keeperId };
      const segment = await run.upload(replica, upload, last);
      tenure.check();
      // A replica that has begun with a snapshot lacks the entries before it.
      const end =
        segment === undefined
          ? await this.options.uploadElsewhere(replica, upload)
          : { index: segment.last, ms: segment.lastMs };
      tenure.check();
      if (end === undefined) return this.leaveGap();
      const logBytes = this.chain.logBytes + (isIdle ? 0 : (segment?.bytes ?? 1));
      this.changedMs = isIdle ? (this.changedMs ?? lastMs) : end.ms;
      this.chain = { ...this.chain, lastIndex: end.index, lastMs: end.ms, logBytes };
      // More entries with the same millisecond may follow.
      this.toMs = Math.max(this.toMs, end.ms - 1);
    }
  }

  /** Returns true if the window can pass the new entries without an upload. */
  private passIdle(last: number): boolean {
    const { group, raft } = this.replica;
    const first = Math.max(this.idle.index, this.chain.lastIndex) + 1;
    if (last - first >= IDLE.entriesPerRound || first > last || first < raft.log.firstIndex()) return false;
    const entries = this.options.storage.readEntries(group, first, last + 1, IDLE.bytesPerRound);
    if (entries.at(-1)!.index < last || !entries.every(isBookkeeping)) return false;
    this.idle = { index: last, ms: Math.max(...entries.map((entry) => momentOf(entry)?.ms ?? 0)) };
    this.toMs = Math.max(this.toMs, this.idle.ms - 1);
    return true;
  }

  private leaveGap(): void {
    const { group } = this.replica;
    this.run.statistics.gapsTotal++;
    this.options.logger.error(
      { shard: group, advice: "Raise --max-waiting, or make the store faster. See: basalt archive status" },
      "the log of a shard could not wait for the archive any longer, so the window gets a gap",
    );
    this.reason = GAP;
    this.beginChain(this.options.storage.readApplied(group).index, this.chain.history);
  }

  /** Bases let old segments go, and keep a restore short. */
  private get needsBase(): boolean {
    const { fromMs, baseMs, baseBytes, logBytes } = this.chain;
    const isOld = this.toMs - baseMs >= Math.min(BASE_EVERY_MS, this.run.setting.keepMs);
    const isLong = logBytes >= Math.max(this.run.limits.minLogBytesPerBase, 2 * baseBytes);
    return fromMs === 0 || isLong || isOld || baseMs === this.lackingBaseMs;
  }

  private async addBase(): Promise<void> {
    const { tenure, run } = this;
    this.isWritingBase = true;
    const turn = run.bases.then(() => tenure.settle(run.problemOf(this.writeBase())));
    run.bases = turn;
    this.problems.base = (await turn) ?? "";
    if (this.problems.base !== "") await tenure.sleep(BASE_RETRY_MS);
    this.isWritingBase = false;
  }

  private async writeBase(): Promise<void> {
    const { tenure, run } = this;
    const { storage, logger, hasRoomForBase } = this.options;
    const { group } = this.replica;
    const { comparedFor } = this;
    if (comparedFor === undefined) return;
    const { files } = await run.reach(comparedFor);
    tenure.check();
    if (!hasRoomForBase(group))
      throw new BasaltError("ARCHIVE_NO_ROOM", "The disk of the leader has no room for a copy of the shard.");
    const { logBytes, history } = this.chain;
    const snapshots = storage.groupSnapshots;
    const base = await outcomeOf<SnapshotDescription>((done) => snapshots.export(group, EXPORT, done));
    try {
      tenure.check();
      const baseBytes = await writeBase(files, snapshots, base, history, run.paced);
      const { index, hlcMs: baseMs } = base.applied;
      run.statistics.basesTotal++;
      run.statistics.bytesTotal += baseBytes;
      logger.info({ shard: group, index, bytes: baseBytes }, "the archive has a new base");
      // A gap may have opened meanwhile.
      if (history !== this.chain.history || index < this.chainStart) return;
      const fromMs = this.chain.fromMs || baseMs + 1;
      this.chain = {
        ...this.chain,
        fromMs,
        baseMs,
        baseBytes,
        logBytes: Math.max(0, this.chain.logBytes - logBytes),
      };
    } finally {
      if (!this.options.isHalted()) snapshots.release(base.id);
    }
  }
}

function isBookkeeping(entry: StoredEntry): boolean {
  if (momentOf(entry) === undefined) return true;
  const payload = Buffer.from(entry.payload);
  const reader = new OperationReader(
    payload,
    PAYLOAD_HEADER_BYTES,
    payload.length,
    readPayloadHeader(payload).operationCount,
  );
  while (reader.next())
    if (!BOOKKEEPING.includes(payload.toString("latin1", reader.keyStart, reader.keyEnd))) return false;
  return true;
}

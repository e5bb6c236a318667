// Sends a group's log and bases to the archive, for one leadership. Each round has three steps:
//
//   1. Write the row with the group's progress. This entry is also a mark: all later entries, of any leader, have later timestamps.
//   2. Upload the entries up to the mark. The archive then has every change before the mark's time.
//   3. Begin a base if the chain lacks one, or if it is due.
import { momentOf, outcomeOf, writeBase } from "../../archive/index";
import type { ShardProgress } from "../../archive/index";
import { BasaltError } from "../../base/index";
import { OperationReader, PAYLOAD_HEADER_BYTES, readPayloadHeader } from "../../storage/index";
import type { SnapshotDescription, StoredEntry } from "../../storage/index";
import type { Needs } from "../cluster-scope";
import { Tenure } from "../moves/tenure";
import { LOG_ENDS } from "../nodes/log-ends";
import type { Replica } from "../shards/shard-groups";
import { CHAIN_ROW, chainOf } from "./archive-rows";
import type { Chain } from "./archive-rows";
import type { ArchiveRun } from "./archive-run";

export interface ShardArchiverOptions extends Needs<"storage" | "scheduler" | "logger"> {
  /** Asks the other replicas to upload a segment that begins with `first`. Resolves with its last entry, or with 0 if none can. */
  readonly uploadElsewhere: (replica: Replica, first: number) => Promise<number>;
  readonly hasRoomForBase: (group: number) => boolean;
  /** The storage accepts no more calls. */
  readonly isHalted: () => boolean;
}

const ROUND_MS = 1500;
const BASE_RETRY_MS = 5000;
const BASE_EVERY_MS = 24 * 3_600_000;
const EXPORT = { maxBytesPerSecond: 64 * 1024 * 1024 } as const;
/** An idle group logs only these rows. No restore needs them, so they wait for the next segment. */
const BOOKKEEPING = [CHAIN_ROW.key, LOG_ENDS.key];
const IDLE = { entriesPerRound: 16, bytesPerRound: 16 * 1024, waitingEntries: 5000 } as const;
/** Any timestamp is later. */
const BEGINNING_MS = 1;

export class ShardArchiver {
  readonly tenure: Tenure;
  private chain!: Chain;
  /** The chain has begun after this entry, as far as this leader knows. */
  private chainStart = 0;
  /** The entries from the end of the chain up to here are bookkeeping. */
  private idleIndex = 0;
  private toMs = 0;
  private isWritingBase = false;
  private readonly problems = { log: "", base: "" };

  constructor(
    private readonly options: ShardArchiverOptions,
    private readonly run: ArchiveRun,
    private readonly replica: Replica,
  ) {
    this.tenure = new Tenure(replica.evaluator, options.scheduler);
    void this.tenure.settle(this.work());
  }

  /** undefined while no moment can be restored. */
  get progress(): ShardProgress | undefined {
    if (this.toMs === 0 || this.chain.fromMs === 0) return undefined;
    return { fromMs: this.chain.fromMs, toMs: this.toMs, lastIndex: this.chain.lastIndex };
  }

  /** Empty if nothing has failed. */
  get problem(): string {
    return this.problems.log || this.problems.base;
  }

  private async work(): Promise<void> {
    const { tenure, run, replica } = this;
    const applied = await this.applied();
    const stored = chainOf(this.options.storage, replica.group, run.setting);
    if (stored !== undefined) this.chain = stored;
    else this.beginChain(replica.raft.log.firstIndex() === 1 ? 0 : applied);
    for (;;) {
      await tenure.evaluate((session) => session.put(CHAIN_ROW.key, CHAIN_ROW.encode(this.chain)));
      this.problems.log = await run.problemOf(this.uploadUpTo(await this.applied()));
      tenure.check();
      if (this.problems.log === "" && !this.isWritingBase && this.needsBase)
        void tenure.settle(this.addBase());
      await tenure.sleep(ROUND_MS);
    }
  }

  /** Resolves with an applied entry that is not before any committed one. */
  private async applied(): Promise<number> {
    const { views, committedIndex } = this.replica.evaluator;
    await this.tenure.wait((resume) => void views.whenApplied(committedIndex, resume));
    return this.options.storage.readApplied(this.replica.group).index;
  }

  /** A log that is whole needs no base. So a new group leaves no gap in the window. */
  private beginChain(lastIndex: number): void {
    const { startedMs } = this.run.setting;
    const baseMs = this.replica.evaluator.hlc.read().ms;
    this.chain = {
      startedMs,
      lastIndex,
      fromMs: lastIndex === 0 ? BEGINNING_MS : 0,
      baseMs,
      baseBytes: 0,
      logBytes: 0,
    };
    this.chainStart = lastIndex;
    this.toMs = 0;
  }

  private async uploadUpTo(last: number): Promise<void> {
    const { tenure, run, replica } = this;
    const isIdle = this.passIdle(last);
    if (isIdle && last - this.chain.lastIndex < IDLE.waitingEntries) return;
    while (this.chain.lastIndex < last) {
      const first = this.chain.lastIndex + 1;
      const segment = await run.upload(replica, first, last);
      tenure.check();
      // A replica that has begun with a snapshot lacks the entries before it.
      const lastIndex = segment?.last ?? (await this.options.uploadElsewhere(replica, first));
      tenure.check();
      if (lastIndex === 0) return this.leaveGap();
      const logBytes = this.chain.logBytes + (isIdle ? 0 : (segment?.bytes ?? 1));
      this.chain = { ...this.chain, lastIndex, logBytes };
      // More entries with the same millisecond may follow.
      this.toMs = Math.max(this.toMs, (segment?.lastMs ?? 0) - 1);
    }
  }

  /** Returns true if the window can pass the new entries without an upload. */
  private passIdle(last: number): boolean {
    const { group, raft } = this.replica;
    const first = Math.max(this.idleIndex, this.chain.lastIndex) + 1;
    if (last - first >= IDLE.entriesPerRound || first > last || first < raft.log.firstIndex()) return false;
    const entries = this.options.storage.readEntries(group, first, last + 1, IDLE.bytesPerRound);
    if (entries.at(-1)!.index < last || !entries.every(isBookkeeping)) return false;
    this.idleIndex = last;
    this.toMs = Math.max(this.toMs, ...entries.map((entry) => (momentOf(entry)?.ms ?? 0) - 1));
    return true;
  }

  private leaveGap(): void {
    const { group } = this.replica;
    this.run.statistics.gapsTotal++;
    this.options.logger.error(
      { shard: group, advice: "Raise --max-waiting, or make the store faster. See: basalt archive status" },
      "the log of a shard could not wait for the archive any longer, so the window gets a gap",
    );
    this.beginChain(this.options.storage.readApplied(group).index);
  }

  /** Bases let old segments go, and keep a restore short. */
  private get needsBase(): boolean {
    const { fromMs, baseMs, baseBytes, logBytes } = this.chain;
    const isOld = this.toMs - baseMs >= Math.min(BASE_EVERY_MS, this.run.setting.keepMs);
    const isLong = logBytes >= Math.max(this.run.limits.minLogBytesPerBase, 2 * baseBytes);
    return fromMs === 0 || isLong || (isOld && logBytes > 0);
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
    const { files } = await run.reach();
    tenure.check();
    if (!hasRoomForBase(group))
      throw new BasaltError("ARCHIVE_NO_ROOM", "The disk of the leader has no room for a copy of the shard.");
    const { logBytes } = this.chain;
    const snapshots = storage.groupSnapshots;
    const base = await outcomeOf<SnapshotDescription>((done) => snapshots.export(group, EXPORT, done));
    try {
      tenure.check();
      const baseBytes = await writeBase(files, snapshots, base, run.check);
      const { index, hlcMs: baseMs } = base.applied;
      run.statistics.basesTotal++;
      run.statistics.bytesTotal += baseBytes;
      logger.info({ shard: group, index, bytes: baseBytes }, "the archive has a new base");
      // A gap may have opened meanwhile.
      if (index < this.chainStart) return;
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

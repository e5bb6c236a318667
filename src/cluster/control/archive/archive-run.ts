// One run of continuous backup, from `archive start` to `archive stop`, as the parts on one node share it.
import { Segment, existingWindow } from "../../../storage/archive-files/index";
import type {
  ArchiveFiles,
  ArchiveWindow,
  OpenArchive,
  SegmentStart,
  Wait,
} from "../../../storage/archive-files/index";
import { BasaltError } from "../../../base/primitives/index";
import type { Needs } from "../cluster-scope";
import type { Replica } from "../shards/shard-groups";
import type { ArchiveSetting } from "./archive-rows";

/** Small limits make rare paths common in simulations. */
export interface ArchiveLimits {
  readonly segmentBytes: number;
  /** A new base follows when the segments since the last one have this size, and twice its own. */
  readonly minLogBytesPerBase: number;
  /** The number of small segments that become one. */
  readonly joinedFiles: number;
  /** The longest time between two listings of the store. */
  readonly auditEveryMs: number;
}

export interface ArchiveRunOptions extends Needs<"self" | "storage" | "scheduler" | "clock" | "pacer"> {
  readonly openArchive: OpenArchive;
  readonly archiveLimits?: ArchiveLimits | undefined;
}

export class ArchiveStatistics {
  segmentsTotal = 0;
  basesTotal = 0;
  bytesTotal = 0;
  gapsTotal = 0;
  failuresTotal = 0;
  prunedTotal = 0;
  joinedTotal = 0;
  incidentsTotal = 0;
}

const MIB = 1024 * 1024;
const LIMITS: ArchiveLimits = {
  segmentBytes: 32 * MIB,
  minLogBytesPerBase: 1024 * MIB,
  joinedFiles: 400,
  auditEveryMs: 20_000,
};
/** The log is read on the JavaScript thread, so clients get a turn after each page. */
const PAGE_BYTES = MIB;
/** While there are clients, a page has this size, or a multiple of what they have written since the last one. */
const PACED_PAGE = { bytes: 64 * 1024, ofWritten: 4 };
/** When the segments of a node have this size in memory, each further one gets a single page. */
const MAX_COLLECTED_BYTES = 128 * MIB;
const HUNG_MS = 15_000;

export class ArchiveRun {
  readonly limits: ArchiveLimits;
  isOver = false;
  /** Ends when the bases that are waiting have been written. They take turns, because each needs room on the disk. */
  bases: Promise<unknown> = Promise.resolve();
  /** The id under which this cluster's keeper has last said that it holds the window. undefined until one has. */
  keeperId: string | undefined;
  /** Names a request that the store has not answered for a long time. Empty if there is none. */
  hang = "";
  private oldest = { wait: undefined as Wait | undefined, sentBytes: 0, sinceMs: 0 };
  private opening: Promise<ArchiveFiles> | undefined;
  private opened: ArchiveFiles | undefined;
  private collectedBytes = 0;

  constructor(
    private readonly options: ArchiveRunOptions,
    public setting: ArchiveSetting,
    readonly statistics: ArchiveStatistics,
  ) {
    this.limits = options.archiveLimits ?? LIMITS;
  }

  /** From now on, the run leaves the storage alone. */
  end(): void {
    this.isOver = true;
    this.opened?.close();
  }

  readonly check = (): void => {
    if (this.isOver) throw new BasaltError("ARCHIVE_STOPPED", "The archive was stopped.");
  };

  /** The safeguards that the store has refused this node. */
  get warnings(): readonly string[] {
    return this.opened?.warnings ?? [];
  }

  /** Call this often. It keeps `hang` current. */
  watchStore(): void {
    const [wait, nowMs] = [this.opened?.oldestWait, this.options.clock.monotonicMs()];
    const sentBytes = this.opened?.sentBytes ?? 0;
    if (wait !== this.oldest.wait || sentBytes !== this.oldest.sentBytes)
      this.oldest = { wait, sentBytes, sinceMs: nowMs };
    const isHung = wait !== undefined && nowMs - this.oldest.sinceMs >= HUNG_MS;
    this.hang = isHung ? `${wait.text}: the store does not answer.` : "";
  }

  async open(): Promise<ArchiveFiles> {
    this.opening ??= this.options.openArchive(this.setting);
    this.opened = await this.opening.catch((error: unknown) => {
      this.opening = undefined;
      throw error;
    });
    this.check();
    return this.opened;
  }

  /**
   * Call this before each upload. It proves that this cluster's keeper holds the window. Otherwise a folder that is not mounted would fill with
   * files that nobody finds, or a copy of the cluster would write between the files of the original.
   */
  async reach(keeperId: string): Promise<{ readonly files: ArchiveFiles; readonly window: ArchiveWindow }> {
    const files = await this.open();
    const { window, problem } = await existingWindow(files);
    this.check();
    this.checkCluster(window);
    if (problem !== undefined) throw problem;
    if (keeperId === window.keeper?.id) return { files, window };
    throw new BasaltError(
      "ARCHIVE_KEEPER",
      `Node ${this.options.self} finds another window in ${files.target} than the leader of shard 1 has written.`,
    );
  }

  checkCluster({ cluster }: ArchiveWindow): void {
    if (cluster !== this.setting.cluster)
      throw new BasaltError("ARCHIVE_FOREIGN", `${this.setting.target} has the archive of another cluster.`);
  }

  /** Uploads one segment of applied entries, which ends with `last` at the latest. undefined if the replica no longer has the first one. */
  async upload(
    { group, raft, evaluator }: Replica,
    start: SegmentStart & { readonly keeperId: string },
    last: number,
  ): Promise<Segment | undefined> {
    const { storage, pacer } = this.options;
    const { files } = await this.reach(start.keeperId);
    const segment = new Segment(start);
    const hasNext = (): boolean =>
      !raft.failed && segment.last < last && raft.log.firstIndex() <= segment.last + 1;
    let writtenBytes = evaluator.statistics.bytesTotal;
    try {
      while (hasNext()) {
        const pacedBytes = PACED_PAGE.ofWritten * (evaluator.statistics.bytesTotal - writtenBytes);
        writtenBytes = evaluator.statistics.bytesTotal;
        const pageBytes = pacer.yields ? Math.max(PACED_PAGE.bytes, pacedBytes) : Infinity;
        const before = segment.bytes;
        segment.add(
          storage.readEntries(
            group,
            segment.last + 1,
            last + 1,
            Math.min(pageBytes, PAGE_BYTES, this.limits.segmentBytes),
          ),
        );
        this.collectedBytes += segment.bytes - before;
        if (segment.bytes >= this.limits.segmentBytes || this.collectedBytes >= MAX_COLLECTED_BYTES) break;
        await this.sleep(0);
      }
      if (segment.bytes === 0) return undefined;
      await segment.write(files, group);
    } finally {
      this.collectedBytes -= segment.bytes;
    }
    this.statistics.segmentsTotal++;
    this.statistics.bytesTotal += segment.bytes;
    return segment;
  }

  /** Runs a step of a base, and then gives way to clients. Throws once the storage must be left alone. */
  readonly paced = async <T>(step: () => Promise<T>): Promise<T> => {
    const { clock, pacer } = this.options;
    this.check();
    const beganMs = clock.monotonicMs();
    const result = await step();
    const restMs = pacer.restMs(clock.monotonicMs() - beganMs);
    if (restMs > 0) await this.sleep(restMs);
    return result;
  };

  private async sleep(ms: number): Promise<void> {
    await new Promise<void>((resume) => this.options.scheduler.after(ms, resume));
    this.check();
  }

  /** Returns the sentence of an expected failure, or "" if there is none. */
  async problemOf(work: Promise<unknown>): Promise<string> {
    try {
      await work;
      return "";
    } catch (error) {
      if (!(error instanceof BasaltError)) throw error;
      if (!this.isOver) this.statistics.failuresTotal++;
      return error.message;
    }
  }
}

// One run of continuous backup, from `archive start` to `archive stop`, as the parts on one node share it.
import { Segment, existingWindow } from "../../archive/index";
import type { ArchiveFiles, ArchiveWindow, OpenArchive } from "../../archive/index";
import { BasaltError } from "../../base/index";
import type { Needs } from "../cluster-scope";
import type { Replica } from "../shards/shard-groups";
import type { ArchiveSetting } from "./archive-rows";

/** Small limits make rare paths common in simulations. */
export interface ArchiveLimits {
  readonly segmentBytes: number;
  /** A new base follows when the segments since the last one have this size, and twice its own. */
  readonly minLogBytesPerBase: number;
}

export interface ArchiveRunOptions extends Needs<"self" | "storage" | "scheduler"> {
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
}

const MIB = 1024 * 1024;
const LIMITS: ArchiveLimits = { segmentBytes: 32 * MIB, minLogBytesPerBase: 1024 * MIB };
/** The log is read on the JavaScript thread, so clients get a turn after each page. */
const PAGE_BYTES = MIB;
/** When the segments of a node have this size in memory, each further one gets a single page. */
const MAX_COLLECTED_BYTES = 128 * MIB;

export class ArchiveRun {
  readonly limits: ArchiveLimits;
  isOver = false;
  /** Ends when the bases that are waiting have been written. They take turns, because each needs room on the disk. */
  bases: Promise<unknown> = Promise.resolve();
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

  /**
   * Call this before each write. It proves that the store has this cluster's archive. Otherwise a folder that is not mounted would fill with
   * files that nobody finds.
   */
  async reach(): Promise<{ readonly files: ArchiveFiles; readonly window: ArchiveWindow }> {
    this.opening ??= this.options.openArchive(this.setting);
    const files = (this.opened = await this.opening.catch((error: unknown) => {
      this.opening = undefined;
      throw error;
    }));
    this.check();
    const window = await existingWindow(files);
    this.check();
    if (window.cluster === this.setting.cluster) return { files, window };
    throw new BasaltError("ARCHIVE_FOREIGN", `${files.target} has the archive of another cluster.`);
  }

  /** Uploads one segment of applied entries, which ends with `last` at the latest. undefined if the replica no longer has `first`. */
  async upload({ group, raft }: Replica, first: number, last: number): Promise<Segment | undefined> {
    const { storage, scheduler } = this.options;
    const { files } = await this.reach();
    const segment = new Segment(first);
    const hasNext = (): boolean =>
      !raft.failed && segment.last < last && raft.log.firstIndex() <= segment.last + 1;
    try {
      while (hasNext()) {
        const before = segment.bytes;
        segment.add(
          storage.readEntries(
            group,
            segment.last + 1,
            last + 1,
            Math.min(PAGE_BYTES, this.limits.segmentBytes),
          ),
        );
        this.collectedBytes += segment.bytes - before;
        if (segment.bytes >= this.limits.segmentBytes || this.collectedBytes >= MAX_COLLECTED_BYTES) break;
        await new Promise<void>((resume) => scheduler.after(0, resume));
        this.check();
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

// Measures the free space on the disk of the data directory: once a second, and more often when it runs low.
//
// A write that fails because the disk is full ends the node. So the leader refuses commands that add data before that
// happens. What remains of the disk is needed for deletions, and by the compactions that turn them into free space.
import { Periodic } from "../../base/primitives/index";
import type { Scheduler } from "../../base/primitives/index";
import type { DiskSpace, LiveSettings } from "../../database/facade/index";

const READING_INTERVAL_MS = 1000;
/** The interval while less than `NEAR` times the minimum is free. A fast disk takes a gigabyte in a second. */
const NEAR_INTERVAL_MS = 100;
const NEAR = 4;
/** Readings between two requests to reclaim space. */
const READINGS_PER_RECLAIM = 10;
const GiB = 2 ** 30;
const DEFAULT_MIN_FREE_BYTES = GiB;
/** On a small disk, the default is this share of it. */
const DEFAULT_MIN_FREE_SHARE = 0.1;
/**
 * A shortage ends when this much more than the minimum is free. Compactions take and return space all the time. Without
 * the margin, a shortage would begin and end with each of them.
 */
const MARGIN = 1.1;

export interface DiskReading {
  readonly freeBytes: number;
  readonly totalBytes: number;
}

/** The part of the logger that is used here. */
export type DiskSpaceLog = Record<"info" | "warn", (figures: object, text: string) => void>;

export interface DiskSpaceMonitorOptions {
  /** `minFreeDiskBytes` may change at any time. */
  readonly settings: LiveSettings;
  /** The minimum that the operator has chosen. If absent, the first reading decides. */
  readonly minFreeBytes: number | undefined;
  readonly read: () => Promise<DiskReading>;
  /** Brings deletions to the disk. Nothing else would: hardly any data is written during a shortage. */
  readonly reclaim: () => void;
  /** Does the same for large deletions, while there is no shortage. It may fill `roomBytes` for a while. */
  readonly reclaimDeletions: (roomBytes: number) => void;
  /** Both may flush this much. They wait while it does not fit, because a flush that fails ends the node. */
  readonly unflushedBytes?: () => number;
  /** Called after each reading. */
  readonly measured?: (reading: DiskReading) => void;
  readonly scheduler: Scheduler;
  readonly logger: DiskSpaceLog;
}

function shareOf(totalBytes: number): number {
  return Math.floor(totalBytes * DEFAULT_MIN_FREE_SHARE);
}

/** The default of --min-free-disk on a disk of this size. */
export function defaultMinFreeBytes(totalBytes: number): number {
  return Math.min(DEFAULT_MIN_FREE_BYTES, shareOf(totalBytes));
}

export class DiskSpaceMonitor extends Periodic implements DiskSpace {
  isShort = false;
  freeBytes: number | undefined;
  totalBytes: number | undefined;
  private hasDefault: boolean;
  private cannotRead = false;
  private readings = 0;

  constructor(private readonly options: DiskSpaceMonitorOptions) {
    super(options.scheduler, READING_INTERVAL_MS);
    this.hasDefault = options.minFreeBytes !== undefined;
    options.settings.minFreeDiskBytes = options.minFreeBytes ?? DEFAULT_MIN_FREE_BYTES;
  }

  /** Resolves after the first reading, so that a node with a full disk refuses even its first command. */
  async begin(): Promise<void> {
    await this.poll();
    this.start();
  }

  get refusesData(): boolean {
    return this.isShort;
  }

  get isRefusedSomewhere(): boolean {
    return this.isShort;
  }

  isRefusedBy(): boolean {
    return this.isShort;
  }

  /** The next reading starts when this one has ended. So a disk that hangs has at most one reading. */
  protected async poll(): Promise<void> {
    const { read, logger } = this.options;
    try {
      const reading = await read();
      this.cannotRead = false;
      if (this.isStopped) return;
      this.judge(reading);
      this.options.measured?.(reading);
    } catch (error) {
      // The last judgement stays. If the disk has failed, the next write will tell.
      if (!this.cannotRead) logger.warn({ err: error }, "the free disk space cannot be read");
      this.cannotRead = true;
    }
  }

  private judge({ freeBytes, totalBytes }: DiskReading): void {
    const { settings, logger } = this.options;
    if (!this.hasDefault) {
      this.hasDefault = true;
      settings.minFreeDiskBytes = Math.min(settings.minFreeDiskBytes, shareOf(totalBytes));
    }
    const { minFreeDiskBytes } = settings;
    this.freeBytes = freeBytes;
    this.totalBytes = totalBytes;
    this.intervalMs = freeBytes < minFreeDiskBytes * NEAR ? NEAR_INTERVAL_MS : READING_INTERVAL_MS;
    const isShort = freeBytes < minFreeDiskBytes * (this.isShort ? MARGIN : 1);
    if (++this.readings % READINGS_PER_RECLAIM === 0 && freeBytes >= (this.options.unflushedBytes?.() ?? 0)) {
      if (isShort) this.options.reclaim();
      else this.options.reclaimDeletions(Math.floor((freeBytes - minFreeDiskBytes) / 2));
    }
    if (isShort === this.isShort) return;
    this.isShort = isShort;
    const figures = { freeBytes, minFreeDiskBytes };
    if (isShort) {
      logger.warn(figures, "the disk is short of space: this node does not accept more data");
    } else {
      logger.info(figures, "the disk has enough space again");
    }
  }
}

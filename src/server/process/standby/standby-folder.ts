// The data directory of a standby is built in a subfolder, and then takes the place of the old one. A crash at any point leaves one of them whole:
//
//   DIR/incomplete ──rename──▶ DIR/complete ──each of its folders replaces the old one──▶ DIR
import { existsSync, renameSync, rmSync, statfsSync } from "node:fs";
import { join } from "node:path";
import type { ArchiveFiles, ArchiveWindow } from "../../../storage/archive-files/index";
import { BasaltError, timeInEra } from "../../../base/primitives/index";
import { badOption, makeFolder, namesIn, syncFolder } from "../../../base/config/index";
import type { ServerConfig } from "../../../base/config/index";
import { defaultMinFreeBytes } from "../../assembly/index";
import type { Logger } from "../../../base/observability/index";
import { buildStandby } from "../../standby/index";
import { openNativeStorage } from "../../../storage/engine/index";
import { memoryShares } from "../memory/memory-budget";

export interface FolderBuild {
  readonly files: ArchiveFiles;
  readonly window: ArchiveWindow;
  readonly limitMs: number;
  readonly isWanted: () => boolean;
}

const MIB = 1024 * 1024;
const INCOMPLETE = "incomplete";
const COMPLETE = "complete";
/** The files of the old data that the new ones do not replace. */
const DERIVED = ["search", "snapshots"];
const CHECK_EVERY_BYTES = 1024 * 1024;
const REPORT_EVERY_MS = 10_000;
/** A build beside a running standby has no share of the memory. So it takes little. */
const BESIDE = { cacheBytes: 8 * 1024 * 1024, writeBufferBytes: 16 * 1024 * 1024 };

export class StandbyFolder {
  constructor(
    private readonly config: ServerConfig,
    private readonly logger: Logger,
  ) {}

  /** False if the directory needs its first build. */
  get hasData(): boolean {
    return [COMPLETE, "log", "data"].some((name) => existsSync(this.pathOf(name)));
  }

  /** Rejects with a BasaltError, and then leaves nothing behind. */
  async build({ isWanted, ...build }: FolderBuild): Promise<void> {
    const { config, logger } = this;
    const { dataDir, nodeId, fsync } = config;
    const directory = this.pathOf(INCOMPLETE);
    const { cacheBytes, writeBufferBytes } = this.hasData ? BESIDE : memoryShares(config);
    if (!this.hasData) this.refuseOtherFiles();
    await this.removeLeftover();
    let [bytes, checkedBytes, reportedMs] = [0, -Infinity, performance.now()];
    const read = (more: number): void => {
      bytes += more;
      if (!isWanted())
        throw new BasaltError("START_STOPPED", "The standby was stopped before it had its data.");
      if (bytes - checkedBytes < CHECK_EVERY_BYTES) return;
      checkedBytes = bytes;
      this.checkRoom();
      if (performance.now() - reportedMs < REPORT_EVERY_MS) return;
      reportedMs = performance.now();
      logger.info({ bytes }, "the standby is still loading its data");
    };
    logger.info({ source: build.files.target }, "the standby loads its data from the archive");
    try {
      const storage = openNativeStorage({ directory, nodeId, fsync, cacheBytes, writeBufferBytes });
      const momentMs = await buildStandby({ ...build, storage, read }).finally(() => storage.close());
      read(0);
      logger.info({ bytes, moment: new Date(timeInEra(momentMs)).toISOString() }, "the standby has its data");
    } catch (error) {
      rmSync(directory, { recursive: true, force: true });
      throw error;
    }
    renameSync(directory, this.pathOf(COMPLETE));
    for (const folder of [dataDir, join(dataDir, "..")]) syncFolder(folder);
  }

  /** Moves a complete build into place, if there is one. No node may run in the directory. */
  install(): void {
    const complete = this.pathOf(COMPLETE);
    if (!existsSync(complete)) return;
    const names = namesIn(complete);
    for (const name of [...DERIVED, ...names]) rmSync(this.pathOf(name), { recursive: true, force: true });
    for (const name of names) renameSync(join(complete, name), this.pathOf(name));
    syncFolder(this.config.dataDir);
    rmSync(complete, { recursive: true });
    syncFolder(this.config.dataDir);
  }

  /** Opening it first fails if another process is building it. */
  private async removeLeftover(): Promise<void> {
    const directory = this.pathOf(INCOMPLETE);
    try {
      if (existsSync(directory)) await openNativeStorage({ directory, nodeId: this.config.nodeId }).close();
    } catch (error) {
      // In any other state, it is of no use.
      if (!(error instanceof BasaltError) || error.code === "DIR_IN_USE") throw error;
    }
    rmSync(directory, { recursive: true, force: true });
    makeFolder(directory);
  }

  private refuseOtherFiles(): void {
    const { dataDir } = this.config;
    if (namesIn(dataDir).some((name) => name !== INCOMPLETE && name !== "lost+found"))
      throw badOption(`${dataDir} is not empty. Choose a new folder with --data-dir.`);
  }

  private checkRoom(): void {
    const { dataDir, minFreeDisk } = this.config;
    const { bavail, blocks, bsize } = statfsSync(dataDir);
    const [free, kept] = [bavail * bsize, minFreeDisk ?? defaultMinFreeBytes(blocks * bsize)];
    const figures = `${Math.floor(free / MIB)} MiB are free, and --min-free-disk keeps ${Math.ceil(kept / MIB)} MiB`;
    if (free < kept)
      throw new BasaltError(
        "STANDBY_NO_ROOM",
        `The disk of ${dataDir} has no room for the data: ${figures}.`,
      );
  }

  private pathOf(name: string): string {
    return join(this.config.dataDir, name);
  }
}

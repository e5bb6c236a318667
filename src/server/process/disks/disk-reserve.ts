// Holds disk space back in the file `reserve`, and gives it up when the disk is full. Even a node that only reads and deletes has to
// write: RocksDB's manifests at the start, the log, and the rows that were not flushed yet.
//
// The limit --min-free-disk cannot do this, because other programs do not heed it.
import { closeSync, existsSync, openSync, rmSync, statSync, statfsSync } from "node:fs";
import { join } from "node:path";
import { loadAddon } from "../../../storage/addon/index";
import type { DiskReading } from "../../assembly/index";
import type { Logger } from "../../../base/observability/index";

const MiB = 2 ** 20;
/** The reserve is this much larger than the memtables, and grows in such steps. */
const STEP_BYTES = 16 * MiB;
const MAX_BYTES = 512 * MiB;
const MAX_SHARE = 1 / 16;
/** A running node needs the reserve when less is free. */
const FULL_BYTES = 4 * MiB;

export class DiskReserve {
  private readonly path: string;
  private hasWarned = false;

  constructor(
    private readonly directory: string,
    private readonly logger: Pick<Logger, "warn">,
  ) {
    this.path = join(directory, "reserve");
  }

  /** Call this before the storage opens. Returns whether the disk is so full that the start should write as little as it can. */
  prepareStart(): boolean {
    if (!existsSync(this.directory)) return false;
    const { bavail, bsize } = statfsSync(this.directory);
    const freeBytes = bavail * bsize;
    const isFull = freeBytes < Math.max(this.bytes, STEP_BYTES);
    if (isFull) this.release(freeBytes);
    return isFull;
  }

  /** Call this after each reading of the disk. `memtableBytes` have yet to be written to it. */
  adjust({ freeBytes, totalBytes }: DiskReading, memtableBytes: number): void {
    if (freeBytes < FULL_BYTES) return this.release(freeBytes);
    const needed = (Math.round(memtableBytes / STEP_BYTES) + 1) * STEP_BYTES;
    const wanted = Math.floor(Math.min(needed, MAX_BYTES, totalBytes * MAX_SHARE));
    if (wanted > this.bytes && freeBytes > 4 * wanted) this.allocate(wanted);
  }

  private get bytes(): number {
    return statSync(this.path, { throwIfNoEntry: false })?.size ?? 0;
  }

  private release(freeBytes: number): void {
    const { bytes } = this;
    if (bytes === 0) return;
    rmSync(this.path, { force: true });
    this.logger.warn(
      { freeBytes, reserveBytes: bytes },
      "the disk is full: this node uses its reserve for reads and deletions",
    );
  }

  private allocate(bytes: number): void {
    let descriptor: number | undefined;
    try {
      descriptor = openSync(this.path, "w");
      loadAddon().system.allocate(descriptor, bytes);
    } catch (error) {
      if (!this.hasWarned)
        this.logger.warn({ err: error }, "no disk space can be reserved for a start on a full disk");
      this.hasWarned = true;
    } finally {
      if (descriptor !== undefined) closeSync(descriptor);
    }
  }
}

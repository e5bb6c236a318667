// Prevents the page cache from answering a server's reads of its tables. By default every 250 ms, it drops the cached pages of all
// table files that the server has open. It uses Python, which the build needs anyway, because Node has no `posix_fadvise`.
//
// A page can still be read twice between two sweeps, so some reads are answered from memory. The bytes that the server
// read from the disk (/proc/PID/io) show how many were not.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readlinkSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

const SWEEP_EVERY_MS = 250;
const TABLE_FILE = /\.(sst|wal|values)$/;
/** Drops the cached pages of each file. Skips files that were deleted in the meantime. */
const DROP = `
import os, sys
for path in sys.argv[1:]:
    try:
        file = os.open(path, os.O_RDONLY)
    except FileNotFoundError:
        continue
    os.posix_fadvise(file, 0, 0, os.POSIX_FADV_DONTNEED)
    os.close(file)
`;

export class PageCacheDropper {
  private stopped = false;
  private readonly sweeping: Promise<void>;

  private constructor(
    private readonly pid: number,
    private readonly everyMs: number,
  ) {
    this.sweeping = this.sweep();
  }

  /** Drops the pages once, then repeatedly until `stop`. */
  static async start(pid: number, everyMs = SWEEP_EVERY_MS): Promise<PageCacheDropper> {
    await dropPages(tableFiles(pid));
    return new PageCacheDropper(pid, everyMs);
  }

  async stop(): Promise<void> {
    this.stopped = true;
    await this.sweeping;
  }

  private async sweep(): Promise<void> {
    while (!this.stopped) {
      await sleep(this.everyMs);
      await dropPages(tableFiles(this.pid));
    }
  }
}

/** Drops the cached pages of the files, except for pages that are not yet written to the disk. */
export async function dropPages(files: readonly string[]): Promise<void> {
  if (files.length === 0) return;
  const child = spawn("python3", ["-IS", "-c", DROP, ...files], { stdio: "ignore" });
  await once(child, "exit");
}

/** The table files that a process has open. Empty if the process has exited. */
export function tableFiles(pid: number): string[] {
  const directory = `/proc/${pid}/fd`;
  const files = new Set<string>();
  for (const name of namesIn(directory)) {
    try {
      const target = readlinkSync(`${directory}/${name}`);
      if (TABLE_FILE.test(target)) files.add(target);
    } catch {
      // Closed since it was listed.
    }
  }
  return [...files];
}

function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}

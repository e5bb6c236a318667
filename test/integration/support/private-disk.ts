// A small disk that outlives its servers, and that a test can fill to the last byte. Only processes of its own mount namespace see it.
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, rmSync } from "node:fs";
import { join } from "node:path";

/** It ends with its standard input, and so with the test. */
const MOUNT_AND_WAIT = 'mount -t tmpfs -o "size=$1m" tmpfs "$0" && echo mounted && exec cat';
const BIND_AND_RUN = 'mount --bind "$0" "$1" && shift && exec "$@"';

export class PrivateDisk {
  private constructor(
    private readonly holder: ChildProcess,
    private readonly directory: string,
  ) {}

  static async mount(directory: string, mebibytes: number): Promise<PrivateDisk> {
    const holder = spawn("unshare", ["-rm", "sh", "-c", MOUNT_AND_WAIT, directory, String(mebibytes)]);
    const [said] = (await Promise.race([once(holder.stdout, "data"), once(holder, "exit")])) as unknown[];
    if (!Buffer.isBuffer(said)) throw new Error(`no disk can be mounted at ${directory}`);
    return new PrivateDisk(holder, directory);
  }

  /** The command that starts a program which sees the disk. */
  get launcher(): string[] {
    return ["nsenter", "-t", String(this.holder.pid), "-U", "-m", "--preserve-credentials"];
  }

  /** The same for a program that should find the disk at another path. */
  launcherAt(directory: string): string[] {
    return [...this.launcher, "unshare", "-m", "sh", "-c", BIND_AND_RUN, this.directory, directory];
  }

  /** Where the test finds the disk. */
  get path(): string {
    return `/proc/${this.holder.pid}/root${this.directory}`;
  }

  /** Another program takes all free space. */
  fill(): void {
    const block = Buffer.alloc(2 ** 22);
    try {
      for (;;) appendFileSync(join(this.path, "filler"), block);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
    }
  }

  free(): void {
    rmSync(join(this.path, "filler"));
  }

  remove(): void {
    this.holder.stdin?.end();
  }
}

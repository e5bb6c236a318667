// A small disk that outlives its servers, and that a test can fill to the last byte. Only processes of its own mount namespace see it.
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { SystemCommandError, systemCommand } from "./system-command";

const BIND_AND_RUN = 'mount --bind "$0" "$1" && shift && exec "$@"';
const FREE_BYTES = "$(df --output=avail -B1 . | tail -n 1)";

export class PrivateDisk {
  protected constructor(
    private readonly holder: ChildProcess,
    /** The command that starts a program which sees the disk. */
    readonly launcher: readonly string[],
    /** Where that program finds it. */
    readonly directory: string,
  ) {}

  /** A file system in memory. It needs no root. */
  static async mount(directory: string, mebibytes: number): Promise<PrivateDisk> {
    const holder = await hold("-rm", directory, `mount -t tmpfs -o size=${mebibytes}m tmpfs "$0"`, "true");
    const launcher = ["nsenter", "-t", String(holder.pid), "-U", "-m", "--preserve-credentials"];
    return new PrivateDisk(holder, launcher, directory);
  }

  /** The launcher of a program that should find the disk at another path. */
  launcherAt(directory: string): string[] {
    return [...this.launcher, "unshare", "-m", "sh", "-c", BIND_AND_RUN, this.directory, directory];
  }

  /** Where the test finds the disk. */
  get path(): string {
    return `/proc/${this.holder.pid}/root${this.directory}`;
  }

  /** Another program takes all free space. A running server may allocate meanwhile, so `fallocate` may fail. */
  fill(): Promise<void> {
    const rest = 'LC_ALL=C cat /dev/zero 2>&1 >> filler | grep -q "No space left"';
    return this.run(`cd "$0" && { fallocate -l ${FREE_BYTES} filler; ${rest}; }`);
  }

  free(): Promise<void> {
    return this.run('rm "$0/filler"');
  }

  erase(): Promise<void> {
    return this.run('find "$0" -mindepth 1 -delete');
  }

  remove(): void {
    this.holder.stdin?.end();
  }

  /** Resolves when the disk is gone after `remove`. If its directory is deleted earlier, Linux may keep its mounts for good. */
  async removed(): Promise<void> {
    if (this.holder.exitCode === null && this.holder.signalCode === null) await once(this.holder, "exit");
  }

  /** `$0` is the disk's directory. */
  protected run(script: string, ...words: readonly string[]): Promise<void> {
    return systemCommand(...this.launcher, "sh", "-c", script, this.directory, ...words);
  }
}

/**
 * Starts the process that holds a mount namespace. It runs `first`, and `last` when its standard input ends. That happens even
 * if the test's whole process group is killed, because the holder has a group of its own. `$0` is the directory.
 */
export async function hold(
  unshareFlags: string,
  directory: string,
  first: string,
  last: string,
): Promise<ChildProcess> {
  const words = [unshareFlags, "sh", "-c", `${first} && echo mounted && { cat; ${last}; }`, directory];
  const holder = spawn("unshare", words, { detached: true });
  const [said] = (await Promise.race([once(holder.stdout, "data"), once(holder.stdout, "end")])) as unknown[];
  if (said !== undefined) return holder;
  throw new SystemCommandError(["unshare", unshareFlags, "mount"], new Error(await text(holder.stderr)));
}

// A small disk for a server: a file system in memory, which only that server sees. It is gone when the server ends.
import { execFileSync } from "node:child_process";

const MOUNT_AND_RUN = 'mount -t tmpfs -o size=256m tmpfs "$0" && exec "$@"';

/** The command that starts a program with a disk of 256 MiB at `directory`. */
export function withSmallDisk(directory: string): string[] {
  return ["unshare", "-rm", "sh", "-c", MOUNT_AND_RUN, directory];
}

/** Some containers do not allow mounts. */
export function canMount(directory: string): boolean {
  try {
    const [program = "", ...words] = [...withSmallDisk(directory), "true"];
    execFileSync(program, words, { stdio: "ignore" });
    return true;
  } catch {
    return false;
  }
}

// The temporary folder of a drill, and the removal of what a drill has left.
//
// Namespaces, mounts and loop devices end with their processes. Two things survive if all of these are killed at once: the
// folder, and a frozen file system with its loop device. A drill holds a lock on its folder, so the next one knows whether it is abandoned.
import { spawnSync } from "node:child_process";
import {
  closeSync,
  existsSync,
  lstatSync,
  mkdtempSync,
  openSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { eventually } from "../../support/cluster/deadlines";

const PREFIX = "basalt-drill-";
/** Written after the lock is taken. A folder without it is never removed. */
const MARK = "made-by-the-drill";
const RELEASE_MS = 20_000;

export function createWorkspace(): string {
  const workspace = mkdtempSync(join(tmpdir(), PREFIX));
  if (!lock(workspace)) throw new Error(`${workspace} cannot be locked`);
  writeFileSync(join(workspace, MARK), "");
  return workspace;
}

/** The folders of this user's drills that no longer run. This process holds their locks afterwards. */
export function abandonedWorkspaces(): string[] {
  const isOurs = (folder: string): boolean =>
    lstatSync(folder, { throwIfNoEntry: false })?.uid === process.getuid!() && existsSync(join(folder, MARK));
  return readdirSync(tmpdir())
    .filter((name) => name.startsWith(PREFIX))
    .map((name) => join(tmpdir(), name))
    .filter((folder) => isOurs(folder) && lock(folder));
}

/** Resolves when the kernel has released the loop devices, too. */
export async function removeWorkspace(workspace: string): Promise<void> {
  await eventually(RELEASE_MS, `loop devices of ${workspace} are still in use. See: losetup --list`, () => {
    const devices = loopDevicesOf(workspace);
    for (const device of devices) thaw(device, workspace);
    return devices.length === 0 || undefined;
  });
  rmSync(workspace, { recursive: true, force: true, maxRetries: 5 });
}

export function loopDevicesOf(workspace: string): string[] {
  const devices = existsSync("/sys/block") ? readdirSync("/sys/block") : [];
  return devices.filter((device) => belongsTo(device, workspace));
}

function belongsTo(device: string, workspace: string): boolean {
  try {
    const image = basename(readFileSync(`/sys/block/${device}/loop/backing_file`, "utf8"));
    return image.startsWith(`${basename(workspace)}-`);
  } catch (error) {
    // It is no loop device, or has just been released.
    if (["ENOENT", "ENODEV"].includes((error as NodeJS.ErrnoException).code ?? "")) return false;
    throw error;
  }
}

/** A file system that is not frozen refuses this. The caller notices if a device stays. */
function thaw(device: string, workspace: string): void {
  // While the device is open, its number cannot pass to another program. So check its owner again after opening it.
  const script = `exec 3< "/dev/$0" && grep -qF "$2" "/sys/block/$0/loop/backing_file" &&
    mount -t ext4 "/dev/$0" "$1" && fsfreeze -u "$1"`;
  spawnSync("unshare", ["-m", "sh", "-c", script, device, workspace, `${basename(workspace)}-`]);
}

/** The lock belongs to the descriptor, which stays open until this process ends. */
function lock(folder: string): boolean {
  const descriptor = openSync(folder, "r");
  const { status } = spawnSync("flock", ["-n", "3"], { stdio: ["ignore", "ignore", "ignore", descriptor] });
  if (status !== 0) closeSync(descriptor);
  return status === 0;
}

// A machine for each node: a network, a disk and a wall clock of its own, as far as the drill's rights allow.
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { NodeNetworks } from "../../support/cluster/node-networks";
import type { Places } from "../../support/cluster/process-cluster";
import { PrivateDisk } from "../../support/processes/private-disk";
import { ThinDisk } from "../../support/processes/thin-disk";
import type { Obstacles } from "./sandbox";

export const SHIFTED_SERVER = join(__dirname, "shifted-server.js");
/** Three are members at a time. The other one waits for a join. */
export const MACHINES = [1, 2, 3, 4];
const DISK_MIB = 2048;
/** The kernel kills a node when the drill ends, in whatever way. */
const ENDS_WITH_DRILL = ["setpriv", "--pdeathsig", "KILL"];

/** Nothing needs to be removed: all of it ends with the drill's process (sandbox.ts). */
export class Machines implements Places {
  private readonly disks = new Map<number, PrivateDisk>();

  private constructor(
    private readonly workspace: string,
    readonly networks: NodeNetworks | undefined,
  ) {}

  static async create(workspace: string, obstacles: Obstacles): Promise<Machines> {
    const machines = new Machines(workspace, obstacles.networks ? undefined : new NodeNetworks(MACHINES));
    for (const node of MACHINES) {
      // By this name, a later drill knows the loop device (workspace.ts).
      const mount = join(workspace, `${basename(workspace)}-${node}`);
      mkdirSync(mount);
      if (!obstacles.loopDevices) machines.disks.set(node, await ThinDisk.create(mount, DISK_MIB));
      else if (!obstacles.mounts) machines.disks.set(node, await PrivateDisk.mount(mount, DISK_MIB));
      machines.shiftClock(node, 0);
      machines.networks?.showClientsAsLocal(node);
    }
    return machines;
  }

  hostOf(node: number): string {
    return this.networks?.hostOf(node) ?? "127.0.0.1";
  }

  launcherOf(node: number, directory: string): readonly string[] {
    return [
      ...(this.networks?.launcherOf(node) ?? []),
      ...(this.disks.get(node)?.launcherAt(directory) ?? []),
      ...ENDS_WITH_DRILL,
      "env",
      `CLOCK_SHIFT_FILE=${this.clockOf(node)}`,
    ];
  }

  /** Undefined if the node uses a plain directory. */
  diskOf(node: number): PrivateDisk | undefined {
    return this.disks.get(node);
  }

  loopDiskOf(node: number): ThinDisk {
    const disk = this.diskOf(node);
    if (!(disk instanceof ThinDisk)) throw new Error(`node ${node} has no loop device`);
    return disk;
  }

  shiftClock(node: number, ms: number): void {
    writeFileSync(`${this.clockOf(node)}.next`, String(ms));
    renameSync(`${this.clockOf(node)}.next`, this.clockOf(node));
  }

  private clockOf(node: number): string {
    return join(this.workspace, `clock${node}`);
  }
}

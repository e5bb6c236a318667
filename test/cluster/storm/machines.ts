// A machine for each node: a network, a disk and a wall clock of its own.
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { temporaryDirectory } from "../../integration/support/basalt-process";
import { PrivateDisk } from "../../integration/support/private-disk";
import { NodeNetworks } from "../node-networks";
import type { Places } from "../process-cluster";

export const SHIFTED_SERVER = join(__dirname, "shifted-server.js");
const DISK_MIB = 2048;

export class Machines implements Places {
  readonly networks: NodeNetworks;
  private readonly directory = temporaryDirectory("machines");
  private readonly disks = new Map<number, PrivateDisk>();

  private constructor(nodes: readonly number[]) {
    this.networks = new NodeNetworks(nodes);
  }

  static async create(nodes: readonly number[]): Promise<Machines> {
    const machines = new Machines(nodes);
    try {
      for (const node of nodes) {
        const mount = join(machines.directory.path, `disk${node}`);
        mkdirSync(mount);
        machines.disks.set(node, await PrivateDisk.mount(mount, DISK_MIB));
        machines.shiftClock(node, 0);
        machines.networks.showClientsAsLocal(node);
      }
      return machines;
    } catch (error) {
      machines.remove();
      throw error;
    }
  }

  hostOf(node: number): string {
    return this.networks.hostOf(node);
  }

  launcherOf(node: number, directory: string): readonly string[] {
    const clock = ["env", `CLOCK_SHIFT_FILE=${this.clockOf(node)}`];
    return [...this.networks.launcherOf(node), ...this.diskOf(node).launcherAt(directory), ...clock];
  }

  diskOf(node: number): PrivateDisk {
    return this.disks.get(node)!;
  }

  shiftClock(node: number, ms: number): void {
    writeFileSync(`${this.clockOf(node)}.next`, String(ms));
    renameSync(`${this.clockOf(node)}.next`, this.clockOf(node));
  }

  remove(): void {
    for (const disk of this.disks.values()) disk.remove();
    this.networks.remove();
    this.directory.remove();
  }

  private clockOf(node: number): string {
    return join(this.directory.path, `clock${node}`);
  }
}

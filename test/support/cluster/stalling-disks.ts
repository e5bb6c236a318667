// Gives each node a disk that a test can make slow or stuck (stalling-disk.c).
import { execFileSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { REPOSITORY } from "../processes/basalt-process";
import type { Places } from "./process-cluster";

export const STUCK_MS = 2 ** 30;
const ORDER_BYTES = 2048;

export class StallingDisks implements Places {
  private readonly directories = new Map<number, string>();

  hostOf(): string {
    return "127.0.0.1";
  }

  launcherOf(node: number, directory: string): readonly string[] {
    const library = join(dirname(directory), "stalling-disk.so");
    const source = join(REPOSITORY, "test/support/cluster/stalling-disk.c");
    if (!existsSync(library)) execFileSync("cc", ["-shared", "-fPIC", "-o", library, source, "-ldl"]);
    this.directories.set(node, directory);
    writeFileSync(`${directory}.order`, "-".padEnd(ORDER_BYTES));
    return ["env", `LD_PRELOAD=${library}`, `STALL_ORDER=${directory}.order`];
  }

  /** stalling-disk.c explains `kinds`. `below` is a part of the node's directory. */
  delay(node: number, kinds: string, ms: number, below = ""): void {
    const directory = this.directories.get(node)!;
    // The node has mapped the file, so it must never get shorter.
    writeFileSync(`${directory}.order`, `${kinds} ${ms} ${join(directory, below)}`.padEnd(ORDER_BYTES), {
      flag: "r+",
    });
  }

  repair(node: number): void {
    this.delay(node, "-", 0);
  }
}

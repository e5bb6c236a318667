// A snapshot of RocksDB that JavaScript holds.
import type { Snapshot } from "../types";
import type { NativeEngine } from "../../addon/index";

export class PinnedSnapshot implements Snapshot {
  constructor(
    readonly id: number,
    private readonly engine: NativeEngine,
    private readonly isOpen: () => boolean,
  ) {}

  release(): void {
    if (this.isOpen()) this.engine.releaseSnapshot(this.id);
  }
}

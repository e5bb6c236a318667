// A node over the in-memory twin. It appends entries and records every report as words. This file is shared by tests
// and holds no test.
import { SeededRandom } from "../../../../../src/base/primitives/index";
import { LogBatch } from "../../../../../src/storage/engine/log-batch";
import type { MemoryDisk } from "../../../../sim/storage/memory-disk";
import type { MemoryDriver } from "../../../../sim/storage/memory-driver";
import { MemoryStorage } from "../../../../sim/storage/memory-storage";
import { payloadOf } from "../log-builder";
import type { TestOperation } from "../log-builder";

export const GROUP = 1;
export const TERM = 1;

export class MemoryNode {
  readonly events: string[] = [];
  readonly storage: MemoryStorage;
  readonly batch = new LogBatch();
  private index: number;

  constructor(
    readonly disk: MemoryDisk,
    driver: Partial<MemoryDriver> = {},
    fsync: "always" | "never" = "always",
  ) {
    const random = new SeededRandom(1);
    this.storage = new MemoryStorage(disk, { nodeId: 7, driver: { random, ...driver }, fsync });
    this.index = this.storage.readLogState(GROUP).lastIndex;
    this.storage.listen({
      logSynced: (ticket) => this.events.push(`synced ${ticket}`),
      applied: (group, index) => this.events.push(`applied ${group} ${index}`),
      persisted: (group, index) => this.events.push(`persisted ${group} ${index}`),
      failed: (error) => this.events.push(`failed ${error.message}`),
    });
  }

  append(payload: Uint8Array = Buffer.alloc(0), term = TERM, type = 0): number {
    this.batch.clear();
    this.batch.append(GROUP, ++this.index, term, type, payload);
    this.storage.submitLog(this.batch);
    return this.index;
  }

  write(...operations: TestOperation[]): number {
    return this.append(payloadOf(operations, { term: TERM, hlcMs: 1000 + this.index }));
  }

  apply(lastIndex = this.index): void {
    this.storage.runAll();
    this.storage.submitApply(GROUP, lastIndex);
    this.storage.runAll();
  }

  takeEvents(): string[] {
    return this.events.splice(0);
  }
}

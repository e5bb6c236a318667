// A node whose sweeper runs only when the test lets time pass. It is shared by the sweeper's tests and holds no test.
import { ConnectionNode } from "../../../protocols/redis/connection-node";
import type { ConnectionNodeOptions } from "../../../protocols/redis/connection-node";
import type { ByteString, Pacer } from "../../../../../src/base/primitives/index";
import { Sweeper } from "../../../../../src/database/kv/index";
import { Space, notInMemory, userKeyOfHeader } from "../../../../../src/storage/engine/index";
import { GROUP } from "../kv-node";

export class SweptNode extends ConnectionNode {
  readonly sweeper: Sweeper;

  /** If set, writes are held, as CLIENT PAUSE does. */
  isHeld = false;

  constructor(options: ConnectionNodeOptions & { rowsPerSecond?: number; pacer?: Pacer } = {}) {
    super(options);
    this.sweeper = new Sweeper(this.evaluator, {
      storage: this.storage,
      scheduler: this.scheduler,
      group: GROUP,
      rowsPerSecond: options.rowsPerSecond ?? 10_000,
      pacer: options.pacer,
      isHeld: () => this.isHeld,
    });
    this.sweeper.start();
  }

  /** Lets the sweeper run for `steps` seconds. Only timers advance, the clocks stand still. */
  sweep(steps = 40): void {
    for (let step = 0; step < steps; step++) {
      this.scheduler.pass(1000);
      this.loadAll();
      this.settle();
    }
  }

  /** Lets `ms` milliseconds pass in steps of 100 ms, for the clocks as well as for the sweeper. */
  live(ms: number): void {
    for (let passedMs = 0; passedMs < ms; passedMs += 100) {
      this.clock.wall += 100;
      this.clock.monotonic += 100;
      this.scheduler.pass(100);
      this.loadAll();
      this.settle();
    }
  }

  private rows(space: number): ByteString[] {
    const [lower, upper] = [String.fromCharCode(space), String.fromCharCode(space + 1)];
    const page = this.storage.scan(GROUP, { lower, upper, maxRows: 10_000, maxBytes: 1 << 30 }, "anywhere");
    if (page === notInMemory) throw new Error("a read that may block is answered");
    return page.keys;
  }

  /** The user key of a header, by the order in which a pass examines them. */
  keyAt(rank: number): ByteString {
    return userKeyOfHeader(this.rows(Space.header)[rank]!);
  }

  get spaces(): { headers: number; elements: number; tombstones: number } {
    return {
      headers: this.rows(Space.header).length,
      elements: this.rows(Space.element).length,
      tombstones: this.rows(Space.tombstone).length,
    };
  }
}

// Limits the memory of replies that are being gathered. A request of a hundred bytes can read megabytes from other nodes. So each request
// reserves what its action may return before it runs. If the budget is used up, requests wait in the order of their arrival.
import { RingQueue } from "../../../base/primitives/index";

const MiB = 1024 * 1024;
const ONE_ITEM_BYTES = 400 * 1024;
const REPLY_BYTES: ReadonlyMap<string, number> = new Map([
  ["BatchGetItem", 16 * MiB],
  ["BatchExecuteStatement", 10 * MiB],
  ...["TransactGetItems", "ExecuteTransaction"].map((action) => [action, 4 * MiB] as const),
  ...["Query", "Scan", "ExecuteStatement", "GetRecords"].map((action) => [action, 2 * MiB] as const),
]);

interface Waiter {
  readonly bytes: number;
  readonly start: (release: () => void) => void;
}

export class ReplyBudget {
  private readonly waiters = new RingQueue<Waiter>();
  private isStarting = false;

  constructor(private freeBytes: number) {}

  /** Calls `start` when the action's bytes are free, possibly within this call. It must call `release` once. */
  reserve(action: string, start: Waiter["start"]): void {
    this.waiters.push({ bytes: REPLY_BYTES.get(action) ?? ONE_ITEM_BYTES, start });
    this.startWaiters();
  }

  private startWaiters(): void {
    // A request may end within its start. The loop below then goes on, so the stack stays flat.
    if (this.isStarting) return;
    this.isStarting = true;
    while ((this.waiters.peek()?.bytes ?? Infinity) <= this.freeBytes) {
      const { bytes, start } = this.waiters.shift()!;
      this.freeBytes -= bytes;
      start(() => {
        this.freeBytes += bytes;
        this.startWaiters();
      });
    }
    this.isStarting = false;
  }
}

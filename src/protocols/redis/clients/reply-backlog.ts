// Holds back the reads of another node's clients while many replies to that node wait for their commit or for the network.
//
// A stand-in cannot see how fast its replies leave, and a leader makes them faster than a network takes them. Only that node's
// clients wait, and their replies would have stood in the same queue.
import { RingQueue } from "../../../base/primitives/index";
import type { Scheduler } from "../../../base/primitives/index";

/** Of `maxmemory-clients`, for each node. */
const BACKLOG_SHARE = 1 / 8;
const POLL_MS = 2;
/** Less output of a stand-in does not count. */
const LARGE_BYTES = 64 * 1024;

interface StandInClient {
  readonly homeNode: number | undefined;
  readonly isClosed: boolean;
  readonly reply: { readonly length: number };
}

export class ReplyBacklog {
  /** The stand-ins that had large replies when they were last seen. */
  private readonly holders = new Set<StandInClient>();
  private readonly waiters = new Map<number, RingQueue<() => void>>();

  constructor(
    private readonly memory: { readonly limitBytes: number },
    private readonly scheduler: Scheduler,
    private readonly links: { unsentReplyBytes(node: number): number } | undefined,
  ) {}

  /** Call this when a stand-in has written replies, and when it has ended. */
  count(client: StandInClient): void {
    if (client.reply.length >= LARGE_BYTES && !client.isClosed) this.holders.add(client);
    else if (this.holders.size > 0) this.holders.delete(client);
  }

  isFull(node: number): boolean {
    let bytes = this.links?.unsentReplyBytes(node) ?? 0;
    for (const client of this.holders) {
      // Output leaves without notice.
      if (client.reply.length < LARGE_BYTES) this.holders.delete(client);
      else if (client.homeNode === node) bytes += client.reply.length;
    }
    return bytes > this.memory.limitBytes * BACKLOG_SHARE;
  }

  /** Calls `resume` on a later turn, when there is room. A lost connection makes room, too. */
  wait(node: number, resume: () => void): void {
    let waiters = this.waiters.get(node);
    if (waiters === undefined) {
      waiters = new RingQueue();
      this.waiters.set(node, waiters);
      this.pollLater(node, waiters);
    }
    waiters.push(resume);
  }

  private pollLater(node: number, waiters: RingQueue<() => void>): void {
    this.scheduler.after(POLL_MS, () => {
      while (waiters.length > 0 && !this.isFull(node)) waiters.shift()!();
      if (waiters.length > 0) this.pollLater(node, waiters);
      else this.waiters.delete(node);
    });
  }
}

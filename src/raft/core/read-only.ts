// Read requests that wait for a heartbeat round to confirm the leader (thesis §6.4).
//
// Each request stores the commit index at its arrival and the members that have answered a heartbeat with its context.
// A quorum for one request also confirms all earlier ones. The host chooses the contexts, which must be unique.
import { assert } from "../../base/primitives/index";
import type { Message } from "./message";
import type { LogIndex, NodeId } from "./types";

export interface PendingRead {
  /** The request. Its context is the data of its only entry. */
  readonly request: Message;
  readonly index: LogIndex;
  readonly acknowledged: Map<NodeId, boolean>;
}

export class ReadOnlyQueue {
  private readonly pending = new Map<string, PendingRead>();
  private queue: string[] = [];

  /** Adds a request that arrived at commit index `index`. Ignored if a request with the same context is waiting. */
  add(index: LogIndex, request: Message): void {
    const key = keyOf(readContext(request));
    if (this.pending.has(key)) return;
    this.pending.set(key, { request, index, acknowledged: new Map() });
    this.queue.push(key);
  }

  /** Records an answer from `from`. Returns all members that have answered, or null if no request has this context. */
  acknowledge(from: NodeId, context: Uint8Array): ReadonlyMap<NodeId, boolean> | null {
    const read = this.pending.get(keyOf(context));
    if (read === undefined) return null;
    return read.acknowledged.set(from, true);
  }

  /** Removes and returns the request with this context and all earlier ones. */
  confirm(context: Uint8Array): PendingRead[] {
    const count = this.queue.indexOf(keyOf(context)) + 1;
    const confirmed: PendingRead[] = [];
    for (const key of this.queue.splice(0, count)) {
      const read = this.pending.get(key);
      assert(read !== undefined, "every queued read is pending");
      confirmed.push(read);
      this.pending.delete(key);
    }
    return confirmed;
  }

  /** The context of the newest request, for the next heartbeat. Null if no request is waiting. */
  lastContext(): Uint8Array | null {
    const key = this.queue.at(-1);
    if (key === undefined) return null;
    return readContext(this.pending.get(key)!.request);
  }

  clear(): void {
    this.pending.clear();
    this.queue = [];
  }
}

export function readContext(request: Message): Uint8Array {
  return request.entries[0]?.data ?? new Uint8Array(0);
}

function keyOf(context: Uint8Array): string {
  let key = "";
  for (const byte of context) key += String.fromCharCode(byte);
  return key;
}

// Declares the addon's sockets. They have nothing to do with storage, but only this room loads the addon.
// protocols/redis/sockets and peers/ use them. native/src/addon/sockets-object.h describes the shared memory.
//
// The id of a connection consists of its place in a table (the low bits) and a generation. When the place is reused,
// the generation changes, so a late message for the old connection cannot reach the new one.

/**
 * The kind of an event, which is its second word. Values from 0 on mean that a chunk has arrived, in
 * the slab with that number.
 */
export const SocketEventKind = {
  accepted: -1,
  drained: -2,
  peerEnded: -3,
  gone: -4,
  acceptingPaused: -5,
  backedUp: -6,
} as const;

export const SocketSetLimit = {
  /** The most events in one delivery. An event has four words: id, kind, start, end. */
  events: 576,
  placeBits: 20,
} as const;

export interface NativeSocketSet {
  /** Returns the port, or −errno on failure. After a failure, the object cannot be used. */
  listen(address: string, port: number, backlog: number): number;
  /** Serves a duplicate of a connected socket. Returns its id, or −1 if the process lacks the resources. */
  adopt(descriptor: number): number;
  /** Passes a new connection to its I/O thread, if there are threads. Call it after `addresses`, and before any other use. */
  handOver(id: number): void;
  /** Whether the reads and writes of many sockets are combined into one system call. */
  batches(): boolean;
  stopListening(): void;
  /** Continues to accept connections after `acceptingPaused`. */
  resumeAccepting(): void;
  /** The remote address and the local address. */
  addresses(id: number): [string, string];
  /**
   * Sends the `count` entries (id, offset, length) in `writes`. Returns the number of connections that did not take
   * everything, and puts a pair for each at the start of `writes`: (id, 1) if the rest is queued, (id, −1) if the
   * connection is gone.
   */
  flush(count: number): number;
  /** Sends immediately. Returns 0 if everything was sent, 1 if a part is queued, −1 if the connection is gone. */
  send(id: number, bytes: Uint8Array, length: number): number;
  /** The same for several buffers. */
  sendParts(id: number, ...parts: readonly Uint8Array[]): number;
  queuedBytes(id: number): number;
  /** Tells that the next `bytes` bytes belong to one value. They may then arrive in larger chunks. */
  expect(id: number, bytes: number): void;
  pause(id: number): void;
  resume(id: number): void;
  end(id: number): void;
  /** Closes the connection if it is open, and frees its id. */
  release(id: number): void;
  /** Closes everything. No further events are delivered. */
  close(): void;
}

export type NativeSocketSetConstructor = new (
  events: Int32Array,
  writes: Int32Array,
  output: Uint8Array,
  deliver: (count: number, ...slabs: Buffer[]) => void,
  options: {
    /** Combine the reads and writes of many sockets into one system call, if the kernel supports it. */
    readonly batches: boolean;
    /** For a few busy connections: a chunk may have 1 MiB. */
    readonly readsLarge: boolean;
    /** The number of I/O threads. With 0, the JavaScript thread receives and sends. */
    readonly threads: number;
  },
) => NativeSocketSet;

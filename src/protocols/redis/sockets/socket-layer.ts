// The interface between connections and the network. There are two implementations: the addon (native-sockets.ts, the
// default) and Node's `net` (net-sockets.ts).
//
// - A chunk belongs to the handler, which may keep it.
// - An output block belongs to the layer as soon as it is written. The layer returns it to its pool.
// - Handlers are called on the JavaScript thread, one at a time, and never from inside a call that they have made.
import type { Server } from "node:net";
import type { ByteString } from "../../../base/primitives/index";
import type { OutputBlock } from "../../../formats/resp/index";

export interface ClientSocket {
  readonly remoteAddress: string;
  readonly localAddress: string;
  /** The connection uses TLS. Default: false. */
  readonly isEncrypted?: boolean;
  /** The users that the client's certificate names, if certificates log clients in. */
  readonly certifiedUsers?: readonly ByteString[] | undefined;
  /** −1 once the socket is closed. */
  readonly fileDescriptor: number;
  /** Bytes written but not yet taken by the kernel. */
  readonly bufferedBytes: number;
  /** The addon holds these bytes, so they are no part of Node's external memory. Default: false. */
  readonly buffersInAddon?: boolean;
  /** Takes ownership of the block. */
  write(block: OutputBlock): void;
  /** Sends bytes that are valid only during the call. */
  writeBorrowed?(parts: readonly Buffer[]): void;
  /** Tells that the next `bytes` bytes of input belong to one value. They may then arrive in larger chunks. */
  expect?(bytes: number): void;
  /** Stops reading until `resume`. Chunks that were read already may still arrive. Absent if the sender limits its input. */
  pause?(): void;
  resume?(): void;
  /** Sends the buffered output, then closes. */
  end(): void;
  /** Closes immediately. */
  destroy(): void;
}

export interface SocketHandler {
  /** Input: the bytes [start, end) of a buffer, by default all. Bytes of other clients may lie beside them. */
  chunk(bytes: Buffer, start?: number, end?: number): void;
  /** The kernel has taken all buffered output. */
  drained(): void;
  /** The peer has ended its side but may still read. If this method is missing, the layer ends the connection. */
  peerEnded?(): void;
  /** The connection is gone. This is the last call. */
  closed(): void;
}

export interface Listener {
  /** The system interface that serves the sockets, as shown by INFO. */
  readonly api: string;
  readonly host: string;
  readonly port: number;
  /** Absent if the addon listens. */
  readonly server?: Server;
  /** Sends the output of this turn now, without waiting for the turn's end. */
  flush(): void;
  /** Stops accepting and keeps the connections. Resolves when the last one has ended. */
  close(): Promise<void>;
}

export type { TlsCertificates } from "../../../base/config/index";

export type AcceptSocket = (socket: ClientSocket) => SocketHandler;

/** `epoll` is `native` with one system call per socket, as on systems without io_uring. */
export type SocketLayerName = "native" | "epoll" | "net";

/** The address of a Unix socket is its absolute path, with the port 0. */
export function isUnixAddress(address: string): boolean {
  return address.startsWith("/");
}

/** Whether a client with this address is on this machine. */
export function isLocalAddress(address: string): boolean {
  return isUnixAddress(address) || /^(127\.|\[::1\]:|\[::ffff:127\.)/.test(address);
}

// The timers and connections that lanes, trunks and relays use. `socket-wires.ts` has the real ones, and the simulators have their own.
import type { Scheduler } from "../../../base/primitives/index";

/** None of these keeps the process alive for long. `after` and `afterTurn` return a function that cancels the task. */
export interface Timers extends Scheduler {
  /** Runs `task` when the input of this turn has been handled. Unlike `atTurnEnd`, it never prolongs a turn that is ending. */
  afterTurn(task: () => void): () => void;
}

/** The part of a TCP or TLS socket that a running trunk uses. */
export interface TrunkWire {
  readonly connecting: boolean;
  readonly writable: boolean;
  /** `write` keeps no reference to its bytes. */
  readonly copiesAtOnce?: boolean;
  on(event: "data", listener: (chunk: Buffer) => void): unknown;
  on(event: "error", listener: (error: Error) => void): unknown;
  on(event: "connect" | "end" | "close", listener: () => void): unknown;
  /** `written` is called when the network has taken the bytes, possibly during this call. */
  write(bytes: Buffer, written?: (error?: Error | null) => void): unknown;
  end(bytes: Buffer): unknown;
  destroy(): unknown;
}

export interface Wire extends TrunkWire {
  setNoDelay(isOn: boolean): unknown;
  pause(): unknown;
  resume(): unknown;
}

export interface TrunkWires extends Timers {
  /** Destroys `wire`, and returns a cheaper one on the same connection. Returns undefined if that is not possible now. */
  takeOver?(wire: TrunkWire): TrunkWire | undefined;
}

export interface Wires extends TrunkWires {
  /** Opens a connection to "host:port". Bytes may be written at once. */
  connect(address: string): Wire;
  /** Opens a call on a connection of its own. */
  call(address: string, listener: MessageListener, ended: (reason: string) => void): LaneCall;
}

export interface MessageListener {
  received(message: Buffer): void;
  /** The call has ended, from either side. Called once. */
  ended?(): void;
}

/** Carries the messages of a lane: a gRPC call (message-stream.ts), or a channel of a trunk (trunk.ts). */
export interface LaneCall {
  /** First the handshake listens, then the lane. */
  listener: MessageListener;
  /** Calls `written` when the network has taken the message. Its bytes may then be overwritten. */
  write(message: Buffer, written?: () => void): void;
  /** Both sides have accepted the other's hello. */
  greeted?(): void;
  /** Sends at once what would leave with the other messages of this turn. */
  hurry?(): void;
  /** Counts the arrivals of bytes on the connection. So a long message is a sign of life before it is complete. */
  chunksTotal(): number;
  /** Ends the call at once. `reason` is for the other side and may not reach it. */
  end(reason: string): void;
}

/** `ended` is called once, before the listener hears of the end. */
export type OpenCall = (listener: MessageListener, ended: (reason: string) => void) => LaneCall;

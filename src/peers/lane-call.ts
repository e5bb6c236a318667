// What carries the messages of a lane: a gRPC call (message-stream.ts), or a channel of a trunk (trunk.ts).

export interface MessageListener {
  received(message: Buffer): void;
  /** The call has ended, from either side. Called once. */
  ended?(): void;
}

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

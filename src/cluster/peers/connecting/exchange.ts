// The first messages of a call, before a lane takes it over. Each must arrive in time.
import { HANDSHAKE_TIMEOUT_MS } from "./handshake";
import type { LaneCall, OpenCall, Timers } from "../transport/wires";

type Next = (message: Buffer) => void;

export class Exchange {
  readonly call: LaneCall;
  private next: Next | undefined;
  private cancelLimit: (() => void) | undefined;

  constructor(
    open: OpenCall,
    private readonly timers: Timers,
    ended: (reason: string) => void,
  ) {
    const received = (message: Buffer): void => {
      this.cancelLimit?.();
      this.next?.(message);
    };
    this.call = open({ received }, (reason) => {
      this.cancelLimit?.();
      ended(reason);
    });
  }

  /** Passes the next message to `next`. If none comes, the call ends with `reason`. */
  expect(reason: string, next: Next): void {
    this.next = next;
    this.cancelLimit = this.timers.after(HANDSHAKE_TIMEOUT_MS, () => this.call.end(reason));
  }

  /** The same for a slow link: the call ends only after `silenceMs` without a byte. */
  expectBytes(silenceMs: number, reason: string, next: Next): void {
    const before = this.call.chunksTotal();
    this.next = next;
    this.cancelLimit = this.timers.after(silenceMs, () => {
      if (this.call.chunksTotal() === before) this.call.end(reason);
      else this.expectBytes(silenceMs, reason, next);
    });
  }
}

// Keeps a lane connected from the side that opens its streams. After a failure it tries again, at first soon, later twice
// a second.
import { HANDSHAKE_TIMEOUT_MS, greetingOf, helloTo } from "./handshake";
import type { Greeting, Identity } from "./handshake";
import type { Lane } from "./lane";
import type { LaneCall, OpenCall } from "./lane-call";
import type { LinkLog } from "./link-log";

const FIRST_DELAY_MS = 25;
/** Below an election timeout, so that a node that returns is soon part of the cluster again. */
const LONGEST_DELAY_MS = 500;

export interface DiallerOptions {
  readonly lane: Lane;
  readonly identity: Identity;
  readonly log: LinkLog;
  readonly opener: (lane: Lane, address: string) => OpenCall;
  /** If it says no, the dialler waits for `resume`. */
  readonly mayDial?: () => boolean;
  /** The lane is connected. */
  readonly greeted?: (greeting: Greeting) => void;
}

export class Dialler {
  private delayMs = FIRST_DELAY_MS;
  private timer: NodeJS.Timeout | undefined;
  private call: LaneCall | undefined;
  private isStopped = false;

  constructor(
    private readonly options: DiallerOptions,
    private address: string,
  ) {
    this.dial();
  }

  /** The next connection uses this address. */
  setAddress(address: string): void {
    this.address = address;
    this.delayMs = FIRST_DELAY_MS;
  }

  /** Dials at once, unless there is a call. */
  resume(): void {
    if (this.call !== undefined || this.isStopped) return;
    clearTimeout(this.timer);
    this.delayMs = FIRST_DELAY_MS;
    this.dial();
  }

  /** Opens no further calls. */
  stop(): void {
    this.isStopped = true;
    clearTimeout(this.timer);
  }

  hangUp(reason: string): void {
    this.call?.end(reason);
  }

  private dial(): void {
    const { lane, identity, log, opener, mayDial, greeted } = this.options;
    if (mayDial?.() === false) return;
    // Another node has told the address.
    if (!URL.canParse(`http://${this.address}`)) return this.failed("This is not a valid address.");
    const limit = setTimeout(() => call.end("It did not answer in time."), HANDSHAKE_TIMEOUT_MS).unref();
    const received = (first: Buffer): void => {
      clearTimeout(limit);
      const greeting = greetingOf(first, identity);
      if (typeof greeting === "string") return call.end(greeting);
      this.delayMs = FIRST_DELAY_MS;
      lane.connect(call);
      log.connected();
      greeted?.(greeting);
    };
    const call = opener(lane, this.address)({ received }, (reason) => {
      clearTimeout(limit);
      this.call = undefined;
      if (!this.isStopped) this.failed(reason);
    });
    this.call = call;
    call.write(helloTo(lane.node, lane.name, identity));
  }

  private failed(reason: string): void {
    this.options.log.failed(this.address, reason);
    this.timer = setTimeout(() => this.dial(), this.delayMs);
    this.timer.unref();
    this.delayMs = Math.min(2 * this.delayMs, LONGEST_DELAY_MS);
  }
}

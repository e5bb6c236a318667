// Keeps a lane connected from the side that opens its streams. After a failure it tries again, at first soon, later twice
// a second.
import { HANDSHAKE_TIMEOUT_MS, greetingOf, helloTo } from "./handshake";
import type { Identity } from "./handshake";
import type { Lane } from "./lane";
import type { LinkLog } from "./link-log";
import { openCall } from "./lane-calls";
import type { MessageStream } from "./message-stream";
import type { TlsFiles } from "../config/index";

const FIRST_DELAY_MS = 25;
/** Below an election timeout, so that a node that returns is soon part of the cluster again. */
const LONGEST_DELAY_MS = 500;

export class Dialler {
  private delayMs = FIRST_DELAY_MS;
  private timer: NodeJS.Timeout | undefined;
  private call: MessageStream | undefined;
  private isStopped = false;

  constructor(
    private readonly lane: Lane,
    private readonly identity: Identity,
    private readonly log: LinkLog,
    private address: string,
    private readonly tls: TlsFiles | undefined,
  ) {
    this.dial();
  }

  /** The next connection uses this address. */
  setAddress(address: string): void {
    this.address = address;
    this.delayMs = FIRST_DELAY_MS;
  }

  stop(): void {
    this.isStopped = true;
    clearTimeout(this.timer);
    this.call?.end("The lane is closed.");
  }

  private dial(): void {
    const { lane, identity, address } = this;
    // Another node has told the address.
    if (!URL.canParse(`http://${address}`)) return this.failed("This is not a valid address.");
    const limit = setTimeout(() => call.end("It did not answer in time."), HANDSHAKE_TIMEOUT_MS).unref();
    const received = (first: Buffer): void => {
      clearTimeout(limit);
      const greeting = greetingOf(first, identity);
      if (typeof greeting === "string") return call.end(greeting);
      this.delayMs = FIRST_DELAY_MS;
      lane.connect(call);
      this.log.connected();
    };
    const call = openCall(address, this.tls, { received }, (reason) => {
      clearTimeout(limit);
      if (!this.isStopped) this.failed(reason);
    });
    this.call = call;
    call.write(helloTo(lane.node, lane.name, identity));
  }

  private failed(reason: string): void {
    this.log.failed(this.address, reason);
    this.timer = setTimeout(() => this.dial(), this.delayMs);
    this.timer.unref();
    this.delayMs = Math.min(2 * this.delayMs, LONGEST_DELAY_MS);
  }
}

// Keeps a lane connected from the side that opens its streams. After a failure it tries again, at first soon, later twice
// a second.
import { Exchange } from "./exchange";
import { NO_ANSWER, SECRETS_DIFFER, greetingOf, helloTo } from "./handshake";
import type { Greeting, Identity } from "./handshake";
import type { Lane } from "../lanes/lane";
import type { LinkLog } from "./link-log";
import { sendProbe } from "./probe";
import type { SecretChoice } from "./secret-choice";
import type { LaneCall, OpenCall, Timers } from "../transport/wires";

const FIRST_DELAY_MS = 25;
/** Below an election timeout, so that a node that returns is soon part of the cluster again. */
const LONGEST_DELAY_MS = 500;

export interface DiallerOptions {
  readonly lane: Lane;
  readonly identity: Identity;
  readonly secrets: SecretChoice;
  readonly log: LinkLog;
  readonly timers: Timers;
  readonly opener: (lane: Lane, address: string) => OpenCall;
  /** If it says no, the dialler waits for `resume`. */
  readonly mayDial?: () => boolean;
  /** For the lane that finds the way. `tryAnother` hears of each failed attempt, and says whether the next one begins at once. */
  readonly ways?: { isDetour(): boolean; tryAnother(): boolean };
  /** Whether the way must pass a probe before the hello. */
  readonly probes?: () => boolean;
  /** A call has ended, before or after the hellos. */
  readonly ended?: (reason: string, wasConnected: boolean) => void;
  /** The lane is connected. */
  readonly greeted?: (greeting: Greeting) => void;
}

export class Dialler {
  private delayMs = FIRST_DELAY_MS;
  private cancelDial: (() => void) | undefined;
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
    this.cancelDial?.();
    this.delayMs = FIRST_DELAY_MS;
    this.dial();
  }

  /** Opens no further calls. */
  stop(): void {
    this.isStopped = true;
    this.cancelDial?.();
  }

  hangUp(reason: string): void {
    this.call?.end(reason);
  }

  private dial(isSecondSecret = false): void {
    const { lane, identity, secrets, log, timers, opener, mayDial, probes, ended, greeted, ways } =
      this.options;
    if (mayDial?.() === false) return;
    // Another node has told the address.
    if (!URL.canParse(`http://${this.address}`)) {
      log.failed(this.address, "This is not a valid address.");
      return this.dialLater();
    }
    let wasConnected = false;
    const secret = secrets.of(lane.node);
    const received = (first: Buffer): void => {
      const greeting = greetingOf(first, identity);
      if (typeof greeting === "string") return call.end(greeting);
      this.delayMs = FIRST_DELAY_MS;
      wasConnected = true;
      lane.connect(call, greeting.highestLevel);
      log.connected();
      greeted?.(greeting);
    };
    const exchange = new Exchange(opener(lane, this.address), timers, (reason) => {
      this.call = undefined;
      if (this.isStopped) return;
      ended?.(reason, wasConnected);
      if (reason.includes(SECRETS_DIFFER) && secrets.refused(lane.node, secret) && !isSecondSecret) {
        this.cancelDial = timers.afterTurn(() => this.dial(true));
        return;
      }
      // A detour that fails says nothing about the node.
      if (wasConnected || ways?.isDetour() !== true) log.failed(this.address, reason);
      if (!wasConnected && ways?.tryAnother() === true) this.cancelDial = timers.afterTurn(() => this.dial());
      else this.dialLater();
    });
    const { call } = exchange;
    this.call = call;
    const sayHello = (): void => {
      exchange.expect(NO_ANSWER, received);
      call.write(helloTo(lane.node, lane.name, identity, secret));
    };
    if (probes?.() === true) sendProbe(exchange, lane.node, { ...identity, secret }, sayHello);
    else sayHello();
  }

  private dialLater(): void {
    this.cancelDial = this.options.timers.after(this.delayMs, () => this.dial());
    this.delayMs = Math.min(2 * this.delayMs, LONGEST_DELAY_MS);
  }
}

// Chooses the way to one node: the direct link, or a relay through a third node. It is used by the node that opens the connections.
//
//   direct ── fails or falls silent ──▶ relay ── fails ──▶ direct, after a pause ── fails ──▶ the next relay …
//                                         └── a probe of the direct link succeeds ──▶ direct
import { Exchange } from "./exchange";
import type { Identity } from "./handshake";
import type { LinkLog } from "./link-log";
import { LARGE_PACKETS_LOST, sendProbe } from "./probe";
import { relayRequest } from "./relay";
import type { SecretChoice } from "./secret-choice";
import { CHANNELS, Trunk } from "../transport/trunk";
import type { OpenCall, Wire, Wires } from "../transport/wires";

export interface RouteOptions {
  readonly node: number;
  readonly identity: Identity;
  readonly secrets: SecretChoice;
  readonly wires: Wires;
  readonly log: LinkLog;
  /** The other nodes that can relay, with their addresses. */
  readonly relays: () => readonly Relay[];
}

export interface Relay {
  readonly node: number;
  readonly address: string;
}

/** In checks, of which there are five a second. */
const PROBE_CHECKS = 10;
const LONGEST_HOLD_CHECKS = 300;

export class Route {
  /** undefined for the direct link. */
  relay: Relay | undefined;
  private relayedTotal = 0;
  private probe: Trunk | undefined;
  private hasPassed = false;
  /** Checks since the way last changed. */
  private checks = 0;
  /** A change of the way breaks the lanes. So a link that fails soon after it was taken again must work for longer next time. */
  private holdChecks = 0;

  constructor(private readonly options: RouteOptions) {}

  connect(address: string): Wire {
    const { node, identity, secrets, wires } = this.options;
    const wire = wires.connect(this.relay?.address ?? address);
    if (this.relay !== undefined)
      wire.write(relayRequest(node, { ...identity, secret: secrets.of(this.relay.node) }));
    return wire;
  }

  /** The present way has failed. Returns true if the next one is a relay, which is worth trying at once. */
  failed(): boolean {
    const relays = this.relay === undefined ? this.options.relays() : [];
    this.take(relays.length === 0 ? undefined : relays[this.relayedTotal++ % relays.length]);
    return this.relay !== undefined;
  }

  /** Call this four times a second while the node is connected. Returns true if the lanes should connect again, now directly. */
  check(address: string, knowsProbes: boolean): boolean {
    const waited = this.checks++ - this.holdChecks;
    if (this.relay === undefined) {
      if (this.checks > LONGEST_HOLD_CHECKS) this.holdChecks = 0;
    } else if (knowsProbes ? this.hasPassed : this.probe?.isUnderstood === true) {
      this.holdChecks = Math.min(2 * this.holdChecks + PROBE_CHECKS, LONGEST_HOLD_CHECKS);
      this.take(undefined);
      return true;
    } else if (waited >= 0 && waited % PROBE_CHECKS === 0) {
      // Once the node has answered, a probe has timeouts of its own.
      if (this.probe?.isUnderstood !== true || this.probe.hasEnded) this.beginProbe(address, knowsProbes);
    }
    return false;
  }

  /** An older release only shows that it takes a connection. */
  private beginProbe(address: string, knowsProbes: boolean): void {
    const { node, identity, secrets, wires, log } = this.options;
    this.endProbe();
    const trunk = new Trunk(wires.connect(address), wires);
    this.probe = trunk;
    if (!knowsProbes) return;
    const open: OpenCall = (listener, ended) => trunk.open(CHANNELS.bulk, listener, ended);
    const exchange = new Exchange(open, wires, (reason) => {
      if (reason === LARGE_PACKETS_LOST) log.failed(address, reason);
    });
    sendProbe(exchange, node, { ...identity, secret: secrets.of(node) }, () => {
      this.endProbe();
      this.hasPassed = true;
    });
  }

  endProbe(): void {
    this.probe?.end("This was only a probe.");
    this.probe = undefined;
    this.hasPassed = false;
  }

  private take(relay: Relay | undefined): void {
    this.endProbe();
    this.relay = relay;
    this.checks = 0;
  }
}

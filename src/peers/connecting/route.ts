// Chooses the way to one node: the direct link, or a relay through a third node. It is used by the node that opens the connections.
//
//   direct ── fails or falls silent ──▶ relay ── fails ──▶ direct, after a pause ── fails ──▶ the next relay …
//                                         └── a probe of the direct link succeeds ──▶ direct
import type { Identity } from "./handshake";
import { relayRequest } from "./relay";
import type { SecretChoice } from "./secret-choice";
import { Trunk } from "../transport/trunk";
import type { Wire, Wires } from "../transport/wires";

export interface RouteOptions {
  readonly node: number;
  readonly identity: Identity;
  readonly secrets: SecretChoice;
  readonly wires: Wires;
  /** The other nodes that can relay, with their addresses. */
  readonly relays: () => readonly Relay[];
}

export interface Relay {
  readonly node: number;
  readonly address: string;
}

/** In checks, of which there are four a second. */
const PROBE_CHECKS = 8;
const LONGEST_HOLD_CHECKS = 240;

export class Route {
  /** undefined for the direct link. */
  relay: Relay | undefined;
  private relayedTotal = 0;
  private probe: Trunk | undefined;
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
  check(address: string): boolean {
    const { wires } = this.options;
    const waited = this.checks++ - this.holdChecks;
    if (this.relay === undefined) {
      if (this.checks > LONGEST_HOLD_CHECKS) this.holdChecks = 0;
    } else if (this.probe?.isUnderstood === true) {
      this.holdChecks = Math.min(2 * this.holdChecks + PROBE_CHECKS, LONGEST_HOLD_CHECKS);
      this.take(undefined);
      return true;
    } else if (waited >= 0 && waited % PROBE_CHECKS === 0) {
      this.endProbe();
      this.probe = new Trunk(wires.connect(address), wires);
    }
    return false;
  }

  endProbe(): void {
    this.probe?.end("This was only a probe.");
    this.probe = undefined;
  }

  private take(relay: Relay | undefined): void {
    this.endProbe();
    this.relay = relay;
    this.checks = 0;
  }
}

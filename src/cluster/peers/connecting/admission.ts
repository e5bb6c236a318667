// The accepting side of new connections, whatever port they have come through. It checks hellos and connects calls to the lanes.
import type { LaneName } from "../../messages/index";
import { Exchange } from "./exchange";
import { greetingOf, helloTo, proberOf } from "./handshake";
import type { Identity } from "./handshake";
import type { Lane } from "../lanes/lane";
import type { LinkLog } from "./link-log";
import { LARGE_PACKETS_LOST, answerProbe } from "./probe";
import { RELAY_PREFACE, Relays } from "./relay";
import type { RelaysOptions } from "./relay";
import type { SecretChoice } from "./secret-choice";
import { Trunk } from "../transport/trunk";
import type { OpenCall, Wire } from "../transport/wires";

export interface AdmissionOptions extends RelaysOptions {
  readonly identity: Identity;
  readonly secrets: SecretChoice;
  /** The lane to a node, and its log. The node may be new. */
  readonly laneTo: (node: number, name: LaneName) => { readonly lane: Lane; readonly log: LinkLog };
  /** undefined for a node that is not known yet. */
  readonly logOf: (node: number) => LinkLog | undefined;
  /** For refused streams. Their node ids prove nothing. */
  readonly strangerLog: LinkLog;
}

export interface Caller {
  readonly address: string;
  /** The caller has shown the cluster's secret. */
  admit(): void;
}

export class Admission {
  private readonly relays: Relays;
  private isClosed = false;

  constructor(private readonly options: AdmissionOptions) {
    this.relays = new Relays(options);
  }

  /** A trunk, or a connection that is to be relayed. Its first byte is known, but has not been read. */
  acceptWire(wire: Wire, firstByte: number, caller: Caller): void {
    if (firstByte === RELAY_PREFACE[0]) return this.relays.accept(wire, () => caller.admit());
    const trunk = new Trunk(wire, this.options.wires, (channel) =>
      this.acceptCall((listener, ended) => trunk.open(channel, listener, ended), caller),
    );
  }

  acceptCall(open: OpenCall, caller: Caller): void {
    const { identity, secrets, laneTo, logOf, strangerLog, wires } = this.options;
    let log = strangerLog;
    let prober: number | undefined;
    const exchange = new Exchange(open, wires, (reason) => {
      if (this.isClosed) return;
      if (prober === undefined) log.failed(caller.address, reason);
      else if (reason === LARGE_PACKETS_LOST) logOf(prober)?.failed(caller.address, reason);
    });
    const { call } = exchange;
    const greet = (first: Buffer): void => {
      prober = undefined;
      const greeting = this.isClosed ? "The node is stopping." : greetingOf(first, identity);
      if (typeof greeting === "string") return call.end(greeting);
      caller.admit();
      const { from, lane: name, secret } = greeting;
      secrets.note(from, secret);
      const to = laneTo(from, name);
      log = to.log;
      call.write(helloTo(from, name, identity, secret));
      to.lane.connect(call, greeting.highestLevel);
      log.connected();
    };
    exchange.expect("There was no hello in time.", (first) => {
      prober = proberOf(first, identity);
      if (prober === undefined) return greet(first);
      caller.admit();
      answerProbe(exchange, greet);
    });
  }

  close(): void {
    this.isClosed = true;
    this.relays.close();
  }
}

// Opens the lanes to one node. The urgent lane goes first, because its hello tells whether the node knows trunks.
import { connect } from "node:net";
import type { Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { Level } from "../base/index";
import type { TlsFiles } from "../config/index";
import { Dialler } from "./dialler";
import type { Greeting, Identity } from "./handshake";
import type { Lane } from "./lane";
import type { OpenCall } from "./lane-call";
import { openCall } from "./lane-calls";
import type { LinkLog } from "./link-log";
import { connectionOptions } from "./tls";
import { CHANNELS, Trunk } from "./trunk";

export interface PeerDiallingOptions {
  readonly urgent: Lane;
  readonly others: readonly Lane[];
  readonly identity: Identity;
  readonly log: LinkLog;
  readonly tls: TlsFiles | undefined;
}

export class PeerDialling {
  private readonly urgent: Dialler;
  private readonly others: readonly Dialler[];
  private trunk: Trunk | undefined;
  private knowsTrunks = false;

  constructor(
    private readonly options: PeerDiallingOptions,
    address: string,
  ) {
    const { urgent, others, identity, log } = options;
    const common = { identity, log, opener: (lane: Lane, to: string) => this.opener(lane, to) };
    const mayDial = (): boolean => urgent.isConnected;
    const greeted = (greeting: Greeting): void => this.greeted(greeting);
    this.others = others.map((lane) => new Dialler({ ...common, lane, mayDial }, address));
    this.urgent = new Dialler({ ...common, lane: urgent, greeted }, address);
  }

  /** The next connections use this address. */
  setAddress(address: string): void {
    for (const dialler of [this.urgent, ...this.others]) dialler.setAddress(address);
  }

  stop(reason: string): void {
    for (const dialler of [this.urgent, ...this.others]) dialler.stop();
    for (const dialler of [this.urgent, ...this.others]) dialler.hangUp(reason);
  }

  private greeted({ highestLevel }: Greeting): void {
    this.knowsTrunks = highestLevel >= Level.trunks;
    if (this.trunk?.hasEnded === true) this.trunk = undefined;
    for (const dialler of this.others) dialler.resume();
  }

  private opener({ name }: Lane, address: string): OpenCall {
    const { tls } = this.options;
    // A proxy between the nodes may pass only gRPC.
    if (name === "urgent" || !this.knowsTrunks || this.trunk?.isRefused === true)
      return (listener, ended) => openCall(address, tls, listener, ended);
    if (this.trunk?.hasEnded !== false) this.trunk = new Trunk(socketTo(address, tls));
    const { trunk } = this;
    return (listener, ended) => trunk.open(CHANNELS[name], listener, ended);
  }
}

function socketTo(address: string, tls: TlsFiles | undefined): Socket {
  const { hostname, port } = new URL(`tcp://${address}`);
  const target = { host: hostname.replace(/^\[|\]$/g, ""), port: Number(port) };
  return tls === undefined ? connect(target) : connectTls({ ...target, ...connectionOptions(tls) });
}

// Opens the lanes to one node. The urgent lane goes first, and finds the way.
import { Level } from "../../../base/primitives/index";
import { Dialler } from "./dialler";
import { UNKNOWN_LANE } from "./handshake";
import type { Greeting } from "./handshake";
import type { Lane } from "../lanes/lane";
import { LARGE_PACKETS_LOST } from "./probe";
import { Route } from "./route";
import type { RouteOptions } from "./route";
import { CHANNELS, Trunk } from "../transport/trunk";
import type { OpenCall } from "../transport/wires";

export interface PeerDiallingOptions extends RouteOptions {
  readonly urgent: Lane;
  readonly others: readonly Lane[];
}

/** Like `LARGE_PACKETS_LOST`, this reason says that the link carries heartbeats but no entries. */
export const LANES_MISSING = "Only the lane for heartbeats has connected.";
/** If that happens twice within this time, connecting again does not help. */
const RELAPSE_MS = 20_000;
/** The link then stays cut for longer than an election takes, so that it keeps no leader in office. */
const PAUSE_MS = 2500;

export class PeerDialling {
  private readonly urgent: Dialler;
  private readonly others: readonly Dialler[];
  private readonly route: Route;
  private trunk: Trunk | undefined;
  /** Set if the last attempt of the urgent lane was a trunk on the direct link. If that was refused, the next one is a gRPC call. */
  private urgentTrunk: Trunk | undefined;
  /** By the node's last hello. So a process does not probe before its first connection. */
  private highestLevel = 0;
  private recentStalls = 0;
  private isPaused = false;

  constructor(
    private readonly options: PeerDiallingOptions,
    private address: string,
  ) {
    const { urgent, others, identity, secrets, log, wires } = options;
    const route = new Route(options);
    this.route = route;
    const common = {
      identity,
      secrets,
      log,
      timers: wires,
      opener: (lane: Lane, to: string) => this.opener(lane, to),
    };
    const mayDial = (): boolean => urgent.isConnected;
    const greeted = (greeting: Greeting): void => this.greeted(greeting);
    this.others = others.map((lane) => new Dialler({ ...common, lane, mayDial }, address));
    const needsGrpc = (): boolean => this.urgentTrunk?.isRefused === true;
    const ways = {
      isDetour: () => needsGrpc() || route.relay !== undefined,
      tryAnother: () => needsGrpc() || route.failed(),
    };
    const first = {
      mayDial: () => !this.isPaused,
      probes: () => this.knowsProbes,
      ended: (reason: string, wasConnected: boolean) => this.ended(reason, wasConnected),
    };
    this.urgent = new Dialler({ ...common, ...first, lane: urgent, greeted, ways }, address);
  }

  private get knowsProbes(): boolean {
    return this.highestLevel >= Level.probes;
  }

  get isRelayed(): boolean {
    return this.route.relay !== undefined && this.options.urgent.isConnected;
  }

  /** The next connections use this address. */
  setAddress(address: string): void {
    this.address = address;
    for (const dialler of [this.urgent, ...this.others]) dialler.setAddress(address);
  }

  /** Call this four times a second while the urgent lane is connected. */
  check(): void {
    if (!this.route.check(this.address, this.knowsProbes)) return;
    this.options.log.direct();
    this.reconnect("The direct link works again.");
  }

  /** The present way swallows packets. */
  giveUp(reason: string): void {
    this.route.failed();
    this.reconnect(reason);
  }

  stop(reason: string): void {
    this.route.endProbe();
    for (const dialler of [this.urgent, ...this.others]) dialler.stop();
    for (const dialler of [this.urgent, ...this.others]) dialler.hangUp(reason);
  }

  private reconnect(reason: string): void {
    for (const dialler of [this.urgent, ...this.others]) dialler.hangUp(reason);
    this.urgent.resume();
  }

  private ended(reason: string, wasConnected: boolean): void {
    const { wires } = this.options;
    // The node has gone back to an older release.
    if (reason.includes(UNKNOWN_LANE)) this.highestLevel = 0;
    if (!wasConnected || (reason !== LARGE_PACKETS_LOST && reason !== LANES_MISSING)) return;
    wires.after(RELAPSE_MS, () => this.recentStalls--);
    if (this.recentStalls++ === 0) return;
    this.isPaused = true;
    wires.after(PAUSE_MS, () => {
      this.isPaused = false;
      this.urgent.resume();
    });
  }

  private greeted({ highestLevel }: Greeting): void {
    this.options.log.tookWay(this.route.relay?.node);
    this.highestLevel = highestLevel;
    if (this.trunk?.hasEnded === true) this.trunk = undefined;
    for (const dialler of this.others) dialler.resume();
  }

  private opener({ name }: Lane, address: string): OpenCall {
    const { route } = this;
    const { wires } = this.options;
    const isDirect = route.relay === undefined;
    const grpc: OpenCall = (listener, ended) => wires.call(address, listener, ended);
    // A proxy between the nodes may pass only gRPC.
    if (name === "urgent") {
      const wasRefused = isDirect && this.urgentTrunk?.isRefused === true;
      const own = wasRefused ? undefined : new Trunk(route.connect(address), wires);
      this.urgentTrunk = isDirect ? own : undefined;
      // The hello names the lane, so any channel will do.
      return own === undefined ? grpc : (listener, ended) => own.open(CHANNELS.bulk, listener, ended);
    }
    if (isDirect && this.trunk?.isRefused === true) return grpc;
    if (this.trunk?.hasEnded !== false) this.trunk = new Trunk(route.connect(address), wires);
    const { trunk } = this;
    return (listener, ended) => trunk.open(CHANNELS[name], listener, ended);
  }
}

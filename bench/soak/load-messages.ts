// Messages between the soak and its load process, sent over Node's IPC channel.
import type { Protocol, ProtocolPorts } from "../servers/index";

export interface SoakLoadSpec {
  /** The ports of each node. Every new connection chooses a node at random. */
  readonly nodes: readonly ProtocolPorts[];
  /** Of Redis. Each other protocol has a quarter as many. */
  readonly clients: number;
  readonly pipeline: number;
  readonly keys: number;
  readonly valueBytes: number;
  /** Redis commands per second of all clients together. A slower server receives fewer. */
  readonly rate: number;
  /** The same for each other protocol. */
  readonly apiRate: number;
  readonly seed: number;
}

export type SoakRequest =
  | { readonly type: "start"; readonly spec: SoakLoadSpec }
  | { readonly type: "sample" };

export interface ProtocolSample {
  readonly requests: number;
  readonly connections: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** The message of each failed request. */
  readonly failures: readonly string[];
}

/** Figures since the previous sample. */
export type LoadSample = Readonly<Record<Protocol, ProtocolSample>>;

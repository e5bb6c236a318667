// The cluster in the terms of Redis: the leader of group 1 is the master, and the other members are its replicas. With several groups, this
// is what Sentinel clients see. slot-map.ts has the masters that cluster-aware clients see.
//
// While no node leads, the last leader is shown as a master that has failed. Redis does the same until a replica has
// taken over.
import { createHash } from "node:crypto";
import { coreOf } from "../../../base/primitives/index";
import type { ClusterMember, ClusterView } from "../../../database/facade/index";
import { isUnixAddress } from "../sockets/socket-layer";

const ID_DIGITS = 40;

/** The address by which a client reaches a member. */
export interface Endpoint {
  /** Empty if unknown. Clients then use the host that they are connected to. */
  readonly host: string;
  readonly port: number;
}

/** The client's connection to this node. */
export interface ClientEnd {
  /** This node's address. */
  readonly localAddress: string;
  readonly isEncrypted?: boolean;
}

/** The port on which a client with the same kind of connection reaches the member; 0 if it has none. */
function portOf({ redisPort, redisTlsPort = 0 }: ClusterMember, { isEncrypted }: ClientEnd): number {
  return isEncrypted === true ? redisTlsPort : redisPort;
}

export class Topology {
  readonly view: ClusterView;
  /** By the texts from which they are derived. */
  private readonly ids = new Map<string, string>();
  private lastLeader = 0;

  constructor(view: ClusterView) {
    this.view = view;
  }

  /** The member that leads, or the last one known to have led. Undefined if there was none yet. */
  get master(): ClusterMember | undefined {
    if (this.view.leader !== 0) this.lastLeader = this.view.leader;
    return this.member(this.lastLeader);
  }

  /** The master, if the client can be sent there. After a start, its address may be unknown for a moment. */
  masterFor(client: ClientEnd): ClusterMember | undefined {
    const { master } = this;
    return master !== undefined && this.serves(master, client) ? master : undefined;
  }

  /** Whether the client can connect to the member. */
  serves(member: ClusterMember, client: ClientEnd): boolean {
    return portOf(member, client) !== 0;
  }

  /** False while this node knows no leader. */
  get hasLeader(): boolean {
    return this.view.leader !== 0;
  }

  /** All members except the master, by id. */
  get replicas(): readonly ClusterMember[] {
    const { master } = this;
    return this.others(master?.id ?? 0);
  }

  /** The same with each server once, whatever its cores. */
  get replicaServers(): readonly ClusterMember[] {
    return this.replicas.filter(({ id }) => coreOf(id) === 1);
  }

  /** All members except one, by id. */
  others(id: number): readonly ClusterMember[] {
    return this.view.members.filter((member) => member.id !== id).sort((one, other) => one.id - other.id);
  }

  member(id: number): ClusterMember | undefined {
    return this.view.members.find((member) => member.id === id);
  }

  /** The member with a Redis node id. */
  memberWith(nodeId: string): ClusterMember | undefined {
    return this.view.members.find(({ id }) => this.idOf(id) === nodeId);
  }

  /** The node id that Redis clients see: 40 hexadecimal digits, always the same for a member of a cluster. */
  idOf(member: number): string {
    return this.idFrom(`node ${member}`);
  }

  /** The id of the shard to which all nodes belong. */
  get shardId(): string {
    return this.idFrom("shard");
  }

  private idFrom(name: string): string {
    // A node that founds a cluster learns its id only after the start.
    const text = `${this.view.clusterId}\n${name}`;
    let id = this.ids.get(text);
    if (id === undefined) {
      id = createHash("sha256").update(text).digest("hex").slice(0, ID_DIGITS);
      this.ids.set(text, id);
    }
    return id;
  }

  /** Whether the member can be used: the master while it leads, and a replica while this node can reach it. */
  isHealthy(member: ClusterMember): boolean {
    return member.id === this.master?.id ? this.hasLeader : member.isConnected;
  }

  endpointOf(member: ClusterMember, client: ClientEnd): Endpoint {
    const { host, id } = member;
    const isOwn = host === "" && id === this.view.self;
    return { host: isOwn ? hostOf(client.localAddress) : host, port: portOf(member, client) };
  }
}

/** The host of `127.0.0.1:6379` or `[::1]:6379`. The client of a Unix socket is on this machine. */
function hostOf(address: string): string {
  if (isUnixAddress(address)) return "127.0.0.1";
  return address.slice(0, Math.max(0, address.lastIndexOf(":"))).replace(/^\[(.*)\]$/, "$1");
}

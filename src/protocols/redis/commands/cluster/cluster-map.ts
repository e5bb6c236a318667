// CLUSTER NODES, SLOTS, SHARDS and LINKS: descriptions of the members. Cluster-aware clients find the leader here.
import { coreOf, machineOf } from "../../../../base/primitives/index";
import type { ClusterMember } from "../../../../database/facade/index";
import type { SlotRange } from "../../cluster/slot-map";
import type { ClientEnd, Topology } from "../../cluster/topology";
import { writeReply } from "../nested-replies";
import type { NestedReply } from "../nested-replies";
import type { ClusterContext, ClusterServer } from "./cluster-context";
import { clusterShownTo } from "./shown-cluster";

/** The members as masters and replicas. */
class MasterMap {
  readonly ranges: readonly SlotRange[];
  readonly self: number;
  /** By id. */
  readonly members: readonly ClusterMember[];
  private readonly topology: Topology;

  constructor(context: ClusterContext) {
    const { topology, slotMap } = context.server;
    const hasOneMaster = clusterShownTo(context) === "oneMaster";
    this.topology = topology;
    this.ranges = hasOneMaster ? slotMap.asOneRange : slotMap.ranges;
    // Outside cluster mode, the cores of a server have the same address.
    this.members = topology.others(0).filter(({ id }) => !hasOneMaster || coreOf(id) === 1);
    this.self = hasOneMaster ? machineOf(topology.view.self) : topology.view.self;
  }

  rangesOf(member: ClusterMember): readonly SlotRange[] {
    return this.ranges.filter(({ master }) => master.id === member.id);
  }

  /** A member that fits no master counts as a master without slots. */
  isMaster(member: ClusterMember): boolean {
    const { master } = this.topology;
    if (member.id === master?.id || this.rangesOf(member).length > 0) return true;
    return master !== undefined && this.masterOf(member) === undefined;
  }

  /** A master is healthy while it leads. */
  isHealthy(member: ClusterMember): boolean {
    const ranges = this.rangesOf(member);
    return ranges.length === 0 ? this.topology.isHealthy(member) : ranges.some(({ isServed }) => isServed);
  }

  /**
   * To Redis's clients, a replica has one master and all its slots. So a member that leads nothing belongs to a master whose groups it all has,
   * preferably that of group 1. undefined if there is none.
   */
  masterOf(replica: ClusterMember): ClusterMember | undefined {
    const hasAllOf = (master: ClusterMember): boolean =>
      this.rangesOf(master).every((range) => holds(range, replica));
    const first = this.topology.master;
    if (first === undefined || hasAllOf(first)) return first;
    return [...new Set(this.ranges.map(({ master }) => master.id))]
      .map((id) => this.topology.member(id)!)
      .find(hasAllOf);
  }

  replicasOf(master: ClusterMember): readonly ClusterMember[] {
    return this.members.filter((member) => !this.isMaster(member) && this.masterOf(member)?.id === master.id);
  }
}

function holds({ holders }: SlotRange, member: ClusterMember): boolean {
  return holders?.includes(member.id) !== false;
}

/**
 * A member in the format of CLUSTER NODES:
 *
 *     id host:port@port-for-nodes flags master ping-sent pong-received epoch link slots
 */
function nodeLine(
  { topology }: ClusterServer,
  map: MasterMap,
  member: ClusterMember,
  client: ClientEnd,
): string {
  const { view } = topology;
  const master = map.masterOf(member);
  const isMaster = map.isMaster(member);
  const flags = [
    ...(member.id === map.self ? ["myself"] : []),
    isMaster ? "master" : "slave",
    ...(map.isHealthy(member) ? [] : ["fail"]),
    ...(member.role === "learner" ? ["nofailover"] : []),
  ];
  const { host, port } = topology.endpointOf(member, client);
  const words = [
    topology.idOf(member.id),
    `${host}:${port}@${member.grpcPort}`,
    flags.join(","),
    isMaster || master === undefined ? "-" : topology.idOf(master.id),
    "0",
    "0",
    String(view.term),
    member.isConnected ? "connected" : "disconnected",
    ...map.rangesOf(member).map(({ first, last }) => (first === last ? String(first) : `${first}-${last}`)),
  ];
  return words.join(" ");
}

export function nodes(context: ClusterContext): void {
  const { connection, reply, server } = context;
  const map = new MasterMap(context);
  const lines = map.members.map((member) => `${nodeLine(server, map, member, connection.peer)}\n`);
  reply.verbatim("txt", lines.join(""));
}

/** The replicas of a master, as lines of CLUSTER NODES. Undefined if the member is no master. */
export function replicaLines(context: ClusterContext, member: ClusterMember): readonly string[] | undefined {
  const { connection, server } = context;
  const map = new MasterMap(context);
  if (!map.isMaster(member)) return undefined;
  return map.replicasOf(member).map((replica) => nodeLine(server, map, replica, connection.peer));
}

/** CLUSTER SLOTS: each range with its master, and with the other members that have it and that clients can use. */
export function slots(context: ClusterContext): void {
  const { connection, reply, server } = context;
  const { topology } = server;
  const map = new MasterMap(context);
  const client = connection.peer;
  const ranges = map.ranges.filter(({ master }) => topology.serves(master, client));
  const usable = map.members.filter((member) => map.isHealthy(member) && topology.serves(member, client));
  reply.array(ranges.length);
  for (const range of ranges) {
    const { first, last, master } = range;
    const replicas = usable.filter((member) => member.id !== master.id && holds(range, member));
    const holders = [master, ...replicas].map((member) => {
      const { host, port } = topology.endpointOf(member, client);
      return [host, port, topology.idOf(member.id), []];
    });
    writeReply(reply, [first, last, ...holders]);
  }
}

/** CLUSTER SHARDS: each master with its slots and replicas. */
export function shards(context: ClusterContext): void {
  const { connection, reply, server } = context;
  const map = new MasterMap(context);
  const { members } = map;
  const masters = members.filter((member) => map.isMaster(member));
  // Before the first election, there are only members.
  const shardsOf = masters.length === 0 ? [members] : masters.map((each) => [each, ...map.replicasOf(each)]);
  reply.array(shardsOf.length);
  for (const shard of shardsOf) {
    const ranges = masters.length === 0 ? [] : map.rangesOf(shard[0]!);
    const ordered = [...shard].sort((one, other) => one.id - other.id);
    writeReply(reply, {
      slots: ranges.flatMap(({ first, last }) => [first, last]),
      nodes: ordered.map((member) => described(server.topology, map, member, connection.peer)),
    });
  }
}

function described(
  topology: Topology,
  map: MasterMap,
  member: ClusterMember,
  client: ClientEnd,
): NestedReply {
  const { host } = topology.endpointOf(member, client);
  const { redisPort, redisTlsPort = 0 } = member;
  return {
    id: topology.idOf(member.id),
    port: redisPort !== 0 || redisTlsPort === 0 ? redisPort : undefined,
    "tls-port": redisTlsPort === 0 ? undefined : redisTlsPort,
    ip: host,
    endpoint: host,
    role: map.isMaster(member) ? "master" : "replica",
    "replication-offset": member.syncedIndex,
    health: map.isHealthy(member) ? "online" : "fail",
  };
}

/** CLUSTER LINKS: the connections on which this node sends to other members. */
export function links({ reply, server }: ClusterContext): void {
  const { topology } = server;
  const connected = topology.others(topology.view.self).filter(({ isConnected }) => isConnected);
  reply.array(connected.length);
  for (const member of connected) {
    writeReply(reply, {
      direction: "to",
      node: topology.idOf(member.id),
      "create-time": 0,
      events: "r",
      "send-buffer-allocated": 0,
      "send-buffer-used": 0,
    });
  }
}

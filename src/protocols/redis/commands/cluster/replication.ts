// ROLE, REPLICAOF, SLAVEOF, READONLY and READWRITE, and the sections Replication and Cluster of INFO. Offsets are log indexes.
import { coreOf, sharesMachine } from "../../../../base/primitives/index";
import type { ClusterMember } from "../../../../database/facade/index";
import { ERR_FOLLOWS_LEADER, unsupportedCommand } from "../../errors";
import type { LocalRun } from "../../table/command";
import { writeReply } from "../nested-replies";
import type { ClusterContext, ClusterServer } from "./cluster-context";
import type { ServerWith } from "../../table/context";

/** Whether the node calls itself a master. Every node of a primary accepts writes, so it may always do so. */
export function isMaster(server: ServerWith<"evaluator" | "topology" | "placement">): boolean {
  const { evaluator, settings, topology } = server;
  const { leader, self } = topology.view;
  return !isStandby(server) && (evaluator.serves || settings.isAlwaysMaster || sharesMachine(self, [leader]));
}

export function isStandby({ placement }: ServerWith<"placement">): boolean {
  return placement.readOnly?.isStandby === true;
}

/** A standby follows an archive, and knows no address of its primary. */
function masterOf(server: ClusterServer): ClusterMember | undefined {
  return isStandby(server) ? undefined : server.topology.master;
}

/** Only the leader knows how far the other members are. */
function replicasOf({ evaluator, topology }: ClusterServer): readonly ClusterMember[] {
  return evaluator.available
    ? topology.others(topology.view.self).filter(({ id, isConnected }) => isConnected && coreOf(id) === 1)
    : [];
}

/** ROLE: how Sentinel clients make sure that they have found the master. */
export function role({ connection, reply, server }: ClusterContext): void {
  const { topology } = server;
  const [master, { view }] = [masterOf(server), topology];
  if (isMaster(server)) {
    const replicas = replicasOf(server).map((member) => {
      const { host, port } = topology.endpointOf(member, connection.peer);
      return [host, String(port), String(member.syncedIndex)];
    });
    return writeReply(reply, ["master", view.lastIndex, replicas]);
  }
  const { host, port } =
    master === undefined ? { host: "", port: 0 } : topology.endpointOf(master, connection.peer);
  const link = topology.hasLeader || isStandby(server) ? ["connected", view.appliedIndex] : ["connect", -1];
  writeReply(reply, ["slave", host, port, ...link]);
}

/** REPLICAOF and SLAVEOF. Tools send NO ONE to be sure that a server is a master. The leader can confirm that. */
export function replicaof({ args, reply, server }: ClusterContext): void {
  const command = args.string(0).toUpperCase();
  const isNoOne = args.isWord(1, "NO") && args.isWord(2, "ONE");
  if (!isNoOne) {
    reply.error(unsupportedCommand(command, "start a node with --join to add a replica to this cluster"));
  } else if (server.placement.readOnly?.isAll === true) {
    reply.error(unsupportedCommand(command, "a standby becomes a primary with `basalt standby promote`"));
  } else if (isMaster(server)) reply.ok();
  else reply.error(ERR_FOLLOWS_LEADER);
}

/**
 * READONLY: from now on, a node that does not lead answers this client's reads from the data that it has applied. The
 * answers may be old, and even older than an earlier answer if the client changes nodes. Writes and transactions still
 * run on the leader. READWRITE ends this.
 */
export function acceptingStaleReads(accepts: boolean): LocalRun<ClusterContext> {
  return ({ connection, reply }) => {
    connection.acceptsStaleReads = accepts;
    reply.ok();
  };
}

/** The section Replication of INFO. `replicationId` differs each time the server starts. With `asMaster`, a follower calls itself a master, too. */
export function replicationLines(
  server: ClusterServer,
  replicationId: string,
  asMaster: boolean,
): readonly string[] {
  const { lastIndex } = server.topology.view;
  const replicas = replicasOf(server);
  return [
    ...((asMaster && !isStandby(server)) || isMaster(server)
      ? ["role:master"]
      : ["role:slave", ...masterLines(server)]),
    `connected_slaves:${replicas.length}`,
    ...replicas.map((member, i) => {
      const { host, redisPort, redisTlsPort = 0, syncedIndex } = member;
      return `slave${i}:ip=${host},port=${redisPort || redisTlsPort},state=online,offset=${syncedIndex}`;
    }),
    `master_failover_state:${server.failover.state}`,
    `master_replid:${replicationId}`,
    `master_replid2:${"0".repeat(40)}`,
    `master_repl_offset:${lastIndex}`,
    "second_repl_offset:-1",
    "repl_backlog_active:0",
    "repl_backlog_size:0",
    "repl_backlog_first_byte_offset:0",
    "repl_backlog_histlen:0",
  ];
}

function masterLines(server: ClusterServer): readonly string[] {
  const { view, hasLeader } = server.topology;
  const master = masterOf(server);
  return [
    `master_host:${master?.host ?? ""}`,
    `master_port:${master?.redisPort || master?.redisTlsPort || 0}`,
    `master_link_status:${hasLeader || isStandby(server) ? "up" : "down"}`,
    "master_sync_in_progress:0",
    `slave_read_repl_offset:${view.lastIndex}`,
    `slave_repl_offset:${view.appliedIndex}`,
    "slave_priority:100",
    `slave_read_only:${isStandby(server) ? 1 : 0}`,
    "replica_announced:1",
  ];
}

/** The section Cluster of INFO. */
export function clusterLines({ settings }: ClusterServer): readonly string[] {
  return [`cluster_enabled:${settings.clusterMode ? 1 : 0}`];
}

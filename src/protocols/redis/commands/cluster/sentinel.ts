// SENTINEL: lets applications that are configured for Redis Sentinel use Basalt unchanged. Every node answers at its Redis
// port as a Sentinel would, with the leader as the master. Voters elect the leader, so each of them counts as a Sentinel.
import type { ByteString } from "../../../../base/primitives/index";
import type { ClusterMember } from "../../../../database/facade/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import { ERR_NO_SUCH_MASTER, noQuorum } from "../../errors";
import { local } from "../../table/rows";
import type { Row } from "../../table/rows";
import { container, unknownTo } from "../introspection/containers";
import { mapOf, writeReply } from "../nested-replies";
import { myid } from "./cluster";
import type { ClusterContext } from "./cluster-context";

type Fields = Readonly<Record<string, string | number>>;

const BY_RAFT = "Raft elects the leader. Use `basalt raft` to choose it or to change the members";

/** Subcommands of Redis Sentinel that have nothing to act on. */
const UNSUPPORTED = [
  "config",
  "debug",
  "failover",
  "flushconfig",
  "info-cache",
  "is-master-down-by-addr",
  "monitor",
  "pending-scripts",
  "remove",
  "reset",
  "set",
  "simulate-failure",
];

function writeTexts(reply: ReplyWriter, fields: Fields): void {
  writeReply(reply, mapOf(Object.entries(fields).map(([name, value]) => [name, String(value)])));
}

/** The fields that masters, replicas and Sentinels share. */
function addressFields({ connection, server }: ClusterContext, member: ClusterMember, name?: string): Fields {
  const { topology } = server;
  const { host, port } = topology.endpointOf(member, connection.peer);
  return { name: name ?? `${host}:${port}`, ip: host, port: port, runid: topology.idOf(member.id) };
}

function voters({ server }: ClusterContext): readonly ClusterMember[] {
  return server.topology.others(0).filter(({ role }) => role === "voter");
}

function majority(context: ClusterContext): number {
  return Math.floor(voters(context).length / 2) + 1;
}

function masterFields(context: ClusterContext, master: ClusterMember, name: ByteString): Fields {
  const { topology } = context.server;
  return {
    ...addressFields(context, master, name),
    flags: topology.hasLeader ? "master" : "master,s_down,o_down",
    "role-reported": "master",
    "config-epoch": topology.view.term,
    "num-slaves": topology.replicaServers.length,
    "num-other-sentinels": voters(context).filter(({ id }) => id !== topology.view.self).length,
    quorum: majority(context),
  };
}

/** Whether argument 2 names the master. If not, replies with the error. */
function isKnown({ args, connection, reply, server }: ClusterContext): boolean {
  const isKnownName =
    server.masterNames.accepts(args.string(2)) && server.topology.masterFor(connection.peer) !== undefined;
  if (!isKnownName) reply.error(ERR_NO_SUCH_MASTER);
  return isKnownName;
}

/** SENTINEL GET-MASTER-ADDR-BY-NAME name. While no node leads, this is the last leader, as with Redis Sentinel. */
function getMasterAddress({ args, connection, reply, server }: ClusterContext): void {
  const { topology } = server;
  const master = topology.masterFor(connection.peer);
  if (!server.masterNames.accepts(args.string(2)) || master === undefined) return reply.nullArray();
  // From now on, the client must hear of any other leader.
  server.leaderChanged();
  const { host, port } = topology.endpointOf(master, connection.peer);
  writeReply(reply, [host, String(port)]);
}

function masters(context: ClusterContext): void {
  const { connection, reply, server } = context;
  const master = server.topology.masterFor(connection.peer);
  reply.array(master === undefined ? 0 : 1);
  if (master !== undefined) writeTexts(reply, masterFields(context, master, server.masterNames.first));
}

function master(context: ClusterContext): void {
  const { args, reply, server } = context;
  const member = server.topology.master;
  if (isKnown(context) && member !== undefined) {
    writeTexts(reply, masterFields(context, member, args.string(2)));
  }
}

function replicas(context: ClusterContext): void {
  if (!isKnown(context)) return;
  const { connection, reply, server } = context;
  const { topology } = server;
  const leader = topology.master;
  const { host, port } =
    leader === undefined ? { host: "", port: 0 } : topology.endpointOf(leader, connection.peer);
  const members = topology.replicaServers.filter((member) => topology.serves(member, connection.peer));
  reply.array(members.length);
  for (const member of members) {
    const isUp = topology.isHealthy(member);
    writeTexts(reply, {
      ...addressFields(context, member),
      flags: isUp ? "slave" : "slave,s_down,disconnected",
      "role-reported": "slave",
      "master-link-status": isUp && topology.hasLeader ? "ok" : "err",
      "master-host": host,
      "master-port": port,
      "slave-priority": member.role === "voter" ? 100 : 0,
      "slave-repl-offset": member.syncedIndex,
      "replica-announced": 1,
    });
  }
}

/** SENTINEL SENTINELS name: the other voters. */
function sentinels(context: ClusterContext): void {
  if (!isKnown(context)) return;
  const { connection, reply, server } = context;
  const { topology } = server;
  const others = voters(context).filter(
    (member) => member.id !== topology.view.self && topology.serves(member, connection.peer),
  );
  reply.array(others.length);
  for (const member of others) {
    writeTexts(reply, {
      ...addressFields(context, member, server.topology.idOf(member.id)),
      flags: member.isConnected ? "sentinel" : "sentinel,s_down,disconnected",
    });
  }
}

function ckquorum(context: ClusterContext): void {
  if (!isKnown(context)) return;
  const usable = voters(context).filter(({ isConnected }) => isConnected).length;
  if (usable < majority(context)) return context.reply.error(noQuorum(usable));
  context.reply.simple(`OK ${usable} usable Sentinels. Quorum and failover authorization can be reached`);
}

export const SENTINEL: Row<ClusterContext> = container(
  "sentinel",
  [
    local("get-master-addr-by-name", 3, ["admin"], getMasterAddress),
    local("masters", 2, ["admin"], masters),
    local("master", 3, ["admin"], master),
    local("replicas", 3, ["admin"], replicas),
    local("slaves", 3, ["admin"], replicas),
    local("sentinels", 3, ["admin"], sentinels),
    local("ckquorum", 3, ["admin"], ckquorum),
    local("myid", 2, ["admin"], myid),
  ],
  local(
    "sentinel",
    -2,
    ["admin"],
    unknownTo("sentinel", Object.fromEntries(UNSUPPORTED.map((word) => [word, BY_RAFT]))),
  ),
);

// CLUSTER, except for the descriptions of the members, which are in cluster-map.ts.
//
// Basalt decides itself which node serves which slot, so the subcommands that do this by hand in Redis are refused. All
// others work in every cluster, whether or not its nodes redirect clients. shown-cluster.ts has the exceptions.
import { SLOT_COUNT, slotOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { ClusterMember } from "../../../../database/facade/index";
import { eachPage } from "../../../../database/kv/index";
import type { Reader, Steps } from "../../../../database/kv/index";
import { slotPrefix } from "../../../../storage/engine/index";
import { ERR_NOT_PROPOSED } from "../../dispatch-errors";
import {
  ERR_NOT_A_MASTER,
  ERR_NOT_INTEGER,
  ERR_NO_CLUSTER,
  ERR_SLOT,
  ERR_SLOT_OR_COUNT,
  unknownNode,
} from "../../errors";
import { Flags, Tips, local } from "../../table/rows";
import type { Row } from "../../table/rows";
import { container, unknownTo } from "../introspection/containers";
import { HEADER_PAGE, keysOf } from "../keyspace/header-page";
import { readSlots } from "../read-steps";
import { writeReply } from "../nested-replies";
import type { ClusterContext } from "./cluster-context";
import { links, nodes, replicaLines, shards, slots } from "./cluster-map";
import { clusterShownTo } from "./shown-cluster";
import { slotStatistics } from "./slot-statistics";
import type { SlotContext } from "./slot-statistics";

const BY_LEADER = "the leader always serves all slots";
const BY_RAFT = "use `basalt raft` to add, remove or promote nodes and to choose the leader";

/** Subcommands that would change the cluster by hand. */
const UNSUPPORTED: Readonly<Record<string, string>> = {
  addslots: BY_LEADER,
  addslotsrange: BY_LEADER,
  bumpepoch: BY_LEADER,
  delslots: BY_LEADER,
  delslotsrange: BY_LEADER,
  flushslots: BY_LEADER,
  "set-config-epoch": BY_LEADER,
  setslot: BY_LEADER,
  syncslots: "Basalt moves slots between its shards by itself",
  failover: BY_RAFT,
  forget: BY_RAFT,
  meet: BY_RAFT,
  replicate: BY_RAFT,
  reset: BY_RAFT,
};

function info(context: SlotContext): void {
  const { reply, server } = context;
  const { members, term } = server.topology.view;
  const { droppedTotal, receivedTotal, sentTotal } = server.broadcasts.statistics;
  const shown = clusterShownTo(context) === "leaders" ? server.slotMap.ranges : server.slotMap.asOneRange;
  const ranges = shown.filter(({ isServed }) => isServed);
  const served = ranges.reduce((sum, { first, last }) => sum + last - first + 1, 0);
  const masters = new Set(ranges.map(({ master }) => master.id));
  const lines = [
    `cluster_state:${served === SLOT_COUNT ? "ok" : "fail"}`,
    `cluster_slots_assigned:${SLOT_COUNT}`,
    `cluster_slots_ok:${served}`,
    "cluster_slots_pfail:0",
    `cluster_slots_fail:${SLOT_COUNT - served}`,
    `cluster_known_nodes:${members.length}`,
    `cluster_size:${Math.max(1, masters.size)}`,
    `cluster_current_epoch:${term}`,
    `cluster_my_epoch:${term}`,
    `cluster_stats_messages_sent:${sentTotal}`,
    `cluster_stats_messages_received:${receivedTotal}`,
    `cluster_stats_messages_dropped:${droppedTotal}`,
    "total_cluster_links_buffer_limit_exceeded:0",
  ];
  reply.verbatim("txt", lines.map((line) => `${line}\r\n`).join(""));
}

export function myid({ reply, server }: ClusterContext): void {
  reply.bulk(server.topology.idOf(server.topology.view.self));
}

function myshardid({ reply, server }: SlotContext): void {
  reply.bulk(server.topology.shardId);
}

function keyslot({ args, reply }: SlotContext): void {
  reply.integer(slotOf(args.buffer, args.start(2), args.end(2)));
}

/** The member that argument 2 names. Replies with an error if there is none. */
function memberOf({ args, reply, server }: SlotContext): ClusterMember | undefined {
  const member = server.topology.memberWith(args.string(2));
  if (member === undefined) reply.error(unknownNode(args.string(2)));
  return member;
}

/** CLUSTER REPLICAS node-id */
function replicas(context: SlotContext): void {
  const { reply } = context;
  const member = memberOf(context);
  if (member === undefined) return;
  const lines = replicaLines(context, member);
  if (lines === undefined) return reply.error(ERR_NOT_A_MASTER);
  writeReply(reply, lines);
}

/** Nodes report no failures to each other: the voters elect a leader instead. */
function countFailureReports(context: SlotContext): void {
  if (memberOf(context) !== undefined) context.reply.integer(0);
}

/** Every change of the cluster is saved before it takes effect. */
function saveconfig({ reply }: SlotContext): void {
  reply.ok();
}

/** Passes the live keys of a slot to `visit`, which returns false to end early. */
function* keysIn(
  { connection }: SlotContext,
  reader: Reader,
  slot: number,
  visit: (keys: readonly ByteString[]) => boolean | void,
): Steps {
  const database = reader.database(connection.database);
  const upper = slotPrefix(database, slot + 1);
  yield* eachPage(reader, slotPrefix(database, slot), upper, HEADER_PAGE, (page) =>
    visit(keysOf(reader, page, undefined, undefined)),
  );
}

/** CLUSTER COUNTKEYSINSLOT slot: counts this node's own copies, as Redis does, or else those of the leader. */
function* countkeysinslot(context: SlotContext): Steps {
  const { args, reply } = context;
  const slot = args.safeInteger(2);
  if (slot === undefined) return reply.error(ERR_NOT_INTEGER);
  if (slot < 0 || slot >= SLOT_COUNT) return reply.error(ERR_SLOT);
  const count = yield* readSlots(context, [slot], function* (reader): Steps<number> {
    let found = 0;
    yield* keysIn(context, reader, slot, (keys) => {
      found += keys.length;
    });
    return found;
  });
  if (count === undefined) reply.error(ERR_NOT_PROPOSED);
  else reply.integer(count);
}

/** CLUSTER GETKEYSINSLOT slot count */
function* getkeysinslot(context: SlotContext): Steps {
  const { args, reply } = context;
  const slot = args.safeInteger(2);
  const limit = args.safeInteger(3);
  if (slot === undefined || limit === undefined) return reply.error(ERR_NOT_INTEGER);
  if (slot < 0 || slot >= SLOT_COUNT || limit < 0) return reply.error(ERR_SLOT_OR_COUNT);
  const found = yield* readSlots(context, [slot], function* (reader): Steps<ByteString[]> {
    const all: ByteString[] = [];
    yield* keysIn(context, reader, slot, (keys) => {
      all.push(...keys.slice(0, limit - all.length));
      return all.length < limit;
    });
    return all;
  });
  if (found === undefined) return reply.error(ERR_NOT_PROPOSED);
  writeReply(reply, found);
}

/** For the subcommands by which clients choose their mode. */
function ifShown(describe: (context: ClusterContext) => void): (context: ClusterContext) => void {
  return (context) => {
    const shown = clusterShownTo(context);
    if (shown === "none") return context.reply.error(ERR_NO_CLUSTER);
    if (shown === "leaders") context.server.placement.arrivals?.addShownMap();
    describe(context);
  };
}

export const CLUSTER: Row<SlotContext> = container(
  "cluster",
  [
    local("info", 2, ["stale"], info, Tips.varying),
    local("nodes", 2, ["stale"], ifShown(nodes), Tips.varying),
    local("slots", 2, ["stale"], ifShown(slots), Tips.varying),
    local("shards", 2, ["stale"], ifShown(shards), Tips.varying),
    local("links", 2, ["stale"], links, Tips.varying),
    local("myid", 2, ["stale"], myid),
    local("myshardid", 2, ["stale"], myshardid, Tips.varying),
    local("keyslot", 3, ["stale"], keyslot),
    local("countkeysinslot", 3, ["stale"], countkeysinslot),
    local("getkeysinslot", 4, ["stale"], getkeysinslot, Tips.varying),
    local("slot-stats", -4, Flags.anyTime, slotStatistics, {
      tips: ["nondeterministic_output", "request_policy:all_shards"],
    }),
    local("replicas", 3, ["admin", "stale"], replicas, Tips.varying),
    local("slaves", 3, ["admin", "stale"], replicas, Tips.varying),
    local("count-failure-reports", 3, ["admin", "stale"], countFailureReports, Tips.varying),
    local("saveconfig", 2, ["admin", "stale", "no_async_loading"], saveconfig),
  ],
  local("cluster", -2, [], unknownTo("cluster", UNSUPPORTED)),
);

// The operations behind `basalt replicas`. Changes need the leader of group 1, and are answered when they have begun.
import { Message, field, repeated } from "../message";
import { operation, service } from "../operation";

const SHARD = new Message("PlacedShard", {
  shard: field(1, "uint64"),
  leader: field(2, "uint64", "0 if the node knows none."),
  address: field(3, "string", "Of a replica, if possible the leader. Empty if the answering node has one."),
  isEverywhere: field(4, "bool", "Every node has a replica. The lists are empty then."),
  voters: repeated(5, "uint64", "The nodes that should have a replica with a vote."),
  learners: repeated(6, "uint64"),
  leaving: repeated(7, "uint64", "These nodes delete their replicas when the change is complete."),
  isChanging: field(8, "bool"),
});

const PLACEMENT = new Message("Placement", {
  factor: field(1, "uint32", "The voters that each shard should have. 0 if every node keeps every shard."),
  votingNodes: repeated(2, "uint64", "The nodes that may get voters."),
  shards: repeated(3, SHARD),
});

export const REPLICATION = service("replication.proto", "basalt.replication.v1.Replication", {
  /** Any node answers, from its copy of the catalog. */
  getPlacement: operation({
    output: PLACEMENT,
    right: "view",
    run: ({ replication }) => replication.getPlacement(),
  }),
  setReplicationFactor: operation({
    input: { factor: field(1, "uint32") },
    output: PLACEMENT,
    audit: () => ["replica.set_factor"],
    run: ({ replication }, { factor }) => replication.setReplicationFactor(factor),
  }),
  moveReplica: operation({
    input: { shard: field(1, "uint64"), from: field(2, "uint64"), to: field(3, "uint64") },
    output: PLACEMENT,
    audit: ({ shard }) => ["replica.move", shard],
    run: ({ replication }, move) => replication.moveReplica(move),
  }),
});

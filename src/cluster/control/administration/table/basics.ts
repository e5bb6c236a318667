// The operations on a node's replicas, on the cluster's level and on ports. Any node shows them, and the leader of group 1 changes them.
import { Message, field, repeated } from "../message";
import { operation, service } from "../operation";

const FILE = "basalt-admin.proto";
const AT_INDEX = { groupId: field(1, "uint64"), index: field(2, "uint64") };

const REPLICA = new Message("ReplicaDescription", {
  groupId: field(1, "uint64"),
  leader: field(2, "uint64", "0 if the node knows none."),
  term: field(3, "uint64"),
  commitIndex: field(4, "uint64"),
  appliedIndex: field(5, "uint64"),
  voters: repeated(6, "uint64"),
  learners: repeated(7, "uint64"),
});

/**
 * Compares the replicas of a group while it is in use. At the same log index, all replicas have the same rows.
 *
 * 1. Choose an index that the log will reach soon. Call `markReplica` with it on all members.
 * 2. Call `digestReplica` on all members. The leader extends the log to the index if nobody writes.
 * 3. Compare the answers.
 */
export const REPLICAS = service(FILE, "basalt.admin.v1.Replicas", {
  /** The node keeps a view of its rows as they are at `index`. OUT_OF_RANGE if it is already beyond that. */
  markReplica: operation({
    input: new Message("MarkRequest", AT_INDEX),
    output: new Message("MarkResponse", {}),
    run: ({ replicas }, { groupId, index }) => replicas.mark(groupId, index),
  }),
  /** Reads all rows of that view, and forgets the mark. Unused marks are forgotten after a minute. */
  digestReplica: operation({
    input: new Message("DigestRequest", AT_INDEX),
    output: new Message("DigestResponse", {
      /** SHA-256 over all rows in the order of their keys: for each, the lengths of key and value (u32, big-endian), the key and the value. */
      digest: field(1, "bytes"),
      rows: field(2, "uint64"),
    }),
    run: ({ replicas }, { groupId, index }) => replicas.digest(groupId, index),
  }),
  listReplicas: operation({
    output: { node: field(1, "uint64", "The node that answers."), replicas: repeated(2, REPLICA) },
    right: "view",
    run: ({ listReplicas }) => ({ value: listReplicas() }),
  }),
});

const RELEASE = new Message("NodeRelease", {
  node: field(1, "uint64"),
  highestLevel: field(2, "uint32", "The highest level that its release can run. 0 if it is not connected."),
});
const LEVEL = new Message("LevelStatus", {
  level: field(1, "uint32"),
  nodes: repeated(2, RELEASE),
  release: field(3, "string", "The version and commit of the node that answers. Empty for version 0.1.0."),
});

export const UPGRADES = service(FILE, "basalt.admin.v1.Upgrades", {
  getLevel: operation({
    output: LEVEL,
    right: "view",
    run: ({ upgrades }) => ({ value: upgrades.status() }),
  }),
  /** Raises the level to the highest that the leader's release can run. All nodes must be connected, and run such a release. */
  finishUpgrade: operation({
    output: LEVEL,
    audit: () => ["cluster.finish_upgrade"],
    run: ({ upgrades }) => upgrades.finish(),
  }),
});

export const PORTS = service(FILE, "basalt.admin.v1.Ports", {
  /** Lets the command line find all ports of a node from one address. A closed port is 0. */
  listPorts: operation({
    output: new Message("OpenPorts", {
      redis: field(1, "uint32"),
      redisTls: field(2, "uint32"),
      dynamodb: field(3, "uint32"),
      manager: field(4, "uint32"),
      relays: field(5, "bool", "This is the admin port. It passes calls on to the address in `basalt-node`."),
    }),
    run: ({ openPorts }) => {
      const { redis = 0, redisTls = 0, dynamodb = 0, manager = 0 } = openPorts();
      return { value: { redis, redisTls, dynamodb, manager, relays: false } };
    },
  }),
});

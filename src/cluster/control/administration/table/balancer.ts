// The operations behind `basalt nodes` and `basalt balancer`.
// Any node shows nodes and health, from the reports that it has received. The other operations need the leader of group 1.
import { stateOf } from "../manager/manager";
import { route } from "../manager/route";
import { Message, field, repeated } from "../message";
import { operation, service } from "../operation";
import { CLUSTER_HEALTH } from "../views/health";
import { CHANGED_NODE, NODES } from "../views/nodes";

const NODE = new Message("Node", {
  node: field(1, "uint64"),
  address: field(2, "string"),
  zone: field(3, "string"),
  state: field(4, "string", "up, silent, or lost after --replace-after."),
  silentMs: field(5, "uint64"),
  drain: field(6, "string", "Empty, draining or drained."),
  diskBytes: field(7, "uint64"),
  freeBytes: field(8, "uint64"),
  isShort: field(9, "bool", "Less than --min-free-disk is free."),
  busyPercent: field(10, "uint32", "The share of the time in which its JavaScript thread works."),
  replicas: field(11, "uint32", "The shards that it holds. Every node holds shard 1."),
  leaders: field(12, "uint32"),
  dataBytes: field(13, "uint64", "An estimate of the size of its shards."),
  neededBy: repeated(14, "uint32", "The shards that would lose their majority if it stopped now."),
  mayStop: field(15, "bool", "There are no such shards. Earlier releases set neither field."),
});

const NODE_LIST = new Message("NodeList", {
  copies: field(1, "uint32", "Of each shard. 0 if every node holds every shard."),
  nodes: repeated(2, NODE),
});

const SHARD_HEALTH = new Message("ShardHealth", {
  shard: field(1, "uint32"),
  health: field(2, "string", "healthy, degraded or unhealthy."),
  reason: field(3, "string"),
  leader: field(4, "uint64", "0 if it has none."),
  replicas: repeated(5, "uint64", "For shard 1, its voters."),
  bytes: field(6, "uint64"),
  rowsPerSecond: field(7, "uint64"),
});

/** A leader was elected without a handover. */
const FAILOVER = new Message("Failover", {
  atMs: field(1, "uint64", "Since 1970."),
  shard: field(2, "uint32"),
  term: field(3, "uint64"),
  from: field(4, "uint64"),
  to: field(5, "uint64"),
  leaderlessMs: field(6, "uint64"),
});

const PROBLEM = new Message("Problem", {
  state: field(1, "string", "unhealthy if a client can be refused, otherwise degraded."),
  text: field(2, "string"),
  nextStep: field(3, "string"),
});

const OBSTACLE = new Message("Obstacle", {
  reason: field(1, "string"),
  shards: repeated(2, "uint32").inJson({ as: "id" }),
});

const STEP = new Message("Step", {
  atMs: field(1, "uint64").inJson({ name: "time", as: "time" }),
  text: field(2, "string"),
});

const STATUS = new Message("BalancerStatus", {
  isOn: field(1, "bool").inJson({ name: "enabled" }),
  node: field(2, "uint64", "The node on which the balancer runs.").inJson({ as: "id" }),
  hasJob: field(3, "bool", "Keys are moving, or a job waits."),
  changingShards: repeated(4, "uint32", "Shards whose copies are moving.").inJson({ as: "id" }),
  obstacles: repeated(5, OBSTACLE, "Steps that it cannot take yet.").inJson({ name: "waiting_for" }),
  /** Oldest first. */
  latestSteps: repeated(6, STEP).inJson({ isReversed: true }),
  leaderZone: field(7, "string", "The zone to which the leaders are pinned.").inJson({ emptyIsNull: true }),
  leaders: repeated(8, OBSTACLE, "Why the leaders are where they are."),
}).titled("Balancer");

export const BALANCER = service("balancer.proto", "basalt.balancer.v1.Balancer", {
  listNodes: operation({
    output: NODE_LIST,
    right: "view",
    routes: [route("GET /nodes", "All nodes", { reply: NODES })],
    manage: stateOf,
    run: ({ balancer }) => balancer.listNodes(),
  }),
  getHealth: operation({
    output: new Message("HealthList", {
      shards: repeated(1, SHARD_HEALTH),
      failovers: repeated(2, FAILOVER, "The latest 256, oldest first."),
      problems: repeated(3, PROBLEM),
    }),
    right: "view",
    routes: [route("GET /health", "The health of the cluster and of each shard", { reply: CLUSTER_HEALTH })],
    manage: stateOf,
    run: ({ balancer }) => balancer.getHealth(),
  }),
  drainNode: operation({
    input: { node: field(1, "uint64").inJson({ name: "id", as: "id" }), undo: field(2, "bool") },
    output: NODE_LIST,
    right: "operate",
    audit: ({ node, undo }) => [undo === true ? "node.undrain" : "node.drain", node],
    routes: [
      route("POST /nodes/{id}/drain", "Move all copies and leaders off a node", {
        fixed: { undo: false },
        reply: CHANGED_NODE,
      }),
      route("POST /nodes/{id}/undrain", "Let a drained node take copies again", {
        name: "undrainNode",
        fixed: { undo: true },
        reply: CHANGED_NODE,
      }),
    ],
    run: ({ balancer }, { node, undo }) => balancer.drainNode(node, undo),
  }),
  getBalancer: operation({
    output: STATUS,
    right: "view",
    runsOn: "currentLeader",
    routes: [route("GET /balancer", "What the balancer does, and what it waits for")],
    run: ({ balancer }) => balancer.getBalancer(),
  }),
  setBalancer: operation({
    input: { isOn: field(1, "bool") },
    output: STATUS,
    right: "administer",
    audit: ({ isOn }) => [isOn === true ? "balancer.enable" : "balancer.disable"],
    routes: [
      route("POST /balancer/enable", "Turn the balancer on", {
        name: "enableBalancer",
        fixed: { isOn: true },
      }),
      route("POST /balancer/disable", "Turn the balancer off", {
        name: "disableBalancer",
        fixed: { isOn: false },
      }),
    ],
    manage: (_, { isOn }, send) => send(isOn),
    run: ({ balancer }, { isOn }) => balancer.setBalancer(isOn),
  }),
  /** The zone "" ends the pin. */
  pinLeaders: operation({
    input: { zone: field(1, "string").inJson({ required: { minLength: 1, maxLength: 64 } }) },
    output: STATUS,
    right: "administer",
    audit: ({ zone }) => (zone === "" ? ["balancer.unpin"] : ["balancer.pin", zone]),
    routes: [
      route("POST /balancer/pin", "Keep the leaders in one zone"),
      route("POST /balancer/unpin", "Let nodes of all zones lead", {
        name: "unpinLeaders",
        fixed: { zone: "" },
      }),
    ],
    run: ({ balancer }, { zone }) => balancer.pinLeaders(zone),
  }),
});

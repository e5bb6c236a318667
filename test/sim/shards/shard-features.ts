// The features that a run of a cluster may have. README.md describes the checks of each feature.
import type { Features } from "../swarm";

const ANY_CLUSTER = {
  /** The real lanes of src/cluster/peers over simulated TCP. The model of the network is harsher: it also reorders and repeats messages. */
  trunks: { chance: 0.35 },
  "faults-at-founding": { chance: 0.1 },
  /** A node that has missed a few entries needs a snapshot. */
  "short-log": { chance: 0.3 },
  /** Other clients read a write's keys as soon as it is acknowledged. */
  echoes: { chance: 0.5 },
  /** Clients wait for data without a limit. */
  "patient-clients": { chance: 0.4 },
  /** After all checks, all nodes lose power. */
  "last-blackout": { chance: 0.4 },
} satisfies Features;

/** With one shard, clients send long pipelines of all commands, and a run can afford more time. */
export const ONE_SHARD_FEATURES = {
  ...ANY_CLUSTER,
  "one-shard": { chance: 1 },
  "five-nodes": { chance: 0.2 },
  /** Nodes lose their disks and are replaced, and a further one may join. */
  "new-nodes": { chance: 0.4 },
  /** They have --rejoin, so they come back empty and need no operator. */
  rejoins: { chance: 0.35, needs: ["new-nodes"] },
  /** Nodes leave the group and come back. */
  "member-changes": { chance: 0.3, excludes: ["new-nodes"] },
  /** Nodes of two levels run side by side. */
  upgrade: { chance: 0.15, excludes: ["new-nodes", "member-changes"] },
  /** At the end one machine stays broken, and the others must serve. */
  "broken-machine": { chance: 0.7, excludes: ["new-nodes", "member-changes"] },
  /** Clients and faults pause until the nodes are idle. */
  lulls: { chance: 0.17 },
  /** Work on the files of a snapshot may take seconds, and so outlast its transfer. */
  "slow-snapshots": { chance: 0.4, needs: ["short-log"] },
} satisfies Features;

const SEVERAL_SHARDS = {
  ...ANY_CLUSTER,
  /** Otherwise most limits are tiny, which makes rare paths common, but lets few commands meet. */
  "wide-limits": { chance: 0.7 },
  /** Homes forget commits at once, as if each coordinator that loses an answer had paused for a minute. */
  "forgetful-homes": { chance: 0.4 },
  "wrong-clock": { chance: 0.3 },
  "last-blackout": { chance: 0.1 },
  /** Node 3 has the entries of shard 1, but reads each catalog up to seconds late, also the first. */
  "late-catalog": { chance: 0.12, needs: ["wide-limits"] },
} satisfies Features;

const MOVING_KEYS = {
  /** The cluster begins with one shard. */
  growth: { chance: 0.2, needs: ["moves"] },
  "faults-at-moves": { chance: 0.4, needs: ["moves"] },
} satisfies Features;

/** These runs leave the costly features out, so they try many more schedules in the same time. */
export const TRANSACTION_FEATURES = {
  ...SEVERAL_SHARDS,
  ambushes: { chance: 0.75 },
  "patient-clients": { chance: 0.1 },
  crowds: { chance: 0.6 },
  bank: { chance: 0.3, excludes: ["crowds"] },
  exports: { chance: 0.15 },
  subscribers: { chance: 0.2 },
  /** New groups only get empty slots, as with `basalt shards add`. */
  "new-groups": { chance: 0.2 },
  /** The leader of all groups is cut off again and again, just when it gets pipelines. */
  "lost-rounds": { chance: 0.3, needs: ["wide-limits"], excludes: ["crowds"] },
  backups: { chance: 0.9, needs: ["late-catalog"] },
  /** Single prepares and commits are held back. */
  stragglers: { chance: 0.5, needs: ["wide-limits"], excludes: ["crowds", "lost-rounds", "late-catalog"] },
} satisfies Features;

export const MOVE_FEATURES = {
  ...SEVERAL_SHARDS,
  /** Keys move between groups all the time. */
  moves: { chance: 1 },
  ...MOVING_KEYS,
  /** A move has a dozen steps. With the usual faults and delays, most runs would end before their second one. */
  "many-moves": { chance: 0.8 },
  ambushes: { chance: 0.3 },
  hiccups: { chance: 0.2 },
  "flaky-lanes": { chance: 0.15 },
  "rare-ways": { chance: 0.3 },
  crowds: { chance: 0.25 },
  exports: { chance: 0.2 },
} satisfies Features;

/** A standby must show all of a transaction, round or move when it has copied only a part. These runs have many of them, and little else. */
export const STANDBY_FEATURES = {
  "wide-limits": { chance: 0.9 },
  "wrong-clock": { chance: 0.2 },
  moves: { chance: 1 },
  archive: { chance: 1, needs: ["moves"] },
  standby: { chance: 1, needs: ["archive"] },
  "many-moves": { chance: 0.85 },
  ambushes: { chance: 0.2 },
  hiccups: { chance: 0.4 },
  "flaky-lanes": { chance: 0.1 },
  "rare-ways": { chance: 0.2 },
  crowds: { chance: 0.3 },
} satisfies Features;

/** Here any feature can meet any other. */
export const SHARD_FEATURES = {
  ...SEVERAL_SHARDS,
  /** The only Redis clients write and search hashes. */
  searches: { chance: 0.17 },
  /** The only Redis clients change keys, and consume a feed of these changes. */
  feed: { chance: 0.15, excludes: ["searches"] },
  /** Most commands concern JSON documents, filters, sketches and time series. */
  documents: { chance: 0.2, excludes: ["searches", "feed"] },
  crowds: { chance: 0.5, excludes: ["searches", "feed"] },
  exports: { chance: 0.3, excludes: ["searches", "feed"] },
  "lost-rounds": { chance: 0.05, excludes: ["searches", "feed"] },
  subscribers: { chance: 0.3 },
  bank: { chance: 0.25 },
  tables: { chance: 0.15 },
  moves: { chance: 0.55 },
  ...MOVING_KEYS,
  "new-groups": { chance: 0.4, excludes: ["moves"] },
  /** For its first seconds, node 3 gets no entry of shard 1. So it serves clients without a catalog. */
  laggard: { chance: 0.45, excludes: ["moves"] },
  balancer: { chance: 0.12, needs: ["moves"] },
  /** One backup is restored after the run. */
  backups: { chance: 0.25, needs: ["moves"] },
  /** Some moments of a continuous backup are restored after the run. */
  archive: { chance: 0.4, needs: ["moves"] },
  standby: { chance: 0.65, needs: ["archive"] },
  /** Five nodes keep three copies of each group, and these move. */
  replicas: { chance: 0.3 },
  "new-nodes": { chance: 0.22 },
  rejoins: { chance: 0.4, needs: ["new-nodes"] },
  upgrade: { chance: 0.15, excludes: ["new-nodes", "standby"] },
  /** With fewer than three copies, a lost node would take a group with it. */
  "new-factors": { chance: 0.6, needs: ["replicas"], excludes: ["new-nodes"] },
  /** Otherwise a run in which keys or replicas move has fewer clients, and ends after a few moves. */
  long: { chance: 0.1 },
  "broken-machine": { chance: 0.6, excludes: ["searches", "feed", "standby", "new-nodes", "new-factors"] },
  lulls: { chance: 0.27, excludes: ["searches", "feed", "standby"] },
} satisfies Features;

export type ShardFeature = keyof (typeof SHARD_FEATURES &
  typeof ONE_SHARD_FEATURES &
  typeof TRANSACTION_FEATURES &
  typeof MOVE_FEATURES);

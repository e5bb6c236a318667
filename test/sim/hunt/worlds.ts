// The worlds of the hunt behind one interface.
import { ARCHIVE_CANARIES } from "../archives/archive-canaries";
import { ARCHIVE_FEATURES, ArchiveWorld } from "../archives/archive-world";
import { CANARIES } from "../canaries";
import { needing, withCanary } from "../canary";
import type { Canary } from "../canary";
import { CLUSTER_CANARIES } from "../cluster/cluster-canaries";
import type { ClusterSabotage } from "../cluster/nodes/cluster-process";
import { FEED_CANARIES } from "../feeds/feed-canaries";
import { RECOVERY_CANARIES } from "../recovery/recovery-canaries";
import { RECOVERY_FEATURES, RecoveryWorld } from "../recovery/recovery-world";
import { REPLICA_CANARIES } from "../replicas/replica-canaries";
import { BROKEN_MACHINE_CANARIES, DOCUMENT_CANARIES, FEATURE_CANARIES } from "../shards/feature-canaries";
import { MOVE_CANARIES } from "../shards/move-canaries";
import { SHARD_CANARIES } from "../shards/shard-canaries";
import {
  MOVE_FEATURES,
  ONE_SHARD_FEATURES,
  SHARD_FEATURES,
  STANDBY_FEATURES,
  TRANSACTION_FEATURES,
} from "../shards/shard-features";
import { ShardWorld } from "../shards/shard-world";
import { LONE_STANDBY_CANARIES, STANDBY_CANARIES } from "../standby/standby-canaries";
import { COMMON_FEATURES } from "../swarm";
import type { Features, Figures, Swarm } from "../swarm";
import { NodeWorld } from "../world";

export interface World {
  readonly name: string;
  /** Its share of a hunt's CPU time. */
  readonly share: number;
  readonly features: Features;
  readonly canaries: readonly Canary<unknown>[];
  /** Rejects with a SimulationFailure if the run fails. `canary` is the name of a bug to put in. */
  run(swarm: Swarm, canary?: string): Promise<Figures>;
}

function world<Sabotage>(
  name: string,
  share: number,
  features: Features,
  canaries: readonly Canary<Sabotage>[],
  create: (swarm: Swarm, sabotage?: Sabotage) => { run(): Promise<Figures> },
): World {
  const run: World["run"] = (swarm, canary) =>
    withCanary(
      canaries.find((each) => each.name === canary),
      (sabotage) => create(swarm, sabotage).run(),
    );
  return { name, share, features: { ...COMMON_FEATURES, ...features }, canaries, run };
}

const OF_NODE = [...CANARIES, ...DOCUMENT_CANARIES];
const OF_CLUSTERS: readonly Canary[] = [...SHARD_CANARIES, ...FEATURE_CANARIES];
const fitting = (canaries: readonly Canary[], features: Features): Canary[] =>
  canaries.filter(({ needs = [] }) => needs.every((name) => name in features));
const OF_TRANSACTIONS = fitting(OF_CLUSTERS, TRANSACTION_FEATURES);
const OF_MOVES = fitting(MOVE_CANARIES, MOVE_FEATURES);
const OF_SHARDS: readonly Canary[] = [
  ...[...OF_CLUSTERS, ...MOVE_CANARIES].filter((each) => ![...OF_TRANSACTIONS, ...OF_MOVES].includes(each)),
  ...needing("replicas", REPLICA_CANARIES),
  ...needing("feed", FEED_CANARIES),
];
const OF_ARCHIVES = [...ARCHIVE_CANARIES, ...needing("standby", LONE_STANDBY_CANARIES)];

const newCluster = (swarm: Swarm, sabotage?: ClusterSabotage) => new ShardWorld(swarm, { sabotage });

export const WORLDS: readonly World[] = [
  world(
    "node",
    0.1,
    { documents: { chance: 0.25 } },
    OF_NODE,
    (swarm, sabotage) => new NodeWorld(swarm, sabotage),
  ),
  world("cluster", 0.14, ONE_SHARD_FEATURES, [...CLUSTER_CANARIES, ...BROKEN_MACHINE_CANARIES], newCluster),
  world("transactions", 0.2, TRANSACTION_FEATURES, OF_TRANSACTIONS, newCluster),
  world("moves", 0.14, MOVE_FEATURES, OF_MOVES, newCluster),
  world("standby", 0.08, STANDBY_FEATURES, STANDBY_CANARIES, newCluster),
  world("shards", 0.21, SHARD_FEATURES, OF_SHARDS, newCluster),
  world("archives", 0.03, ARCHIVE_FEATURES, OF_ARCHIVES, (swarm) => new ArchiveWorld(swarm)),
  world("recovery", 0.1, RECOVERY_FEATURES, RECOVERY_CANARIES, (swarm) => new RecoveryWorld(swarm)),
];

export function worldNamed(name: string): World {
  const found = WORLDS.find((each) => each.name === name);
  if (found !== undefined) return found;
  throw new Error(
    `There is no world '${name}'. The worlds are: ${WORLDS.map((each) => each.name).join(", ")}.`,
  );
}

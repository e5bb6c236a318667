// The simulators behind one interface, for the command line and for the tests of canaries.
import { ARCHIVE_CANARIES, withCanary } from "../archives/archive-canaries";
import { ArchiveWorld } from "../archives/archive-world";
import { CANARIES } from "../canaries";
import { CANARY_SEEDS, CLUSTER_CANARIES } from "../cluster/cluster-canaries";
import { ClusterWorld, runCluster } from "../cluster/cluster-world";
import { usesTrunks } from "../cluster/nodes/wired-links";
import { FEED_CANARIES } from "../feeds/feed-canaries";
import { MOVE_CANARIES } from "../shards/move-canaries";
import { SHARD_CANARIES } from "../shards/shard-canaries";
import { RecoveryWorld } from "../recovery/recovery-world";
import { REPLICA_CANARIES } from "../replicas/replica-canaries";
import { ShardWorld } from "../shards/shard-world";
import { LONE_STANDBY_CANARIES, STANDBY_CANARIES } from "../standby/standby-canaries";
import { VOLUME_CANARIES } from "../volumes/volume-canaries";
import { VolumeWorld } from "../volumes/volume-world";
import { runSimulation } from "../world";

/** Counts of what happened in one run, or in several together. */
export type Figures = Readonly<Record<string, number>>;

export interface SimulatorCanary {
  readonly name: string;
  /** Most seeds miss it, so only the long test looks for it. */
  readonly isRare?: boolean;
  /** One of this many seeds must find it. */
  readonly withinSeeds: number;
  /** Whether a seed can find it at all. Others need not be tried. */
  readonly suits?: (seed: number) => boolean;
}

export interface Simulator {
  readonly name: string;
  readonly canaries: readonly SimulatorCanary[];
  /** Rejects with a SimulationFailure if the seed fails. `canary` is the name of a bug to put in. */
  run(seed: number, canary?: string): Promise<Figures>;
}

function sabotageOf<Sabotage>(
  canaries: readonly { readonly name: string; readonly sabotage: Sabotage }[],
  name: string | undefined,
): { readonly sabotage?: Sabotage } {
  const canary = canaries.find((each) => each.name === name);
  return canary === undefined ? {} : { sabotage: canary.sabotage };
}

function total(counts: Figures): number {
  return Object.values(counts).reduce((sum, count) => sum + count, 0);
}

export function sumOf(one: Figures, other: Figures): Figures {
  const sum = { ...one };
  for (const [name, count] of Object.entries(other)) sum[name] = (sum[name] ?? 0) + count;
  return sum;
}

export function averagesText(sum: Figures, seeds: number): string {
  return Object.entries(sum)
    .map(([name, count]) => `${(count / seeds).toFixed(1)} ${name}`)
    .join(", ");
}

export const ONE_NODE: Simulator = {
  name: "node",
  canaries: CANARIES,
  async run(seed, canary) {
    const { acknowledged, unknown, faults } = await runSimulation({ seed, ...sabotageOf(CANARIES, canary) });
    return { acknowledged, unknown, faults: total(faults) };
  },
};

export const CLUSTER: Simulator = {
  name: "cluster",
  canaries: CLUSTER_CANARIES.map((canary) => ({
    ...canary,
    withinSeeds: CANARY_SEEDS,
    suits: (seed) => canary.concerns?.(new ClusterWorld({ seed })) !== false,
  })),
  async run(seed, canary) {
    const result = await runCluster({ seed, ...sabotageOf(CLUSTER_CANARIES, canary) });
    const { acknowledged, unknown, leaderChanges, snapshots, faults } = result;
    return { acknowledged, unknown, "changes of leader": leaderChanges, snapshots, faults: total(faults) };
  },
};

export const SHARDS: Simulator = {
  name: "shards",
  canaries: SHARD_CANARIES.map((canary) => ({
    ...canary,
    withinSeeds: 300,
    suits: (seed) => {
      if (canary.needsTrunks === true) return usesTrunks(seed);
      const { operator, bank } = new ShardWorld({ seed });
      return (
        (canary.needsAddedGroup !== true || operator.addsGroups) && (canary.needsBank !== true || bank.isOpen)
      );
    },
  })),
  async run(seed, canary) {
    return (await new ShardWorld({ seed, ...sabotageOf(SHARD_CANARIES, canary) }).run()).figures;
  },
};

/** The same cluster, with a DynamoDB table besides. */
export const TABLES: Simulator = {
  name: "tables",
  canaries: [],
  async run(seed) {
    return (await new ShardWorld({ seed, hasTables: true }).run()).figures;
  },
};

/** The same cluster with a search index. Keys move in two runs of three, and replicas in the third. */
export const SEARCHES: Simulator = {
  name: "searches",
  canaries: [],
  async run(seed) {
    const moves = seed % 3 === 0 ? { movesReplicas: true } : { movesKeys: true };
    return (await new ShardWorld({ seed, searches: true, mainMs: 6000, ...moves }).run()).figures;
  },
};

/** The same cluster with a feed of changes. Keys move in three runs of four, and replicas in the fourth. */
export const FEEDS: Simulator = {
  name: "feeds",
  canaries: FEED_CANARIES.map((canary) => ({ ...canary, withinSeeds: 30 })),
  async run(seed, canary) {
    const moves = seed % 4 === 0 ? { movesReplicas: true } : { movesKeys: true };
    const options = { seed, hasFeed: true, mainMs: 6000, ...moves, ...sabotageOf(FEED_CANARIES, canary) };
    return (await new ShardWorld(options).run()).figures;
  },
};

/** A prime, so that long runs meet every other choice that depends on the seed. */
const LONG_RUN_EVERY = 47;

/** For the same CPU time, many short runs try more limits, networks and kinds of data than a few long ones. */
function isShort(seed: number): boolean {
  return seed % LONG_RUN_EVERY !== 1;
}

/** The same cluster, while keys move between its groups. Some runs have a table, backups or the balancer. */
export const MOVES: Simulator = {
  name: "moves",
  canaries: MOVE_CANARIES.map((canary) => ({ ...canary, isRare: true, withinSeeds: 300 })),
  async run(seed, canary) {
    const options = {
      seed,
      isShort: isShort(seed),
      movesKeys: true,
      hasTables: seed % 3 === 0,
      takesBackups: seed % 4 === 2,
      archives: seed % 4 === 0,
      hasBalancer: seed % 5 === 4,
      ...sabotageOf(MOVE_CANARIES, canary),
    };
    return (await new ShardWorld(options).run()).figures;
  },
};

/** Five nodes, among which the replicas of the groups move. In every second run, keys move, too. */
export const REPLICAS: Simulator = {
  name: "replicas",
  canaries: REPLICA_CANARIES.map((canary) => ({ ...canary, withinSeeds: 300 })),
  async run(seed, canary) {
    const options = {
      seed,
      movesReplicas: true,
      movesKeys: seed % 2 === 0,
      takesBackups: seed % 4 === 2,
      archives: seed % 4 === 0,
      hasBalancer: seed % 6 === 4,
      hasTables: seed % 5 === 0,
      ...(isShort(seed) ? { isShort: true } : { mainMs: 15_000 }),
    };
    return (await new ShardWorld({ ...options, ...sabotageOf(REPLICA_CANARIES, canary) }).run()).figures;
  },
};

/** The sharded cluster, with JSON documents, filters and sketches. Keys move, and every second run takes backups. */
export const DOCUMENTS: Simulator = {
  name: "documents",
  canaries: [],
  async run(seed) {
    const options = {
      seed,
      hasDocuments: true,
      isShort: isShort(seed),
      movesKeys: true,
      takesBackups: seed % 2 === 0,
    };
    return (await new ShardWorld(options).run()).figures;
  },
};

/** The archive of a lone node, whose store, directory and clock go wrong. */
export const ARCHIVES: Simulator = {
  name: "archives",
  canaries: ARCHIVE_CANARIES.map(({ name }) => ({ name, withinSeeds: 100 })),
  run: (seed, canary) => withCanary(ARCHIVE_CANARIES, canary, () => new ArchiveWorld(seed).run()),
};

/** The sharded cluster with moves and an archive, which a standby follows. Some runs have a feed, a search index or a table. */
export const STANDBY: Simulator = {
  name: "standby",
  canaries: STANDBY_CANARIES.map(({ name, isRare = false }) => ({ name, isRare, withinSeeds: 100 })),
  async run(seed, canary) {
    const options = {
      seed,
      movesKeys: true,
      archives: true,
      hasStandby: true,
      isShort: seed % 5 !== 0,
      mainMs: seed % 12 === 5 ? 2500 : 4000,
      movesReplicas: seed % 7 === 0,
      hasFeed: seed % 12 === 5,
      searches: seed % 12 === 10,
      hasTables: seed % 12 === 11,
    };
    return (await withCanary(STANDBY_CANARIES, canary, () => new ShardWorld(options).run())).figures;
  },
};

/** A standby follows the archive of a lone node, whose store, directory and clock go wrong. */
export const LONE_STANDBY: Simulator = {
  name: "lone-standby",
  canaries: LONE_STANDBY_CANARIES.map(({ name, isRare = false }) => ({ name, isRare, withinSeeds: 100 })),
  run: (seed, canary) => withCanary(LONE_STANDBY_CANARIES, canary, () => new ArchiveWorld(seed, true).run()),
};

/** A cluster of any shape loses nodes for good, and is recovered. */
export const RECOVERY: Simulator = {
  name: "recovery",
  canaries: [],
  run: (seed) => new RecoveryWorld(seed).run(),
};

/** Nodes with --rejoin come back with empty directories. */
export const VOLUMES: Simulator = {
  name: "volumes",
  canaries: VOLUME_CANARIES.map(({ name }) => ({ name, withinSeeds: 30 })),
  run: (seed, canary) => withCanary(VOLUME_CANARIES, canary, () => new VolumeWorld(seed).run()),
};

export const SIMULATORS: readonly Simulator[] = [
  ONE_NODE,
  CLUSTER,
  SHARDS,
  TABLES,
  MOVES,
  REPLICAS,
  DOCUMENTS,
  SEARCHES,
  FEEDS,
  ARCHIVES,
  STANDBY,
  LONE_STANDBY,
  RECOVERY,
  VOLUMES,
];

// The level of a cluster decides which rows and messages its nodes may produce. Nodes of different releases can work together,
// because none uses a feature above the level. cluster/control/level/README.md explains how the level rises.

/** The level that each feature needs, if that is above the lowest. */
export const Level = {
  /** Probes that prove that a link carries large packets. It is enough that its two nodes know them. */
  probes: 10,
  /** The parameters `ts-*` among the shared settings. */
  seriesDefaults: 10,
  /** More than one stopped archive can wait for its mark. */
  stoppedArchives: 10,
  /** Transactions send their commands to the leaders, and a pop waits in several groups without a transaction. */
  carriedCommands: 10,
  /** A leader names its hottest rows to its successor. */
  preloads: 10,
} as const;

/** No node runs below this level. An older directory is migrated at the start. */
export const LOWEST_LEVEL = 9;
/** The highest level that this release can run. It is also the second number of the version in package.json. */
export const HIGHEST_LEVEL = 10;

export interface ClusterLevel {
  /** The level that the cluster has reached, as far as this node knows. It never falls. */
  readonly current: number;
  /** False until the first members of a new cluster have met. Its level may then be above `current`. */
  readonly isKnown: boolean;
  /**
   * Call this before the first row of a level is written. Returns false if the cluster has not reached the level. A node that is
   * alone raises its level instead.
   */
  use(level: number): boolean;
}

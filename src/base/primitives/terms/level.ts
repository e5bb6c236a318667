// The level of a cluster decides which rows and messages its nodes may produce. Nodes of different releases can work together,
// because none uses a feature above the level. cluster/control/level/README.md explains how the level rises.

/** The level that each feature needs. */
export const Level = {
  /** Everything that every release has. */
  first: 1,
  /** Members and fields of more than 64 KiB. */
  longMembers: 2,
  /** Settings, subscriptions and scripts that all nodes share, and replies that wait until all nodes know of a change. */
  sharedState: 2,
  /** Views of all groups at one moment. */
  commonMoment: 2,
  /** Receipts of forwarded writes, with which a request can be sent again after a failure. */
  receipts: 3,
  /** The home of a transaction remembers its outcome until the coordinator has confirmed it. */
  rememberedOutcomes: 3,
  /** Ordered keys, and operations on rows that belong to no Redis key. */
  orderedKeys: 3,
  /** The tables of the DynamoDB API. */
  tables: 3,
  /** Slots and ordered ranges move between groups, with their rows. */
  moves: 4,
  /** Groups that have replicas on only some nodes. */
  placement: 4,
  /** Each node's report of its zone, its disk and the groups that it leads. */
  reports: 4,
  /** Backups of the whole cluster. */
  backups: 4,
  /** Roles, tokens, the audit log, and the names and status of shards. */
  management: 4,
  /** Transactions that are rolled back if one of their commands fails. */
  allOrNothing: 4,
  /** Fields of hashes that expire. */
  fieldExpiry: 4,
  /** Users whose rules name commands that are newer than Redis 7.2. */
  currentCommands: 4,
  /** The busy lanes of two nodes share a connection. It is enough that these two know it. */
  trunks: 4,
  /** Groups end a transaction on the word of its coordinator, before the home has logged the outcome. */
  earlyEnds: 4,
  /** Signs of life from a node whose JavaScript thread is busy. */
  busySigns: 4,
  /** A time that is far ahead is set back, by a new era of the hybrid clocks. */
  eras: 5,
  /** A third node relays between two that cannot reach each other. Signs of life are frequent, so a silent link is given up soon. It is enough that these nodes know it. */
  relays: 5,
  /** The commands of many clients in one request to their leader. */
  sharedRequests: 5,
  /** A lane of the audit log for commands that delete whole databases or tables. */
  dataAudit: 5,
  /** A size limit and an eviction policy among the shared settings. */
  dataLimit: 5,
  /** Exact counts of DynamoDB's items, and rows of items that begin with their expiry. */
  itemTallies: 5,
  /** Servers with several cores, whose nodes must not have copies of the same group. */
  cores: 5,
  /** Continuous backup, and the clocks in all messages between groups on which its moments rest. */
  archive: 5,
  /** JSON documents, filters and sketches, and users whose rules name the commands of modules. */
  documents: 5,
  /** Search indexes. */
  search: 5,
  /** Archives whose files belong to named histories. */
  histories: 6,
  /** A row with the level before the first upgrade. Clusters that begin at this level tell Go's clients that there is no cluster. */
  standaloneClients: 6,
  /** The LFU policies and their parameters among the shared settings. */
  frequencies: 6,
  /** Users whose rules name XACKDEL, XDELEX, CF.COMPACT or FT.DROP. */
  deletingCommands: 6,
  /** Aggregations that shards answer page by page, and search indexes with SKIPINITIALSCAN. */
  searchPages: 6,
  /** Batches of several groups that one leader commits together. */
  rounds: 6,
  /** An older transaction revokes the locks that a younger one has taken for its reads. The younger ones wait in a queue. */
  revokedLocks: 6,
  /** Reports of where requests arrive, which leaders follow. A zone for the leaders among the balancer's settings. */
  arrivals: 6,
  /** Shared requests for several groups, databases and protocols, with reads, writes, pipelines, scripts and transactions. */
  sharedByGroups: 6,
  /** Feeds of changes, and users whose rules name FEED. */
  feeds: 6,
  /** The directory of a standby, and the stop of all writes for a planned switch to one. */
  standby: 6,
  /** `maxmemory-clients` among the shared settings. */
  clientMemory: 7,
  /** The row that decides a planned switch. */
  decidedSwitch: 7,
  /** A member that starts asks the leader of group 1 for the users. */
  fetchedUsers: 8,
  /** Strings with patches, and strings in chunks that are not longer than one. */
  stringPatches: 8,
  /** Time series, the index of their labels, and users whose rules name their commands. */
  timeSeries: 9,
  /** Users whose rules name DELEX, DIGEST, INCREX, XNACK, XCFGSET or HOTKEYS. */
  conditionalCommands: 9,
  /** Streams that remember the ids of their producers, or have entries that XNACK has released. */
  extendedStreams: 9,
  /** Probes that prove that a link carries large packets. It is enough that its two nodes know them. */
  probes: 10,
  /** The parameters `ts-*` among the shared settings. */
  seriesDefaults: 10,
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
  /** Whether every node understands the messages of this level. Always true while there is no other node. */
  understands(level: number): boolean;
  /**
   * Call this before the first row of a level is written. Returns false if the cluster has not reached the level. A node that is
   * alone raises its level instead.
   */
  use(level: number): boolean;
}

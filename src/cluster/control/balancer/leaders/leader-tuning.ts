// The thresholds by which leaders follow their clients. Simulators lower them, and their canaries remove them.

export const LEADER_TUNING = {
  /** With fewer requests per second, the cluster counts as idle. */
  leastRequests: 50,
  /** A shard's new home must stay the best one for this long. The wait grows with the number of its changes in the last half hour. */
  delaysMs: [4000, 4000, 10_000, 30_000, 120_000, 600_000] as readonly number[],
  /** The least wait for the only shard of a cluster. Its leader is the master that Sentinel clients know, so a change reconnects them. */
  loneDelayMs: 15_000,
  /** A node becomes the busiest entrance when it has this many times the requests of the current one. */
  lead: 1.5,
  /** Leaders stay apart only if the cluster then serves this many times the requests. */
  leastGain: 1.15,
  /** A node must be saturated for this long before a trial spreads its leaders. A trial that fails slows the clients down meanwhile. */
  saturatedMs: 60_000,
  /** Gathered leaders get this many seconds to catch up with the throughput of leaders apart. Their node compiles other code first. */
  warmUpSeconds: 12,
  /** The time until clients that have ignored an invitation get another one. It doubles each time. */
  reinviteMs: 30_000,
  /** The time until a trial is repeated. It doubles each time that the outcome is the same. */
  retrialMs: 300_000,
  /** If this share of the requests comes from clients that know the shards, the leaders are evened out. */
  routedShare: 0.5,
  /** Shards must be used together for this long before their copies move. */
  togetherMs: 30_000,
};

export type LeaderTuning = Readonly<typeof LEADER_TUNING>;

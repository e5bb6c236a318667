// The choice of a replica for an eventual read. Node 1 asks, and node 2 leads the only shard.
import type { Clock } from "../../../../src/base/primitives/index";
import { ClusterReports } from "../../../../src/cluster/control/index";
import type { ServerConfig } from "../../../../src/base/config/index";
import type { FullNode } from "../../../../src/server/protocol-wiring/index";
import { ClusterRoutes } from "../../../../src/server/process/router/cluster-routes";

interface Setting {
  /** Of nodes 1, 2, 3 … */
  readonly zones: string;
  /** By the nodes that have a replica. */
  readonly lagsMs: Readonly<Record<number, number>>;
  readonly reportAgeMs?: number;
}

function replicaFor({ zones, lagsMs, reportAgeMs = 0 }: Setting): number | undefined {
  let nowMs = 0;
  const clock = { monotonicMs: () => nowMs } as Clock;
  const reports = new ClusterReports(clock);
  const voters = Object.keys(lagsMs).map(Number);
  const replicas = voters.map((node) => ({ node, isVoter: true, isAnswering: true, lagMs: lagsMs[node]! }));
  const led = { group: 1, term: 1, bytes: 0, rowsPerSecond: 0, leaderlessMs: 0, replicas };
  const figures = {
    diskBytes: 0,
    freeBytes: 0,
    busyPercent: 0,
    spareCores: 0,
    multiKeyPercent: 0,
    uptimeSeconds: 0,
  };
  for (const [at, zone] of [...zones].entries())
    reports.add({
      ...figures,
      node: at + 1,
      zone,
      isShort: false,
      isStopping: false,
      groups: at === 1 ? [led] : [],
    });
  nowMs += reportAgeMs;
  const site = { group: 1, leader: 2, term: 1, evaluator: voters.includes(1) ? {} : undefined };
  const placement = { siteOf: () => site, nodesOf: () => ({ voters, learners: [] }) };
  const config = { nodeId: 1, zone: zones[0], maxReplicaLag: 5 } as ServerConfig;
  return new ClusterRoutes(
    { shards: { placement, reports } } as unknown as FullNode,
    config,
    clock,
  ).replicaFor(0);
}

test.each<[string, Setting, number | undefined]>([
  ["its own replica first", { zones: "aba", lagsMs: { 1: 4000, 2: 0, 3: 0 } }, 1],
  ["its zone if its own replica lags", { zones: "aba", lagsMs: { 1: 5000, 2: 0, 3: 0 } }, 3],
  ["its zone if it has no replica", { zones: "abca", lagsMs: { 2: 0, 3: 0, 4: 0 } }, 4],
  ["the leader if that is in its zone", { zones: "aaa", lagsMs: { 2: 0, 3: 0 } }, undefined],
  ["the leader if its zone lags", { zones: "abac", lagsMs: { 2: 0, 3: 9000, 4: 0 } }, undefined],
  [
    "the leader if the last report is too old",
    { zones: "abc", lagsMs: { 1: 2000, 2: 0 }, reportAgeMs: 3000 },
    undefined,
  ],
])("a node chooses %s", (_, setting, expected) => expect(replicaFor(setting)).toBe(expected));

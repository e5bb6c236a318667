// The choice of a replica for an eventual read. Node 1 asks, and node 2 leads the only shard.
import type { Clock } from "../../../../src/base/primitives/index";
import { ClusterReports } from "../../../../src/cluster/control/index";
import type { ServerConfig } from "../../../../src/base/config/index";
import type { FullNode } from "../../../../src/server/protocol-wiring/index";
import { ClusterRoutes } from "../../../../src/server/process/router/cluster-routes";
import { nodeBackend } from "../../../../src/server/process/router/node-backend";
import { CommandRequests } from "../../../../src/protocols/redis/index";
import { Task } from "../../../../src/protocols/dynamodb/store/index";
import { BareCluster } from "../../../sim/recovery/bare-cluster";
import { serverConfigWith } from "../../../support/server-config";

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
      hasRehearsed: false,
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

test("the routes name the nodes of a placed shard in order, and no lost one as current", () =>
  BareCluster.founded({ config: { shards: 2, replicas: 2 } }, async (cluster) => {
    const { node, nodeId, clock } = cluster.leaderOf(2)!;
    const routes = new ClusterRoutes(node!, serverConfigWith({ nodeId }), clock);
    const { voters } = node!.shards.placement.nodesOf(2)!;
    const replicas = voters.map(String).sort();
    expect(routes.all.shards[1]).toEqual({
      id: "2",
      leader: String(nodeId),
      replicas,
      current_replicas: replicas,
    });
    const lost = voters.find((each) => each !== nodeId)!;
    cluster.member(lost).end("kill");
    await cluster.until("the shard has no leader", () => routes.all.shards[1]!.leader === null);
    await cluster.sleep(10_000);
    expect(routes.all.shards[1]!.current_replicas).not.toContain(String(lost));
  }));

test("the router answers an overloaded node with 429", () =>
  BareCluster.founded({ nodes: 1 }, async (cluster) => {
    const done = jest.fn();
    jest.spyOn(CommandRequests.prototype, "run").mockImplementationOnce((_request, answer) => {
      answer({ kind: "failed", reason: "overloaded", error: "busy" } as never);
      return jest.fn();
    });
    nodeBackend(cluster.member(1).node!, {} as never, {} as never, cluster.logger).runCommands(
      { commands: [["GET", "k"]] } as never,
      done,
    );
    expect(done.mock.calls).toMatchObject([[{ status: 429 }]]);
  }));

test("a statement that fails unexpectedly is logged, and its client does not get the details", () =>
  BareCluster.founded({ nodes: 1 }, async (cluster) => {
    const [done, error, err] = [jest.fn(), jest.fn(), new Error("a secret detail")];
    const node = cluster.member(1).node!;
    jest.spyOn(Task.prototype, "start").mockImplementationOnce((_flow, _done, failed) => failed(err));
    const request = { action: "ExecuteStatement", body: {}, user: node.database.access.users.defaultUser };
    nodeBackend(node, {} as never, {} as never, { error } as never).runOnTables(request as never, done);
    expect(done.mock.calls).toMatchObject([
      [{ status: 503, message: expect.not.stringContaining("secret") }],
    ]);
    expect(error).toHaveBeenCalledWith({ err, action: "ExecuteStatement" }, "a statement has failed");
  }));

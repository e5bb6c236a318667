// The real cluster as the balancer sees it: nodes from the directory, and shards from the catalog and the jobs.
import { coreOf } from "../../../base/primitives/index";
import type { RaftGroup } from "../../../raft/host/index";
import { FIRST_GROUP, isChanging, wantedNodesOf } from "../../../database/routing/index";
import type { ShardGroup } from "../../../database/routing/index";
import type { ShardCatalog } from "../catalog/shard-catalog";
import { isFinished } from "../jobs/job";
import type { Job, JobRequest } from "../jobs/job";
import { groupsOf } from "../jobs/job-plans";
import type { Jobs } from "../jobs/jobs";
import type { NodeDirectory } from "../nodes/node-directory";
import type { NodeRow } from "../nodes/node-row";
import type { Bans } from "../recovery/bans";
import type { ReplicaControl } from "../replicas/replica-control";
import type { BalancedCluster, Change, ClusterLayout, Roster } from "./balanced-cluster";

export interface CatalogClusterOptions {
  readonly first: Pick<RaftGroup, "configuration">;
  readonly directory: Pick<NodeDirectory, "nodes">;
  readonly catalog: Pick<ShardCatalog, "routes">;
  readonly bans: Pick<Bans, "has">;
  readonly replicaControl: ReplicaControl;
  readonly jobs: Pick<Jobs, "list" | "submit" | "balancerGroups"> & Partial<Pick<Jobs, "isReadOnly">>;
}

const CHANGED_MEANWHILE = "the catalog has changed meanwhile; the next round plans again";

export class CatalogCluster implements BalancedCluster {
  constructor(private readonly options: CatalogClusterOptions) {}

  roster(): Roster {
    return { nodes: this.members.map(({ node }) => node), shards: this.groups.map(({ id }) => id) };
  }

  layout(): ClusterLayout {
    const { first, replicaControl, jobs, catalog, directory, bans } = this.options;
    const { factor, votingNodes, isPlacing } = replicaControl;
    const { routes, orderedRoutes } = catalog.routes.catalog;
    const ordered = new Set(orderedRoutes.map(({ group }) => group));
    const slots = new Map<number, number>();
    for (const { group, start, end } of routes) slots.set(group, (slots.get(group) ?? 0) + end - start);
    const all = jobs.list();
    const { inJob, endedMs, siblings } = tracesOf(all);
    const made = new Set(jobs.balancerGroups);
    const shards = this.groups.map(({ id, replicas: set }) => ({
      shard: id,
      replicas: set
        ? wantedNodesOf(set).voters
        : id === FIRST_GROUP
          ? first.configuration.voters
          : votingNodes,
      // A group that is still on every node is about to get its set.
      isChanging: set ? isChanging(set) : isPlacing && id !== FIRST_GROUP,
      slots: slots.get(id) ?? 0,
      isDivisible: (slots.get(id) ?? 0) > 1 || ordered.has(id),
      hasKeys: slots.has(id) || ordered.has(id),
      isBalancerMade: made.has(id),
      sibling: siblings.get(id) ?? 0,
      // The keys of a read-only shard stay, too.
      isInJob: inJob.has(id) || jobs.isReadOnly?.(id) === true,
      jobEndedMs: endedMs.get(id) ?? 0,
    }));
    const members = this.members.map(({ node, incarnation, address, isLeaving }) => {
      return { node, incarnation, address, isLeaving, mayVote: votingNodes.includes(node) };
    });
    const latest = all.findLast(({ origin }) => origin === "balancer");
    const givenUpMs = latest?.state === "done" ? 0 : (latest?.endedMs ?? 0);
    // Nodes whose ids are too high for placement may outnumber the factor. Then every node still keeps every shard.
    const copies = isPlacing || votingNodes.length <= (factor ?? 0) ? factor : undefined;
    const hasLostNodes = [...directory.nodes.values()].some(
      (row) => row.isRemoved && coreOf(row.node) === 1 && bans.has(row),
    );
    return { copies, hasLostNodes, hasJob: !all.every(isFinished), givenUpMs, members, shards };
  }

  async start(change: Change): Promise<string | undefined> {
    const { jobs, replicaControl } = this.options;
    if (change.kind !== "moveReplica") {
      const answer = await jobs.submit(requestOf(change), "balancer");
      return "refusal" in answer ? answer.refusal.reason : undefined;
    }
    const outcome = await replicaControl.change(change.shard, {
      add: change.to || undefined,
      drop: change.from,
    });
    if (outcome === "changed") return undefined;
    return outcome === "exhausted" ? "their copies have moved too often to move again" : CHANGED_MEANWHILE;
  }

  private get groups(): readonly ShardGroup[] {
    return this.options.catalog.routes.catalog.groups.filter(({ isRemoved }) => !isRemoved);
  }

  private get members(): readonly NodeRow[] {
    const rows = [...this.options.directory.nodes.values()].filter(({ isRemoved }) => !isRemoved);
    return rows.sort((one, other) => one.node - other.node);
  }
}

function requestOf(change: Exclude<Change, { kind: "moveReplica" }>): JobRequest {
  switch (change.kind) {
    case "addShard":
      return { kind: "add" };
    case "addShards":
      return { kind: "spread", count: change.count };
    case "emptyFirst":
      return { kind: "evacuate" };
    case "split":
      return { kind: "split", shard: change.shard };
    case "merge":
      return { kind: "merge", shard: change.shard, into: change.into };
  }
}

/** What the jobs, oldest first, tell about each group. */
function tracesOf(jobs: readonly Job[]) {
  const traces = {
    inJob: new Set<number>(),
    endedMs: new Map<number, number>(),
    siblings: new Map<number, number>(),
  };
  for (const job of jobs) {
    if (job.state === "running") for (const group of groupsOf(job)) traces.inJob.add(group);
    for (const group of groupsOf({ legs: job.moved })) traces.endedMs.set(group, job.endedMs ?? Infinity);
    if (job.request.kind === "split" && job.state === "done" && job.adds !== undefined) {
      traces.siblings.set(job.request.shard, job.adds).set(job.adds, job.request.shard);
    }
  }
  return traces;
}

// The cluster as this node sees it, for the Redis commands that describe it (CLUSTER, SENTINEL, ROLE, WAIT, INFO).
import type { ClusterScope, FirstLevel } from "../../../cluster/control/index";
import type { ClusterMember, ClusterView, LedGroup } from "../../../database/facade/index";
import { endpointOf, redisEndpointOf } from "../../../cluster/control/index";

export interface ServerClusterViewOptions extends ClusterScope {
  readonly clusterId: () => string;
  readonly firstLevel: FirstLevel;
}

export class ServerClusterView implements ClusterView {
  constructor(private readonly options: ServerClusterViewOptions) {}

  get clusterId(): string {
    return this.options.clusterId();
  }

  get firstLevel(): number {
    return this.options.firstLevel.value;
  }

  get self(): number {
    return this.options.self;
  }

  get members(): readonly ClusterMember[] {
    const { voters, votersOutgoing, learners } = this.options.group.configuration;
    const { progress } = this.options.group;
    return [...new Set([...voters, ...votersOutgoing, ...learners])].map((id) => {
      const { address = "", redisAddress = "" } = this.options.directory.nodes.get(id) ?? {};
      const redis = redisEndpointOf(redisAddress);
      return {
        id,
        host: redis.host || endpointOf(address).host,
        redisPort: redis.port,
        redisTlsPort: redis.tlsPort,
        grpcPort: endpointOf(address).port,
        role: learners.includes(id) ? "learner" : "voter",
        isConnected: id === this.self || this.options.isConnected(id),
        syncedIndex: id === this.self ? this.lastIndex : (progress.get(id)?.match ?? 0),
      };
    });
  }

  get leader(): number {
    return this.options.group.leader;
  }

  get term(): number {
    return this.options.group.report().term;
  }

  get lastIndex(): number {
    return this.options.group.status.lastIndex;
  }

  get appliedIndex(): number {
    return this.options.group.status.appliedIndex;
  }

  get ledGroups(): readonly LedGroup[] {
    return this.options.groups().flatMap(({ id: group, status, progress }) => {
      if (!status.leading) return [];
      const { commitIndex, lastIndex } = status;
      const others = [...progress].filter(([node]) => node !== this.self);
      const syncedIndexes = new Map(others.map(([node, { match }]) => [node, match]));
      return [{ group, lastIndex, commitIndex, syncedIndexes }];
    });
  }

  preload(group: number, to: number, done: (hasAnswered: boolean) => void, limitMs: number): void {
    this.options.preload(group, to, done, limitMs);
  }

  handOver(group: number, to: number): void {
    this.options.replicas.find((replica) => replica.group === group)?.raft.transferLeadership(to);
  }
}

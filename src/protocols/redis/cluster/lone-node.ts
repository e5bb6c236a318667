// The view of a server that was given none: a cluster of one node, which leads whenever it can run commands.
import type { ClusterMember, ClusterView, LedGroup } from "../../../database/facade/index";
import type { Evaluator } from "../../../database/kv/index";

export class LoneNode implements ClusterView {
  readonly clusterId: string;
  readonly self: number;
  private readonly evaluator: Evaluator;
  private readonly ports: () => Pick<ClusterMember, "redisPort" | "redisTlsPort">;

  constructor(self: number, clusterId: string, evaluator: Evaluator, ports: LoneNode["ports"]) {
    this.self = self;
    this.clusterId = clusterId;
    this.evaluator = evaluator;
    this.ports = ports;
  }

  get members(): readonly ClusterMember[] {
    return [
      {
        id: this.self,
        host: "",
        ...this.ports(),
        grpcPort: 0,
        role: "voter",
        isConnected: true,
        syncedIndex: this.commitIndex,
      },
    ];
  }

  get leader(): number {
    return this.evaluator.serves ? this.self : 0;
  }

  get term(): number {
    return this.evaluator.leadershipTerm;
  }

  get lastIndex(): number {
    return this.commitIndex;
  }

  get commitIndex(): number {
    return this.evaluator.committedIndex;
  }

  get appliedIndex(): number {
    return this.commitIndex;
  }

  get ledGroups(): readonly LedGroup[] {
    const { commitIndex, lastIndex } = this;
    return [{ group: 1, lastIndex, commitIndex, syncedIndexes: new Map() }];
  }

  preload(_group: number, _to: number, done: (hasAnswered: boolean) => void): void {
    done(false);
  }

  /** There is no other node. */
  handOver(): void {}
}

// The Raft groups of this node, each with its evaluator. Groups 2 and up come and go while the node runs, as the catalog says.
import type { Clock, Scheduler } from "../../base/index";
import { Evaluator, Sweeper, idlePause } from "../../kv/index";
import type {
  EvaluatorLimits,
  EvaluatorStatistics,
  NodeMemory,
  SharedPause,
  Site,
  SweeperStatistics,
} from "../../kv/index";
import type { NodeHost, RaftGroup } from "../../raft/host/index";
import type { ShardGroup } from "../../routing/index";
import { packStrings, unpackStrings } from "../../storage/index";
import type { Storage } from "../../storage/index";
import type { TransactionGroups } from "./transaction-groups";

/** This node's copy of a group. */
export interface Replica extends Site {
  readonly raft: RaftGroup;
  readonly evaluator: Evaluator;
}

export interface ShardGroupsOptions {
  readonly host: NodeHost;
  readonly storage: Storage;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly memory: NodeMemory;
  readonly statistics: EvaluatorStatistics;
  readonly sweeperStatistics: SweeperStatistics;
  readonly transactions: TransactionGroups;
  /** For all sweepers of the node together. */
  readonly rowsPerSecond: number;
  /** Whether clients are paused. */
  readonly isHeld: () => boolean;
  /** Other limits and another clock for an evaluator. Called for each group. */
  readonly evaluatorOptions?: (() => Partial<EvaluatorLimits & { readonly clock: Clock }>) | undefined;
  /** Hears of each group, before any client can use it. */
  readonly opened: (group: OpenGroup) => void;
  /** This node begins to lead one of them. No command has run yet. */
  readonly leading: (group: OpenGroup, term: number) => void;
}

export interface OpenGroup extends Replica {
  readonly sweeper: Sweeper;
  /** Resolves when this node leads the group for the first time, and has replayed its log. */
  readonly leading: Promise<void>;
}

type Founded = Pick<ShardGroup, "id" | "founders">;

/** The metadata with the ids of groups that were removed from this node. They are never used again. */
const REMOVED = "removed groups";

export class ShardGroups {
  private readonly open = new Map<number, OpenGroup>();
  private readonly replicas: OpenGroup[] = [];
  private readonly removed: Set<number>;
  private readonly idle: SharedPause;
  private isSweeping = false;
  private isExpiring = true;

  constructor(private readonly options: ShardGroupsOptions) {
    this.idle = idlePause(options.scheduler);
    const removed = options.storage.readMetadata(REMOVED);
    this.removed = options.transactions.removed;
    for (const id of unpackStrings(removed ?? "")) this.removed.add(Number(id));
  }

  /** All groups. Group 1 comes first. This is always the same array. */
  get all(): readonly OpenGroup[] {
    return this.replicas;
  }

  /** Opens groups that are not open yet. Group 1 must be the first one. `isRestoring` is explained at `NodeHost.openGroup`. */
  add(groups: readonly Founded[], isRestoring = false): void {
    const { opened } = this.options;
    for (const group of groups) {
      if (this.open.has(group.id) || this.removed.has(group.id)) continue;
      const replica = this.openOne(group, isRestoring);
      this.open.set(group.id, replica);
      this.replicas.push(replica);
      opened(replica);
    }
  }

  /** The catalog has changed: opens new groups, and deletes the data of removed ones. */
  follow(groups: readonly ShardGroup[]): void {
    this.add(groups.filter(({ isRemoved }) => !isRemoved));
    for (const { id, isRemoved } of groups) if (isRemoved && !this.removed.has(id)) this.remove(id);
  }

  private remove(id: number): void {
    const { storage, host } = this.options;
    this.removed.add(id);
    // A node whose catalog is old after a crash must not open the group again.
    storage.writeMetadata(REMOVED, packStrings([...this.removed].map(String)));
    const group = this.open.get(id);
    if (group === undefined) return;
    group.sweeper.stop();
    this.open.delete(id);
    this.replicas.splice(this.replicas.indexOf(group), 1);
    host.removeGroup(id, () => undefined);
    group.evaluator.close();
  }

  /** Resolves when this node leads all groups. Only a node alone can wait for that. */
  async leading(): Promise<void> {
    await Promise.all([...this.open.values()].map(({ leading }) => leading));
  }

  startSweepers(): void {
    this.isSweeping = true;
    for (const { sweeper } of this.open.values()) sweeper.start();
  }

  /** Why clients of this node cannot reach all keys; undefined if they can. */
  whyNotReady(): string | undefined {
    const group = this.replicas.find(({ leader }) => leader === 0);
    return group === undefined ? undefined : `this node knows no leader of group ${group.group}`;
  }

  private openOne({ id, founders }: Founded, isRestoring: boolean): OpenGroup {
    const { host, storage, clock, scheduler, memory, statistics, sweeperStatistics, isHeld } = this.options;
    const raft = host.openGroup(id, founders, isRestoring);
    const { open, options } = this;
    const shared = { storage, clock, scheduler, memory, statistics };
    const evaluator = new Evaluator(raft, { ...shared, ...options.evaluatorOptions?.() });
    const leading = new Promise<void>((resolve) => {
      evaluator.onLeading = (term) => {
        options.leading(replica, term);
        resolve();
      };
    });
    options.transactions.add(raft, evaluator);
    raft.listen(evaluator);
    const sweeper = new Sweeper(evaluator, {
      storage,
      scheduler,
      group: id,
      get rowsPerSecond() {
        return options.rowsPerSecond / open.size;
      },
      isHeld,
      statistics: sweeperStatistics,
      idle: this.idle,
    });
    sweeper.expires = this.isExpiring;
    if (this.isSweeping) sweeper.start();
    const replica = {
      group: id,
      raft,
      evaluator,
      sweeper,
      leading,
      get leader() {
        return raft.leader;
      },
      get term() {
        return raft.term;
      },
    };
    return replica;
  }

  /** Whether the sweepers delete expired keys. */
  set expires(active: boolean) {
    this.isExpiring = active;
    for (const { sweeper } of this.open.values()) sweeper.expires = active;
  }

  stop(): void {
    for (const { sweeper } of this.open.values()) sweeper.stop();
  }
}

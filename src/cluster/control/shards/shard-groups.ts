// The Raft groups of this node, each with its evaluator. Groups 2 and up come and go while the node runs, as the catalog says.
import { MAX_GENERATION, generationOfReplica, replicaIdOf } from "../../../base/primitives/index";
import type { Clock, Pacer } from "../../../base/primitives/index";
import { Evaluator, LightLoad, Sweeper } from "../../../database/kv/index";
import type {
  EvaluatorLimits,
  EvaluatorStatistics,
  NodeMemory,
  Site,
  StandbyState,
  SweeperStatistics,
} from "../../../database/kv/index";
import type { NodeHost, RaftGroup } from "../../../raft/host/index";
import { isRetired, replicaOn } from "../../../database/routing/index";
import type { ReplicaSet, ShardGroup } from "../../../database/routing/index";
import { packStrings, unpackStrings } from "../../../storage/engine/index";
import { inBackground } from "../background-metadata";
import { HeldReplicas } from "../replicas/held-replicas";
import type { HeldReplica } from "../replicas/held-replicas";
import { NewReplicas } from "../replicas/new-replicas";
import type { Surroundings } from "../surroundings";
import type { RoundQuestions } from "./round-questions";
import type { TransactionGroups } from "./transaction-groups";

/** The ends of transactions wait this long for the next write (perf-reports/replication.md). */
const LINGER_MS = 15;

/** This node's copy of a group. */
export interface Replica extends Site {
  readonly raft: RaftGroup;
  readonly evaluator: Evaluator;
}

export interface ShardGroupsOptions extends Omit<Surroundings, "logger"> {
  readonly host: NodeHost;
  readonly memory: NodeMemory;
  readonly statistics: EvaluatorStatistics;
  readonly sweeperStatistics: SweeperStatistics;
  readonly transactions: TransactionGroups;
  readonly rounds: RoundQuestions;
  readonly pacer: Pacer;
  readonly standby?: StandbyState | undefined;
  /** For all sweepers of the node together. */
  readonly rowsPerSecond: number;
  /** Whether clients are paused. */
  readonly isHeld: () => boolean;
  /** Other limits and another clock for an evaluator. Called for each group. */
  readonly evaluatorOptions?:
    | ((clock: Clock) => Partial<EvaluatorLimits & { readonly clock: Clock }>)
    | undefined;
  /** Hears of each group, before any client can use it. */
  readonly opened: (group: OpenGroup) => void;
  /** This node has given up its replica of a group that still exists. */
  readonly retired: (group: number) => void;
  /** The data of a replica are gone. Call `follow` again: the group's next replica may have waited for that. */
  readonly deleted: () => void;
  /** This node begins to lead one of them. No command has run yet. */
  readonly leading: (group: OpenGroup, term: number) => void;
}

export interface OpenGroup extends Replica {
  readonly sweeper: Sweeper;
  /** Resolves when this node leads the group for the first time, and has replayed its log. */
  readonly leading: Promise<void>;
}

type Founded = Pick<ShardGroup, "id" | "founders">;
/** Asked for each open replica that the catalog has retired. */
type MayRetire = (group: number, set: ReplicaSet) => boolean;

/** The metadata with the ids of groups that were removed from this node. They are never used again. */
const REMOVED = "removed groups";
/** Keeps the hello short. */
const TOLD_REMOVALS = 1000;

export class ShardGroups {
  private readonly open = new Map<number, OpenGroup>();
  private readonly replicas: OpenGroup[] = [];
  private readonly removed: Set<number>;
  private readonly held: HeldReplicas;
  private readonly newcomers: NewReplicas;
  /** Groups whose data are being deleted. */
  private readonly deleting = new Set<number>();
  private readonly load = new LightLoad();
  private isSweeping = false;
  private isExpiring = true;

  constructor(private readonly options: ShardGroupsOptions) {
    const removed = options.storage.readMetadata(REMOVED);
    this.removed = options.transactions.removed;
    for (const id of unpackStrings(removed ?? "")) this.removed.add(Number(id));
    this.held = new HeldReplicas(options.storage);
    this.newcomers = new NewReplicas(options.storage);
  }

  /** This node's replicas. Group 1 comes first. This is always the same array. */
  get all(): readonly OpenGroup[] {
    return this.replicas;
  }

  of(group: number): OpenGroup | undefined {
    return this.open.get(group);
  }

  /** The ends of this node's logs besides that of group 1, for its hello. */
  get otherLogs(): readonly { group: number; lastIndex: number; generation: number }[] {
    const { held, open, removed } = this;
    const groups = new Set([...open.keys(), ...held.all.keys()]);
    const logs = [...groups]
      .slice(1)
      .filter((group) => !removed.has(group))
      .map((group) => {
        const lastIndex = open.get(group)?.raft.status.lastIndex ?? 0;
        return { group, lastIndex, generation: held.lowestGeneration(group) };
      });
    // A node that was down may still have a removed group, and must not miss its log here.
    const gone = { lastIndex: Number.MAX_SAFE_INTEGER, generation: MAX_GENERATION + 1 };
    return [...logs, ...[...removed].slice(-TOLD_REMOVALS).map((group) => ({ group, ...gone }))];
  }

  /**
   * Opens the groups with which the node starts: the stored ones, and those of `first` that it has never had. Group 1 must be the first one.
   * `isRestoring` is explained at `NodeHost.openGroup`.
   */
  start(
    first: readonly number[],
    founders: readonly number[],
    isRestoring: boolean,
    hasJoined: boolean,
  ): void {
    const { held, options } = this;
    if (hasJoined && options.storage.groups().length === 0) this.newcomers.begin(first);
    for (const id of new Set([
      ...first.filter((group) => !held.all.has(group)),
      ...options.storage.groups(),
    ])) {
      if (!this.removed.has(id) && !held.of(id).isRetired) this.add({ id, founders }, isRestoring);
      // The process has ended between the record and the deletion.
      else if (options.storage.groups().includes(id)) this.delete(id);
    }
  }

  /** The catalog has changed: deletes removed groups and retired replicas, and opens new replicas. */
  follow(
    groups: readonly ShardGroup[],
    { mayOpen, mayRetire }: { readonly mayOpen: boolean; readonly mayRetire: MayRetire },
  ): void {
    // If a record cannot be written, no replica is opened or deleted after it.
    inBackground(() => {
      for (const { id, isRemoved } of groups) if (isRemoved && !this.removed.has(id)) this.remove(id);
      const existing = groups.filter(({ id }) => !this.removed.has(id));
      this.retire(existing, mayRetire);
      if (mayOpen) this.openWanted(existing);
    });
  }

  private retire(groups: readonly ShardGroup[], mayRetire: MayRetire): void {
    const retired = new Map<number, HeldReplica>();
    for (const { id, replicas } of groups) {
      const own = this.open.get(id)?.raft.replicaId;
      if (own === undefined || replicas === undefined || !isRetired(replicas, own)) continue;
      if (mayRetire(id, replicas)) retired.set(id, { generation: generationOfReplica(own), isRetired: true });
    }
    this.held.write(retired);
    for (const id of retired.keys()) {
      this.delete(id);
      this.options.retired(id);
    }
  }

  private openWanted(groups: readonly ShardGroup[]): void {
    const { held } = this;
    const self = this.options.storage.nodeId;
    // A replica set never uses an id again.
    this.newcomers.complete(
      groups.filter(({ id, replicas }) => replicas === undefined && !this.open.has(id)).map(({ id }) => id),
    );
    const wanted = groups.flatMap((group) => {
      if (this.open.has(group.id) || this.deleting.has(group.id)) return [];
      const own = group.replicas === undefined ? self : replicaOn(group.replicas, self);
      const generation = own === undefined ? -1 : generationOfReplica(own);
      return generation < held.lowestGeneration(group.id) ? [] : [{ ...group, generation }];
    });
    const later = wanted.filter(({ generation }) => generation > 0);
    held.write(new Map(later.map(({ id, generation }) => [id, { generation, isRetired: false }])));
    for (const group of wanted) this.add(group, false);
  }

  private add(group: Founded, isRestoring: boolean): void {
    const replica = this.openOne(group, isRestoring);
    this.open.set(group.id, replica);
    this.replicas.push(replica);
    this.options.opened(replica);
  }

  private remove(id: number): void {
    this.removed.add(id);
    // A node whose catalog is old after a crash must not open the group again.
    this.options.storage.writeMetadata(REMOVED, packStrings([...this.removed].map(String)));
    if (this.open.has(id)) this.delete(id);
  }

  private delete(id: number): void {
    const { host, transactions, deleted } = this.options;
    const group = this.open.get(id);
    if (group !== undefined) {
      group.sweeper.stop();
      this.open.delete(id);
      this.replicas.splice(this.replicas.indexOf(group), 1);
    }
    this.deleting.add(id);
    host.removeGroup(id, () => {
      this.deleting.delete(id);
      deleted();
    });
    group?.evaluator.close();
    transactions.drop(id);
  }

  /** Resolves when this node leads all groups in which it is the only voter. */
  async leading(): Promise<void> {
    await Promise.all(this.replicas.filter(({ raft }) => raft.isAlone).map(({ leading }) => leading));
  }

  startSweepers(): void {
    this.isSweeping = true;
    for (const { sweeper } of this.open.values()) sweeper.start();
  }

  private openOne({ id, founders }: Founded, isRestoring: boolean): OpenGroup {
    const { host, storage, clock, scheduler, memory, statistics, sweeperStatistics, isHeld } = this.options;
    const { generation } = this.held.of(id);
    const voters = isRestoring ? [replicaIdOf(storage.nodeId, generation)] : founders;
    if (isRestoring || generation > 0) this.newcomers.remove(id);
    const raft = host.openGroup(id, voters, isRestoring, generation, this.newcomers.recordOf(id));
    const { open, options } = this;
    const { standby } = options;
    const ownClock = standby?.clockOf(clock) ?? clock;
    const shared = { storage, clock: ownClock, scheduler, memory, statistics, standby, lingerMs: LINGER_MS };
    const rounds = options.rounds.servicesOf(raft);
    const evaluator = new Evaluator(raft, {
      ...shared,
      rounds,
      pacer: options.pacer,
      load: this.load,
      ...options.evaluatorOptions?.(ownClock),
    });
    const leading = new Promise<void>((resolve) => {
      evaluator.leadership.onLeading = (term) => {
        options.leading(replica, term);
        resolve();
      };
    });
    options.transactions.add(raft, evaluator);
    raft.listen(evaluator.leadership);
    const sweeper = new Sweeper(evaluator, {
      storage,
      scheduler,
      group: id,
      get rowsPerSecond() {
        return options.rowsPerSecond / open.size;
      },
      isHeld,
      statistics: sweeperStatistics,
      pacer: options.pacer,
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

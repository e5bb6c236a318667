// The parts of a node that decide about replicas, as one object.
import { Layout } from "../../../base/primitives/index";
import { FIRST_GROUP, groupOf, isChanging, replicaOn } from "../../../database/routing/index";
import type { ReplicaSet } from "../../../database/routing/index";
import type { ClusterScope } from "../cluster-scope";
import type { Replica } from "../shards/shard-groups";
import { nextVoterStep } from "./first-voters";
import type { VoterStep } from "./first-voters";
import { MemberChanges } from "./member-changes";
import { PlacementUpkeep } from "./placement-upkeep";
import { ReplicaControl } from "./replica-control";
import { EPOCH_ROW, firstFactorOf } from "./replica-rows";

export interface ReplicationOptions extends ClusterScope {
  /** The balancer is emptying these nodes. */
  readonly drainingNodes: () => readonly number[];
}

export const CONFIRMATION = Layout.of({ group: Layout.u32, epoch: Layout.u32 }).format(0x14);
/** After this time, a voter of group 1 that does not answer is replaced by a learner. That copies no data, so it need not wait long. */
const SILENT_MS = 30_000;

/** Groups that are on some nodes only, as the membership of the cluster sees them. */
export type PlacedGroups = Omit<Replication, "control" | "upkeep" | "start" | "stop" | "receive">;

export class Replication {
  readonly control: ReplicaControl;
  readonly upkeep: PlacementUpkeep;
  private readonly changes: MemberChanges;
  /** On the leader of group 1: when each voter last answered, in this term. */
  private heard = { term: 0, atMs: new Map<number, number>() };

  constructor(private readonly options: ReplicationOptions) {
    const { config, replicas, reports, isConnected, storage } = options;
    const control = new ReplicaControl({ ...options, first: replicas[0]! });
    this.control = control;
    this.upkeep = new PlacementUpkeep({
      ...options,
      control,
      firstFactor: () => firstFactorOf(config, storage),
      isUsable: (node) =>
        (node === config.nodeId || isConnected(node)) && reports.nodes.get(node)?.isShort !== true,
      zoneOf: this.zoneOf,
      isSilent: this.isSilent,
    });
    this.changes = new MemberChanges({
      ...options,
      setOf: (group) => this.setOf(group),
      confirm: (group, epoch) => this.confirm(group, epoch),
    });
  }

  start(): void {
    const { config, logger } = this.options;
    const { factor } = this.control;
    const isIgnored =
      config.replicas !== undefined &&
      config.replicas !== (factor ?? firstFactorOf(config, this.options.storage));
    if (isIgnored && this.options.level.isKnown) {
      logger.info(
        { replicas: factor },
        `--replicas ${config.replicas} is ignored, because it only matters to a new cluster; \`basalt replicas set\` changes the number`,
      );
    }
    this.upkeep.start();
  }

  stop(): void {
    this.upkeep.stop();
    this.control.stop();
  }

  /** Returns false if the message is no confirmation of a group's members. */
  receive(message: Buffer): boolean {
    const confirmed = CONFIRMATION.ofMessage(message);
    if (confirmed !== undefined) this.upkeep.confirm(confirmed.group, confirmed.epoch);
    return confirmed !== undefined;
  }

  private confirm(group: number, epoch: number): void {
    const { config, replicas, calls } = this.options;
    const { leader } = replicas[0]!;
    if (leader === config.nodeId) this.upkeep.confirm(group, epoch);
    else if (leader !== 0) calls.tell(leader, CONFIRMATION.toMessage({ group, epoch }));
  }

  private setOf(group: number): ReplicaSet | undefined {
    return groupOf(this.options.catalog.routes.catalog, group)?.replicas;
  }

  private readonly isSilent = (node: number): boolean => {
    const { clock, group } = this.options;
    const { term, atMs } = this.heard;
    return term === group.term && clock.monotonicMs() - (atMs.get(node) ?? Infinity) > SILENT_MS;
  };

  private readonly zoneOf = (node: number): string => this.options.reports.nodes.get(node)?.zone ?? "";

  // ── For the membership of the cluster ─────────────────────────────────────────────────────────────────────────────

  /** The nodes outnumber the replication factor, or have done so. */
  get isPlacing(): boolean {
    return this.control.isPlacing;
  }

  /** The cluster was upgraded, and keeps every group on every node until it gets a replication factor. */
  get hasNoFactor(): boolean {
    return (this.control.factor ?? firstFactorOf(this.options.config, this.options.storage)) === undefined;
  }

  /** Whether the group follows its replica set, or is about to. Otherwise it follows the members of group 1. */
  governs(group: number, isPlacing: boolean): boolean {
    const { catalog, storage } = this.options;
    if (group === FIRST_GROUP) return false;
    if (isPlacing && groupOf(catalog.routes.catalog, group) !== undefined) return true;
    return EPOCH_ROW.read(storage, group) !== undefined;
  }

  /** Changes the members of such a group, which this node leads. */
  advance(replica: Replica): Promise<void> {
    return this.changes.advance(replica);
  }

  /** On the leader of group 1, while `isPlacing`. `caughtUp` are its learners that could vote at once. */
  nextVoterStep(caughtUp: readonly number[]): VoterStep | undefined {
    const { config, replicas, clock, isConnected } = this.options;
    const { configuration, progress, term } = replicas[0]!.raft;
    const { factor = 0, votingNodes } = this.control;
    const leader = config.nodeId;
    if (term !== this.heard.term) this.heard = { term, atMs: new Map() };
    const { atMs } = this.heard;
    const nowMs = clock.monotonicMs();
    const answers = (node: number): boolean =>
      node === leader || (isConnected(node) && progress.get(node)?.isAnswering === true);
    for (const node of votingNodes) if (answers(node) || !atMs.has(node)) atMs.set(node, nowMs);
    const voters = votingNodes.filter((node) => configuration.voters.includes(node));
    const silent = voters.filter(this.isSilent);
    const candidates = caughtUp.filter((node) => votingNodes.includes(node) && answers(node));
    const { voters: configured } = configuration;
    const { zoneOf } = this;
    return nextVoterStep({ leader, factor, voters, silent, configured, answers, candidates, zoneOf });
  }

  /** The groups that may have a member on the node, except those that are on every node and can be seen here. undefined while the catalog is changing. */
  groupsHolding(node: number): readonly number[] | undefined {
    const { catalog, replicas } = this.options;
    if (!catalog.isCurrent) return undefined;
    const local = new Set(replicas.map(({ group }) => group));
    const holding = catalog.routes.catalog.groups.filter(({ id, isRemoved, replicas: set }) => {
      if (isRemoved) return false;
      return set === undefined
        ? !local.has(id)
        : set.settledEpoch === 0 || replicaOn(set, node) !== undefined;
    });
    return holding.map(({ id }) => id);
  }

  /** The groups whose replica on the node is not complete yet. */
  groupsAwaiting(node: number): readonly number[] {
    const { catalog } = this.options.catalog.routes;
    const planned = this.upkeep.plan(catalog);
    const awaiting = catalog.groups.filter(({ id, isRemoved, replicas }) => {
      const set = planned.get(id) ?? replicas;
      if (isRemoved || set === undefined) return false;
      return set.settledEpoch === 0 || (isChanging(set) && replicaOn(set, node) !== undefined);
    });
    return awaiting.map(({ id }) => id);
  }

  isPlaced(group: number): boolean {
    return this.setOf(group) !== undefined;
  }
}

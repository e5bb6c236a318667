// Keeps the replica sets in line with the nodes and the replication factor, on the leader of group 1. It also retires the leaving
// replicas of groups that have confirmed their members.
import { IDLE_POLL_MS, Periodic, generationOfReplica, nodeOfReplica } from "../../../base/primitives/index";
import {
  FIRST_GROUP,
  changedSet,
  firstSet,
  isChanging,
  settledSet,
  wantedNodesOf,
  withReplicas,
} from "../../../database/routing/index";
import type { Catalog, ReplicaSet, ShardGroup, WantedNodes } from "../../../database/routing/index";
import type { ShardCatalog } from "../catalog/shard-catalog";
import type { Needs } from "../cluster-scope";
import type { NodeDirectory } from "../nodes/node-directory";
import { ReplicaChoice } from "./replica-choice";
import type { ChoiceFacts } from "./replica-choice";
import type { ReplicaControl } from "./replica-control";

export interface PlacementUpkeepOptions
  extends
    Pick<ChoiceFacts, "isUsable" | "zoneOf">,
    Needs<"replicas" | "scheduler" | "logger" | "reports" | "isRecovering"> {
  readonly control: ReplicaControl;
  readonly catalog: Pick<ShardCatalog, "routes" | "writer">;
  readonly directory: Pick<NodeDirectory, "nodes" | "reaches">;
  /** The factor of a new cluster. undefined unless this node has founded it. */
  readonly firstFactor: () => number | undefined;
  /** The node has not answered for a long time. */
  readonly isSilent: (node: number) => boolean;
  readonly drainingNodes: () => readonly number[];
}

const POLL_MS = 200;
/** Each new replica needs a snapshot, which takes room on its leader's disk until it is sent. */
const MAX_COPYING_GROUPS = 16;

export class PlacementUpkeep extends Periodic {
  /** The epoch that each group has confirmed. */
  private readonly confirmed = new Map<number, number>();
  /** The current leadership of group 1, and the last entry of earlier ones. */
  private leadership = { term: 0, afterIndex: 0 };
  /** The facts for which nothing was left to do. */
  private restingFacts = "";

  constructor(private readonly options: PlacementUpkeepOptions) {
    super(options.scheduler, POLL_MS, IDLE_POLL_MS);
  }

  confirm(group: number, epoch: number): void {
    if (epoch > (this.confirmed.get(group) ?? 0)) this.confirmed.set(group, epoch);
    this.restingFacts = "";
    this.options.scheduler.polls?.stir();
  }

  /** A recovery may take a group back to its earlier members. Any other group repeats its confirmation. */
  forgetConfirmations(): void {
    this.confirmed.clear();
  }

  /** undefined while every node keeps every group. */
  choice(catalog: Catalog): ReplicaChoice | undefined {
    const { control, zoneOf, drainingNodes } = this.options;
    const { factor, votingNodes, learningNodes } = control;
    if (factor === undefined || !control.isPlacing) return undefined;
    const draining = drainingNodes();
    const isUsable = (node: number): boolean => this.options.isUsable(node) && !draining.includes(node);
    return new ReplicaChoice(catalog, { factor, votingNodes, learningNodes, isUsable, zoneOf });
  }

  /** The sets that the catalog should get next, by group. */
  plan(catalog: Catalog): Map<number, ReplicaSet> {
    const sets = new Map<number, ReplicaSet>();
    const choice = this.choice(catalog);
    if (choice === undefined) return sets;
    const groups = catalog.groups.filter(({ id, isRemoved }) => id !== FIRST_GROUP && !isRemoved);
    let copying = groups.filter(({ replicas }) => replicas !== undefined && this.isCopying(replicas)).length;
    for (const group of groups) {
      const next = this.nextSet(group, choice);
      if (next === undefined) continue;
      const begins = isCopying(next) && !isCopying(group.replicas ?? next);
      if (!begins || ++copying <= MAX_COPYING_GROUPS) sets.set(group.id, next);
    }
    return sets;
  }

  /** A copy to a node that is down makes no progress, and must not hold up the others. */
  private isCopying(set: ReplicaSet): boolean {
    return isCopying(set) && wantedNodesOf(set).voters.every(this.options.isUsable);
  }

  private nextSet({ id, replicas: set }: ShardGroup, choice: ReplicaChoice): ReplicaSet | undefined {
    if (set === undefined) {
      const members = this.options.replicas.find(({ group }) => group === id)?.raft.configuration;
      if (members === undefined) return undefined;
      const wanted = choice.among(members);
      return wanted.voters.length === 0
        ? undefined
        : firstSet(wanted, [...members.voters, ...members.learners]);
    }
    if (isChanging(set) && this.confirmed.get(id) === set.epoch) return settledSet(set);
    const current = wantedNodesOf(set);
    // If a further voter failed before it had caught up, a first set could neither settle nor get a replacement.
    const wanted =
      set.settledEpoch === 0 ? choice.trimmed(current) : choice.mended(this.withoutStalled(id, set));
    if (wanted.voters.length === 0 || areSame(wanted, current)) return undefined;
    const next = changedSet(set, wanted);
    return typeof next === "string" ? undefined : next;
  }

  /** A node can leave the cluster only when the set has settled. That must not wait for a copy to a silent node. */
  private withoutStalled(group: number, set: ReplicaSet): WantedNodes {
    const { directory, reports, isSilent } = this.options;
    const wanted = wantedNodesOf(set);
    if (!set.leaving.some((id) => directory.nodes.get(nodeOfReplica(id))?.isLeaving === true)) return wanted;
    const reported = reports.groupOf(group);
    if (reported === undefined || reported.leader === 0) return wanted;
    const votes = (node: number): boolean =>
      reported.replicas.some((each) => each.node === node && each.isVoter);
    return { ...wanted, voters: wanted.voters.filter((node) => votes(node) || !isSilent(node)) };
  }

  protected async poll(): Promise<void> {
    const { control, catalog, firstFactor, isUsable, isSilent, isRecovering, drainingNodes } = this.options;
    if (!this.knowsAllNodes || isRecovering()) return;
    const { factor, votingNodes, learningNodes } = control;
    if (factor === undefined) {
      const first = firstFactor();
      return first === undefined ? undefined : void (await control.setFactor(first));
    }
    const before = catalog.routes.catalog;
    const facts = [
      before.version,
      factor,
      votingNodes,
      learningNodes,
      votingNodes.map(isUsable),
      drainingNodes(),
      this.options.replicas.length,
    ].join(";");
    // Only the reports of leaders show which copies have stalled.
    const mayStall =
      votingNodes.some(isSilent) && before.groups.some(({ replicas }) => replicas && isChanging(replicas));
    if (facts === this.restingFacts && !mayStall) return;
    if (this.plan(before).size === 0) {
      this.restingFacts = facts;
      return;
    }
    let sets = new Map<number, ReplicaSet>();
    // The change may wait for a lock, and nodes may leave meanwhile.
    const outcome = await catalog.writer.change(before.version, (current) => {
      sets = this.plan(current);
      return sets.size === 0 || isRecovering() ? "needless" : withReplicas(current, sets);
    });
    if (outcome === "changed") for (const [group, set] of sets) this.log(group, set);
  }

  private log(group: number, set: ReplicaSet): void {
    const message = isChanging(set)
      ? "the replicas of a shard begin to change"
      : "a shard has its wanted replicas";
    this.options.logger.info({ group, nodes: wantedNodesOf(set).voters }, message);
  }

  /** This node leads group 1, and its list of nodes shows everything that earlier leaders have committed. */
  private get knowsAllNodes(): boolean {
    const { replicas, directory } = this.options;
    const { status, configuration } = replicas[0]!.raft;
    if (!status.leading) return false;
    if (status.term !== this.leadership.term)
      this.leadership = { term: status.term, afterIndex: status.lastIndex };
    const hasRows = configuration.voters.every((node) => directory.nodes.has(node));
    return hasRows && directory.reaches(this.leadership.afterIndex);
  }
}

/** Whether a new replica is being filled. */
function isCopying({ voters, learners, settledEpoch }: ReplicaSet): boolean {
  return [...voters, ...learners].some((id) => generationOfReplica(id) > settledEpoch);
}

function areSame(one: WantedNodes, other: WantedNodes): boolean {
  const isSame = (some: readonly number[], others: readonly number[]): boolean =>
    some.length === others.length && some.every((node) => others.includes(node));
  return isSame(one.voters, other.voters) && isSame(one.learners, other.learners);
}

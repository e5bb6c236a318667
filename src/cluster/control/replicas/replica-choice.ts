// Chooses nodes for replicas, so that each group has as many voters as the replication factor says. It moves nothing for balance: that
// is the balancer's work. A group rather has too few voters than two on one machine.
import { sharesMachine } from "../../../base/primitives/index";
import { wantedNodesOf } from "../../../database/routing/index";
import type { Catalog, WantedNodes } from "../../../database/routing/index";

export interface ChoiceFacts {
  readonly factor: number;
  readonly votingNodes: readonly number[];
  readonly learningNodes: readonly number[];
  /** The node is connected, is not being emptied, and its disk has space. */
  readonly isUsable: (node: number) => boolean;
  /** Empty if the node has none. */
  readonly zoneOf: (node: number) => string;
}

/** It counts its own choices, so that a series of them spreads over the nodes. */
export class ReplicaChoice {
  private readonly counts = new Map<number, number>();

  constructor(
    { groups }: Catalog,
    private readonly facts: ChoiceFacts,
  ) {
    for (const { replicas, isRemoved } of groups) {
      if (replicas !== undefined && !isRemoved) this.count(wantedNodesOf(replicas).voters, 1);
    }
  }

  /** The voters of a new group. It takes nodes that are down if there are too few others. */
  forNewGroup(): number[] {
    return this.extended([], this.facts.votingNodes);
  }

  /** The nodes that keep their replicas of a group that was on every node so far. */
  among({ voters, learners }: WantedNodes): WantedNodes {
    const { votingNodes, learningNodes } = this.facts;
    const candidates = voters.filter((node) => votingNodes.includes(node));
    return {
      voters: this.extended([], candidates),
      learners: learners.filter((node) => learningNodes.includes(node)),
    };
  }

  /** Without the nodes that leave the cluster, and with the right number of voters. Keeps as many replicas as it can. */
  mended({ voters, learners }: WantedNodes): WantedNodes {
    const { votingNodes, learningNodes, isUsable, factor } = this.facts;
    this.count(voters, -1);
    const staying = voters.filter((node) => votingNodes.includes(node));
    const promoted = learners.filter((node) => votingNodes.includes(node));
    const kept = staying.length > factor ? this.best([], staying) : this.best(staying, promoted);
    return { voters: this.extended(kept, votingNodes.filter(isUsable)), learners: learningNodes };
  }

  /** Like `mended`, but it only takes replicas away. No node gets a replica or a vote. */
  trimmed({ voters, learners }: WantedNodes): WantedNodes {
    const { votingNodes, learningNodes } = this.facts;
    this.count(voters, -1);
    const staying = voters.filter((node) => votingNodes.includes(node));
    return {
      voters: this.extended([], staying),
      learners: learners.filter((node) => votingNodes.includes(node) || learningNodes.includes(node)),
    };
  }

  private extended(voters: readonly number[], candidates: readonly number[]): number[] {
    const chosen = this.best(voters, candidates);
    this.count(chosen, 1);
    return chosen;
  }

  /** Adds the best candidates until there are enough voters: usable ones, then those in a further zone, then those with few replicas. */
  private best(voters: readonly number[], candidates: readonly number[]): number[] {
    const { factor, isUsable, zoneOf } = this.facts;
    const chosen = [...voters];
    const sharersOf = (node: number): number =>
      zoneOf(node) === "" ? 0 : chosen.filter((other) => zoneOf(other) === zoneOf(node)).length;
    const compare = (one: number, other: number): number =>
      Number(isUsable(other)) - Number(isUsable(one)) ||
      sharersOf(one) - sharersOf(other) ||
      (this.counts.get(one) ?? 0) - (this.counts.get(other) ?? 0);
    while (chosen.length < factor) {
      const [next] = candidates
        .filter((node) => !chosen.includes(node) && !sharesMachine(node, chosen))
        .sort(compare);
      if (next === undefined) break;
      chosen.push(next);
    }
    return chosen;
  }

  private count(nodes: readonly number[], by: number): void {
    for (const node of nodes) this.counts.set(node, (this.counts.get(node) ?? 0) + by);
  }
}

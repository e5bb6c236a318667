// Which member serves which slots, in the terms of Redis: a member that leads groups is the master of their slots, and the others that
// have these groups are replicas.
//
// While a group has no leader, its last one is shown as a master that has failed.
import { SLOT_COUNT } from "../../../base/primitives/index";
import type { ClusterMember } from "../../../database/facade/index";
import type { Placement, Site } from "../../../database/kv/index";
import type { Topology } from "./topology";

/** Adjacent slots with the same master and the same replicas. */
export interface SlotRange {
  readonly first: number;
  readonly last: number;
  readonly master: ClusterMember;
  /** False while the group of these slots has no leader. */
  readonly isServed: boolean;
  /** The ids of the members that have these slots, in order. undefined if all have them. */
  readonly holders: readonly number[] | undefined;
}

export class SlotMap {
  /** By group. */
  private readonly lastLeaders = new Map<number, number>();

  constructor(
    private readonly topology: Topology,
    private readonly placement: () => Placement,
  ) {}

  /** In order. Slots whose leader was never known are missing. */
  get ranges(): readonly SlotRange[] {
    const placement = this.placement();
    const ranges: SlotRange[] = [];
    const add = (first: number, end: number, site: Site): void => {
      const master = this.masterOf(site);
      if (master === undefined) return;
      const isServed = this.leaderOf(site) !== 0;
      const nodes = placement.nodesOf?.(site.group);
      const holders = nodes && [...nodes.voters, ...nodes.learners].sort((one, other) => one - other);
      const before = ranges.at(-1);
      if (
        before?.last === first - 1 &&
        before.master.id === master.id &&
        before.isServed === isServed &&
        before.holders?.join() === holders?.join()
      ) {
        ranges[ranges.length - 1] = { ...before, last: end - 1 };
      } else ranges.push({ first, last: end - 1, master, isServed, holders });
    };
    if (placement.only !== undefined) {
      add(0, SLOT_COUNT, placement.only);
      return ranges;
    }
    for (let first = 0; first < SLOT_COUNT;) {
      const site = placement.siteOf(first);
      let end = first + 1;
      while (end < SLOT_COUNT && placement.siteOf(end) === site) end++;
      add(first, end, site);
      first = end;
    }
    return ranges;
  }

  /** All slots as one range of the master. Outside cluster mode, every member serves them. */
  get asOneRange(): readonly SlotRange[] {
    const { master, hasLeader: isServed } = this.topology;
    return master === undefined
      ? []
      : [{ first: 0, last: SLOT_COUNT - 1, master, isServed, holders: undefined }];
  }

  /** The member that leads the group, or the last one known to have led it. */
  masterOf(site: Site): ClusterMember | undefined {
    if (this.isOnly(site)) return this.topology.master;
    const leader = this.leaderOf(site);
    if (leader !== 0) this.lastLeaders.set(site.group, leader);
    return this.topology.member(this.lastLeaders.get(site.group) ?? 0);
  }

  /** 0 if this node knows none. */
  leaderOf(site: Site): number {
    return this.isOnly(site) ? this.topology.view.leader : site.leader;
  }

  private isOnly(site: Site): boolean {
    return site === this.placement().only;
  }
}

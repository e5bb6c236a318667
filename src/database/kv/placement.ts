// Which group owns which keys, as this node sees it. Adapters ask one question: *which evaluator serves this command?*
//
// While there is one group, `only` answers it, and nothing is hashed. With several groups, a command's slot leads to its site.
// A slot may move to another group at any time, so ask again after every wait.
import type { ByteString } from "../../base/primitives/index";
import type { Route, WantedNodes } from "../routing/index";
import type { Evaluator } from "./evaluator";
import type { ReadOnlyGroups } from "./read-only-groups";
import type { StandbyState } from "./standby-state";

/** A group, as one node sees it. */
export interface Site {
  readonly group: number;
  /** The node that leads the group, as far as this node knows; 0 if it knows none. */
  readonly leader: number;
  /** The term in which it leads. */
  readonly term: number;
  /** This node's replica. It runs commands while it is `available`. undefined if this node has no replica. */
  readonly evaluator: Evaluator | undefined;
}

/** Counts the requests of this node's own clients, so that leaders can follow them. */
export interface ArrivalCounter {
  /** Call this once for each request. The group is 0 if there are several. */
  add(group: number): void;
  /** The latest request reaches into several groups. Further calls for it do not count. */
  addSpanning(): void;
  /** The client of a request has chosen this node because it leads. */
  addRouted(): void;
  /** A client was told the leader of each slot, so it may send its requests there. */
  addShownMap(): void;
}

export interface Placement {
  /** The site of all keys while there is only one group. */
  readonly only: Site | undefined;
  siteOf(slot: number): Site;
  groupOfOrderedKey(key: ByteString): number;
  /** Group 1 comes first. It always exists and has a replica on every node. */
  readonly all: readonly Site[];
  /** On the leader of group 1: false while it has changed the catalog, and `all` may lack a new group. */
  readonly isCurrent?: boolean;
  /** The routes of this node's catalog, without what it knows ahead of that. The list never changes: a new catalog has another one. */
  readonly slotRoutes?: readonly Route[];
  /** The nodes whose replicas of a group have caught up once. undefined if every node has one. */
  nodesOf?(group: number): WantedNodes | undefined;
  readonly readOnly?: ReadOnlyGroups;
  readonly standby?: StandbyState | undefined;
  readonly arrivals?: ArrivalCounter;
}

/** Whether a node has a replica of the group that has caught up once. */
export function holdsReplica(placement: Placement, group: number, node: number): boolean {
  const nodes = placement.nodesOf?.(group);
  return nodes === undefined || nodes.voters.includes(node) || nodes.learners.includes(node);
}

/** Whether this node's replica can serve reads. A new one may wait for its snapshot for minutes, and a leaving one gets no more entries. */
export function hasUsableReplica(placement: Placement, { evaluator, group }: Site, self: number): boolean {
  return evaluator !== undefined && (evaluator.leads || holdsReplica(placement, group, self));
}

/**
 * Whether one node leads both groups, and their voters are on the same nodes, as far as this node knows. That leader can commit
 * their batches together. It has the last word (`Evaluator.mayJoin`).
 */
export function areTogether(placement: Placement, one: Site, other: Site): boolean {
  if (one.leader === 0 || one.leader !== other.leader) return false;
  const [ours, theirs] = [placement.nodesOf?.(one.group)?.voters, placement.nodesOf?.(other.group)?.voters];
  if (ours === undefined || theirs === undefined) return true;
  return ours.length === theirs.length && ours.every((node) => theirs.includes(node));
}

/** One group owns all keys. */
export class SinglePlacement implements Placement {
  readonly all: readonly Site[];

  constructor(readonly only: Site) {
    this.all = [only];
  }

  siteOf(): Site {
    return this.only;
  }

  groupOfOrderedKey(): number {
    return this.only.group;
  }
}

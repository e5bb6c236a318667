// A plan in the making, with the cluster as it will be after the steps so far. Each rule sees the steps of the rules before it.
import { FIRST_GROUP } from "../../../../database/routing/index";
import type { Cause, NodePicture, Picture, Plan, ShardPicture, Step, Wishes } from "./picture";

export interface DraftNode extends NodePicture {
  /** The shards that it will hold, except shard 1. */
  readonly shards: Set<DraftShard>;
  readonly led: Set<DraftShard>;
  /** The sums of their weights. */
  diskWeight: number;
  leaderWeight: number;
  /** The copies that it is receiving, and their size. */
  arriving: number;
  arrivingBytes: number;
}

export interface DraftShard extends ShardPicture {
  readonly diskWeight: number;
  readonly leaderWeight: number;
  /** Its leader's busy time, divided among that node's shards by their load. */
  readonly busyPercent: number;
  replicas: readonly number[];
  isChanging: boolean;
  leader: number;
  isLeaderResting: boolean;
}

/** Every replica counts as this much larger. So small shards are spread by their number, and their exact sizes move nothing. */
const BASE_BYTES = 32 * 2 ** 20;
/** The same for leaders and their load. */
const BASE_ROWS_PER_SECOND = 5000;
/** Smaller differences between two nodes are ignored. */
const TOLERANCE = 0.1;

export class Draft {
  readonly nodes: readonly DraftNode[];
  readonly shards: readonly DraftShard[];
  /** All except shard 1, which every node holds. */
  readonly placed: readonly DraftShard[];
  /** The nodes that are up and stay. */
  readonly usable: readonly DraftNode[];
  /** Shards whose copies stay on the same nodes, although that leaves the disks uneven. */
  readonly keptTogether = new Set<DraftShard>();
  private readonly byId: ReadonlyMap<number, DraftNode>;
  private readonly steps: Step[] = [];
  private readonly obstacles = new Map<string, Set<number>>();

  constructor(
    readonly picture: Picture,
    readonly wishes: Wishes,
  ) {
    this.nodes = picture.nodes.map((node) => ({
      diskWeight: 0,
      leaderWeight: 0,
      arriving: 0,
      arrivingBytes: 0,
      shards: new Set(),
      led: new Set(),
      ...node,
    }));
    this.byId = new Map(this.nodes.map((node) => [node.node, node]));
    this.usable = this.nodes.filter(
      ({ state, isDraining, mayVote }) => state === "up" && mayVote && !isDraining,
    );
    const loads = new Map<number, number>();
    for (const { leader, rowsPerSecond } of picture.shards)
      loads.set(leader, (loads.get(leader) ?? 0) + rowsPerSecond);
    this.shards = picture.shards.map((shard) => ({
      diskWeight: BASE_BYTES + shard.bytes,
      leaderWeight:
        shard.shard === FIRST_GROUP && !shard.hasKeys ? 0 : BASE_ROWS_PER_SECOND + shard.rowsPerSecond,
      busyPercent:
        ((this.nodeOf(shard.leader)?.busyPercent ?? 0) * shard.rowsPerSecond) /
        (loads.get(shard.leader) || 1),
      ...shard,
      isLeaderResting: wishes.isSpreading ? shard.failedSuccessor !== 0 : shard.isLeaderResting,
    }));
    this.placed = this.shards.filter(({ shard }) => shard !== FIRST_GROUP);
    for (const shard of this.shards) this.lead(shard, shard.leader);
    for (const shard of this.placed) {
      for (const node of shard.replicas) this.hold(shard, node, shard.arriving.includes(node));
    }
  }

  /** undefined if the node has left the cluster. */
  nodeOf(id: number): DraftNode | undefined {
    return this.byId.get(id);
  }

  get stepCount(): number {
    return this.steps.length;
  }

  moveReplica(shard: DraftShard, from: number, to: number, cause: Cause): void {
    const source = this.nodeOf(from);
    if (source?.shards.delete(shard) === true) source.diskWeight -= shard.diskWeight;
    this.hold(shard, to, true);
    shard.replicas = [...shard.replicas.filter((node) => node !== from), ...(to === 0 ? [] : [to])];
    shard.isChanging = true;
    this.add({ kind: "moveReplica", shard: shard.shard, from, to, cause });
  }

  moveLeader(shard: DraftShard, to: number, cause: Cause): void {
    const from = shard.leader;
    const source = this.nodeOf(from);
    if (source?.led.delete(shard) === true) source.leaderWeight -= shard.leaderWeight;
    this.lead(shard, to);
    shard.leader = to;
    shard.isLeaderResting = true;
    this.add({ kind: "moveLeader", shard: shard.shard, from, to, cause });
  }

  hasMovedLeader({ shard }: DraftShard): boolean {
    return this.steps.some((step) => step.kind === "moveLeader" && step.shard === shard);
  }

  add(step: Step): void {
    this.steps.push(step);
  }

  /** Notes why something is not done. */
  refrain(reason: string, shard?: ShardPicture): void {
    const shards = this.obstacles.get(reason) ?? new Set();
    this.obstacles.set(reason, shard === undefined ? shards : shards.add(shard.shard));
  }

  finish(): Plan {
    const obstacles = [...this.obstacles].map(([reason, shards]) => ({ reason, shards: [...shards] }));
    return { steps: this.steps, obstacles };
  }

  private hold(shard: DraftShard, id: number, isArriving: boolean): void {
    const node = this.nodeOf(id);
    if (node === undefined) return;
    node.shards.add(shard);
    node.diskWeight += shard.diskWeight;
    if (!isArriving) return;
    node.arriving++;
    node.arrivingBytes += shard.bytes;
  }

  private lead(shard: DraftShard, id: number): void {
    const node = this.nodeOf(id);
    if (node === undefined) return;
    node.led.add(shard);
    node.leaderWeight += shard.leaderWeight;
  }
}

export function isUneven(high: number, low: number): boolean {
  return high - low > TOLERANCE * high;
}

/**
 * Whether moving `weight` from `high` to `low` leaves at most a third of their difference in the other direction. Example: 3 and 1
 * become 2 and 2. But 2 and 1 stay, also if the figures waver by a third. So no move is undone by the next one.
 */
export function evensOut(weight: number, high: number, low: number): boolean {
  return weight > 0 && isUneven(high, low) && 3 * weight <= 2 * (high - low);
}

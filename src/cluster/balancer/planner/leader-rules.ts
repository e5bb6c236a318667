// Which nodes lead. Leaders do most of the work, so their load is evened out. Idle shards are spread by their number.
import { FIRST_GROUP } from "../../../routing/index";
import { evensOut } from "./draft";
import type { Draft, DraftNode, DraftShard } from "./draft";

/** Handing over delays the clients of a shard for some milliseconds, so a node hands over only a few at once. */
const MAX_AT_ONCE = 8;
/** Bounds the search. A node that leads many shards almost always finds a direct handover. */
const MAX_DETOURS = 16;

interface Handover {
  readonly shard: DraftShard;
  readonly to: DraftNode;
}

/** The handovers that each node could make when the round began. */
type Choices = ReadonlyMap<DraftNode, readonly Handover[]>;

/** The leaders of a draining node leave with their replicas. Only shard 1 stays, so its leader has to move by itself. */
export function relieveDraining(draft: Draft): void {
  const first = draft.shards.find(({ shard }) => shard === FIRST_GROUP);
  if (first === undefined || first.isLeaderResting || draft.nodeOf(first.leader)?.isDraining !== true) return;
  const [to] = successors(draft, first).sort((one, other) => one.leaderWeight - other.leaderWeight);
  if (to !== undefined) draft.moveLeader(first, to.node, "drain");
}

export function evenOutLeaders(draft: Draft): void {
  const choices: Choices = new Map(draft.usable.map((node) => [node, handoversOf(draft, node)]));
  const handedOver = new Map<DraftNode, number>();
  let sources = draft.usable;
  while (sources.length > 0) {
    const source = sources.reduce((one, other) => (other.leaderWeight > one.leaderWeight ? other : one));
    const count = handedOver.get(source) ?? 0;
    const handovers = count < MAX_AT_ONCE ? relief(draft, source, choices) : [];
    for (const { shard, to } of handovers) draft.moveLeader(shard, to.node, "leaders");
    handedOver.set(source, count + 1);
    if (handovers.length === 0) sources = sources.filter((node) => node !== source);
  }
}

/** The handovers that relieve the node best. */
function relief(draft: Draft, source: DraftNode, choices: Choices): readonly Handover[] {
  const high = source.leaderWeight;
  const lowest = draft.usable.reduce((least, { leaderWeight }) => Math.min(least, leaderWeight), high);
  const possible = choices
    .get(source)!
    .filter(({ shard }) => shard.leader === source.node && evensOut(shard.leaderWeight, high, lowest));
  const ready = possible.filter(({ shard }) => !shard.isLeaderResting);
  const gain = ({ shard: { leaderWeight }, to }: Handover): number =>
    leaderWeight * (high - to.leaderWeight - leaderWeight);
  const [direct] = ready.filter((each) => helps(each, high)).sort((one, other) => gain(other) - gain(one));
  const handovers = direct === undefined ? detour(ready, high, choices) : [direct];
  const resting = handovers.length === 0 ? possible.find((each) => helps(each, high)) : undefined;
  if (resting !== undefined)
    draft.refrain("their leaders have moved lately, and rest for a minute", resting.shard);
  return handovers;
}

/**
 * Two handovers in a row. Example: A leads two shards, B one and C none, but C has no copy of A's shards. Then A hands one to B,
 * and B hands its own to C.
 */
function detour(ready: readonly Handover[], high: number, choices: Choices): readonly Handover[] {
  for (const first of ready.slice(0, MAX_DETOURS)) {
    const moved = first.shard.leaderWeight;
    const second = choices
      .get(first.to)!
      .find(
        (each) =>
          helps(each, high) &&
          !each.shard.isLeaderResting &&
          evensOut(moved, high, each.to.leaderWeight) &&
          first.to.leaderWeight + moved - each.shard.leaderWeight <= high - moved / 2,
      );
    if (second !== undefined) return [first, second];
  }
  return [];
}

function helps({ shard, to }: Handover, high: number): boolean {
  return evensOut(shard.leaderWeight, high, to.leaderWeight);
}

/** The leader of shard 1 stays: the balancer runs there, and would forget which shards rest. */
function handoversOf(draft: Draft, source: DraftNode): Handover[] {
  const handovers: Handover[] = [];
  for (const shard of source.led) {
    if (shard.shard === FIRST_GROUP || shard.isChanging || shard.isInJob) continue;
    for (const to of successors(draft, shard)) handovers.push({ shard, to });
  }
  return handovers;
}

function successors(draft: Draft, { current, leader }: DraftShard): DraftNode[] {
  const mayLead = (node: DraftNode | undefined): node is DraftNode =>
    node?.state === "up" && node.node !== leader && !node.isDraining && !node.isUnsteady && !node.isShort;
  return current.map((id) => draft.nodeOf(id)).filter(mayLead);
}

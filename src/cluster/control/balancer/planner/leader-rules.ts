// Which nodes lead. A leader goes to its home, where its requests arrive. The others are evened out by their load, and idle ones by their number.
import { FIRST_GROUP } from "../../../../database/routing/index";
import { evensOut } from "./draft";
import type { Draft, DraftNode, DraftShard } from "./draft";
import { isFitToLead, mayLead } from "./picture";
import type { Obstacle, Picture, ShardPicture, Wishes } from "./picture";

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
  const to = lightest(successors(draft, first)) ?? lightest(fitFollowers(draft, first));
  if (to !== undefined) draft.moveLeader(first, to.node, "drain");
}

/** Brings leaders into the zone that an operator has chosen. An election knows nothing of it, so a shard survives the loss of that zone. */
export function keepPin(draft: Draft): void {
  const zone = draft.picture.leaderZone;
  if (zone === undefined) return;
  const outside = draft.shards.filter(({ leader }) => leader !== 0 && draft.nodeOf(leader)?.zone !== zone);
  handOverEach(draft, outside, "pin", (shard) => {
    const possible = successors(draft, shard);
    if (possible.length === 0)
      draft.refrain(`no node in zone ${zone} has a current copy and can lead them`, shard);
    return (
      possible.find(({ node }) => node === draft.wishes.homes.get(shard.shard)?.node) ?? lightest(possible)
    );
  });
}

export function followClients(draft: Draft): void {
  const homeOf = ({ shard }: DraftShard): number => draft.wishes.homes.get(shard)?.node ?? 0;
  const away = draft.shards.filter(
    (shard) => shard.leader !== 0 && ![0, shard.leader].includes(homeOf(shard)),
  );
  handOverEach(draft, away, "clients", (shard) => {
    const to = successors(draft, shard).find(({ node }) => node === homeOf(shard));
    if (to === undefined)
      draft.refrain(`node ${homeOf(shard)} is to lead them, but cannot take over yet`, shard);
    return to;
  });
}

function handOverEach(
  draft: Draft,
  shards: readonly DraftShard[],
  cause: "pin" | "clients",
  choose: (shard: DraftShard) => DraftNode | undefined,
): void {
  const counts = new Map<number, number>();
  // Shard 1 comes last, because the balancer moves with it.
  for (const shard of shards.toReversed()) {
    const count = counts.get(shard.leader) ?? 0;
    const to = count < MAX_AT_ONCE && !draft.hasMovedLeader(shard) ? choose(shard) : undefined;
    if (to === undefined) continue;
    if (shard.isChanging || shard.isInJob) {
      draft.refrain("their leaders stay while their copies or keys move, or while they are read-only", shard);
    } else if (shard.failedSuccessor === to.node) {
      draft.refrain(`node ${to.node} has not taken them over, and is asked again in a few seconds`, shard);
    } else {
      counts.set(shard.leader, count + 1);
      draft.moveLeader(shard, to.node, cause);
    }
  }
}

/** Each shard appears once. */
export function explainLeaders({ isOn, leaderZone, shards }: Picture, wishes: Wishes): Obstacle[] {
  const pin = leaderZone === undefined ? "" : ` within zone ${leaderZone}`;
  const byReason = new Map<string, number[]>();
  const reasonOf = ({ shard, hasKeys }: ShardPicture): string => {
    if (!isOn) return `they stay where they are${pin}, because the balancer is off`;
    if (shard === FIRST_GROUP && !hasKeys)
      return `its leader stays where it is${pin}, because it has no keys`;
    return wishes.homes.get(shard)?.reason ?? `they are evened out${pin}, ${wishes.whyEven}`;
  };
  for (const shard of shards) {
    const reason = reasonOf(shard);
    if (!byReason.has(reason)) byReason.set(reason, []);
    byReason.get(reason)!.push(shard.shard);
  }
  return [...byReason].map(([reason, ids]) => ({ reason, shards: ids }));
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

/** The leader of shard 1 is not evened out: the balancer runs there, and would forget which shards rest. */
function handoversOf(draft: Draft, source: DraftNode): Handover[] {
  const handovers: Handover[] = [];
  for (const shard of source.led) {
    if (shard.shard === FIRST_GROUP || shard.isChanging || shard.isInJob) continue;
    if (draft.wishes.homes.has(shard.shard)) continue;
    for (const to of successors(draft, shard)) handovers.push({ shard, to });
  }
  return handovers;
}

function successors(draft: Draft, shard: DraftShard): DraftNode[] {
  return fitFollowers(draft, shard).filter((node) => mayLead(node, draft.picture));
}

/** In any zone. */
function fitFollowers(draft: Draft, { current, leader }: DraftShard): DraftNode[] {
  return current
    .flatMap((id) => draft.nodeOf(id) ?? [])
    .filter((node) => node.node !== leader && isFitToLead(node));
}

function lightest(nodes: readonly DraftNode[]): DraftNode | undefined {
  return nodes.toSorted((one, other) => one.leaderWeight - other.leaderWeight)[0];
}

// Where the copies of shards belong: repairs, drains, zones, common use and disks. replicas/ keeps their number, and empties nodes that are
// being removed.
import { machineOf } from "../../../../base/primitives/index";
import { evensOut, isUneven } from "./draft";
import type { Draft, DraftNode, DraftShard } from "./draft";
import type { Cause } from "./picture";

/** A node receives no more copies at once. */
const MAX_ARRIVING = 2;
const MAX_DISK_SHARE = 0.8;

/** More shards, or more data than this many full ones, need the space and the disks of all nodes. */
const MAX_SHARDS_TOGETHER = 16;
const MAX_SPLITS_TOGETHER = 4;

const NO_ROOM = "no other node is up and has room for a copy; add a node";
const QUEUED = "they wait until earlier copies have arrived";

/** Replaces the copies of lost nodes. Shards with the fewest current copies come first. */
export function repair(draft: Draft): void {
  const isLost = (node: number): boolean => (draft.nodeOf(node)?.state ?? "lost") === "lost";
  const damaged = draft.placed.filter(({ replicas }) => replicas.some(isLost));
  for (const shard of damaged.sort((one, other) => one.current.length - other.current.length)) {
    // The shard's leader may still reach a node that this one does not.
    const lost = shard.replicas.find((node) => isLost(node) && !shard.current.includes(node));
    if (lost !== undefined) vacate(draft, shard, lost, "repair");
  }
}

export function drain(draft: Draft): void {
  for (const node of draft.nodes.filter(({ isDraining, mayVote }) => isDraining && mayVote)) {
    for (const shard of [...node.shards]) vacate(draft, shard, node.node, "drain");
  }
}

export function separateZones(draft: Draft): void {
  for (const shard of draft.placed) {
    const crowded = shard.replicas.some((node) => neighbours(draft, shard, node, node) > 0);
    if (!crowded || !isMovable(shard)) continue;
    const from = leastNeeded(draft, shard);
    const [best] = destinations(draft, shard, from, "zones");
    if (
      best === undefined ||
      neighbours(draft, shard, from, best.node) >= neighbours(draft, shard, from, from)
    )
      continue;
    place(draft, shard, from, "zones");
  }
}

/** Gives each shard a copy in the zone to which the leaders are pinned. */
export function copyIntoZone(draft: Draft): void {
  const zone = draft.picture.leaderZone;
  if (zone === undefined) return;
  for (const shard of draft.placed) {
    if (!isMovable(shard) || shard.replicas.some((node) => draft.nodeOf(node)?.zone === zone)) continue;
    const from = leastNeeded(draft, shard);
    const to = destinations(draft, shard, from, "pin").find(
      (node) => node.zone === zone && node.arriving < MAX_ARRIVING,
    );
    if (to !== undefined) draft.moveReplica(shard, from, to.node, "pin");
  }
}

/** Shards that are used together get the nodes of one of them. Only then can they share a leader and its commits. */
export function keepTogether(draft: Draft): void {
  const { together, ranking } = draft.wishes;
  const ids = new Set(together);
  const shards = draft.placed.filter(({ shard }) => ids.has(shard));
  if (shards.length < 2 || draft.usable.length <= draft.picture.copies!) return;
  const bytes = shards.reduce((sum, shard) => sum + shard.bytes, 0);
  const isAligned = shards.every(({ replicas }) =>
    replicas.every((node) => shards[0]!.replicas.includes(node)),
  );
  // Sizes waver, so shards that are together may stay a little longer.
  const maxBytes = MAX_SPLITS_TOGETHER * draft.picture.splitBytes * (isAligned ? 1.25 : 1);
  if (shards.length > MAX_SHARDS_TOGETHER || bytes > maxBytes) return;
  for (const shard of shards) draft.keptTogether.add(shard);
  const isUsable = (id: number): boolean => draft.usable.some(({ node }) => node === id);
  const models = shards.filter(({ replicas }) => replicas.every(isUsable));
  const entrance = ranking.find((node) => models.some(({ replicas }) => replicas.includes(node)));
  const model = models.find(({ replicas }) => replicas.includes(entrance ?? 0));
  if (model === undefined) return;
  // The entrance comes last. Otherwise a shard that is half way could become the model.
  const targets = model.replicas.toSorted(
    (one, other) => Number(one === entrance) - Number(other === entrance),
  );
  for (const shard of shards) if (isMovable(shard)) align(draft, shard, targets);
}

/** Moves one copy of the shard to one of the targets. */
function align(draft: Draft, shard: DraftShard, targets: readonly number[]): void {
  const surplus = shard.replicas.filter((node) => !targets.includes(node));
  const moves = targets.flatMap((id) => surplus.map((from) => ({ from, to: draft.nodeOf(id)! })));
  const open = moves.filter(({ from, to }) => mayTake(to, shard, from));
  const move = open.find(
    ({ from, to }) => !worsensZones(draft, shard, from, to) && hasRoom(to, shard.bytes, "together"),
  );
  if (move === undefined) {
    if (open.length > 0)
      draft.refrain(
        "they are used with other shards, but zones or full disks keep their copies apart",
        shard,
      );
  } else if (move.to.arriving >= MAX_ARRIVING) draft.refrain(QUEUED, shard);
  else draft.moveReplica(shard, move.from, move.to.node, "together");
}

/** Whether a move crowds a zone, or takes the last copy out of the zone to which the leaders are pinned. */
function worsensZones(draft: Draft, shard: DraftShard, from: number, to: DraftNode): boolean {
  const { leaderZone } = draft.picture;
  const before = neighbours(draft, shard, from, from);
  if (neighbours(draft, shard, from, to.node) > before) return true;
  return (
    leaderZone !== undefined &&
    draft.nodeOf(from)?.zone === leaderZone &&
    to.zone !== leaderZone &&
    before === 0
  );
}

/** Each node that holds little takes copies from the fullest nodes that have a fitting one. */
export function evenOutDisks(draft: Draft): void {
  const byWeight = (): DraftNode[] =>
    [...draft.usable].sort((one, other) => one.diskWeight - other.diskWeight);
  for (const target of byWeight()) {
    while (target.arriving < MAX_ARRIVING && takeOne(draft, target, byWeight().reverse()));
  }
}

function takeOne(draft: Draft, target: DraftNode, sources: readonly DraftNode[]): boolean {
  for (const source of sources) {
    if (!isUneven(source.diskWeight, target.diskWeight)) return false;
    // Copies of this size also even out their number. A node with a few large ones could not lead its share of the shards.
    const ideal =
      (source.diskWeight - target.diskWeight) / Math.max(2, source.shards.size - target.shards.size);
    // A follower's copy moves without a change of the leader.
    const cost = (shard: DraftShard): number =>
      Math.abs(ideal - shard.diskWeight) + (shard.leader === source.node ? ideal / 4 : 0);
    const fitting = [...source.shards].filter((shard) => mayEvenOut(draft, shard, source, target));
    const [shard] = fitting.sort((one, other) => cost(one) - cost(other));
    if (shard === undefined) continue;
    draft.moveReplica(shard, source.node, target.node, "disks");
    return true;
  }
  return false;
}

function mayEvenOut(draft: Draft, shard: DraftShard, source: DraftNode, target: DraftNode): boolean {
  if (
    !mayTake(target, shard, source.node) ||
    !evensOut(shard.diskWeight, source.diskWeight, target.diskWeight)
  )
    return false;
  if (worsensZones(draft, shard, source.node, target)) return false;
  if (draft.keptTogether.has(shard) && hasRoom(source, 0, "disks")) {
    draft.refrain(
      "disks are uneven, but commands use these shards together, so they share their nodes",
      shard,
    );
  } else if (!hasRoom(target, shard.bytes, "disks")) {
    draft.refrain(`node ${target.node} holds less than others, but its disk would be over 80 % full`);
  } else if (shard.restingNodes.includes(source.node) || shard.restingNodes.includes(target.node)) {
    draft.refrain("their copies have moved lately, and rest before disks are evened out further", shard);
  } else if (shard.health !== "healthy" && !shard.isChanging) {
    draft.refrain("disks are uneven, but only healthy shards move", shard);
  } else {
    return isMovable(shard);
  }
  return false;
}

/** Two copies of a shard never share a machine. */
function mayTake(target: DraftNode, shard: DraftShard, from: number): boolean {
  const machine = machineOf(target.node);
  return (
    !target.shards.has(shard) && shard.replicas.every((node) => node === from || machineOf(node) !== machine)
  );
}

function isMovable({ health, isChanging, isInJob }: DraftShard): boolean {
  return health === "healthy" && !isChanging && !isInJob;
}

/** Takes the shard off a node. Another node gets a copy, unless there are enough. */
function vacate(draft: Draft, shard: DraftShard, from: number, cause: Cause): void {
  if (!mayChange(draft, shard, from)) return;
  if (shard.replicas.length <= draft.picture.copies!) return place(draft, shard, from, cause);
  const staying = shard.replicas.filter((node) => node !== from);
  if (2 * staying.filter((node) => shard.current.includes(node)).length > staying.length) {
    draft.moveReplica(shard, from, 0, cause);
  } else {
    draft.refrain("they keep a copy that their majority needs", shard);
  }
}

function mayChange(draft: Draft, shard: DraftShard, from: number): boolean {
  if (shard.health === "unhealthy") {
    draft.refrain("they have no majority, so their copies cannot change; start their nodes", shard);
    return false;
  }
  // A copy that is still arriving can be given up at any time. Otherwise a node that fails meanwhile would block the shard.
  return !shard.isChanging || shard.arriving.includes(from);
}

function place(draft: Draft, shard: DraftShard, from: number, cause: Cause): void {
  const best = destinations(draft, shard, from, cause);
  // Otherwise the copy would go to a full node only because the emptier ones are busy, and would have to move again.
  const lightest = best[0]?.diskWeight ?? 0;
  const isFit = ({ arriving, diskWeight }: DraftNode): boolean =>
    arriving < MAX_ARRIVING &&
    (cause === "repair" || !evensOut(shard.diskWeight, diskWeight + shard.diskWeight, lightest));
  const to = best.find(isFit);
  if (to !== undefined) draft.moveReplica(shard, from, to.node, cause);
  else draft.refrain(best.length === 0 ? NO_ROOM : QUEUED, shard);
}

/** The nodes in the best zones that could take the copy of `from`. The emptiest comes first. */
function destinations(draft: Draft, shard: DraftShard, from: number, cause: Cause): DraftNode[] {
  const possible = draft.usable.filter(
    (node) => mayTake(node, shard, from) && hasRoom(node, shard.bytes, cause),
  );
  const counts = possible.map(({ node }) => neighbours(draft, shard, from, node));
  const fewest = Math.min(...counts);
  const isFull = (node: DraftNode): number => Number(!hasRoom(node, shard.bytes, "disks"));
  return possible
    .filter((_, at) => counts[at] === fewest)
    .sort((one, other) => isFull(one) - isFull(other) || one.diskWeight - other.diskWeight);
}

/** A missing copy is worse than a disk that is filled beyond 80 %. So a repair may use half of the rest. */
export function hasRoom(node: DraftNode, bytes: number, cause: Cause): boolean {
  if (node.isShort || node.diskBytes === 0) return !node.isShort;
  const reserve = (node.diskBytes * (1 - MAX_DISK_SHARE)) / (cause === "repair" ? 2 : 1);
  return node.freeBytes - node.arrivingBytes - bytes >= reserve;
}

/** The number of the shard's copies in the zone of `node`, without that of `except`. */
function neighbours(draft: Draft, { replicas }: DraftShard, except: number, node: number): number {
  const zone = draft.nodeOf(node)?.zone ?? "";
  let count = 0;
  if (zone !== "")
    for (const other of replicas) if (other !== except && draft.nodeOf(other)?.zone === zone) count++;
  return count;
}

/** A copy in the most crowded zone: that of the fullest node. */
function leastNeeded(draft: Draft, shard: DraftShard): number {
  const crowd = (node: number): number => neighbours(draft, shard, node, node);
  const weight = (node: number): number => draft.nodeOf(node)?.diskWeight ?? 0;
  return [...shard.replicas].sort(
    (one, other) => crowd(other) - crowd(one) || weight(other) - weight(one),
  )[0]!;
}

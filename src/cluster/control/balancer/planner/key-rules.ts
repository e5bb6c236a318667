// When keys move between shards: emptying shard 1, splits and merges. Each is a job, and only one job runs at a time.
import { machineCount } from "../../../../base/primitives/index";
import { FIRST_GROUP } from "../../../../database/routing/index";
import { isUneven } from "./draft";
import type { Draft, DraftShard } from "./draft";
import type { Step } from "./picture";
import { hasRoom } from "./replica-rules";

/** A shard that keeps its leader busy for more than this share of the time is hot. */
const HOT_PERCENT = 50;
/** Commands over several shards cost two to five times the CPU time. With more of them, a split gains nothing. */
const MAX_MULTI_KEY_PERCENT = 10;
/** A split has not divided the load if one half has less than this share of the other's. */
const MIN_SIBLING_SHARE = 0.2;
/** Smaller shards are not divided only to give each node a part. */
const MIN_SPREAD_BYTES = 64 * 2 ** 20;

export function reshard(draft: Draft): void {
  const step =
    (hasCores(draft) ? occupyCores(draft) : emptyFirst(draft)) ??
    splitLarge(draft) ??
    splitHot(draft) ??
    spread(draft) ??
    mergeSmall(draft);
  if (step === undefined) return;
  if (draft.picture.hasJob) return draft.refrain("keys are to move, but an earlier job has not ended");
  if (draft.picture.hasGivenUp)
    return draft.refrain(
      "keys are to move, but the last job has failed or was cancelled; the next one waits for ten minutes",
    );
  if (
    draft.shards.some(({ health }) => health !== "healthy") ||
    draft.nodes.some(({ isDraining, shards }) => isDraining && shards.size > 0)
  ) {
    return draft.refrain("keys are to move when all shards are healthy and no node is being drained");
  }
  // A new shard holds a second copy of the moving keys until their old rows are compacted away.
  const needed = Math.min(
    draft.picture.copies ?? Infinity,
    machineCount(draft.usable.map(({ node }) => node)),
  );
  const bytes = "shard" in step ? draft.shards.find(({ shard }) => shard === step.shard)!.bytes / 2 : 0;
  if (draft.usable.filter((node) => hasRoom(node, bytes, step.cause)).length < needed) {
    return draft.refrain("keys are to move, but too many disks would be over 80 % full");
  }
  draft.add(step);
}

function hasSpareNodes({ picture: { copies }, usable }: Draft): boolean {
  return copies !== undefined && usable.length > copies;
}

function hasCores({ picture: { copies }, nodes }: Draft): boolean {
  return copies !== undefined && machineCount(nodes.map(({ node }) => node)) < nodes.length;
}

/** An operator who asks for cores wants each to lead a shard, however small the data are. */
function occupyCores({ nodes, usable, shards, placed }: Draft): Step | undefined {
  // Cores that join together get their shards in one job.
  if (nodes.some(({ state }) => state === "silent")) return undefined;
  const firstHasKeys = shards.some(({ shard, hasKeys }) => shard === FIRST_GROUP && hasKeys);
  const count = Math.max(
    usable.length - placed.filter(({ hasKeys }) => hasKeys).length,
    Number(firstHasKeys),
  );
  return count > 0 ? { kind: "addShards", count, cause: "leaders" } : undefined;
}

/** Shard 1 is on every node. With keys in it, more nodes would add no space. */
function emptyFirst(draft: Draft): Step | undefined {
  const hasKeys = draft.shards.some(({ shard, hasKeys }) => shard === FIRST_GROUP && hasKeys);
  return hasKeys && hasSpareNodes(draft) ? { kind: "emptyFirst", cause: "disks" } : undefined;
}

function splitLarge(draft: Draft): Step | undefined {
  const large = draft.shards.filter(({ bytes, hasKeys }) => hasKeys && bytes > draft.picture.splitBytes);
  const shard = large.sort((one, other) => other.bytes - one.bytes).find((each) => maySplit(draft, each));
  return shard && { kind: "split", shard: shard.shard, cause: "size" };
}

function splitHot(draft: Draft): Step | undefined {
  // The averages still show the load of leaders that were together a moment ago.
  if (draft.wishes.isSpreading) return undefined;
  const hot = draft.shards.filter((shard) => shard.hasKeys && shard.busyPercent > HOT_PERCENT);
  const shard = hot.find((each) => {
    const reason = whySlower(draft, each);
    if (reason !== undefined) draft.refrain(`they are hot, but a split would not help: ${reason}`, each);
    return reason === undefined && maySplit(draft, each);
  });
  return shard && { kind: "split", shard: shard.shard, cause: "load" };
}

function maySplit(draft: Draft, shard: DraftShard): boolean {
  if (!shard.isDivisible) draft.refrain("they are large or hot, but have only one slot", shard);
  else if (shard.areKeysResting) draft.refrain("they are large or hot, but rest before a split", shard);
  else return true;
  return false;
}

function whySlower(draft: Draft, shard: DraftShard): string | undefined {
  const leader = draft.nodeOf(shard.leader)!;
  if (leader.multiKeyPercent > MAX_MULTI_KEY_PERCENT) return "many commands use several keys";
  if (draft.wishes.homes.get(shard.shard)?.isFinal === true) return "one node would lead both halves";
  const sibling = draft.shards.find((other) => other.shard === shard.sibling);
  if (sibling !== undefined && sibling.rowsPerSecond < MIN_SIBLING_SHARE * shard.rowsPerSecond) {
    return "the last split has not divided the load, so a few keys cause it";
  }
  const half = shard.busyPercent / 2;
  const idle = draft.usable.filter(({ busyPercent }) => busyPercent + half < leader.busyPercent);
  return idle.some(({ spareCores }) => spareCores >= 1)
    ? undefined
    : "no other node has time and a spare core";
}

/** Example: three copies of one shard leave a fourth node empty. With four shards, each node holds three quarters of the data. */
function spread(draft: Draft): Step | undefined {
  const { placed, usable } = draft;
  if (!hasSpareNodes(draft) || placed.length >= usable.length || draft.keptTogether.size > 0)
    return undefined;
  const differ = (values: readonly number[]): boolean => isUneven(Math.max(...values), Math.min(...values));
  // After a job, the size of its source is too high for a while. Its number of slots is exact.
  const slots = usable.map(({ shards }) => [...shards].reduce((sum, shard) => sum + shard.slots, 0));
  if (!differ(slots) || !differ(usable.map(({ diskWeight }) => diskWeight))) return undefined;
  // Moves of replicas may still even out the disks.
  if (draft.stepCount > 0 || placed.some(({ isChanging }) => isChanging)) return undefined;
  if (placed.some(({ bytes }) => bytes >= spreadBytesOf(draft))) return { kind: "addShard", cause: "disks" };
  draft.refrain("there are fewer shards than nodes, but they are too small to be divided");
  return undefined;
}

function spreadBytesOf({ picture }: Draft): number {
  return Math.min(MIN_SPREAD_BYTES, picture.splitBytes / 2);
}

/** Merges the two smallest shards that the balancer has made, if the result is far from every reason for a split. */
function mergeSmall(draft: Draft): Step | undefined {
  if (hasCores(draft) && draft.placed.length <= draft.nodes.length) return undefined;
  const isHot = (id: number): boolean =>
    draft.shards.some((shard) => shard.shard === id && shard.busyPercent > HOT_PERCENT / 2);
  const cold = draft.placed.filter(
    (shard) => shard.isBalancerMade && !shard.areKeysResting && shard.busyPercent < HOT_PERCENT / 4,
  );
  const small = cold
    .filter(({ bytes }) => bytes < draft.picture.splitBytes / 2)
    .sort((one, other) => one.bytes - other.bytes);
  // The idle half of a hot shard stays: it shows that another split would be in vain.
  const shard = small.find(({ sibling }) => !isHot(sibling));
  const into = small.find((other) => other !== shard && !isHot(other.sibling));
  if (shard === undefined || into === undefined) return undefined;
  const bytes = shard.bytes + into.bytes;
  if (bytes >= draft.picture.splitBytes / 2) return undefined;
  const isNeeded = hasSpareNodes(draft) && draft.placed.length <= draft.nodes.length;
  if (isNeeded && draft.placed.some((each) => Math.max(each.bytes, bytes) >= spreadBytesOf(draft) / 2))
    return undefined;
  return { kind: "merge", shard: shard.shard, into: into.shard, cause: "size" };
}

// Decides which keys a job moves where. Nothing is changed here.
import type { ByteString } from "../../base/index";
import { FIRST_GROUP, KeySet, slotsOnRing } from "../../routing/index";
import type { Catalog } from "../../routing/index";
import { refused } from "../administration/refusals";
import type { Refused } from "../administration/refusals";
import type { Job, JobPlan, JobRequest, Leg } from "./job";

export interface PlanFacts {
  readonly catalog: Catalog;
  readonly jobs: ReadonlyMap<number, Job>;
  /** For a split: the ordered key in the middle of the group's. */
  readonly middle?: ByteString | undefined;
}

export function planOf(request: JobRequest, facts: PlanFacts): JobPlan | Refused {
  const { catalog } = facts;
  const groups = presentGroups(catalog);
  const named = [
    ...("shard" in request ? [request.shard] : []),
    ...("into" in request ? [request.into] : []),
  ];
  const unknown = named.find((group) => !groups.includes(group));
  if (unknown !== undefined)
    return refused("NOT_FOUND", `There is no shard ${unknown}. \`basalt shards list\` shows them.`);
  switch (request.kind) {
    case "add": {
      const adds = catalog.nextGroup;
      // Once its slots have left group 1, it has no share any more.
      const hasShare = (id: number): boolean =>
        id !== FIRST_GROUP || catalog.routes.some(({ group }) => group === id);
      const ring = slotsOnRing([...groups.filter(hasShare), adds], catalog.ring);
      return {
        adds,
        legs: legsTo(
          adds,
          KeySet.ofSlotsWhere((slot) => ring[slot] === adds),
          catalog,
        ),
      };
    }
    case "evacuate":
      return {
        adds: catalog.nextGroup,
        legs: legsTo(catalog.nextGroup, KeySet.ofGroup(catalog, FIRST_GROUP), catalog),
      };
    case "split":
      return splitPlan(request.shard, facts);
    case "merge":
      return mergePlan(request, catalog);
    case "move": {
      const legs = legsTo(request.shard, request.keys, catalog);
      return legs.length > 0
        ? { legs }
        : refused("FAILED_PRECONDITION", `Shard ${request.shard} owns these keys already.`);
    }
    case "rollback":
      return rollbackPlan(request.job, facts);
  }
}

export function presentGroups({ groups }: Catalog): readonly number[] {
  return groups.filter(({ isRemoved }) => !isRemoved).map(({ id }) => id);
}

/** The groups that a plan changes. */
export function groupsOf({ legs, adds, removes }: JobPlan): readonly number[] {
  return [...legs.flatMap(({ source, target }) => [source, target]), adds ?? [], removes ?? []].flat();
}

/** Adds a leg, and joins it with one between the same groups. */
export function withLeg(legs: readonly Leg[], { source, target, keys }: Leg): readonly Leg[] {
  const same = legs.find((leg) => leg.source === source && leg.target === target);
  return [...legs.filter((leg) => leg !== same), { source, target, keys: same?.keys.union(keys) ?? keys }];
}

function legsTo(target: number, keys: KeySet, catalog: Catalog): readonly Leg[] {
  const touched = catalog.routes.filter(({ start, end }) => (keys.slotRangeFrom(start)?.[0] ?? end) < end);
  const sources = new Set(
    [...touched, ...(keys.ordered.length > 0 ? catalog.orderedRoutes : [])].map(({ group }) => group),
  );
  return [...sources]
    .filter((source) => source !== target)
    .sort((one, other) => one - other)
    .map((source) => ({ source, target, keys: keys.intersect(KeySet.ofGroup(catalog, source)) }))
    .filter((leg) => !leg.keys.isEmpty);
}

function splitPlan(source: number, { catalog, middle }: PlanFacts): JobPlan | Refused {
  const owned = KeySet.ofGroup(catalog, source);
  const slots = owned.onlySlots.without(owned.firstSlots(Math.ceil(owned.slotCount / 2)));
  const keys = middle === undefined ? slots : slots.union(owned.intersect(KeySet.ofOrdered(middle, "")));
  if (keys.isEmpty)
    return refused("FAILED_PRECONDITION", `Shard ${source} cannot be split: it owns fewer than two slots.`);
  return { adds: catalog.nextGroup, legs: [{ source, target: catalog.nextGroup, keys }] };
}

function mergePlan(
  { shard, into }: { readonly shard: number; readonly into: number },
  catalog: Catalog,
): JobPlan | Refused {
  if (shard === into) return refused("INVALID_ARGUMENT", "A merge needs two different shards.");
  // Group 1 stores the catalog, so it is the one that stays.
  const [source, target] = shard === FIRST_GROUP ? [into, shard] : [shard, into];
  return { removes: source, legs: legsTo(target, KeySet.ofGroup(catalog, source), catalog) };
}

function rollbackPlan(id: number, { catalog, jobs }: PlanFacts): JobPlan | Refused {
  const job = jobs.get(id);
  if (job === undefined)
    return refused("NOT_FOUND", `There is no job ${id}. \`basalt reshard status\` lists them.`);
  if (!job.moved.every(({ target, keys }) => KeySet.ofGroup(catalog, target).covers(keys)))
    return refused(
      "FAILED_PRECONDITION",
      `Keys of job ${id} have moved again since. Roll the later job back first.`,
    );
  const groups = presentGroups(catalog);
  // A group that was merged away does not come back. A new one takes its place.
  const adds = job.moved.some(({ source }) => !groups.includes(source)) ? catalog.nextGroup : undefined;
  const legs = job.moved.map(({ source, target, keys }) => ({
    source: target,
    target: groups.includes(source) ? source : catalog.nextGroup,
    keys,
  }));
  return { adds, legs, removes: job.adds !== undefined && groups.includes(job.adds) ? job.adds : undefined };
}

// Decides which keys a job moves where. Nothing is changed here.
import type { ByteString } from "../../../base/primitives/index";
import { FIRST_GROUP, KeySet, presentGroups, slotsOnRing } from "../../../database/routing/index";
import type { Catalog } from "../../../database/routing/index";
import { refused } from "../administration/refusals";
import type { Refused } from "../administration/refusals";
import { addedGroups, removedGroups } from "./job";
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
    ...("shards" in request ? request.shards : []),
    ...("into" in request && request.into !== undefined ? [request.into] : []),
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
    case "spread":
      return spreadPlan(request.count, catalog);
    case "split":
      return splitPlan(request, facts);
    case "gather":
      return gatherPlan(request, catalog);
    case "remove":
      return removalPlan(request.shard, catalog);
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

/** The groups that a plan changes. */
export function groupsOf(plan: JobPlan): readonly number[] {
  return [
    ...plan.legs.flatMap(({ source, target }) => [source, target]),
    ...addedGroups(plan),
    ...removedGroups(plan),
  ];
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

/** The fields of a plan that adds and removes these groups. */
function changing(added: readonly number[], removed: readonly number[]): Omit<JobPlan, "legs"> {
  return {
    ...(added.length > 0 && { adds: added[0] }),
    ...(added.length > 1 && { alsoAdds: added.slice(1) }),
    ...(removed.length > 0 && { removes: removed[0] }),
    ...(removed.length > 1 && { alsoRemoves: removed.slice(1) }),
  };
}

function spreadPlan(count: number, catalog: Catalog): JobPlan {
  const owners = new Set(catalog.routes.map(({ group }) => group).filter((group) => group !== FIRST_GROUP));
  const share = Math.floor(KeySet.ALL.slotCount / (owners.size + count));
  let rest = KeySet.ALL.onlySlots;
  for (const group of owners) rest = rest.without(KeySet.ofGroup(catalog, group).firstSlots(share));
  const added = Array.from({ length: count }, (_, at) => catalog.nextGroup + at);
  const legs = added.flatMap((target, at) => {
    const slots = rest.firstSlots(Math.ceil(rest.slotCount / (count - at)));
    rest = rest.without(slots);
    const ordered = at === 0 ? KeySet.ofGroup(catalog, FIRST_GROUP).onlyOrdered : KeySet.EMPTY;
    return legsTo(target, slots.union(ordered), catalog);
  });
  return { ...changing(added, []), legs };
}

function splitPlan(
  { shard: source, at, names = [""] }: Extract<JobRequest, { kind: "split" }>,
  { catalog, middle }: PlanFacts,
): JobPlan | Refused {
  const owned = KeySet.ofGroup(catalog, source);
  const { length } = names;
  const share = owned.firstSlots(Math.ceil(owned.slotCount / (length + 1)));
  const kept = at === undefined ? share : typeof at === "number" ? KeySet.ofSlots(0, at) : owned;
  const from = at === undefined ? middle : typeof at === "string" ? at : undefined;
  let rest = owned.onlySlots.without(kept);
  const legs = names.map((_, index) => {
    const slots = rest.firstSlots(Math.ceil(rest.slotCount / (length - index)));
    rest = rest.without(slots);
    const hasOrdered = index === 0 && from !== undefined;
    const keys = hasOrdered ? slots.union(owned.intersect(KeySet.ofOrdered(from, ""))) : slots;
    return { source, target: catalog.nextGroup + index, keys };
  });
  const takesAll = legs.reduce((left, { keys }) => left.without(keys), owned).isEmpty;
  if (!takesAll && !legs.some(({ keys }) => keys.isEmpty))
    return {
      ...changing(
        legs.map(({ target }) => target),
        [],
      ),
      legs,
    };
  const tooFew = length === 1 ? "it owns fewer than two slots" : "it owns too few slots";
  const reason = at === undefined ? tooFew : "at this point, one of the parts would be empty";
  return refused("FAILED_PRECONDITION", `Shard ${source} cannot be split: ${reason}.`);
}

function gatherPlan(
  { shards, into }: Extract<JobRequest, { kind: "gather" }>,
  catalog: Catalog,
): JobPlan | Refused {
  const target = into ?? catalog.nextGroup;
  const sources = shards.filter((shard) => shard !== target);
  if (sources.length === 0) return refused("INVALID_ARGUMENT", "A merge needs two different shards.");
  const legs = sources.flatMap((source) => legsTo(target, KeySet.ofGroup(catalog, source), catalog));
  const removed = sources.filter((source) => source !== FIRST_GROUP);
  return { ...changing(into === undefined ? [target] : [], removed), legs };
}

function removalPlan(source: number, catalog: Catalog): JobPlan {
  const owners = new Set(catalog.routes.map(({ group }) => group).filter((group) => group !== source));
  const targets = owners.size === 0 ? [FIRST_GROUP] : [...owners];
  const ring = slotsOnRing(targets, catalog.ring);
  const owned = KeySet.ofGroup(catalog, source);
  const heirs = new Set(ring.filter((_, slot) => owned.hasSlot(slot)));
  const legs = [...heirs].map((target) => {
    return { source, target, keys: owned.intersect(KeySet.ofSlotsWhere((slot) => ring[slot] === target)) };
  });
  return { removes: source, legs };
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
  const gone = [...new Set(job.moved.map(({ source }) => source))].filter(
    (source) => !groups.includes(source),
  );
  const legs = job.moved.map(({ source, target, keys }) => ({
    source: target,
    target: groups.includes(source) ? source : catalog.nextGroup + gone.indexOf(source),
    keys,
  }));
  const added = gone.map((_, at) => catalog.nextGroup + at);
  return {
    ...changing(
      added,
      addedGroups(job).filter((group) => groups.includes(group)),
    ),
    legs,
  };
}

// Gives a new group its shared rows. Below the cluster level of moves, it also gives it empty slots; slots with keys stay where they are.
//
//   1. The catalog has a new group. The ring says which slots it should own. The group copies the rows that every group has (shared-rows.ts).
//   2. The leader of each other group releases those of them that are empty (released-slots.ts).
//   3. The leader of group 1 sees that in its own copy of the group, and changes the catalog.
//
// Between 2 and 3, nobody serves these slots, and commands wait. Every step follows from what is committed. So if a leader fails, the next one
// goes on from there.
import { Level, Periodic, SLOT_COUNT } from "../../../base/primitives/index";
import { loaded } from "../../../database/kv/index";
import type { Evaluator, Site, Steps } from "../../../database/kv/index";
import type { SlotSample, Storage } from "../../../storage/engine/index";
import { reassign, slotsOnRing } from "../../../database/routing/index";
import type { Catalog, Route, RouteEngine } from "../../../database/routing/index";
import type { Needs } from "../cluster-scope";
import type { CatalogWriter } from "./catalog-writer";
import { emptySlots } from "./empty-slots";
import { OWNERSHIP_KEY, ReleasedSlots, releasedBy } from "./released-slots";
import { copySharedRows, hasSharedRows } from "./shared-rows";
import type { SharedRowsSource } from "./shared-rows";

export interface SlotOffersOptions extends Needs<"sites" | "scheduler"> {
  readonly routes: RouteEngine;
  readonly writer: Pick<CatalogWriter, "change">;
  readonly storage: SharedRowsSource & Pick<Storage, "sampleSlots">;
  /** Once a node has promised the level of moves, only jobs hand slots over. */
  readonly level: { readonly promised: number };
  /** A group led by this node has released slots. From now on, this node must not serve them. */
  readonly released: (site: Site, slots: ReleasedSlots) => void;
}

const POLL_MS = 200;

export class SlotOffers extends Periodic {
  private isAssigning = false;
  /** Groups that are looking for empty slots. */
  private readonly offering = new Set<number>();
  /** New groups that are copying the shared rows. */
  private readonly copying = new Set<number>();
  private plan: Plan | undefined;

  constructor(private readonly options: SlotOffersOptions) {
    super(options.scheduler, POLL_MS);
  }

  /** Whether every group has offered its empty slots to the newest one, and the catalog shows the result. */
  get areSettled(): boolean {
    const { sites } = this.options;
    const plan = this.presentPlan();
    return sites.every(({ group }) => plan.settled.has(group));
  }

  private presentPlan(): Plan {
    const { catalog } = this.options.routes;
    if (this.plan?.catalog !== catalog) this.plan = new Plan(catalog);
    return this.plan;
  }

  protected poll(): void {
    const { sites, storage, level } = this.options;
    const plan = this.presentPlan();
    if (!this.haveSharedRows(plan) || plan.settled.size >= sites.length) return;
    const owners = new Map<number, number>();
    for (const site of sites) {
      if (plan.settled.has(site.group)) continue;
      const released = releasedBy(storage, site.group);
      const pending = plan.heldBy(site.group, released);
      for (const slot of pending) owners.set(slot, plan.ring[slot]!);
      const misplaced = level.promised < Level.moves ? plan.misplacedIn(site.group) : [];
      const hasOffered = misplaced.length === 0 || released.offeredTo >= plan.newest;
      if (hasOffered && pending.length === 0) plan.settled.add(site.group);
      else if (!hasOffered && site.evaluator?.available === true && !this.offering.has(site.group))
        void this.offer(site, site.evaluator, misplaced, released, plan);
    }
    if (owners.size > 0) void this.assign(plan.catalog, owners);
  }

  /** Whether all groups have the shared rows. Those that this node leads copy them. */
  private haveSharedRows(plan: Plan): boolean {
    const { sites, storage } = this.options;
    const lacking = sites.filter(({ group, evaluator }) => {
      if (evaluator === undefined) return false;
      return plan.groups.includes(group) && !hasSharedRows(storage, group, plan.routesOf(group).length > 0);
    });
    for (const { group, evaluator } of lacking) {
      if (evaluator?.available !== true || evaluator.congested || this.copying.has(group)) continue;
      this.copying.add(group);
      evaluator.longWrites.run(
        function* (session): Steps {
          // The copy of an earlier look may be evaluated, but not applied yet.
          if ((yield* loaded(() => session.get(OWNERSHIP_KEY))) !== null) return;
          yield* copySharedRows(session, storage);
          session.put(OWNERSHIP_KEY, new ReleasedSlots(0, plan.newest).encode());
        },
        () => void this.copying.delete(group),
      );
    }
    return lacking.length === 0;
  }

  /** Does nothing unless this node leads group 1. If the change fails, the next look tries again. */
  private async assign(catalog: Catalog, owners: ReadonlyMap<number, number>): Promise<void> {
    if (this.isAssigning) return;
    this.isAssigning = true;
    await this.options.writer.change(catalog.version, (present, now) => reassign(present, owners, now));
    this.isAssigning = false;
  }

  /** Most slots with keys. This may read much from the disk, but other commands go on. */
  private async usedSlots(group: number, databases: readonly number[]): Promise<ReadonlySet<number>> {
    const used = new Set<number>();
    for (const database of databases) {
      // Storage may be closed by then.
      if (this.isStopped) break;
      const range = { database, fromSlot: 0, toSlot: SLOT_COUNT, maxRows: 1 };
      const samples = await new Promise<readonly SlotSample[]>((resolve) =>
        this.options.storage.sampleSlots(group, range, resolve),
      );
      for (const { slot } of samples) used.add(slot);
    }
    return used;
  }

  /** Releases the slots that have no keys at the moment of the long write. */
  private async offer(
    site: Site,
    evaluator: Evaluator,
    misplaced: readonly number[],
    before: ReleasedSlots,
    plan: Plan,
  ): Promise<void> {
    this.offering.add(site.group);
    const used = await this.usedSlots(site.group, evaluator.databases.all());
    const ended = (): void => void this.offering.delete(site.group);
    const candidates = misplaced.filter((slot) => !used.has(slot));
    const isOutdated = (): boolean => this.isStopped || this.plan !== plan;
    if (isOutdated() || evaluator.congested) return ended();
    const released = new ReleasedSlots(plan.catalog.nextRoute, plan.newest);
    for (const slot of plan.heldBy(site.group, before)) released.add(slot);
    const { options } = this;
    evaluator.longWrites.run(function* (session): Steps {
      // It may have waited behind other long writes.
      if (isOutdated()) return;
      for (const slot of yield* emptySlots(evaluator, session, candidates)) released.add(slot);
      session.put(OWNERSHIP_KEY, released.encode());
      options.released(site, released);
    }, ended);
  }
}

/** The changes for one version of the catalog. */
class Plan {
  readonly groups: readonly number[];
  readonly ring: Uint32Array;
  readonly newest: number;
  /** Groups that have nothing to offer or to hand over any more. */
  readonly settled = new Set<number>();
  private readonly owned = new Map<number, Route[]>();
  private readonly misplaced = new Map<number, readonly number[]>();

  constructor(readonly catalog: Catalog) {
    const groups = catalog.groups.filter(({ isRemoved }) => !isRemoved).map(({ id }) => id);
    this.groups = groups;
    this.ring = slotsOnRing(groups, catalog.ring);
    this.newest = Math.max(...groups);
    for (const route of catalog.routes) {
      const routes = this.owned.get(route.group) ?? [];
      routes.push(route);
      this.owned.set(route.group, routes);
    }
  }

  routesOf(group: number): readonly Route[] {
    return this.owned.get(group) ?? [];
  }

  /** The slots of a group that the ring gives to another one. */
  misplacedIn(group: number): readonly number[] {
    const slots = this.misplaced.get(group) ?? this.slotsOf(group, (slot) => this.ring[slot] !== group);
    this.misplaced.set(group, slots);
    return slots;
  }

  /** The slots that a group has released, and that this catalog has not given to another one. */
  heldBy(group: number, released: ReleasedSlots): readonly number[] {
    return this.slotsOf(group, (slot, route) => released.holds(slot, route));
  }

  private slotsOf(group: number, isWanted: (slot: number, route: Route) => boolean): number[] {
    const slots: number[] = [];
    for (const route of this.routesOf(group)) {
      for (let slot = route.start; slot < route.end; slot++) if (isWanted(slot, route)) slots.push(slot);
    }
    return slots;
  }
}

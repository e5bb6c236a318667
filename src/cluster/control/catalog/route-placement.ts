// Finds the group of a slot by this node's copy of the catalog.
import { SLOT_COUNT, assert } from "../../../base/primitives/index";
import type { ByteString, Scheduler } from "../../../base/primitives/index";
import { ReadOnlyGroups } from "../../../database/kv/index";
import type { Placement, Site, StandbyState } from "../../../database/kv/index";
import { NO_GROUP, orderedRouteOf, ownerOfRow, settledNodesOf } from "../../../database/routing/index";
import type { KeySet, Route, RouteEngine, WantedNodes } from "../../../database/routing/index";
import type { Storage } from "../../../storage/engine/index";
import { Arrivals } from "../reports/arrivals";
import { KnownOwners } from "./known-owners";
import { releasedBy } from "./released-slots";
import type { ReleasedSlots } from "./released-slots";
import { hasSharedRows } from "./shared-rows";

export class RoutePlacement implements Placement {
  only: Site | undefined;
  readonly arrivals = new Arrivals();
  /** Is called when keys may have other owners. */
  onChange: (() => void) | undefined;
  /** Owners that this node knows ahead of its copy of the catalog. */
  readonly readOnly: ReadOnlyGroups;
  readonly owners: KnownOwners;
  private sites: ReadonlyMap<number, Site> = new Map();
  /** Slots that groups led by this node have released, as far as there are any. */
  private readonly released = new Map<number, ReleasedSlots>();
  /** By slot: 1 if this node's leader has released the slot, and the new owner is not known here. */
  private held: Uint8Array | undefined;
  /**
   * Stands for the group of a slot that nobody serves at the moment: until the first leader has distributed the slots, and while one changes
   * hands. Commands wait meanwhile, as during an election.
   */
  private readonly undecided: Site = { group: NO_GROUP, leader: 0, term: 0, evaluator: undefined };
  /** Connections stay at their last site while there is only one. So that state never comes back. */
  private mayHaveOnly = true;

  /** `all` has every group. Group 1 comes first. Call `refresh` when groups were added or removed. */
  constructor(
    private readonly routes: RouteEngine,
    readonly all: readonly Site[],
    private readonly storage: Pick<Storage, "get">,
    private readonly copy: { readonly isCurrent: boolean },
    scheduler: Scheduler,
    readonly standby?: StandbyState | undefined,
  ) {
    this.readOnly = new ReadOnlyGroups(storage, standby !== undefined);
    this.owners = new KnownOwners(routes, scheduler, () => this.refresh());
    for (const site of all) if (site.evaluator?.available === true) this.leads(site);
    this.refresh();
  }

  /** Call this after every change of the catalog, too, when its groups are open. */
  refresh(): void {
    this.sites = new Map(this.all.map((site) => [site.group, site]));
    this.owners.refresh();
    this.mayHaveOnly &&=
      this.all.length === 1 && !this.isDistributed && this.released.size === 0 && this.owners.isSettled;
    this.only = this.mayHaveOnly ? this.all[0] : undefined;
    this.refreshHeld();
    this.onChange?.();
  }

  /** This node begins to lead the group. */
  leads({ group, evaluator }: Site): void {
    if (evaluator !== undefined) {
      const { ownership } = evaluator;
      ownership.onChange = (): void => this.owners.setOwned(group, ownership.row?.owned);
      ownership.onChange();
    }
    const slots = releasedBy(this.storage, group);
    if (slots.firstRoute > 0) this.released.set(group, slots);
    else if (!this.released.delete(group)) return;
    this.refresh();
  }

  private refreshHeld(): void {
    this.held = undefined;
    if (this.released.size === 0) return;
    for (const route of this.routes.catalog.routes) {
      const released = this.released.get(route.group);
      if (released === undefined) continue;
      for (let slot = route.start; slot < route.end; slot++) {
        if (released.holds(slot, route)) {
          this.held ??= new Uint8Array(SLOT_COUNT);
          this.held[slot] = 1;
        }
      }
    }
  }

  private get isDistributed(): boolean {
    return this.routes.catalog.groups.length > 1;
  }

  /** A single group needs no distribution. It is not the `only` one if a restore has closed it for a while. */
  get hasRoutes(): boolean {
    return this.isDistributed || (this.all.length === 1 && this.owners.isSettled);
  }

  get isCurrent(): boolean {
    return this.copy.isCurrent;
  }

  get slotRoutes(): readonly Route[] {
    // The first catalog gives all slots to group 1, although others may have keys by now.
    return this.hasRoutes ? this.routes.catalog.routes : [];
  }

  nodesOf(group: number): WantedNodes | undefined {
    const replicas = this.routes.catalog.groups.find(({ id }) => id === group)?.replicas;
    return replicas && settledNodesOf(replicas);
  }

  /** Whether these are all groups. Only the leader of group 1 can tell. */
  areAllGroups(groups: readonly number[]): boolean {
    const named = new Set(groups);
    return (
      this.isCurrent && this.routes.catalog.groups.every(({ id, isRemoved }) => isRemoved || named.has(id))
    );
  }

  /** Whether the group has its copy of the libraries and scripts. */
  hasSharedRows(group: number): boolean {
    const ownsSlots = this.routes.catalog.routes.some((route) => route.group === group);
    return hasSharedRows(this.storage, group, ownsSlots);
  }

  /** Whether the group owns the row, as far as this node knows. Leaders ask this about their own groups. */
  serves(group: number, row: ByteString): boolean {
    return ownerOfRow(row, this) === group;
  }

  groupOfOrderedKey(key: ByteString): number {
    if (this.only !== undefined) return this.only.group;
    if (!this.hasRoutes) return NO_GROUP;
    const { group } = orderedRouteOf(this.routes.catalog, key);
    return this.owners.isSettled ? group : this.siteAhead((keys) => keys.hasOrdered(key), group).group;
  }

  siteOf(slot: number): Site {
    if (this.only !== undefined) return this.only;
    if (!this.hasRoutes || this.held?.[slot] === 1) return this.undecided;
    if (!this.owners.isSettled) return this.siteOfMovingSlot(slot);
    const site = this.sites.get(this.routes.groupOf(slot));
    assert(site !== undefined, "the group of each slot is open");
    return site;
  }

  /** A separate method, so that `siteOf` creates no closure. */
  private siteOfMovingSlot(slot: number): Site {
    return this.siteAhead((keys) => keys.hasSlot(slot), this.routes.groupOf(slot));
  }

  /** The new owner may be a group that this node's catalog does not have yet. */
  private siteAhead(isIn: (keys: KeySet) => boolean, routed: number): Site {
    return this.sites.get(this.owners.groupOf(isIn, routed)) ?? this.undecided;
  }
}

// A cluster below level 4 may have stopped in the middle of `shards add`: a group has released slots (../released-slots.ts), but the catalog
// has not given them to the new group. Nobody serves these slots.
//
// The leader of group 1 undoes the release by giving their routes new ids. No slot changes its owner, so moves need not wait for this.
import { IDLE_POLL_MS, Periodic } from "../../../../base/primitives/index";
import { reassign } from "../../../../database/routing/index";
import type { Route } from "../../../../database/routing/index";
import type { Storage } from "../../../../storage/engine/index";
import type { Needs } from "../../cluster-scope";
import { releasedBy } from "../released-slots";

export interface AbandonedSlotsOptions extends Needs<"sites" | "catalog" | "evaluator" | "scheduler"> {
  readonly storage: Pick<Storage, "get" | "readApplied">;
}

const POLL_MS = 200;

export class AbandonedSlots extends Periodic {
  /** Groups that certainly have no such slots. */
  private readonly cleared = new Set<number>();

  constructor(private readonly options: AbandonedSlotsOptions) {
    super(options.scheduler, POLL_MS, IDLE_POLL_MS);
  }

  protected poll(): void {
    const { sites, catalog, evaluator, storage } = this.options;
    if (!evaluator.available || !catalog.isCurrent) return;
    const open = sites.filter(({ group }) => !this.cleared.has(group));
    if (open.length === 0) return this.stop();
    const owners = new Map<number, number>();
    for (const { group, leader, term, evaluator: replica } of open) {
      // Until the replica has applied an entry of a running leader, the release may still be in the log.
      if (replica === undefined || leader === 0 || storage.readApplied(group).term < term) continue;
      const slots = this.abandonedRoutesOf(group).flatMap(slotsOf);
      if (slots.length === 0) this.cleared.add(group);
      for (const slot of slots) owners.set(slot, group);
    }
    // The catalog is not current while this is under way. If it fails, a later poll tries again.
    if (owners.size > 0)
      void catalog.writer.change(catalog.routes.catalog.version, (current, now) =>
        reassign(current, owners, now),
      );
  }

  private abandonedRoutesOf(group: number): readonly Route[] {
    const { storage, catalog } = this.options;
    const released = releasedBy(storage, group);
    return catalog.routes.catalog.routes.filter(
      (route) => route.group === group && slotsOf(route).some((slot) => released.holds(slot, route)),
    );
  }
}

function slotsOf({ start, end }: Route): number[] {
  return Array.from({ length: end - start }, (_, at) => start + at);
}

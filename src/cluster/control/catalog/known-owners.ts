// What a node knows of owners ahead of its copy of the catalog. In the order of their rank:
//
//   1. The ownership rows of the groups that this node leads. They alone decide what these groups serve.
//   2. Announcements of finished moves. They only route, so a wrong one costs a refusal and nothing else.
//
// So clients reach a new owner at once, also while group 1 has no leader.
import type { Scheduler } from "../../../base/primitives/index";
import { KeySet, NO_GROUP } from "../../../database/routing/index";
import type { RouteEngine } from "../../../database/routing/index";
import type { MovedKeys } from "../moves/move-messages";

/** A source repeats its announcement until the catalog has changed. This leaves time for that change to arrive. */
const FORGET_MS = 2000;

export class KnownOwners {
  /** The catalog agrees with all that is known here. */
  isSettled = true;
  private readonly owned = new Map<number, KeySet>();
  /** The latest move comes first. */
  private announced: (MovedKeys & { readonly cancel: () => void })[] = [];

  /** `changed` must call `refresh`. */
  constructor(
    private readonly routes: RouteEngine,
    private readonly scheduler: Scheduler,
    private readonly changed: () => void,
  ) {}

  /** undefined if this node does not lead the group, or if the group has no ownership row. */
  setOwned(group: number, keys: KeySet | undefined): void {
    if (keys !== undefined) this.owned.set(group, keys);
    else if (!this.owned.delete(group)) return;
    this.changed();
  }

  hear(announcement: MovedKeys): void {
    const { move } = announcement;
    this.forget((other) => other.move === move);
    const cancel = this.scheduler.after(FORGET_MS, () => {
      this.forget((other) => other.move === move);
      this.changed();
    });
    this.announced = [...this.announced, { ...announcement, cancel }].sort(
      (one, other) => other.move - one.move,
    );
    this.changed();
  }

  /** Call this after every change of the catalog, too. */
  refresh(): void {
    const routed = (group: number): KeySet => KeySet.ofGroup(this.routes.catalog, group);
    this.forget(({ keys, group }) => routed(group).covers(keys));
    this.isSettled =
      this.announced.length === 0 &&
      [...this.owned].every(([group, keys]) => keys.covers(routed(group)) && routed(group).covers(keys));
  }

  /** The owner of a slot or an ordered key. `routed` is its group by the catalog. */
  groupOf(isIn: (keys: KeySet) => boolean, routed: number): number {
    for (const [group, keys] of this.owned) if (isIn(keys)) return group;
    const group = this.announced.find(({ keys }) => isIn(keys))?.group ?? routed;
    return this.owned.has(group) ? NO_GROUP : group;
  }

  stop(): void {
    this.forget(() => true);
  }

  private forget(isOutdated: (announcement: MovedKeys) => boolean): void {
    for (const announcement of this.announced) if (isOutdated(announcement)) announcement.cancel();
    this.announced = this.announced.filter((announcement) => !isOutdated(announcement));
  }
}

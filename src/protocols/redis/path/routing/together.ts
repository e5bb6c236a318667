// Which groups can share one forwarded command or pipeline, because their leader commits them together (kv/rounds/README.md). This is only
// the view of the client's node. A leader that disagrees refuses the command, or hands it back.
import type { LeaderChanges } from "../../../../database/dispatch/index";
import { areTogether } from "../../../../database/kv/index";
import type { Placement, Site } from "../../../../database/kv/index";

export class Together {
  /** Whether all groups were together after the last change of leaders or routes. Undefined until somebody asks. */
  private wereAll: boolean | undefined;

  constructor(
    changes: LeaderChanges,
    private readonly placement: Placement,
  ) {
    changes.watch(() => {
      this.wereAll = undefined;
    });
  }

  get areAll(): boolean {
    const { placement } = this;
    this.wereAll ??= placement.all.every((site) => areTogether(placement, site, placement.all[0]!));
    return this.wereAll;
  }

  are(one: Site, other: Site): boolean {
    if (one === other) return true;
    if (one.leader === 0 || one.leader !== other.leader) return false;
    return this.areAll || areTogether(this.placement, one, other);
  }

  /** Whether a command for `sites` can run with a ticket for `host`. Undefined stands for a command that concerns all groups. */
  canHost(host: Site, sites: readonly Site[] | undefined): boolean {
    return sites?.every((site) => this.are(site, host)) === true;
  }
}

// Gives each new group that this node leads its copy of the rows that every group has (shared-rows.ts).
import { IDLE_POLL_MS, Periodic } from "../../../base/primitives/index";
import { loaded } from "../../../database/kv/index";
import type { Steps } from "../../../database/kv/index";
import { presentGroups } from "../../../database/routing/index";
import type { Catalog, RouteEngine } from "../../../database/routing/index";
import type { Needs } from "../cluster-scope";
import { OWNERSHIP_KEY, markOfCopy } from "./released-slots";
import { copySharedRows, hasSharedRows } from "./shared-rows";
import type { SharedRowsSource } from "./shared-rows";

export interface SharedRowCopiesOptions extends Needs<"sites" | "scheduler"> {
  readonly routes: RouteEngine;
  readonly storage: SharedRowsSource;
}

const POLL_MS = 200;

export class SharedRowCopies extends Periodic {
  private readonly copying = new Set<number>();
  /** The groups without slots in this catalog. Only they can lack their copy. */
  private slotless: { readonly catalog: Catalog; readonly groups: ReadonlySet<number> } | undefined;
  private settledCatalog: Catalog | undefined;

  constructor(private readonly options: SharedRowCopiesOptions) {
    super(options.scheduler, POLL_MS, IDLE_POLL_MS);
  }

  /** Whether this node's replicas of all groups in the catalog have their copies. */
  get areSettled(): boolean {
    return this.settledCatalog === this.options.routes.catalog;
  }

  protected poll(): void {
    const { catalog } = this.options.routes;
    if (this.slotless?.catalog !== catalog) {
      const groups = new Set(presentGroups(catalog));
      for (const { group } of catalog.routes) groups.delete(group);
      this.slotless = { catalog, groups };
    }
    if (this.haveSharedRows(this.slotless.groups)) this.settledCatalog = catalog;
  }

  /** Also begins the missing copies. */
  private haveSharedRows(groups: ReadonlySet<number>): boolean {
    const { sites, storage } = this.options;
    const lacking = sites.filter(
      ({ group, evaluator }) =>
        evaluator !== undefined && groups.has(group) && !hasSharedRows(storage, group, false),
    );
    for (const { group, evaluator } of lacking) {
      if (evaluator?.available !== true || evaluator.congested || this.copying.has(group)) continue;
      this.copying.add(group);
      evaluator.longWrites.run(
        function* (session): Steps {
          // The copy of an earlier poll may be evaluated, but not applied yet.
          if ((yield* loaded(() => session.get(OWNERSHIP_KEY))) !== null) return;
          yield* copySharedRows(session, storage);
          session.put(OWNERSHIP_KEY, markOfCopy(group));
        },
        () => void this.copying.delete(group),
      );
    }
    return lacking.length === 0;
  }
}

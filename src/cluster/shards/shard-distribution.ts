// Distributes the slots of a new cluster over its groups. All first members have agreed on the number of groups, and have opened them.
// The leader of group 1 then decides who owns which slots. Until a node knows that, it runs no command with keys.
import { Periodic } from "../../base/index";
import type { Logger } from "../../observability/index";
import type { Needs } from "../cluster-scope";
import { chooseRing, firstDistribution } from "./shard-founding";
import type { RingConfig } from "./shard-founding";

const POLL_MS = 50;

export interface ShardDistributionOptions extends Needs<"catalog" | "scheduler"> {
  readonly shards: number;
  readonly ring: RingConfig;
  readonly logger: Pick<Logger, "warn">;
  /** The ids of the first members. */
  readonly founders: readonly number[];
}

/** Stops by itself when the slots are distributed. */
export class ShardDistribution extends Periodic {
  constructor(private readonly options: ShardDistributionOptions) {
    super(options.scheduler, POLL_MS);
  }

  private get isDistributed(): boolean {
    return this.options.shards === 1 || this.options.catalog.routes.catalog.groups.length > 1;
  }

  /** Does nothing unless this node leads group 1. If the change fails, this node or another one tries again. */
  protected async poll(): Promise<void> {
    const { catalog, shards, founders, ring, logger } = this.options;
    if (this.isDistributed) return (await chooseRing(ring, catalog, logger)) ? this.stop() : undefined;
    const { version } = catalog.routes.catalog;
    // The copy may have caught up since the last poll. A second distribution would take slots with keys from groups that were added.
    await catalog.writer.change(version, (present) =>
      present.groups.length > 1 ? "distributed" : firstDistribution(present, shards, founders, ring),
    );
  }
}

// Distributes the slots of a new cluster over its groups. All first members have agreed on the number of groups, and have opened them.
// The leader of group 1 then decides who owns which slots. Until a node knows that, it runs no command with keys.
import type { LeaderChanges } from "../../../database/dispatch/index";
import type { Logger } from "../../../base/observability/index";
import type { Needs } from "../cluster-scope";
import { chooseRing, firstDistribution } from "./shard-founding";
import type { RingConfig } from "./shard-founding";

export interface ShardDistributionOptions extends Needs<"catalog" | "evaluator"> {
  readonly changes: LeaderChanges;
  readonly shards: number;
  readonly ring: RingConfig;
  readonly logger: Pick<Logger, "warn">;
  /** The ids of the first members. */
  readonly founders: readonly number[];
}

/** Stops by itself when the slots are distributed. */
export class ShardDistribution {
  private isStopped = false;
  private cancelWait: (() => void) | undefined;

  constructor(private readonly options: ShardDistributionOptions) {}

  start(): void {
    if (this.isStopped) return;
    const { changes, evaluator } = this.options;
    const resume = (): void => void this.distribute().then(() => this.start());
    this.cancelWait = evaluator.available ? changes.beforeRetry(undefined, resume) : changes.next(resume);
  }

  stop(): void {
    this.isStopped = true;
    this.cancelWait?.();
  }

  private get isDistributed(): boolean {
    return this.options.shards === 1 || this.options.catalog.routes.catalog.groups.length > 1;
  }

  /** Does nothing unless this node leads group 1. If the change fails, this node or another one tries again. */
  private async distribute(): Promise<void> {
    const { catalog, shards, founders, ring, logger } = this.options;
    if (this.isDistributed) return (await chooseRing(ring, catalog, logger)) ? this.stop() : undefined;
    const { version } = catalog.routes.catalog;
    // The copy may have caught up since the last try. A second distribution would take slots with keys from groups that were added.
    await catalog.writer.change(version, (present) =>
      present.groups.length > 1 ? "distributed" : firstDistribution(present, shards, founders, ring),
    );
  }
}

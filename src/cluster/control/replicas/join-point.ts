// A node that has joined replays the history of the catalog. That history may list replicas of an earlier node with the same id. So the
// node opens nothing before its copy of the catalog is as new as its own row in group 1.
import { Periodic } from "../../../base/primitives/index";
import type { Scheduler } from "../../../base/primitives/index";
import { FIRST_GROUP } from "../../../database/routing/index";
import type { Storage } from "../../../storage/engine/index";
import type { ShardCatalog } from "../catalog/shard-catalog";
import { decodeNodeRow, nodeRowKey } from "../nodes/node-row";

export interface JoinPointOptions {
  readonly storage: Pick<Storage, "get" | "readApplied" | "nodeId" | "incarnation">;
  readonly catalog: Pick<ShardCatalog, "reaches">;
  readonly scheduler: Scheduler;
  readonly reached: () => void;
}

const POLL_MS = 50;

export class JoinPoint extends Periodic {
  isReached = false;
  /** An applied entry of group 1 at which this node's row exists. */
  private index: number | undefined;

  constructor(private readonly options: JoinPointOptions) {
    super(options.scheduler, POLL_MS);
  }

  protected poll(): void {
    const { storage, catalog, reached } = this.options;
    if (this.index === undefined && this.hasOwnRow) this.index = storage.readApplied(FIRST_GROUP).index;
    this.isReached = this.index !== undefined && catalog.reaches(this.index);
    if (!this.isReached) return;
    this.stop();
    reached();
  }

  private get hasOwnRow(): boolean {
    const { storage } = this.options;
    const key = nodeRowKey(storage.nodeId);
    const row = storage.get(FIRST_GROUP, key, "anywhere");
    return typeof row === "string" && decodeNodeRow(key, row).incarnation === storage.incarnation;
  }
}

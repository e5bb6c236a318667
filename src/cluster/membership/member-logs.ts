// Makes sure that no member takes part with an old copy of its directory. cluster/nodes/log-ends.ts explains it for one group; this file does it for
// all groups of the node.
import type { Scheduler } from "../../base/index";
import { LogEnds } from "../nodes/log-ends";
import type { LogEnd } from "../nodes/log-ends";
import type { NodeDirectory } from "../nodes/node-directory";
import type { RaftGroup } from "../../raft/host/index";
import type { Storage } from "../../storage/index";
import type { Replica } from "../shards/shard-groups";

export interface MemberLogsOptions {
  /** All groups of this node. */
  readonly replicas: readonly Replica[];
  readonly directory: Pick<NodeDirectory, "nodes">;
  readonly storage: Storage;
  readonly scheduler: Scheduler;
}

/** A member lacks entries that it has acknowledged. */
export interface ForgottenEntries {
  readonly group: number;
  readonly lastIndex: number;
  readonly acknowledgedIndex: number;
}

const WRITE_EVERY_MS = 1000;

export class MemberLogs {
  private readonly ends = new WeakMap<Replica, LogEnds>();
  private cancel: (() => void) | undefined;

  constructor(private readonly options: MemberLogsOptions) {}

  start(): void {
    this.cancel = this.options.scheduler.after(WRITE_EVERY_MS, () => {
      for (const replica of this.options.replicas) {
        if (replica.evaluator.available) this.endsOf(replica).write();
      }
      this.start();
    });
  }

  stop(): void {
    this.cancel?.();
  }

  /** `lastIndexes` has the ends of the member's logs by group. Returns undefined if it has everything that it has acknowledged. */
  forgotten(
    node: number,
    incarnation: number,
    lastIndexes: ReadonlyMap<number, number>,
  ): ForgottenEntries | undefined {
    for (const replica of this.options.replicas) {
      const { group } = replica;
      const acknowledgedIndex = this.endsOf(replica).acknowledgedBy(node, incarnation);
      const lastIndex = lastIndexes.get(group) ?? 0;
      if (lastIndex < acknowledgedIndex) return { group, lastIndex, acknowledgedIndex };
    }
    return undefined;
  }

  private endsOf(replica: Replica): LogEnds {
    let ends = this.ends.get(replica);
    if (ends === undefined) {
      const { storage, directory } = this.options;
      const { raft, evaluator } = replica;
      const present = (): readonly LogEnd[] => logEndsOf(raft, directory);
      ends = new LogEnds({ storage, evaluator, group: raft.id, present });
      this.ends.set(replica, ends);
    }
    return ends;
  }
}

/** How far each member has synced committed entries. Empty unless this node leads. */
function logEndsOf(group: RaftGroup, directory: Pick<NodeDirectory, "nodes">): LogEnd[] {
  const { commitIndex } = group.status;
  return [...group.progress].flatMap(([node, { match }]) => {
    const row = directory.nodes.get(node);
    return row === undefined
      ? []
      : [{ node, incarnation: row.incarnation, index: Math.min(match, commitIndex) }];
  });
}

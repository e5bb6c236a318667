// Makes sure that no member takes part with an old copy of its directory. cluster/control/nodes/log-ends.ts explains it for one group; this file does it for
// all groups of the node.
import { IDLE_POLL_MS, Periodic, generationOfReplica, nodeOfReplica } from "../../../base/primitives/index";
import type { Needs } from "../cluster-scope";
import { LogEnds, unappliedLogEnds } from "../nodes/log-ends";
import type { LogEnd } from "../nodes/log-ends";
import type { NodeDirectory } from "../nodes/node-directory";
import type { RaftGroup } from "../../../raft/host/index";
import type { Replica } from "../shards/shard-groups";

export interface MemberLogsOptions extends Needs<"replicas" | "storage" | "scheduler"> {
  readonly directory: Pick<NodeDirectory, "nodes">;
}

/** A member lacks entries that it has acknowledged. */
export interface ForgottenEntries {
  readonly group: number;
  readonly generation: number;
  readonly lastIndex: number;
  readonly acknowledgedIndex: number;
}

/** What a node tells of its replica of a group. */
export interface ToldLog {
  readonly lastIndex: number;
  readonly generation?: number;
}

const WRITE_EVERY_MS = 1000;

export class MemberLogs extends Periodic {
  private readonly ends = new WeakMap<Replica, LogEnds>();
  private readonly endsAtStart: WeakMap<Replica, readonly LogEnd[]>;

  constructor(private readonly options: MemberLogsOptions) {
    super(options.scheduler, WRITE_EVERY_MS, IDLE_POLL_MS);
    this.endsAtStart = new WeakMap(
      options.replicas.map((replica) => [replica, unappliedLogEnds(options.storage, replica.group)]),
    );
  }

  protected poll(): void {
    for (const replica of this.options.replicas)
      if (replica.evaluator.available) this.endsOf(replica).write();
  }

  /**
   * `logs` has the ends of the node's logs by group. Returns undefined if it has everything that it has acknowledged. A retired replica
   * needs no log: the node then names a higher generation.
   */
  forgotten(
    node: number,
    incarnation: number,
    logs: ReadonlyMap<number, ToldLog>,
  ): ForgottenEntries | undefined {
    for (const replica of this.options.replicas) {
      const { group } = replica;
      const told = logs.get(group);
      const atStart = this.endsAtStart
        .get(replica)
        ?.find((end) => nodeOfReplica(end.node) === node && end.incarnation === incarnation);
      for (const end of [this.endsOf(replica).endOn(node, incarnation), atStart]) {
        if (end === undefined) continue;
        const generation = generationOfReplica(end.node);
        const laterBy = (told?.generation ?? 0) - generation;
        const lastIndex = laterBy === 0 ? (told?.lastIndex ?? 0) : 0;
        if (laterBy <= 0 && lastIndex < end.index)
          return { group, generation, lastIndex, acknowledgedIndex: end.index };
      }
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
  const { progress, replicaConfiguration: members } = group;
  const ids = new Set([...members.voters, ...members.votersOutgoing, ...members.learners]);
  return [...ids]
    .sort((one, other) => one - other)
    .flatMap((id) => {
      const node = nodeOfReplica(id);
      const [row, match] = [directory.nodes.get(node), progress.get(node)?.match];
      if (row === undefined || match === undefined) return [];
      return [{ node: id, incarnation: row.incarnation, index: Math.min(match, commitIndex) }];
    });
}

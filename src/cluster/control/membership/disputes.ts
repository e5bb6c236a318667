// Keeps two nodes apart whose committed entries contradict each other (raft/host/log/history.ts). Each may have acknowledged writes that the
// other lacks, so only an operator can choose. Until then they refuse each other's connections. So neither log is overwritten, and the side with
// a majority goes on.
//
// Often only one node has the evidence, so it sends the other an *objection*. It does so, too, if the other is an old copy (member-logs.ts).
// That one then ends, before it can help a node that knows nothing to begin a second history.
import {
  BasaltError,
  IDLE_POLL_MS,
  Periodic,
  generationOfReplica,
  nodeOfReplica,
} from "../../../base/primitives/index";
import type { Introduction } from "../../peers/index";
import type { Hello } from "../../messages/index";
import { FIRST_GROUP } from "../../../database/routing/index";
import type { Needs } from "../cluster-scope";
import type { Caller } from "../nodes/node-starts";
import type { Bans } from "../recovery/bans";
import type { ForgottenEntries, MemberLogs, ToldLog } from "./member-logs";
import { eventually } from "./membership-change";
import { StoredMilestones } from "./stored-milestones";

type Objection = NonNullable<Introduction["objection"]>;

export interface DisputesOptions extends Needs<
  "self" | "replicas" | "storage" | "scheduler" | "clock" | "logger" | "directory"
> {
  readonly bans: Pick<Bans, "has">;
  readonly memberLogs: Pick<MemberLogs, "forgotten">;
  /** Rejects with a BasaltError. */
  readonly object: (address: string, objection: Objection) => Promise<unknown>;
  /** Ends the connections to a node, so that both exchange hellos again. */
  readonly reconnect: (node: number) => void;
  readonly failed: (error: BasaltError) => void;
}

interface Dispute extends Caller {
  readonly group: number;
}

const POLL_MS = 1000;
const REPLAY_TIMEOUT_MS = 30_000;
const OBJECT_EVERY_MS = 2000;
export const DISPUTE_ADVICE =
  "A node was probably started from an old snapshot of its disk, so each side may have acknowledged writes that the other lacks. " +
  'Delete no data directory. To choose a side, follow "Two histories" in docs/recovery.md.';

export class Disputes extends Periodic {
  /** The groups of the disputes since the last poll. */
  private readonly newlyDisputed = new Set<number>();
  private readonly byNode = new Map<number, Dispute>();
  private readonly objectedMs = new Map<number, number>();
  private readonly awaitingReplay = new Set<number>();
  private readonly milestones: StoredMilestones;
  /** The entries are applied that were known as committed at the start. */
  private readonly isReplayed: () => boolean;

  /** Throws BasaltError CORRUPT_METADATA. */
  constructor(private readonly options: DisputesOptions) {
    super(options.scheduler, POLL_MS, IDLE_POLL_MS);
    this.milestones = new StoredMilestones(options);
    const commits = new WeakMap(options.replicas.map(({ raft }) => [raft, raft.status.commitIndex]));
    this.isReplayed = () =>
      options.replicas.every(({ raft }) => raft.status.appliedIndex >= (commits.get(raft) ?? 0));
  }

  /** For this node's hello. */
  get histories(): NonNullable<Hello["histories"]> {
    return this.options.replicas.map(({ group, raft }) => ({
      group,
      milestones: raft.history.latest,
      uncommitted: raft.history.uncommitted,
    }));
  }

  /** The members that have another history than this node. */
  get opponents(): readonly number[] {
    const { directory, bans } = this.options;
    return [...this.byNode.values()].flatMap((dispute) => {
      const row = directory.nodes.get(dispute.node);
      const hasLeft = row !== undefined && (row.isRemoved || row.incarnation !== dispute.incarnation);
      return hasLeft || bans.has(dispute) ? [] : [dispute.node];
    });
  }

  /** A sentence if the sender has another history. */
  whyApart(hello: Hello): string | undefined {
    const { from: node, incarnation, start, histories = [] } = hello;
    const group = this.contradictedBy(histories);
    if (group !== undefined) {
      this.note({ node, incarnation, start, group });
      this.object(hello, { group, generation: 0, acknowledgedIndex: 0 });
    }
    // A new process may have other files.
    if (this.byNode.get(node)?.start?.number !== start?.number) this.byNode.delete(node);
    const dispute = this.byNode.get(node);
    return dispute && this.textOf(dispute);
  }

  /** A sentence if the sender lacks entries that it has acknowledged. */
  whyOldCopy(hello: Hello): string | undefined {
    const forgotten = this.objectIfOld(hello);
    if (forgotten !== undefined)
      return `${oldCopyOf(hello.from, forgotten)} If it connects after all, this greeting was only late.`;
    // After a power cut, all nodes meet while they still apply their logs, which may have the evidence.
    if (!this.isReplayed() && !this.awaitingReplay.has(hello.from)) void this.judgeAfterReplay(hello);
    return undefined;
  }

  /** Takes the introduction of another member. */
  hear({ node, incarnation, start, objection }: Introduction): void {
    const { self, replicas, storage, reconnect, failed } = this.options;
    if (objection?.incarnation !== storage.incarnation) return;
    const { group, generation, acknowledgedIndex } = objection;
    // A node that was paused judges old hellos. A second history may have begun since, whose majority needs this node.
    const disputed = acknowledgedIndex === 0 ? group : this.contradictedBy(objection.histories);
    if (disputed !== undefined) {
      if (this.note({ node, incarnation, start, group: disputed })) reconnect(node);
      return;
    }
    const raft = replicas.find((each) => each.group === group)?.raft;
    if (raft === undefined || generationOfReplica(raft.replicaId) !== generation) return;
    const { lastIndex } = raft.status;
    if (lastIndex < acknowledgedIndex)
      failed(new BasaltError("OLD_COPY", oldCopyOf(self, { ...objection, lastIndex })));
  }

  protected poll(): void {
    const { self, directory, replicas, reconnect } = this.options;
    if (replicas[0]!.raft.failed) return;
    // A follower of the opponent sends this node no entries. Only a new hello shows its history.
    if (
      replicas.some(
        ({ group, raft }) =>
          this.newlyDisputed.has(group) && (raft.leader === 0 || this.byNode.has(raft.leader)),
      )
    )
      for (const node of directory.nodes.keys()) if (node !== self && !this.byNode.has(node)) reconnect(node);
    this.newlyDisputed.clear();
    for (const { raft } of replicas) {
      const { rival } = raft.history;
      raft.history.rival = undefined;
      if (rival !== undefined) reconnect(nodeOfReplica(rival));
    }
    this.milestones.write();
  }

  private contradictedBy(histories: Objection["histories"]): number | undefined {
    const own = new Map(this.options.replicas.map(({ group, raft }) => [group, raft.history]));
    return histories.find(({ group, milestones, uncommitted }) =>
      own.get(group)?.contradicts(milestones, uncommitted),
    )?.group;
  }

  private objectIfOld(hello: Hello): ForgottenEntries | undefined {
    const { from, incarnation, lastIndex, otherLogs } = hello;
    const logs = new Map<number, ToldLog>(otherLogs.map((log) => [log.group, log]));
    const forgotten = this.options.memberLogs.forgotten(
      from,
      incarnation,
      logs.set(FIRST_GROUP, { lastIndex }),
    );
    if (forgotten !== undefined) this.object(hello, forgotten);
    return forgotten;
  }

  private async judgeAfterReplay(hello: Hello): Promise<void> {
    const { replicas, scheduler } = this.options;
    this.awaitingReplay.add(hello.from);
    await eventually(scheduler, REPLAY_TIMEOUT_MS, () => this.isStopped || this.isReplayed());
    this.awaitingReplay.delete(hello.from);
    if (!this.isStopped && !replicas[0]!.raft.failed) this.objectIfOld(hello);
  }

  /** Returns true if the dispute is new. */
  private note(dispute: Dispute): boolean {
    const { node, group } = dispute;
    const isNew = !this.byNode.has(node);
    if (isNew) this.options.logger.error({ node, group }, this.textOf(dispute));
    if (isNew) this.newlyDisputed.add(group);
    this.byNode.set(node, dispute);
    return isNew;
  }

  private textOf({ node, group }: Dispute): string {
    return `Nodes ${this.options.self} and ${node} have conflicting histories of shard ${group}. ${DISPUTE_ADVICE}`;
  }

  /** The next hello repeats an objection that has not arrived. */
  private object(
    { from, address, incarnation }: Hello,
    objection: Omit<Objection, "incarnation" | "histories">,
  ): void {
    const { clock, logger, object } = this.options;
    const nowMs = clock.monotonicMs();
    if (nowMs < (this.objectedMs.get(from) ?? -Infinity) + OBJECT_EVERY_MS) return;
    this.objectedMs.set(from, nowMs);
    object(address, { ...objection, incarnation, histories: this.histories }).catch((error: unknown) => {
      if (!(error instanceof BasaltError)) throw error;
      logger.debug({ node: from, reason: error.message }, "an objection got no answer");
    });
  }
}

function oldCopyOf(node: number, { group, lastIndex, acknowledgedIndex }: ForgottenEntries): string {
  const place = group === FIRST_GROUP ? "The log" : `In shard ${group}, the log`;
  return (
    `${place} of node ${node} ends at entry ${lastIndex}, but the node has acknowledged entry ${acknowledgedIndex}. Its data directory is an old copy, so it may not take part. ` +
    `Start all other nodes. Then remove it (basalt raft remove ${node}), and let it join again with an empty directory.`
  );
}

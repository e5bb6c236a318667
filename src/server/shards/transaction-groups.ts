// Lets this node's groups take part in transactions over several groups, and carries the messages of transactions.
import type { Clock, Scheduler } from "../../base/index";
import { Participant, TransactionRouter } from "../../kv/index";
import type { Evaluator, TransactionTransport } from "../../kv/index";
import type { RaftGroup } from "../../raft/host/index";
import type { Storage } from "../../storage/index";
import { SlotGuard } from "./slot-guard";

export interface TransactionGroupsOptions {
  readonly node: number;
  readonly storage: Storage;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** Leads to the other nodes. */
  readonly network: TransactionTransport;
  /** Whether a group that this node leads owns a slot. */
  readonly owns: (group: number, slot: number) => boolean;
}

export class TransactionGroups {
  readonly router: TransactionRouter;
  private readonly groups = new Map<number, RaftGroup>();
  /** The groups that the catalog has removed. */
  readonly removed = new Set<number>();
  private readonly participants: Participant[] = [];

  constructor(private readonly options: TransactionGroupsOptions) {
    this.router = new TransactionRouter(options);
  }

  /** Call this before the group can lead. */
  add(raft: RaftGroup, evaluator: Evaluator): void {
    const { storage, clock, scheduler } = this.options;
    this.groups.set(raft.id, raft);
    const owns = (slot: number): boolean => this.options.owns(raft.id, slot);
    const participant = new Participant(evaluator, {
      group: raft.id,
      storage,
      clock,
      scheduler,
      transport: this.router,
      leaderOf: (group) => this.groups.get(group)?.leader ?? 0,
      owns,
      isRemoved: (group) => this.removed.has(group),
    });
    this.participants.push(participant);
    this.router.add(raft.id, new SlotGuard(participant, evaluator, owns));
  }

  /** Call this before the storage is closed. */
  stop(): void {
    for (const participant of this.participants) participant.stop();
  }
}

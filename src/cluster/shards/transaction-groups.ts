// Lets this node's groups take part in transactions over several groups, and carries the messages of transactions.
import type { Clock, Scheduler } from "../../base/index";
import { Participant, TransactionRouter, rowOfKey } from "../../transactions/index";
import type { Evaluator } from "../../kv/index";
import type { TransactionKey, TransactionTransport } from "../../transactions/index";
import type { RaftGroup } from "../../raft/host/index";
import type { RoutePlacement } from "../catalog/route-placement";
import { FIRST_GROUP } from "../../routing/index";
import type { Storage } from "../../storage/index";
import { SlotGuard } from "./slot-guard";

export interface TransactionGroupsOptions {
  readonly node: number;
  readonly storage: Storage;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** Leads to the other nodes. */
  readonly network: TransactionTransport;
  /** Undefined while the node starts. */
  readonly placement: () =>
    Pick<RoutePlacement, "all" | "serves" | "areAllGroups" | "hasSharedRows"> | undefined;
}

export class TransactionGroups {
  readonly router: TransactionRouter;
  /** The groups that the catalog has removed. A group of which only this node has dropped its replica is not among them. */
  readonly removed = new Set<number>();
  private readonly participants = new Map<number, Participant>();

  constructor(private readonly options: TransactionGroupsOptions) {
    this.router = new TransactionRouter(options);
  }

  /** Call this before the group can lead. */
  add(raft: RaftGroup, evaluator: Evaluator): void {
    const { storage, clock, scheduler, placement } = this.options;
    const owns = (key: TransactionKey): boolean => placement()?.serves(raft.id, rowOfKey(key)) === true;
    const hasSharedRows = (): boolean => placement()?.hasSharedRows(raft.id) === true;
    const participant = new Participant(evaluator, {
      group: raft.id,
      storage,
      clock,
      scheduler,
      transport: this.router,
      leaderOf: (group) => placement()?.all.find((site) => site.group === group)?.leader ?? 0,
      owns,
      namesAllGroups: (groups) => raft.id !== FIRST_GROUP || placement()?.areAllGroups(groups) === true,
      isRemoved: (group) => this.removed.has(group),
    });
    this.participants.set(raft.id, participant);
    this.router.add(raft.id, new SlotGuard(participant, evaluator, hasSharedRows));
  }

  /** This node has no replica of the group any more. */
  drop(group: number): void {
    this.participants.get(group)?.stop();
    this.participants.delete(group);
    this.router.remove(group);
  }

  /** Call this before the storage is closed. */
  stop(): void {
    for (const participant of this.participants.values()) participant.stop();
  }
}

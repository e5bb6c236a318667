// Lets this node's groups take part in transactions over several groups, and carries the messages of transactions.
import { transactionCalls } from "../../../database/dispatch/index";
import type { PeerCalls } from "../../../database/dispatch/index";
import { Participant, TransactionRouter, isSharedRow, rowOfKey } from "../../../database/transactions/index";
import { FEED_LIST_ROW } from "../../../database/kv/index";
import type { Evaluator, Site } from "../../../database/kv/index";
import type { Effect, TransactionAnswer, TransactionKey } from "../../../database/transactions/index";
import type { RaftGroup } from "../../../raft/host/index";
import type { RoutePlacement } from "../catalog/route-placement";
import { FIRST_GROUP } from "../../../database/routing/index";
import type { Surroundings } from "../surroundings";

export interface TransactionGroupsOptions extends Omit<Surroundings, "logger"> {
  readonly node: number;
  readonly calls: PeerCalls;
  /** Undefined while the node starts. */
  readonly placement: () =>
    | Pick<RoutePlacement, "all" | "serves" | "areAllGroups" | "hasSharedRows" | "readOnly" | "standby">
    | undefined;
}

const REFUSAL: TransactionAnswer = { kind: "refused", floor: { ms: 0, counter: 0 } };

export class TransactionGroups {
  readonly router: TransactionRouter;
  /** The groups that the catalog has removed. A group of which only this node has dropped its replica is not among them. */
  readonly removed = new Set<number>();
  private readonly participants = new Map<number, Participant>();

  constructor(private readonly options: TransactionGroupsOptions) {
    const network = transactionCalls(options.calls, (group) => this.siteOf(group));
    this.router = new TransactionRouter({ ...options, network });
  }

  private siteOf(group: number): Site | undefined {
    return this.options.placement()?.all.find((site) => site.group === group);
  }

  /** Call this before the group can lead. */
  add(raft: RaftGroup, evaluator: Evaluator): void {
    const { storage, clock, scheduler, placement } = this.options;
    const owns = (key: TransactionKey): boolean => placement()?.serves(raft.id, rowOfKey(key)) === true;
    // A standby changes no row, and its new group may never get the copy.
    const awaitsSharedRows = (): boolean =>
      placement()?.standby === undefined && placement()?.hasSharedRows(raft.id) !== true;
    // A group that was added after the reads of a transaction gets only its prepare. The copy would overwrite a change of shared rows.
    // And feeds wait until every group has logged a flush. A new group would not, before it has copied their list.
    const needsCopyFor = (effects: readonly Effect[]): boolean =>
      awaitsSharedRows() &&
      (effects.some((each) => "key" in each && isSharedRow(each.key)) ||
        storage.get(FIRST_GROUP, FEED_LIST_ROW, "anywhere") !== null);
    const participant = new Participant(evaluator, {
      group: raft.id,
      storage,
      clock,
      scheduler,
      transport: this.router,
      leaderOf: (group) => this.siteOf(group)?.leader ?? 0,
      owns,
      namesAllGroups: (groups, effects) =>
        raft.id === FIRST_GROUP ? placement()?.areAllGroups(groups) === true : !needsCopyFor(effects),
      areWritesStopped: () => placement()?.readOnly?.isAll === true,
      isRemoved: (group) => this.removed.has(group),
    });
    this.participants.set(raft.id, participant);
    this.router.add(raft.id, {
      // A new group refuses to lock all keys until it has copied the libraries, scripts and tables (cluster/control/catalog/shared-rows.ts). The coordinator
      // tries again. The participant itself refuses keys that its group does not own.
      serve(request, done) {
        const locksAll = evaluator.available && request.kind === "read" && request.locksAll;
        if (locksAll && awaitsSharedRows()) done(REFUSAL);
        else participant.serve(request, done);
      },
    });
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

// A new leader may find a part whose round has not ended in its group. It evaluates nothing until it has asked the partners, and has applied
// the end. This file has both sides of that question.
import type { RowStorage } from "../../../storage/engine/index";
import { propose } from "../batches/proposals";
import type { ProposalScope } from "../batches/proposals";
import type { PinnedViews } from "../long/pinned-views";
import { entryOf } from "./round-entry";
import type { Part } from "./round-entry";
import { hasLogged, readPendingOperations, readPendingPart } from "./round-rows";
import type { PartName } from "./round-rows";
import type { PartAnswer, RoundServices } from "./round-services";

export interface RecoveryScope extends ProposalScope {
  readonly storage: RowStorage;
  readonly views: Pick<PinnedViews, "whenApplied">;
  readonly services: RoundServices;
  readonly statistics: { recoveredPartsTotal: number };
}

export class RoundRecovery {
  /** The term in which this node leads, whether or not it evaluates yet. Otherwise 0. */
  private term = 0;
  private cancels: (() => void)[] = [];

  constructor(private readonly scope: RecoveryScope) {}

  /** This node leads, and has applied an entry of its term. Calls `ended` when the group has no pending part. Usually that is at once. */
  leading(term: number, ended: () => void): void {
    const { group, hlc, services, storage } = this.scope;
    this.cancel();
    this.term = term;
    const pending = readPendingPart(storage, group.id);
    if (pending === undefined) return ended();
    this.scope.statistics.recoveredPartsTotal++;
    const part = { ...pending, operations: readPendingOperations(storage, group.id, pending) };
    const aborted = { ...pending, operations: Buffer.alloc(0), operationCount: 0 };
    let unanswered = pending.partners.length;
    this.cancels = pending.partners.map((partner) =>
      services.ask(partner, ({ isLogged, clock }) => {
        hlc.follow(clock);
        if (!isLogged || --unanswered === 0) this.end(isLogged ? part : aborted, ended);
      }),
    );
  }

  private end(part: Part, ended: () => void): void {
    const { hlc, storage, views } = this.scope;
    this.cancel();
    hlc.nowMs();
    const index = propose(this.scope, entryOf(part, undefined), this.term);
    if (index === 0) return;
    storage.hurryApply?.();
    this.cancels = [views.whenApplied(index, ended)];
  }

  /** A handover begins. If it fails, `leading` comes again. */
  cancel(): void {
    for (const cancel of this.cancels.splice(0)) cancel();
  }

  following(): void {
    this.cancel();
    this.term = 0;
  }

  /** Answers for a part of an earlier leader epoch. Undefined if this node does not lead. */
  tell(part: PartName, done: (answer: PartAnswer | undefined) => void): void {
    const { group, hlc, storage } = this.scope;
    const { term } = this;
    // The leader of the present has all entries of the past. A deposed one could deny a part of its successor.
    const answer = (isCurrent: boolean): void =>
      done(
        isCurrent && this.term === term
          ? { isLogged: hasLogged(storage, part), clock: hlc.read() }
          : undefined,
      );
    if (term === 0) done(undefined);
    else if (group.hasLease) answer(true);
    else group.confirmLeadership(answer);
  }
}

// An evaluator without a group: it runs the command of a transaction over a read set, and hands the effects to the
// coordinator instead of a log.
//
//   session ──reads──▶ read set
//      └──writes──▶ open batch ──seal──▶ `proposed`: the coordinator prepares the groups ──▶ `commit` releases the reply
//
// So a command needs no second form for transactions.
import type { Clock, Scheduler } from "../../../base/primitives/index";
import type { GroupHandle } from "../../../raft/host/index";
import { Evaluator, NodeMemory } from "../../kv/index";
import type { EvaluatorStatistics, FeedList, KeyEvents } from "../../kv/index";
import type { GuessingEvaluation, ReadSet } from "./read-set";

/** A group logs the effects of a transaction in a record, so they have a limit. */
export const MAX_EFFECTS_BYTES = 64 * 1024 * 1024;
const HOT_ROWS_BYTES = 64 * 1024 * 1024;

export interface ScratchOptions {
  readonly rows: ReadSet;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly statistics: EvaluatorStatistics;
  readonly events: () => KeyEvents | undefined;
  readonly knownFeeds: () => FeedList;
  readonly feedBytes?: number | undefined;
  /** Receives all effects of the evaluation, as the payload of a log entry. */
  readonly proposed: (payload: Buffer) => void;
}

export class Scratch {
  readonly evaluator: Evaluator;
  private readonly group: ScratchGroup;
  private term = 0;

  constructor(private readonly options: ScratchOptions) {
    const { rows, clock, scheduler, statistics, events, knownFeeds, feedBytes, proposed } = options;
    this.group = new ScratchGroup(proposed);
    this.evaluator = new Evaluator(this.group, {
      storage: rows,
      // The clock of this node may be wrong. Expiry is judged by the clocks of the groups.
      clock: { wallMs: () => rows.judgedMs, monotonicMs: () => clock.monotonicMs() },
      scheduler,
      memory: new NodeMemory({
        hotRowsBytes: HOT_ROWS_BYTES,
        maxInFlightBytes: Number.POSITIVE_INFINITY,
        feedBytes,
      }),
      statistics,
      // All effects are proposed together.
      maxBatchBytes: Number.POSITIVE_INFINITY,
      maxEntryBytes: Number.POSITIVE_INFINITY,
      stageBytes: Number.POSITIVE_INFINITY,
      maxEffectsBytes: MAX_EFFECTS_BYTES,
      knownFeeds,
      isVoid: () => rows.hasGuessed,
      claimAllKeys: () => rows.claimAllKeys(),
    });
    this.evaluator.events = events();
  }

  /** Begins an evaluation. An earlier one is dropped with its effects. `guessing`: undefined if it must not guess. */
  begin(guessing: GuessingEvaluation | undefined): void {
    this.drop();
    this.options.rows.begin(guessing);
    this.evaluator.leadership.leading(++this.term);
  }

  /** The effects that were proposed are committed. Releases the reply. */
  commit(): void {
    this.evaluator.leadership.committed(this.group.lastIndex);
  }

  /** The evaluation has not happened. Its reply becomes an error, and its announcements are dropped. */
  drop(): void {
    this.evaluator.leadership.following();
    // No log will ever decide these batches. Clients that have one of their messages would wait for that.
    this.evaluator.doubt?.discard();
  }
}

/** A group that this node always leads. */
class ScratchGroup implements GroupHandle {
  readonly id = 0;
  readonly leader = 0;
  readonly hasLease = true;
  readonly logIsBusy = false;
  lastIndex = 0;

  constructor(private readonly proposed: (payload: Buffer) => void) {}

  propose(payload: Buffer): number {
    this.proposed(payload);
    return ++this.lastIndex;
  }

  awaitLogSync(): void {
    // The evaluator asks for this only while the log is busy.
  }

  confirmLeadership(): void {
    // The evaluator asks for this only without a lease.
  }
}

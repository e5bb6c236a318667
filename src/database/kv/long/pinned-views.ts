// Gives pinned views of a group's data: those of the leader, which show everything that was evaluated before, and those of
// any node, which show what it has applied.
import { timeInEra } from "../../../base/primitives/index";
import type { Awaiting } from "../batches/awaiting";
import type { HybridClock } from "../hybrid-clock";
import type { Overlay } from "../rows/overlay";
import type { RowStorage } from "../../../storage/engine/index";
import type { KeyLocks } from "../locks/key-locks";
import type { Steps } from "../steps";
import { PinnedView } from "./pinned-view";
import type { DecodedOwnership } from "./pinned-view";
import { ViewMemory } from "./view-memory";

/** The part of the evaluator that pinned views need. */
export interface ViewScope {
  readonly group: number;
  readonly storage: RowStorage;
  readonly overlay: Overlay;
  readonly hlc: HybridClock;
  readonly locks: KeyLocks;
  readonly awaiting: Awaiting;
  /** The last log entry that was applied since this node started. */
  readonly appliedIndex: number;
  readonly available: boolean;
  readonly isCurrent: boolean;
  readonly busy: boolean;
  readonly longWrites: { readonly session: { readonly stampMs: number } };
  confirm(resume: (confirmed: boolean) => void): void;
  /** Knows the latest time at which the batches up to a log index judged expiry, with its era. */
  readonly batches: {
    judgedMsUpTo(index: number): number;
    readonly rounds: { hurryEnds(sequence: number): void };
  };
}

/** The last log entry that a view shows, and the time by which it judges expiry. */
interface ViewPoint {
  readonly index: number;
  readonly nowMs: number;
  release?(): void;
}

type TimeAt = (index: number) => number;

export class PinnedViews {
  /** Views that wait until a batch is applied, in this order. */
  private readonly waiting: { readonly sequence: number; readonly run: (available: boolean) => void }[] = [];

  /** Reads on a node that does not lead wait here until the node has applied everything that the leader had. */
  private readonly appliedWaits = new Set<{ readonly index: number; readonly run: () => void }>();
  /** With `value` first, V8 would confuse its layout with that of the results of generators (perf-reports/latency.md). */
  private readonly ownership: DecodedOwnership = { row: undefined, value: null };

  constructor(private readonly scope: ViewScope) {}

  /**
   * Gives a view of everything evaluated before this call, except a long write under way. The view comes when all of
   * that is applied. So it holds only committed state, and a reply from it waits for no commit. The view is undefined if
   * leadership was lost. The receiver must release it.
   */
  pin(ready: (view: PinnedView | undefined) => void): void {
    const { storage, group, overlay } = this.scope;
    const make = (judgedMs: TimeAt): PinnedView =>
      new PinnedView(storage, group, judgedMs, this.ownership, new ViewMemory(overlay));
    this.whenShown(make, ready);
  }

  /** `pin` as steps. These may be dropped while they wait, for example when their client leaves. The view is then released. */
  *pinned(): Steps<PinnedView | undefined> {
    let view: PinnedView | undefined;
    let phase: "waiting" | "taken" | "dropped" = "waiting";
    try {
      yield (resume) =>
        this.pin((given) => {
          if (phase === "dropped") given?.release();
          else view = given;
          resume();
        });
      phase = "taken";
      return view;
    } finally {
      if (phase === "waiting") view?.release();
      phase = "dropped";
    }
  }

  /** Waits like `pin`, but gives only the entry and the time of the view. That saves a snapshot and its reads. */
  locate(ready: (point: ViewPoint | undefined) => void): void {
    const pointOf = (judgedMs: TimeAt): ViewPoint => {
      const index = this.scope.appliedIndex;
      return { index, nowMs: judgedMs(index) };
    };
    this.whenShown(pointOf, ready);
  }

  private whenShown<View extends ViewPoint>(
    make: (judgedMs: TimeAt) => View,
    ready: (view: View | undefined) => void,
  ): void {
    const { scope } = this;
    // The clients of prepared transactions may have their OK already, so the view must show the effects.
    const begin = (): void => (scope.available ? this.makeNow(make, ready) : ready(undefined));
    if (scope.locks.count === 0 || !scope.locks.whenEffectsShow(begin)) this.makeNow(make, ready);
  }

  private makeNow<View extends ViewPoint>(
    make: (judgedMs: TimeAt) => View,
    ready: (view: View | undefined) => void,
  ): void {
    const { scope } = this;
    const { hlc, locks, busy, longWrites } = scope;
    const { open, appliedSequence } = scope.overlay;
    scope.awaiting.goesOn();
    const isOpenShown = !open.isEmpty && !busy;
    const sequence = isOpenShown ? open.sequence : open.sequence - 1;
    // The view judges expiry at the present time, and from now on no evaluation judges at an earlier one. So a key that
    // the view omits as expired has expired for all later commands, too, and the time can still be logged when the read
    // ends. A long write under way judges at the time when it began, so the view uses that time. If the view shows
    // batches that judged later, it judges at their time. kv/README.md has an example.
    const stampMs = busy ? longWrites.session.stampMs : hlc.read().ms;
    hlc.observe(stampMs, 0);
    let { isCurrent } = scope;
    const run = (available: boolean): void => {
      if (!available) return ready(undefined);
      if (!isCurrent) {
        isCurrent = true;
        return scope.confirm((confirmed) => run(confirmed && scope.available));
      }
      const judgedMs = (index: number): number =>
        timeInEra(Math.max(stampMs, scope.batches.judgedMsUpTo(index)));
      const view = make(judgedMs);
      const again = (): void => this.whenShown(make, ready);
      if (locks.agreesWithView(view.nowMs, scope.overlay.appliedSequence, again)) ready(view);
      else view.release?.();
    };
    if (sequence <= appliedSequence) return run(scope.available);
    scope.storage.hurryApply?.();
    scope.batches.rounds.hurryEnds(sequence);
    this.waiting.push({ sequence, run });
  }

  /** A view of the data that this node has applied, whether or not it leads. The receiver must release it. */
  pinApplied(nowMs = this.scope.hlc.nowMs()): PinnedView {
    return new PinnedView(this.scope.storage, this.scope.group, () => nowMs, this.ownership);
  }

  /**
   * Calls `run` when this node has applied the log up to `index`, whether or not it leads. Returns a function that ends the
   * wait without that call.
   */
  whenApplied(index: number, run: () => void): () => void {
    const { appliedIndex, group, storage } = this.scope;
    const isApplied = index <= appliedIndex || index <= storage.readApplied(group).index;
    if (!isApplied) {
      storage.hurryApply?.();
      const wait = { index, run };
      this.appliedWaits.add(wait);
      return () => void this.appliedWaits.delete(wait);
    }
    run();
    return () => undefined;
  }

  /** The log is applied up to `index`. */
  appliedUpTo(index: number): void {
    for (const wait of this.appliedWaits) {
      if (wait.index > index) continue;
      this.appliedWaits.delete(wait);
      wait.run();
    }
  }

  /** Batches up to this one are applied. */
  applied(sequence: number): void {
    const { scope, waiting } = this;
    while (waiting.length > 0 && waiting[0]!.sequence <= sequence) waiting.shift()!.run(scope.available);
  }

  leadershipLost(): void {
    for (const { run } of this.waiting.splice(0)) run(false);
  }
}

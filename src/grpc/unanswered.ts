// A request that waits for its answer, as a lane keeps it in a map.
//
// V8 keeps the outdated tables of a busy map, with their entries, until its next full collection. So an entry lets go of its callback,
// which leads to the whole command. Otherwise each collection of young objects takes 11 ms (perf-reports/2026-12-25-cluster-cpu.md).
export class Unanswered<Outcome> {
  hasLeft = false;

  constructor(
    private done: ((outcome: Outcome) => void) | undefined,
    /** The memory that the request needs, if the lane counts it. */
    readonly bytes = 0,
  ) {}

  end(outcome: Outcome): void {
    const { done } = this;
    this.done = undefined;
    done?.(outcome);
  }
}

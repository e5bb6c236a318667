// Stops a group's writers while its effects in flight take too much of the node's memory (../node-memory.ts), or while eviction or a search
// index falls behind.
import type { Scheduler } from "../../../base/primitives/index";
import type { EvaluatorStatistics } from "../evaluator-statistics";
import type { InFlightGroup, NodeMemory } from "../node-memory";

type TrailingWork = "eviction" | "index";

/** The parts of the evaluator that this uses. */
interface BackpressureScope {
  readonly memory: NodeMemory;
  readonly scheduler: Scheduler;
  readonly statistics: EvaluatorStatistics;
  readonly busy: boolean;
}

export class Backpressure implements InFlightGroup {
  /** Size of the batches that are proposed and not applied, and of prepared transactions, which stay in memory. */
  inFlightBytes = 0;
  private readonly behind = new Set<TrailingWork>();
  private readonly waiting: (() => void)[] = [];

  constructor(private readonly scope: BackpressureScope) {}

  get isCongested(): boolean {
    // The evictor waits for a long write, so that must not wait for the evictor.
    return this.scope.memory.isCongested(this) || (this.behind.size > 0 && !this.scope.busy);
  }

  changeInFlight(bytes: number): void {
    this.inFlightBytes += bytes;
    this.scope.memory.inFlightBytes += bytes;
  }

  isBehind(work: TrailingWork): boolean {
    return this.behind.has(work);
  }

  setBehind(work: TrailingWork, isBehind: boolean): void {
    if (isBehind) this.behind.add(work);
    else if (this.behind.delete(work)) this.scope.scheduler.atTurnEnd("evaluate", () => this.relieve());
  }

  whenRelieved(resume: () => void): void {
    const { memory, statistics } = this.scope;
    if (this.waiting.length === 0) statistics.congestionsTotal++;
    this.waiting.push(resume);
    // Otherwise `setBehind` relieves the group.
    if (this.behind.size === 0 || memory.isCongested(this)) memory.awaitRelief(this);
  }

  relieve(): void {
    for (const resume of this.waiting.splice(0)) resume();
  }
}

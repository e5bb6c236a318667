// Collects the items of one turn, and hands them over together at its end.
import type { Scheduler, TurnPhase } from "./clock";

export class TurnBatch<Item> {
  /** Those that are not handed over yet. */
  items: Item[] = [];

  constructor(
    private readonly scheduler: Scheduler,
    private readonly phase: TurnPhase,
    private readonly take: (items: readonly Item[]) => void,
  ) {}

  add(item: Item): void {
    if (this.items.push(item) === 1) this.scheduler.atTurnEnd(this.phase, this.handOver);
  }

  private readonly handOver = (): void => {
    const { items } = this;
    this.items = [];
    this.take(items);
  };
}

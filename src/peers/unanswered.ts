/** A request that waits for its answer. */
export class Unanswered<Outcome> {
  hasLeft = false;

  constructor(
    readonly end: (outcome: Outcome) => void,
    /** The memory that the request needs, if the lane counts it. */
    readonly bytes = 0,
  ) {}
}

// Limits how often a command begins again because its leader was lost while it ran.
//
// The command itself may be the cause. A script that sorts a million strings stops its node for longer than an election
// timeout. If it ran again under every new leader, the group would never have a leader for long.
import type { Clock } from "../../../base/index";

/** A refusal that comes sooner has not followed a stop of the leader. An election timeout is at least 500 ms. */
const SLOW_MS = 400;
const MAX_REPETITIONS = 2;

export class Interruptions {
  private count = 0;
  /** The number of replies that the client had got at the last interruption. It tells whether the command is still the same. */
  private repliesBefore = -1;

  constructor(
    private readonly clock: Clock,
    private readonly replies: { readonly answeredCount: number },
  ) {}

  /** The client's first unanswered command has not run, because no node led. Its attempt began at `startedMs`; monotonic. */
  mayRepeat(startedMs: number): boolean {
    if (this.clock.monotonicMs() - startedMs < SLOW_MS) return true;
    const { answeredCount } = this.replies;
    if (answeredCount !== this.repliesBefore) this.count = 0;
    this.repliesBefore = answeredCount;
    return ++this.count <= MAX_REPETITIONS;
  }
}

// Slows down writers that are faster than a move. Otherwise its backlog would grow until the copy begins again, and the move would never end.
//
// It is a series of short freezes. The move renews it whenever it makes progress, so writers do not wait long for a target that is down.
import { Freeze } from "./freeze";
import type { Tenure } from "./tenure";

const FREEZE_MS = 40;
/** The writes that have waited get this time. */
const OPEN_MS = 1;
const FREEZES_PER_RENEWAL = 10;

export class Brake {
  private freezesLeft = 0;
  private isRunning = false;

  constructor(private readonly tenure: Tenure) {}

  apply(): void {
    this.freezesLeft = FREEZES_PER_RENEWAL;
    if (this.isRunning) return;
    this.isRunning = true;
    void this.tenure.settle(this.run());
  }

  /** The current freeze is the last one. */
  release(): void {
    this.freezesLeft = 0;
  }

  private async run(): Promise<void> {
    while (this.freezesLeft-- > 0) {
      await Freeze.begin(this.tenure, FREEZE_MS);
      await this.tenure.sleep(FREEZE_MS + OPEN_MS);
    }
    this.isRunning = false;
  }
}

// Pending loads of the in-memory twin.
//
// A load reads at one moment and reports at a later one. Entries may be applied in between, so the answer may be out
// of date. The addon's threads behave in the same way. The driver's seeded random chooses the next load, and whether
// it reports immediately after reading.
import { assert } from "../../../src/base/primitives/index";
import type { SeededRandom } from "../../../src/base/primitives/index";

const REPORT_LATER = 0.25;

interface Load {
  /** Reads the data and returns a function that reports it. */
  readonly read: () => () => void;
  report: (() => void) | undefined;
}

export class PendingLoads {
  private readonly loads: Load[] = [];

  get length(): number {
    return this.loads.length;
  }

  add(read: () => () => void): void {
    this.loads.push({ read, report: undefined });
  }

  clear(): void {
    this.loads.length = 0;
  }

  /**
   * Lets one load read its data, and usually report it, too. Returns the function that calls back, or undefined if
   * the report comes later.
   */
  step(random: SeededRandom): (() => void) | undefined {
    const at = random.below(this.loads.length);
    const load = this.loads[at];
    assert(load !== undefined, "a load is pending");
    if (!load.report) {
      load.report = load.read();
      if (random.chance(REPORT_LATER)) return undefined;
    }
    this.loads.splice(at, 1);
    return load.report;
  }
}

// Decides when the archive's problems degrade health, and logs them.
import type { Logger } from "../../../base/observability/index";

/** The order is part of the format of a node's report. */
export const ARCHIVE_CAUSES = [
  "behind",
  "store",
  "deletion",
  "lost",
  "history",
  "rival",
  "clock",
  "cold",
] as const;
export type ArchiveCause = (typeof ARCHIVE_CAUSES)[number];

export interface ArchiveProblem {
  /** `behind` only explains why the window waits. */
  readonly cause: ArchiveCause;
  readonly text: string;
}

/** An election takes seconds, and should not turn health yellow. */
const BEHIND_MS = 15_000;
/** Nor should one failed request. */
const STORE_FAILS_MS = 5000;

export class ProblemWatch {
  /** The causes for which health is degraded. */
  causes: readonly ArchiveCause[] = [];
  private storeFailsSinceMs: number | undefined;
  private warnings: readonly string[] = [];

  constructor(private readonly logger: Logger) {}

  /** Logs each warning about the store once. */
  warn(warnings: readonly string[]): void {
    for (const warning of warnings.filter((each) => !this.warnings.includes(each)))
      this.logger.warn({ warning }, "the store of the archive lacks a safeguard");
    this.warnings = warnings;
  }

  update(problems: readonly ArchiveProblem[], lagMs: number, monotonicMs: number): void {
    const has = (wanted: ArchiveCause): boolean => problems.some(({ cause }) => cause === wanted);
    this.storeFailsSinceMs = has("store") ? (this.storeFailsSinceMs ?? monotonicMs) : undefined;
    const lasting = {
      behind: lagMs > BEHIND_MS,
      store: monotonicMs - (this.storeFailsSinceMs ?? Infinity) >= STORE_FAILS_MS,
    };
    const before = this.causes;
    this.causes = ARCHIVE_CAUSES.filter((cause) =>
      cause === "behind" || cause === "store" ? lasting[cause] : has(cause),
    );
    const { causes } = this;
    if (causes.some((cause) => !before.includes(cause))) {
      const facts = {
        causes,
        problems: problems.map(({ text }) => text),
        advice: "See: basalt archive status",
      };
      // Every start after some downtime is behind at first.
      if (causes.join() === "behind") this.logger.warn(facts, "the archive is behind");
      else this.logger.error(facts, "the archive fails");
    } else if (causes.length === 0 && before.length > 0) this.logger.info({}, "the archive works again");
  }
}

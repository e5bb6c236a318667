// What the parts of a move share on the leader of one group.
import { createHash } from "node:crypto";
import type { GroupState } from "../../../database/facade/index";
import type { PinnedView } from "../../../database/kv/index";
import type { Logger } from "../../../base/observability/index";
import type { KeySet } from "../../../database/routing/index";
import type { RowStorage } from "../../../storage/engine/index";
import { putsOf } from "./chunk";
import { pagesOf } from "./key-rows";
import type { RowSource } from "./key-rows";
import type { Ask, MovedKeys, UntilAnswered } from "./move-messages";
import type { Tenure } from "./tenure";
import type { Throttle } from "./throttle";

export class MoveStatistics {
  sentBytesTotal = 0;
  attemptsTotal = 0;
  releasesTotal = 0;
  /** From each freeze that led to a Release until the target had the keys. */
  cutoverMsTotal = 0;
  mismatchesTotal = 0;
  /** Freezes that have taken too long, and were given up. */
  thawsTotal = 0;
}

export interface MoveScope {
  readonly group: number;
  readonly tenure: Tenure;
  readonly storage: RowStorage;
  readonly logger: Logger;
  readonly throttle: Throttle;
  readonly statistics: MoveStatistics;
  readonly state: GroupState;
  /** The size of pages and chunks. */
  readonly chunkBytes: number;
  readonly ask: Ask;
  readonly untilAnswered: UntilAnswered;
  /** Waits after `ask` has had no answer from this group. */
  readonly beforeRetry: (group: number) => Promise<void>;
  readonly announce: (moved: MovedKeys) => void;
}

/** Hashing costs less than sending, so it may read this many times faster. */
const DIGEST_SPEEDUP = 2;
const CHECK_MS = 100;
const MAX_PAGE_ROWS = 2000;
const UNTHROTTLED_FACTOR = 4;

/** Large pages and chunks cost less, but delay clients more. So they are only for a move without a limit on its rate. */
export function pageLimits(
  { chunkBytes }: MoveScope,
  bytesPerSecond?: number,
): { readonly maxRows: number; readonly maxBytes: number } {
  return { maxRows: MAX_PAGE_ROWS, maxBytes: chunkBytes * (bytesPerSecond === 0 ? UNTHROTTLED_FACTOR : 1) };
}

export function rowsOfView({ tenure }: MoveScope, view: PinnedView): RowSource {
  return {
    databases: view.databases,
    scan: (lower, upper, limits) => tenure.wait((resume) => view.scan(lower, upper, limits, resume)),
  };
}

/** SHA-256 of the puts of all rows. `check` throws if nobody needs it any more. */
export async function digestOf(
  scope: MoveScope,
  view: PinnedView,
  keys: KeySet,
  { bytesPerSecond, check }: { readonly bytesPerSecond: number; readonly check: () => void },
): Promise<string> {
  const hash = createHash("sha256");
  const { clock } = scope.tenure.evaluator;
  let spare: Buffer | undefined;
  let beganMs = clock.monotonicMs();
  for await (const page of pagesOf(keys, rowsOfView(scope, view), pageLimits(scope, bytesPerSecond))) {
    const packed = putsOf(page, spare);
    hash.update(packed);
    if (packed.length > (spare?.length ?? 0)) spare = packed;
    const waitMs = scope.throttle.waitMs(packed.length, beganMs, bytesPerSecond * DIGEST_SPEEDUP);
    for (let leftMs = waitMs; leftMs > 0; leftMs -= CHECK_MS) {
      await scope.tenure.sleep(Math.min(leftMs, CHECK_MS));
      check();
    }
    check();
    beganMs = clock.monotonicMs();
  }
  return hash.digest("hex");
}

// The options of both parts of a sweeper: sweeper.ts and expirer.ts.
import type { Pacer, Scheduler } from "../../../base/primitives/index";
import type { Storage } from "../../../storage/engine/index";

/** All groups of a node may share one object. */
export class SweeperStatistics {
  passesTotal = 0;
  rowsExaminedTotal = 0;
  expiredTotal = 0;
  orphansTotal = 0;
  databasesTotal = 0;
}

export interface SweeperOptions {
  /** By default, the sweeper has its own. */
  readonly statistics?: SweeperStatistics;
  readonly storage: Storage;
  readonly scheduler: Scheduler;
  readonly group: number;
  /** Without it, expiry never gives way to clients. */
  readonly pacer?: Pacer | undefined;
  /** The most rows to examine per second in the search for garbage. Expiry has no such limit. */
  readonly rowsPerSecond: number;
  /** Nothing is deleted while this returns true, because writes are held. */
  readonly isHeld?: () => boolean;
}

/** A sweeper without work polls this often. So a key that expires sooner after its write is at most this late. */
export const IDLE_MS = 500;

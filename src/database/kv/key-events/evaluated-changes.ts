// Tells those who watch, await or have locked keys what an evaluation has changed. If there are none of them, an evaluation
// pays for six comparisons.
import type { ByteString } from "../../../base/primitives/index";
import type { ChangeListener } from "../batches/batch";
import { PLAIN_PHYSICAL, physicalDatabases } from "../databases";
import type { KeyLocks } from "../locks/key-locks";
import type { MarkerRuns } from "../rows/marker-runs";
import type { KeyWaits } from "./key-waits";
import type { RecentChanges } from "./recent-changes";
import type { Watches } from "./watches";

export class EvaluatedChanges implements ChangeListener {
  /** Set while there is a size limit. */
  listener: Pick<ChangeListener, "keyChanged"> | undefined = undefined;

  constructor(
    private readonly watches: Watches,
    private readonly keyWaits: KeyWaits,
    private readonly locks: KeyLocks,
    private readonly recent: RecentChanges,
    private readonly markerRuns: MarkerRuns,
  ) {}

  get isNeeded(): boolean {
    return (
      !this.watches.isEmpty ||
      !this.keyWaits.isEmpty ||
      this.locks.count !== 0 ||
      this.listener !== undefined ||
      this.recent.isNeeded ||
      !this.markerRuns.isEmpty
    );
  }

  keyChanged(database: number, userKey: ByteString, isHeader: boolean, isWatched: boolean): void {
    this.locks.checkChange(database, userKey);
    this.watches.touch(database, userKey, isWatched);
    this.listener?.keyChanged(database, userKey, isHeader, isWatched);
    this.recent.touch(userKey);
    this.markerRuns.touch();
    // New data always changes the header. XREADGROUP only changes elements, and must not wake the others.
    if (isHeader) this.keyWaits.touch(database, userKey);
  }

  rowChanged(key: ByteString): void {
    this.locks.checkChange(PLAIN_PHYSICAL, key);
    this.watches.touch(PLAIN_PHYSICAL, key);
    this.markerRuns.touch(key);
  }

  /** One evaluation may change the map several times, and write keys in between. */
  databasesChanged(map: ByteString): void {
    const physical = physicalDatabases(map);
    this.recent.touchAll();
    this.watches.databasesChanged((logical) => physical[logical]!);
    this.keyWaits.databasesChanged((logical) => physical[logical]!);
  }
}

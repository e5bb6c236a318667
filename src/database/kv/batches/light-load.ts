// Tells whether a node has so little to do that its JavaScript thread may sync every small batch itself, although reads arrive
// meanwhile. Few reads then meet a sync, and wait only briefly, while every write saves two thread wake-ups (perf-reports/latency.md).
//
// The verdict on one window of time holds for the next. Example: in 100 ms, 400 reads arrive, and 90 batches are committed after
// 0.3 ms each. That is light. It would not be with 2,000 reads, with 250 such batches, or on a disk whose syncs take 1 ms.

const WINDOW_MS = 100;
const MAX_READS_PER_MS = 8;
/** A quarter of the commits must be this quick. Others may be slow for reasons that are not the disk's. */
const QUICK_COMMIT_MS = 0.8;
const MIN_QUICK_SHARE = 0.25;
/** A client that waits for each reply cannot show how fast it would read while the thread is blocked. So that time is limited, too. */
const MAX_BLOCKED_SHARE = 0.55;

/** Shared by all groups of a node. */
export class LightLoad {
  /** Commands that needed no commit. It counts since the window began, as the following three do. */
  reads = 0;
  private commits = 0;
  private quickCommits = 0;
  private blockedMs = 0;
  private beganMs = -Infinity;
  private wasLight = false;

  /** A batch was committed `elapsedMs` after it was sealed. */
  committed(elapsedMs: number, maySyncInPlace: boolean): void {
    this.commits++;
    if (elapsedMs <= QUICK_COMMIT_MS) this.quickCommits++;
    if (maySyncInPlace) this.blockedMs += Math.min(elapsedMs, QUICK_COMMIT_MS);
  }

  isLight(nowMs: number): boolean {
    const passedMs = nowMs - this.beganMs;
    if (passedMs < WINDOW_MS) return this.wasLight;
    this.wasLight =
      // A window with a pause has too few reads to prove anything.
      (this.wasLight || passedMs < 2 * WINDOW_MS) &&
      this.reads <= passedMs * MAX_READS_PER_MS &&
      this.quickCommits > this.commits * MIN_QUICK_SHARE &&
      this.blockedMs <= passedMs * MAX_BLOCKED_SHARE;
    this.beganMs = nowMs;
    this.reads = 0;
    this.commits = 0;
    this.quickCommits = 0;
    this.blockedMs = 0;
    return this.wasLight;
  }
}

// Reads the window for a standby, and concludes from the answers whether the store and the primary are alive. Slow is not dead.
import { WRITE_EVERY_MS, existingWindow, restOf } from "../../storage/archive-files/index";
import type { ArchiveFiles, ArchiveWindow, StoredWindow } from "../../storage/archive-files/index";
import type { Clock } from "../../base/primitives/index";

export interface Reading extends StoredWindow {
  readonly window: ArchiveWindow;
  /** Differs after each write of the window. Not all stores change its version. */
  readonly text: string;
  /** The primary should have written the window again by now, and has not. */
  readonly isOverdue: boolean;
}

export const POLL_MS = 200;
/** While the primary is idle or silent, the pause grows to this, which it reaches after about ten seconds. */
const SLOWEST_POLL_MS = 3500;
const SLOWING = 1 / 3;
/** A store counts as gone when it has sent nothing for this long, or when all rounds have failed. */
const GONE_MS = 10_000;
/** The keeper's rounds are a second apart, and its requests take time. */
const OVERDUE_MS = 2500;

export class ArchiveWatch {
  /** The last window that was read. */
  window: ArchiveWindow | undefined;
  private text = "";
  /** All times are monotonic. */
  private changedMs: number;
  private busyMs: number;
  private heardMs: number;
  private failures: { readonly firstMs: number; readonly lastMs: number } | undefined;

  constructor(
    private readonly files: ArchiveFiles,
    private readonly clock: Clock,
  ) {
    const nowMs = clock.monotonicMs();
    [this.changedMs, this.busyMs, this.heardMs] = [nowMs, nowMs, nowMs];
    files.onAnswer = (): void => {
      this.heardMs = clock.monotonicMs();
    };
  }

  get pollMs(): number {
    const quietMs = this.clock.monotonicMs() - this.busyMs - (restOf(this.window) > 0 ? 0 : GONE_MS);
    return Math.min(SLOWEST_POLL_MS, Math.max(POLL_MS, Math.round(quietMs * SLOWING)));
  }

  /** By this much, the moment of a standby whose primary is idle may be older than usual. */
  get restMs(): number {
    return restOf(this.window) && restOf(this.window) + SLOWEST_POLL_MS;
  }

  /** Names the request that the store does not answer. Empty if there is none. */
  get hang(): string {
    const wait = this.files.oldestWait;
    const isHung = wait !== undefined && this.clock.monotonicMs() - this.heardMs >= GONE_MS;
    return isHung ? `${wait.text}: the store does not answer.` : "";
  }

  get isFailing(): boolean {
    return this.failures !== undefined;
  }

  get isGone(): boolean {
    const { firstMs = 0, lastMs = 0 } = this.failures ?? {};
    return this.hang !== "" || lastMs - firstMs >= GONE_MS;
  }

  /** The standby could not get the window or a file from the store. */
  failed(): void {
    const lastMs = this.clock.monotonicMs();
    this.failures = { firstMs: this.failures?.firstMs ?? lastMs, lastMs };
  }

  /** A step or a round has ended without that. */
  worked(): void {
    this.failures = undefined;
    this.heardMs = this.clock.monotonicMs();
  }

  /** Rejects with a BasaltError. */
  async read(): Promise<Reading> {
    const askedMs = this.clock.monotonicMs();
    const stored = await existingWindow(this.files).catch((error: unknown) => {
      this.failed();
      throw error;
    });
    const { window } = stored;
    const text = JSON.stringify(window);
    if (text !== this.text) {
      this.changedMs = this.clock.monotonicMs();
      if (restOf(window) === 0) this.busyMs = this.changedMs;
    }
    [this.window, this.text] = [window, text];
    const isOverdue = askedMs - this.changedMs >= (restOf(window) || WRITE_EVERY_MS) + OVERDUE_MS;
    return { ...stored, text, isOverdue };
  }
}

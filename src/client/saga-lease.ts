// Keeps a runner's lease on its saga, and aborts a signal before the lease can have passed to another runner.
import { BasaltError } from "./errors";
import type { SagaStore } from "./saga-store";
import { pause } from "./waiting";

/** The runner trusts its lease for this share of the time, because its clock and the cluster's may differ in speed. */
const TRUSTED = 0.9;
const RENEWALS = 3;
/** If the cluster does not take the lease back this quickly, it expires by itself. */
const RELEASE_MS = 1000;

export class SagaLease {
  private readonly controller = new AbortController();
  readonly signal = this.controller.signal;
  /** The caller's abort does not end the renewals, because a step may still be running. */
  private readonly renewals = new AbortController();
  private endMs = 0;
  private timer: ReturnType<typeof setTimeout> | undefined;
  private readonly follow = (): void => this.controller.abort(this.caller?.reason);

  /** `askedMs` is the time before the claim was sent: the cluster's lease began later. */
  constructor(
    private readonly store: SagaStore,
    private readonly leaseMs: number,
    askedMs: number,
    private readonly caller: AbortSignal | undefined,
  ) {
    caller?.addEventListener("abort", this.follow);
    this.trustFrom(askedMs);
    if (caller?.aborted === true) this.follow();
    this.renew(this.renewals.signal).catch((error: unknown) => {
      if (!this.renewals.signal.aborted) this.lose(error);
    });
  }

  /** Throws if the runner must stop. After a long pause of the process, this comes before the timer. */
  check(): void {
    if (performance.now() >= this.endMs) this.lose();
    this.signal.throwIfAborted();
  }

  lose(cause?: unknown): void {
    const message = "This runner has lost its lease on the saga. Another one can continue it.";
    this.controller.abort(new BasaltError("SAGA_LEASE_LOST", message, { outcome: "unknown", cause }));
  }

  stop(): void {
    clearTimeout(this.timer);
    this.caller?.removeEventListener("abort", this.follow);
    this.renewals.abort();
  }

  /** Lets another runner take an unfinished saga at once. */
  async release(): Promise<void> {
    await this.store.extend(0, AbortSignal.timeout(RELEASE_MS)).catch(() => false);
  }

  private async renew(signal: AbortSignal): Promise<void> {
    for (;;) {
      await pause(this.leaseMs / RENEWALS, signal);
      const askedMs = performance.now();
      if (!(await this.store.extend(this.leaseMs, signal))) return this.lose();
      if (!signal.aborted) this.trustFrom(askedMs);
    }
  }

  private trustFrom(askedMs: number): void {
    this.endMs = askedMs + this.leaseMs * TRUSTED;
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.lose(), this.endMs - performance.now());
  }
}

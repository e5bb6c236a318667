// The node that ought to lead one shard. It changes only when another has been better for a while, so that leaders do not flap.

/** Older changes no longer lengthen the wait. */
const REMEMBERED_MS = 1_800_000;

export class ShardHome {
  /** 0 until one has been the best for long enough. */
  node = 0;
  /** Many of the shard's requests arrive at other nodes. */
  isShared = false;
  private candidate = { node: 0, sinceMs: 0 };
  private changesMs: readonly number[] = [];

  constructor(private readonly delaysMs: readonly number[]) {}

  /** Another node is better at the moment, but has not been so for long enough. */
  get isInDoubt(): boolean {
    return this.candidate.node !== this.node;
  }

  /** `node` is the best one at this moment. */
  propose(node: number, nowMs: number, leastDelayMs: number): void {
    // Any home is better than none. So a shard without one does not wait anew when two nodes take turns in being the best.
    const goesOn = this.node === 0 && this.candidate.node !== 0 && node !== 0;
    if (node !== this.candidate.node)
      this.candidate = { node, sinceMs: goesOn ? this.candidate.sinceMs : nowMs };
    if (node === this.node) return;
    this.changesMs = this.changesMs.filter((atMs) => nowMs - atMs < REMEMBERED_MS);
    const delayMs = this.delaysMs[Math.min(this.changesMs.length, this.delaysMs.length - 1)]!;
    if (nowMs - this.candidate.sinceMs < Math.max(delayMs, leastDelayMs)) return;
    if (this.node !== 0) this.changesMs = [...this.changesMs, nowMs];
    this.node = node;
  }

  /** The load has paused, so a candidate begins its wait again. */
  pause(): void {
    this.candidate = { node: this.node, sinceMs: 0 };
  }

  /** Its node cannot lead the shard any more. That does not lengthen the next wait. */
  lose(): void {
    this.node = 0;
    this.pause();
  }
}

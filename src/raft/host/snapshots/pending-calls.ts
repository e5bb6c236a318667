// Storage runs the calls for received snapshots on several threads, in any order. A late call of a forgotten transfer could therefore delete or
// change the files of the next one, even after they were verified. So a transfer begins only when all earlier calls are answered.
export class PendingCalls {
  private count = 0;
  private next: (() => void) | undefined;

  /** Returns the callback for a call to storage. */
  counted<Result>(done: (result: Result) => void): (result: Result) => void {
    this.count++;
    return (result) => {
      this.count--;
      done(result);
      const { next } = this;
      if (next !== undefined) this.afterAll(next);
    };
  }

  /** Replaces what was waiting, because a node has only one transfer. */
  afterAll(run: () => void): void {
    this.next = this.count > 0 ? run : undefined;
    if (this.count === 0) run();
  }
}

// An amount of memory that the feeds of a node share.

export class Allowance {
  usedBytes = 0;

  constructor(readonly maxBytes: number) {}

  /** Returns false if there is no room. */
  take(bytes: number): boolean {
    if (this.usedBytes + bytes > this.maxBytes) return false;
    this.usedBytes += bytes;
    return true;
  }

  free(bytes: number): void {
    this.usedBytes -= bytes;
  }
}

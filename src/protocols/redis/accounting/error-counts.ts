// Counts the error replies that clients were sent, by error code (ERR, WRONGTYPE …). Scripts can invent codes, so the
// number of codes is limited. Errors with further codes count only in the total.

const MAX_CODES = 128;
const MAX_CODE_BYTES = 64;
const SPACE = 0x20;
const CARRIAGE_RETURN = 0x0d;

export class ErrorCounts {
  total = 0;
  private readonly counts = new Map<string, number>();

  /** Counts an error line. `start` is the offset of its code, just after the minus sign. */
  count(bytes: Uint8Array, start: number): void {
    let end = start;
    const limit = Math.min(bytes.length, start + MAX_CODE_BYTES);
    while (end < limit && bytes[end] !== SPACE && bytes[end] !== CARRIAGE_RETURN) end++;
    this.add(String.fromCharCode(...bytes.subarray(start, end)));
  }

  add(code: string): void {
    this.total++;
    const known = this.counts.get(code);
    if (known === undefined && this.counts.size >= MAX_CODES) return;
    this.counts.set(code, (known ?? 0) + 1);
  }

  get byCode(): ReadonlyMap<string, number> {
    return this.counts;
  }

  reset(): void {
    this.total = 0;
    this.counts.clear();
  }
}

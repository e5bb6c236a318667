// Parts of values on the JavaScript heap, in two generations. They age with the hot rows, and count in their budget (rows/row-cache.ts).
// The heap is far smaller than the memory of a large node, so they also age when they fill a share of their own.
import type { RowBudget } from "../rows/record-table";

export class AgingMap<Key, Value extends { readonly bytes: number }> {
  /** The share of both generations. 0 turns the cache off. */
  maxBytes = 0;
  private young = new Map<Key, Value>();
  private old = new Map<Key, Value>();
  private youngBytes = 0;
  private oldBytes = 0;

  constructor(private readonly budget: RowBudget) {}

  get heldBytes(): number {
    return this.youngBytes + this.oldBytes;
  }

  /** The young generation has filled its half. Nothing should be added before `rotate`. */
  get isFull(): boolean {
    return this.youngBytes * 2 >= this.maxBytes;
  }

  /** Moves the value to the young generation. */
  use(key: Key): Value | undefined {
    const young = this.young.get(key);
    if (young !== undefined || this.oldBytes === 0) return young;
    const old = this.old.get(key);
    if (old !== undefined) this.set(key, old);
    return old;
  }

  peek(key: Key): Value | undefined {
    return this.young.get(key) ?? this.old.get(key);
  }

  keys(): Key[] {
    return [...this.young.keys(), ...this.old.keys()];
  }

  set(key: Key, value: Value): void {
    this.delete(key);
    this.young.set(key, value);
    this.grown(value.bytes);
  }

  delete(key: Key): void {
    this.grown(-(this.young.get(key)?.bytes ?? 0));
    this.oldBytes -= this.old.get(key)?.bytes ?? 0;
    this.young.delete(key);
    this.old.delete(key);
  }

  /** A value has grown. Without its key, it must be young. */
  grown(bytes: number, key?: Key): void {
    if (key !== undefined && !this.young.has(key)) {
      this.oldBytes += bytes;
      return;
    }
    this.youngBytes += bytes;
    this.budget.youngBytes += bytes;
    if (this.isFull) this.budget.hasFullShare = true;
  }

  rotate(): void {
    this.budget.youngBytes -= this.youngBytes;
    [this.old, this.oldBytes] = [this.young, this.youngBytes];
    [this.young, this.youngBytes] = [new Map<Key, Value>(), 0];
  }

  clear(): void {
    if (this.heldBytes === 0) return;
    this.rotate();
    this.rotate();
  }
}

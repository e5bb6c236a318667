// A map that lives long, while its entries come and go quickly.
//
// When V8 rebuilds the table of a `Map`, the old table keeps its entries and points to the new one. If one such table has
// reached the old space, all later tables and all their entries survive until the next full collection. Each young
// collection then copies them, which stopped a node for 9 ms (perf-reports/runtime.md). So this class
// moves to a new `Map` from time to time, which ends the chain.

const FEW_DELETIONS = 256;

export class BusyMap<Key, Value> {
  private map = new Map<Key, Value>();
  private deletions = 0;

  get size(): number {
    return this.map.size;
  }

  has(key: Key): boolean {
    return this.map.has(key);
  }

  get(key: Key): Value | undefined {
    return this.map.get(key);
  }

  /** Do not call this during an iteration. */
  set(key: Key, value: Value): void {
    if (this.deletions > FEW_DELETIONS && this.deletions > this.map.size) {
      this.map = new Map(this.map);
      this.deletions = 0;
    }
    this.map.set(key, value);
  }

  delete(key: Key): boolean {
    this.deletions++;
    return this.map.delete(key);
  }

  clear(): void {
    this.map.clear();
  }

  keys(): IterableIterator<Key> {
    return this.map.keys();
  }

  values(): IterableIterator<Value> {
    return this.map.values();
  }
}

/** The same for a set. */
export class BusySet<Member> {
  private readonly map = new BusyMap<Member, true>();

  get size(): number {
    return this.map.size;
  }

  /** Do not call this during an iteration. */
  add(member: Member): void {
    this.map.set(member, true);
  }

  delete(member: Member): boolean {
    return this.map.delete(member);
  }

  [Symbol.iterator](): IterableIterator<Member> {
    return this.map.keys();
  }
}

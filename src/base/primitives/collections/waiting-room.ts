// A bounded set of connections whose callers are not known yet.
//
// Refusing newcomers would let a few idle connections lock everybody out. So a full room drops the oldest connection of the host
// that has the most. Example: host A has 63 of 64 places and host B has one. A's next connections only replace A's own.

export class WaitingRoom<T> {
  private readonly hosts = new Map<T, string>();
  /** The connections of each host, oldest first. */
  private readonly byHost = new Map<string, Set<T>>();

  /** `drop` must end the connection, which has already left the room. */
  constructor(private readonly drop: (connection: T) => void) {}

  get size(): number {
    return this.hosts.size;
  }

  has(connection: T): boolean {
    return this.hosts.has(connection);
  }

  /** Adds a connection, and drops others so that at most `capacity` stay. */
  enter(connection: T, host: string, capacity: number): void {
    if (this.hosts.has(connection)) return;
    this.hosts.set(connection, host);
    this.byHost.set(host, (this.byHost.get(host) ?? new Set<T>()).add(connection));
    this.shrinkTo(capacity);
  }

  /** The caller is known, or the connection has ended. */
  leave(connection: T): void {
    const host = this.hosts.get(connection);
    if (host === undefined) return;
    this.hosts.delete(connection);
    const ofHost = this.byHost.get(host)!;
    ofHost.delete(connection);
    if (ofHost.size === 0) this.byHost.delete(host);
  }

  shrinkTo(capacity: number): void {
    while (this.size > Math.max(0, capacity)) {
      let most = new Set<T>();
      for (const ofHost of this.byHost.values()) if (ofHost.size > most.size) most = ofHost;
      const [oldest] = most;
      this.leave(oldest!);
      this.drop(oldest!);
    }
  }

  /** Removes the connection that would be dropped last: the newest one of the host that has the fewest. */
  takeBest(): T | undefined {
    let fewest: Set<T> | undefined;
    for (const ofHost of this.byHost.values()) if (ofHost.size < (fewest?.size ?? Infinity)) fewest = ofHost;
    const newest = fewest && [...fewest].at(-1);
    if (newest !== undefined) this.leave(newest);
    return newest;
  }

  [Symbol.iterator](): IterableIterator<T> {
    return this.hosts.keys();
  }
}

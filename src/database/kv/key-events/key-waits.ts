// Clients that wait until a key has data (BLPOP, BZPOPMIN, XREAD BLOCK). It costs nothing while nobody waits, and a client
// that waits costs nothing until one of its keys changes.
//
// Example: A and B wait for list k, in this order. A third client sends RPUSH k 1 2 3.
//
//   1. RPUSH is evaluated. At its end, its operations are searched for awaited keys, as for watched ones: k is ready.
//   2. RPUSH is answered. Then the adapter calls `serve`, before any other command runs.
//   3. A runs its command again and takes 1. Then B takes 2. The list keeps 3.
//
// A client of another node cannot take its element at once: its node has to send the command again. It is *invited*, and
// one element is left to it, so the next client gets the second one. An invitation has no effect on the data. So nothing is
// lost if that node has died.
//
// The clients are served in the order in which they began to wait. A client may come back to its place: when another node leads, or when
// its command waits in several groups.
//
// The entries of a stream remain when they are read, so everybody who waits for them gets them. Only the clients of a consumer
// group share them. When one client of a group finds nothing more, the others need not look.
import type { ByteString } from "../../../base/primitives/index";
import { ValueType } from "../../../storage/engine/index";
import { KeyIndex } from "./key-index";

/** Somebody who waits. */
export interface KeyWaiter {
  /** The logical database. */
  readonly database: number;
  readonly keys: readonly ByteString[];
  /** The type of the value that is awaited, as in its header. Others do not end the wait. */
  readonly type: number;
  /** Shares the entries of a stream with the others of this group. It also has to know when the stream is gone. */
  readonly consumerGroup: ByteString | undefined;
  /** When the client began to wait, by the group's clock. */
  readonly sinceMs: number;
  /** Was told of data, and has not come for it yet. */
  readonly isInvited: boolean;
  /**
   * While it is invited, those behind it wait, too. Its command runs as a transaction, so others would take the first element meanwhile,
   * and conflict with it.
   */
  readonly holdsOthersBack: boolean;
  /** Its command does not run at present. */
  readonly isWaiting: boolean;
  /** This key has data. The waiter takes it now, or later if `isInvited` is true afterwards. */
  keyIsReady(userKey: ByteString): void;
  /** This node does not lead any more, and has forgotten the waiter. May be called within a call of the evaluator. */
  leadershipLost(): void;
}

export interface FoundValue {
  /** 0 if the key does not exist. */
  readonly type: number;
  readonly length: number;
}

interface ReadyKey {
  readonly physical: number;
  readonly userKey: ByteString;
}

export class KeyWaits {
  private readonly index = new KeyIndex<KeyWaiter>();
  /** All waiters, with the physical ids of their databases. */
  private readonly all = new Map<KeyWaiter, number>();
  /** How many wait for a stream. While there are none, a change need not look at all who wait for its key. */
  private readerCount = 0;
  /** Awaited keys that have changed, in the order of their changes. */
  private ready: ReadyKey[] = [];
  /** Awaited keys of databases that have got other contents. Those that exist there are ready. */
  private replaced: ReadyKey[] = [];
  /**
   * Keys whose waiters are not in the order of their waiting. After a change of leadership, all clients come back in any order. They
   * are sorted together when their key has data.
   */
  private readonly disordered = new Set<string>();
  /** The latest time at which a waiter began. */
  private latestMs = 0;
  /** Other groups in which the last command has made keys ready. */
  private others: KeyWaits[] = [];
  /** True within `serve`. */
  isServing = false;

  /** `lookAt` returns the value of a key. It is undefined if that is known only later: then `touch` and `serve` follow. */
  constructor(private readonly lookAt: (physical: number, userKey: ByteString) => FoundValue | undefined) {}

  get isEmpty(): boolean {
    return this.all.size === 0;
  }

  get waiters(): Iterable<KeyWaiter> {
    return this.all.keys();
  }

  /** All awaited keys, in any order. */
  get keys(): readonly ByteString[] {
    return [...this.all.keys()].flatMap(({ keys }) => keys);
  }

  get hasReady(): boolean {
    return this.ready.length > 0 || this.replaced.length > 0 || this.others.length > 0;
  }

  /** The next `serve` also serves the waiters of another group. */
  servesAlso(other: KeyWaits): void {
    this.others.push(other);
  }

  /** Waits from now on, behind those who have waited for longer. `physical` belongs to the waiter's logical database. */
  add(waiter: KeyWaiter, physical: number): void {
    const isLast = waiter.sinceMs >= this.latestMs;
    if (isLast) this.latestMs = waiter.sinceMs;
    this.all.set(waiter, physical);
    if (waiter.type === ValueType.stream) this.readerCount++;
    for (const key of waiter.keys) {
      this.index.add(physical, key, waiter);
      if (!isLast) this.disordered.add(nameOf(physical, key));
    }
  }

  has(waiter: KeyWaiter): boolean {
    return this.all.has(waiter);
  }

  delete(waiter: KeyWaiter): void {
    const physical = this.all.get(waiter);
    if (physical === undefined) return;
    this.all.delete(waiter);
    if (waiter.type === ValueType.stream) this.readerCount--;
    for (const key of waiter.keys) {
      this.index.delete(physical, key, waiter);
      if (this.disordered.size > 0 && this.index.of(physical, key).size === 0) {
        this.disordered.delete(nameOf(physical, key));
      }
    }
  }

  /** All who wait for a key, in the order of their waiting. */
  private waitersOf(physical: number, userKey: ByteString): ReadonlySet<KeyWaiter> {
    const waiters = this.index.of(physical, userKey);
    if (this.disordered.size === 0 || !this.disordered.delete(nameOf(physical, userKey))) return waiters;
    const sorted = [...waiters].sort((one, other) => one.sinceMs - other.sinceMs);
    for (const waiter of sorted) this.index.delete(physical, userKey, waiter);
    for (const waiter of sorted) this.index.add(physical, userKey, waiter);
    return this.index.of(physical, userKey);
  }

  /** All who compete with a waiter for the data of a key, in the order of their waiting. */
  *rivalsOf(waiter: KeyWaiter, userKey: ByteString): Generator<KeyWaiter> {
    const physical = this.all.get(waiter);
    if (physical === undefined) return;
    for (const other of this.waitersOf(physical, userKey))
      if (other.type === waiter.type && other.consumerGroup === waiter.consumerGroup) yield other;
  }

  /** The keys of the waiter may have data already. Call `serve` afterwards. */
  lookAgain(waiter: KeyWaiter): void {
    const physical = this.all.get(waiter);
    if (physical !== undefined) for (const key of waiter.keys) this.touch(physical, key);
  }

  /** The waiter will not come for the data to which it was invited. Others may have it. */
  declined(waiter: KeyWaiter): void {
    const physical = this.all.get(waiter);
    this.delete(waiter);
    if (physical !== undefined) for (const key of waiter.keys) this.touch(physical, key);
  }

  /** A key has changed. */
  touch(physical: number, userKey: ByteString): void {
    if (this.index.of(physical, userKey).size > 0) this.ready.push({ physical, userKey });
  }

  /** Logical databases may have other physical ids now (FLUSHDB, SWAPDB), and other keys. */
  databasesChanged(physicalOf: (logical: number) => number): void {
    for (const [waiter, before] of [...this.all]) {
      const physical = physicalOf(waiter.database);
      if (physical === before) continue;
      this.delete(waiter);
      this.add(waiter, physical);
      for (const userKey of waiter.keys) this.replaced.push({ physical, userKey });
    }
  }

  /** Lets waiters take the data of the keys that have changed. Never call this during an evaluation. */
  serve(): void {
    // A waiter that moves its element to another list makes that list ready, too. The outer call serves it.
    if (this.isServing) return;
    this.isServing = true;
    try {
      // Look at all of them first: a waiter may move its element to a key that did not exist.
      for (const key of this.replaced) {
        const value = this.lookAt(key.physical, key.userKey);
        if (value !== undefined && (value.length > 0 || this.hasReaders(key))) this.ready.push(key);
      }
      for (let at = 0; at < this.ready.length || this.others.length > 0;) {
        if (at < this.ready.length) this.serveKey(this.ready[at++]!);
        else this.others.shift()!.serve();
      }
    } finally {
      this.ready = [];
      this.replaced = [];
      this.isServing = false;
    }
  }

  private serveKey({ physical, userKey }: ReadyKey): void {
    const waiters = this.waitersOf(physical, userKey);
    if (waiters.size === 0) return;
    let value = this.lookAt(physical, userKey);
    if (value !== undefined && this.readerCount > 0) this.serveReaders(userKey, value, waiters);
    let invited = 0;
    for (const waiter of waiters) {
      if (value === undefined || value.length <= invited || value.type === ValueType.stream) return;
      if (waiter.type !== value.type) continue;
      if (!waiter.isInvited) {
        waiter.keyIsReady(userKey);
        value = this.lookAt(physical, userKey);
      }
      if (waiter.isInvited && waiter.holdsOthersBack) return;
      if (waiter.isInvited) invited++;
    }
  }

  /** Serves those who wait for a stream. */
  private serveReaders(userKey: ByteString, { type }: FoundValue, waiters: ReadonlySet<KeyWaiter>): void {
    const emptyGroups = new Set<ByteString>();
    for (const waiter of waiters) {
      const { consumerGroup } = waiter;
      if (waiter.type !== ValueType.stream) continue;
      if (consumerGroup === undefined ? type !== ValueType.stream : emptyGroups.has(consumerGroup)) continue;
      if (!waiter.isInvited) waiter.keyIsReady(userKey);
      // The client has found nothing, or entries are left to it.
      if (consumerGroup !== undefined && this.has(waiter) && waiter.isWaiting) emptyGroups.add(consumerGroup);
    }
  }

  private hasReaders({ physical, userKey }: ReadyKey): boolean {
    for (const { consumerGroup } of this.index.of(physical, userKey))
      if (consumerGroup !== undefined) return true;
    return false;
  }

  /** Keys have moved to another group. Their waiters go on as after a loss of leadership. */
  sendAway(isGone: (userKey: ByteString) => boolean): void {
    const waiters = [...this.all.keys()].filter(({ keys }) => keys.some(isGone));
    // A waiter may be invited to data in a key that stays.
    for (const waiter of waiters) {
      if (waiter.isInvited) this.declined(waiter);
      else this.delete(waiter);
    }
    for (const waiter of waiters) waiter.leadershipLost();
  }

  leadershipLost(): void {
    const waiters = [...this.all.keys()];
    for (const waiter of waiters) this.delete(waiter);
    this.ready = [];
    this.replaced = [];
    this.others = [];
    for (const waiter of waiters) waiter.leadershipLost();
  }
}

function nameOf(physical: number, userKey: ByteString): string {
  return `${physical}/${userKey}`;
}

// The view of one evaluation: its visible rows, its time, the last batch that it has observed, and the lock that has stopped it.
import type { ByteString } from "../../../base/primitives/index";
import { Space } from "../../../storage/engine/index";
import type { KeyLock, KeyLocks } from "../locks/key-locks";

export class SessionView {
  /** It shows only committed effects, and cannot write. */
  committed = false;
  /** The highest batch this evaluation depends on or wrote to; 0 for none. */
  observedSequence = 0;
  /** Set with `notReady` when the committed view met an expired key: evaluate again in the latest view. */
  latestNeeded = false;
  /** Set with `notReady` when the evaluation met a locked key: evaluate again when this lock has ended. */
  awaitedLock: KeyLock | undefined;
  /** This evaluation changes nothing, so it passes keys that are locked for reading. Always true in the committed view. */
  passesReadLocks = false;
  /** The time at which this evaluation judges expiry. */
  nowMs = 0;
  /** A command has asked for that time. Only a caller who wants to know this resets it. */
  hasToldTime = false;

  constructor(private readonly locks: KeyLocks) {}

  begin(committed: boolean, nowMs: number): void {
    this.committed = committed;
    this.passesReadLocks = committed;
    this.observedSequence = 0;
    this.latestNeeded = false;
    this.awaitedLock = undefined;
    this.nowMs = nowMs;
  }

  observe(sequence: number): void {
    if (!this.committed && sequence > this.observedSequence) this.observedSequence = sequence;
  }

  /** Whether a transaction has locked the key. Then the evaluation must end with `notReady`. */
  meetsLock(database: number, userKey: ByteString): boolean {
    return this.awaits(this.locks.on(database, userKey, this.passesReadLocks, !this.committed));
  }

  /** A row that belongs to no key, such as a library, is locked by a transaction that locks all keys. Elements are found through a header. */
  meetsLockOfAll(key: ByteString): boolean {
    return (
      key.charCodeAt(0) === Space.meta &&
      this.awaits(this.locks.wholeFor(this.passesReadLocks, !this.committed))
    );
  }

  awaits(lock: KeyLock | undefined): boolean {
    this.awaitedLock ??= lock;
    return lock !== undefined;
  }
}

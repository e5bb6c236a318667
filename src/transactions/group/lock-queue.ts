// Transactions that wait for the locks of others. A transaction may hold locks in other groups while it waits in this one. So that no
// two wait for each other, a transaction waits only if it is older than all that are ahead of it. Otherwise it is refused, and tries
// again later. A retry keeps its age, so every transaction is the oldest one day.
//
//   T1 (older) has locked a in group 1, and wants b          T1 waits for T2
//   T2 (younger) has locked b in group 2, and wants a        T2 is refused in group 1 and gives b back
//
// Most blind writes meet by accident, on one key, and then the older one needs nothing from the younger. So a younger one is *patient*: it
// waits for a moment before it is refused. Keys on which that was in vain are remembered, and nobody is patient for them.
import type { ByteString, Scheduler } from "../../base/index";
import { isLater } from "../../kv/index";
import type { KeyLock, KeyLocks, LockRequest } from "../../kv/index";
import type { Attempt } from "../protocol";
import { nameOf } from "./records";

const TIMEOUT_MS = 50;
const MAX_CONTENDED_KEYS = 1024;
/** Of a longer key, only the end is remembered. */
const REMEMBERED_BYTES = 64;

type Request = Omit<LockRequest, "expiresMs">;

export class LockQueue {
  private readonly waiting = new Set<ByteString>();
  private readonly contended = new Set<ByteString>();

  constructor(
    private readonly locks: KeyLocks,
    private readonly scheduler: Scheduler,
  ) {}

  /**
   * Whether an attempt can lock these keys now. If not, `again` is called when a lock has ended that is in the way, or `refuse` is
   * called.
   */
  passes(request: Request, again: () => void, refuse: () => void, isBlind = false): boolean {
    const { locks } = this;
    const { attempt } = request;
    // The operation may be waiting for this very attempt, if that holds a lock already.
    if (locks.areWanted(request.keys) && !locks.holds(attempt)) {
      refuse();
      return false;
    }
    // A long write or FLUSHALL may be waiting until all locks have ended. Attempts that hold one go on, so that this happens. All others
    // are behind it.
    const isBehind = locks.isNoneAwaited && !locks.holds(attempt);
    const ahead = isBehind ? locks.present : locks.conflictsWith(request);
    if (ahead.length === 0 && !isBehind) return true;
    if (!ahead.every((lock) => isOlder(attempt, lock.request.attempt))) {
      if (isBlind && !isBehind && request.locksAll === false)
        this.bePatient(request, ahead[0]!, again, refuse);
      else refuse();
      return false;
    }
    const resume = this.join(attempt, again, refuse);
    // Others must not lock single keys for ever while a transaction needs all of them.
    if (isBehind || (request.locksAll !== false && !locks.holds(attempt))) locks.whenNone(resume);
    else ahead[0]!.waiters.push(resume);
    return false;
  }

  private bePatient({ attempt, keys }: Request, ahead: KeyLock, again: () => void, refuse: () => void): void {
    const { contended, locks } = this;
    const taken = keys
      .filter(({ database, userKey }) => locks.on(database, userKey, false, true) !== undefined)
      .slice(0, MAX_CONTENDED_KEYS)
      .map(({ userKey }) => userKey.slice(-REMEMBERED_BYTES));
    if (taken.some((key) => contended.has(key))) return refuse();
    let resume: (() => void) | undefined = this.join(attempt, again, refuse);
    const cancel = this.scheduler.after(TIMEOUT_MS, () => {
      resume = undefined;
      if (contended.size >= MAX_CONTENDED_KEYS) contended.clear();
      for (const key of taken) contended.add(key);
      this.leave(attempt);
      refuse();
    });
    ahead.waiters.push(() => {
      cancel();
      resume?.();
    });
  }

  /** An attempt waits. Returns the function to call when it may go on. */
  join(attempt: Attempt, again: () => void, refuse: () => void): () => void {
    const name = nameOf(attempt);
    this.waiting.add(name);
    return () => (this.waiting.delete(name) ? again() : refuse());
  }

  /** The attempt was aborted. It must not go on when its wait ends. */
  leave(attempt: Attempt): void {
    this.waiting.delete(nameOf(attempt));
  }

  clear(): void {
    this.waiting.clear();
  }
}

/** Two nodes may begin transactions at the same time. If neither counted as older, they could refuse each other for ever. */
function isOlder(one: Attempt, other: Attempt): boolean {
  if (isLater(one.age, other.age)) return false;
  return isLater(other.age, one.age) || one.node < other.node;
}

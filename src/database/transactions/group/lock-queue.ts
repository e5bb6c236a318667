// Transactions that wait for the locks of others. They get their keys in the order of their age, and a retry keeps its age. So every transaction
// is the oldest one day, and then it waits only for commits that are under way.
//
// A transaction may hold locks in other groups while it waits in this one. These rules keep two from waiting for each other:
//
// | in the way is                      | a read that locks its keys | a prepare  |
// |------------------------------------|----------------------------|------------|
// | an older lock, or an older request | waits                      | is refused |
// | a younger lock that is prepared    | waits                      | waits      |
// | a younger lock that is not         | revokes it                 | revokes it |
//
// So reads follow *wound-wait*, and prepares *wait-die*. Whoever has prepared waits only for younger ones that have prepared, too. A lock of all
// keys is never revoked, and its transaction follows wait-die throughout.
//
// Most blind writes meet by accident, on one key, and then the older one needs nothing from the younger. So a younger one is *patient*: it
// waits for a moment before it is refused. Keys on which that was in vain are remembered, and nobody is patient for them.
import type { ByteString, Scheduler } from "../../../base/primitives/index";
import { isLater, isSameAttempt } from "../../kv/index";
import type { KeyLock, KeyLocks, LockRequest, LockedKey } from "../../kv/index";
import type { Attempt } from "../protocol";
import { nameOf } from "./records";

const BLIND_TIMEOUT_MS = 50;
/** The coordinator may be gone, and each of its reads would then keep its lock for seconds. A living one comes back with the same age. */
const READ_TIMEOUT_MS = 1000;
const MAX_CONTENDED_KEYS = 1024;
/** Of a longer key, only the end is remembered. */
const REMEMBERED_BYTES = 64;

type Request = Omit<LockRequest, "expiresMs">;
export type Purpose = "read" | "prepare" | "blindWrite";

/** The locks that reads have taken. */
export interface ReadLocks {
  has(lock: KeyLock): boolean;
  /** Ends the attempt's locks in this group. It will be refused. */
  revoke(attempt: Attempt): void;
}

class Claim {
  /** Those that wait behind this claim. */
  readonly waiters: (() => void)[] = [];
  cancelTimeout: (() => void) | undefined;
  /** Whether each key is written, by its name. Most claims never wait, and need none. */
  private written: Map<string, boolean> | undefined;

  constructor(
    readonly request: Request,
    readonly purpose: Purpose,
    readonly again: () => void,
    readonly refuse: () => void,
  ) {}

  conflictsWith(other: Claim): boolean {
    const [own, theirs] = [this.keys, other.keys];
    for (const [name, isWritten] of own)
      if (theirs.has(name) && (isWritten || theirs.get(name)!)) return true;
    return false;
  }

  private get keys(): Map<string, boolean> {
    this.written ??= new Map(
      this.request.keys.map((key) => [`${key.database} ${key.userKey}`, key.isWritten]),
    );
    return this.written;
  }
}

export class LockQueue {
  /** Oldest first. */
  private readonly claims: Claim[] = [];
  /** Attempts that wait for something else than single keys. */
  private readonly waiting = new Set<ByteString>();
  private readonly contended = new Set<ByteString>();

  constructor(
    private readonly locks: KeyLocks,
    private readonly readLocks: ReadLocks,
    private readonly scheduler: Scheduler,
  ) {}

  /** Whether an attempt can lock these keys now. If not, `again` is called when it may, or `refuse` is called. */
  passes(request: Request, purpose: Purpose, again: () => void, refuse: () => void): boolean {
    const { claims, locks } = this;
    const { attempt } = request;
    // The operation may be waiting for this very attempt, if that holds a lock already.
    if (locks.areWanted(request.keys) && !locks.holds(attempt)) {
      refuse();
      return false;
    }
    // A long write or FLUSHALL may be waiting until all locks have ended. Attempts that hold one go on, so that this happens. All others
    // are behind it.
    const isBehind = locks.isNoneAwaited && !locks.holds(attempt);
    if (isBehind || request.locksAll !== false) return this.passesAll(request, isBehind, again, refuse);
    if (locks.count === 0 && claims.length === 0) return true;
    const claim = new Claim(request, purpose, again, refuse);
    const obstacle = this.obstacleOf(claim);
    if (obstacle === undefined) return true;
    const at = claims.findLastIndex((other) => !isOlder(attempt, other.request.attempt));
    claims.splice(at + 1, 0, claim);
    if (purpose === "read") this.limit(claim, READ_TIMEOUT_MS);
    this.waitFor(obstacle, claim);
    return false;
  }

  /** An attempt waits. Returns the function to call when it may go on. */
  join(attempt: Attempt, again: () => void, refuse: () => void): () => void {
    const name = nameOf(attempt);
    this.waiting.add(name);
    return () => (this.waiting.delete(name) ? again() : refuse());
  }

  /** The attempt was aborted. It must not go on when its wait ends. */
  leave(attempt: Attempt): void {
    const name = nameOf(attempt);
    this.waiting.delete(name);
    for (const claim of this.claims.filter(({ request }) => nameOf(request.attempt) === name))
      this.drop(claim);
  }

  clear(): void {
    this.waiting.clear();
    for (const claim of [...this.claims]) this.drop(claim);
  }

  /** For a request that conflicts with all locks. */
  private passesAll(request: Request, isBehind: boolean, again: () => void, refuse: () => void): boolean {
    const { locks } = this;
    const { attempt } = request;
    const present = isBehind ? locks.present : locks.conflictsWith(request);
    if (!present.every((lock) => isOlder(attempt, lock.request.attempt))) {
      refuse();
      return false;
    }
    const kept = present.find((lock) => !this.isRevocable(lock));
    // Others must not lock single keys for ever while a transaction needs all of them.
    if (isBehind || (kept !== undefined && !locks.holds(attempt)))
      locks.whenNone(this.join(attempt, again, refuse));
    else kept?.waiters.push(this.join(attempt, again, refuse));
    for (const lock of present) if (this.isRevocable(lock)) this.readLocks.revoke(lock.request.attempt);
    return !isBehind && kept === undefined;
  }

  /** The lock or claim behind which a claim has to wait, an older one if there is any. If only revocable locks are in its way, they go. */
  private obstacleOf(claim: Claim): KeyLock | Claim | undefined {
    const { claims, locks } = this;
    const { attempt } = claim.request;
    const isAhead = ({ request }: KeyLock | Claim): boolean => !isOlder(attempt, request.attempt);
    const older = claims.findLast(
      (other) =>
        isAhead(other) && !isSameAttempt(other.request.attempt, attempt) && other.conflictsWith(claim),
    );
    // That claim may be waiting for a lock of this attempt.
    if (older !== undefined && !locks.holds(attempt)) return older;
    const present = locks.conflictsWith(claim.request);
    const obstacle = present.find(isAhead) ?? present.find((lock) => !this.isRevocable(lock));
    if (obstacle === undefined) for (const lock of present) this.readLocks.revoke(lock.request.attempt);
    return obstacle;
  }

  private isRevocable(lock: KeyLock): boolean {
    return lock.request.locksAll === false && this.readLocks.has(lock);
  }

  private waitFor(obstacle: KeyLock | Claim, claim: Claim): void {
    if (!isOlder(claim.request.attempt, obstacle.request.attempt) && !this.waitsForOlder(obstacle, claim)) {
      this.remove(claim);
      return claim.refuse();
    }
    // Plain commands that wait for the same lock go first. They hold nothing, and would otherwise never find the key free.
    obstacle.waiters.push(() => this.scheduler.atTurnEnd("evaluate", () => this.advance(claim)));
  }

  private waitsForOlder(obstacle: KeyLock | Claim, claim: Claim): boolean {
    const { contended, locks } = this;
    if (claim.purpose === "read") return obstacle.request.locksAll === false;
    if (claim.purpose === "prepare") return false;
    const isTaken = ({ database, userKey }: LockedKey): boolean =>
      obstacle instanceof Claim || locks.on(database, userKey, false, true) !== undefined;
    const taken = claim.request.keys
      .filter(isTaken)
      .slice(0, MAX_CONTENDED_KEYS)
      .map(({ userKey }) => userKey.slice(-REMEMBERED_BYTES));
    if (taken.some((key) => contended.has(key))) return false;
    this.limit(claim, BLIND_TIMEOUT_MS, () => {
      if (contended.size >= MAX_CONTENDED_KEYS) contended.clear();
      for (const key of taken) contended.add(key);
    });
    return true;
  }

  private limit(claim: Claim, timeoutMs: number, wasInVain?: () => void): void {
    claim.cancelTimeout ??= this.scheduler.after(timeoutMs, () => {
      wasInVain?.();
      this.drop(claim);
    });
  }

  /** Its obstacle is gone. */
  private advance(claim: Claim): void {
    if (!this.claims.includes(claim)) return;
    const obstacle = this.obstacleOf(claim);
    if (obstacle !== undefined) return this.waitFor(obstacle, claim);
    this.remove(claim);
    claim.again();
  }

  private drop(claim: Claim): void {
    this.remove(claim);
    this.scheduler.atTurnEnd("evaluate", claim.refuse);
  }

  private remove(claim: Claim): void {
    this.claims.splice(this.claims.indexOf(claim), 1);
    claim.cancelTimeout?.();
    for (const wake of claim.waiters.splice(0)) wake();
  }
}

/** Two nodes may begin transactions at the same time. If neither counted as older, they could refuse each other for ever. */
function isOlder(one: Attempt, other: Attempt): boolean {
  if (isLater(one.age, other.age)) return false;
  return isLater(other.age, one.age) || one.node < other.node;
}

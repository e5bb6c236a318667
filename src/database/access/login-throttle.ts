// Slows down the guessing of passwords. After too many wrong ones, the next password is not looked at before a delay has passed.
//
//   one address, one user    10 wrong passwords are free
//   any address, one user    100 are free. Addresses from which the user has logged in before are not slowed by this count
//
// The delay doubles from 100 ms up to 5 s, and never becomes a lock. A client that repeats one outdated password is not guessing, so that counts once.
import type { ByteString, Clock } from "../../base/primitives/index";
import { passwordHash } from "./user-rules";

const FREE = { address: 10, user: 100 } as const;
const FIRST_DELAY_MS = 100;
const MAX_DELAY_MS = 5000;
const FORGET_MS = 15 * 60_000;
const MAX_ENTRIES = 10_000;
const MAX_NAME_BYTES = 128;

interface Failures {
  readonly count: number;
  readonly atMs: number;
  /** Of the latest wrong password. */
  readonly digest: string;
}

/** At its limit, it forgets the entry that was set longest ago. */
class RecentMap<Value> extends Map<string, Value> {
  override set(key: string, value: Value): this {
    this.delete(key);
    if (this.size >= MAX_ENTRIES) this.delete(this.keys().next().value!);
    return super.set(key, value);
  }
}

class Counts {
  readonly byAddress = new RecentMap<Failures>();
  readonly byUser = new RecentMap<Failures>();
}

export class LoginThrottle {
  /** Invented names are slowed like real ones, but cannot push those out. */
  private readonly counts = { real: new Counts(), invented: new Counts() };
  private readonly trusted = new RecentMap<true>();

  constructor(
    private readonly clock: Pick<Clock, "monotonicMs">,
    private readonly exists: (user: ByteString) => boolean,
  ) {}

  /** The time until a password of this user and address may be checked. 0 if it may be now. */
  waitMs(user: ByteString, address: string): number {
    const { byAddress, byUser, name, pair } = this.placeOf(user, address);
    const ofUser = this.trusted.has(pair) ? 0 : this.delayMs(byUser.get(name), FREE.user);
    return Math.max(ofUser, this.delayMs(byAddress.get(pair), FREE.address));
  }

  failed(user: ByteString, address: string, password: ByteString): void {
    const { byAddress, byUser, name, pair } = this.placeOf(user, address);
    const [atMs, digest] = [this.clock.monotonicMs(), passwordHash(password)];
    if (byAddress.get(pair)?.digest === digest) return;
    const after = (before: Failures | undefined): Failures => {
      const count = before === undefined || atMs - before.atMs > FORGET_MS ? 1 : before.count + 1;
      return { count, atMs, digest };
    };
    byAddress.set(pair, after(byAddress.get(pair)));
    byUser.set(name, after(byUser.get(name)));
  }

  /** The count stays. Otherwise a guesser behind the same address would gain from each login. */
  succeeded(user: ByteString, address: string): void {
    this.trusted.set(this.placeOf(user, address).pair, true);
  }

  private placeOf(user: ByteString, address: string): Counts & { name: string; pair: string } {
    const name = user.length > MAX_NAME_BYTES ? passwordHash(user) : user;
    return { ...this.counts[this.exists(user) ? "real" : "invented"], name, pair: `${address} ${name}` };
  }

  private delayMs(failures: Failures | undefined, free: number): number {
    if (failures === undefined || failures.count < free) return 0;
    const delayMs = Math.min(MAX_DELAY_MS, FIRST_DELAY_MS * 2 ** (failures.count - free));
    return Math.max(0, failures.atMs + delayMs - this.clock.monotonicMs());
  }
}

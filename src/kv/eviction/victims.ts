// Chooses the keys that one group evicts.
//
// A cursor circles through the headers of each database. Their order is that of hashes, so a page is a random sample, and its least
// recently used part becomes the victims. A header's version tells when the key was written, so a new leader starts with that order.
import { timeInEra } from "../../base/index";
import type { ByteString, EvictionPolicy } from "../../base/index";
import {
  Space,
  VALUE_HEADER_MAX_BYTES,
  databaseRange,
  decodeValueHeader,
  userKeyOfHeader,
} from "../../storage/index";
import type { Expiring, ExpiringPage, ScanPage, Storage, Tally } from "../../storage/index";
import type { Recency } from "./recency";

const SAMPLE_KEYS = 1024;
const SAMPLE_BYTES = 1024 * 1024;
const VICTIMS_SHARE = 0.2;
const SHORT_PAGE_SHARE = 0.05;
/** If fewer keys of a database expire, they are taken from the index of times. */
const RARE_SHARE = 0.05;

export interface Victim {
  readonly database: number;
  readonly userKey: ByteString;
  /** The lowest goes first. */
  readonly rank: number;
}

export interface VictimOptions {
  readonly storage: Storage;
  readonly policy: EvictionPolicy;
  /** Only for the policies that need it. */
  readonly recency: Recency | undefined;
  readonly random: { fraction(): number };
}

/** How many keys of a database the policy may evict. */
export function evictableKeys(policy: EvictionPolicy, { rows, expiring }: Tally): number {
  if (policy === "noeviction") return 0;
  return policy.startsWith("volatile") ? expiring : rows;
}

/** Where the next sample of a database begins. */
interface Cursor {
  header?: ByteString | undefined;
  expiring?: Expiring | undefined;
}

export class Victims {
  private cursors = new Map<number, Cursor>();

  constructor(
    private readonly group: number,
    private readonly options: VictimOptions,
  ) {}

  /** The next victims, the first one last. Each database is sampled in proportion to its keys. */
  async next(tallies: readonly Tally[], nowMs: () => number): Promise<Victim[]> {
    const { policy } = this.options;
    const databases = tallies.filter((tally) => evictableKeys(policy, tally) > 0);
    const total = databases.reduce((sum, tally) => sum + evictableKeys(policy, tally), 0);
    this.cursors = new Map(databases.map(({ id }) => [id, this.cursors.get(id) ?? {}]));
    const samples = databases.map((tally) => {
      if (policy === "volatile-ttl") return this.fromIndex(tally.id, {}, SAMPLE_KEYS, nowMs);
      const keys = evictableKeys(policy, tally);
      const [cursor, rows] = [this.cursors.get(tally.id)!, Math.ceil((SAMPLE_KEYS * keys) / total)];
      if (keys < tally.rows * RARE_SHARE) return this.fromIndex(tally.id, cursor, rows, nowMs);
      return this.fromHeaders(tally.id, cursor, rows, nowMs);
    });
    const sample = (await Promise.all(samples)).flat().sort((one, other) => other.rank - one.rank);
    return sample.slice(policy === "volatile-ttl" ? -SAMPLE_KEYS : -Math.ceil(sample.length * VICTIMS_SHARE));
  }

  private async fromHeaders(
    database: number,
    cursor: Cursor,
    maxRows: number,
    nowMs: () => number,
  ): Promise<Victim[]> {
    const { storage, policy } = this.options;
    const { lower, upper } = databaseRange(Space.header, database);
    const limits = { maxRows, maxBytes: SAMPLE_BYTES, valuePrefixBytes: VALUE_HEADER_MAX_BYTES };
    const page = await new Promise<ScanPage>((done) =>
      storage.loadScan(this.group, { lower: cursor.header ?? lower, upper, ...limits }, done),
    );
    const isRest = cursor.header !== undefined && page.done;
    cursor.header = page.done ? undefined : `${page.keys.at(-1)!}\0`;
    // The last few keys are no fair sample: all of them may be in use.
    if (isRest && page.keys.length < maxRows * SHORT_PAGE_SHARE) return [];
    const [sample, isVolatile, now]: [Victim[], boolean, number] = [
      [],
      policy.startsWith("volatile"),
      nowMs(),
    ];
    page.keys.forEach((key, at) => {
      const { expiryMs, versionMs } = decodeValueHeader(page.values[at]!);
      if (!isVolatile || expiryMs !== 0) sample.push(this.ranked(database, key, timeInEra(versionMs), now));
    });
    return sample;
  }

  private async fromIndex(
    database: number,
    cursor: Cursor,
    maxRows: number,
    nowMs: () => number,
  ): Promise<Victim[]> {
    const { storage, policy } = this.options;
    const request = {
      database,
      kind: "keys",
      untilMs: Number.MAX_SAFE_INTEGER,
      after: cursor.expiring,
      maxRows,
    } as const;
    const page = await new Promise<ExpiringPage>((done) => storage.findExpiring(this.group, request, done));
    cursor.expiring = page.done ? undefined : page.rows.at(-1);
    if (policy === "volatile-ttl")
      return page.rows.map(({ key, ms }) => ({ database, userKey: userKeyOfHeader(key), rank: ms }));
    // The index lacks the time of the write. Of the keys that were never read, those that expire first go first.
    const now = nowMs();
    return page.rows.map(({ key }, at) => this.ranked(database, key, at, now));
  }

  private ranked(database: number, key: ByteString, writtenMs: number, nowMs: number): Victim {
    const { recency, random } = this.options;
    const userKey = userKeyOfHeader(key);
    const rank =
      recency === undefined
        ? random.fraction()
        : Math.max(writtenMs, recency.lastReadMs(database, userKey, nowMs));
    return { database, userKey, rank };
  }
}

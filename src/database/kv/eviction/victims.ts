// Chooses the keys that one group evicts.
//
// A cursor circles through the headers of each database. Their order is that of hashes, so a page is a random sample, and its keys
// with the lowest ranks become the victims. A header's version tells when the key was written, so a new leader starts with that order.
import { keyHashOfString } from "../../../base/primitives/index";
import type { ByteString, EvictionPolicy } from "../../../base/primitives/index";
import {
  LAST_EXPIRY_MS,
  Space,
  VALUE_HEADER_MAX_BYTES,
  databaseRange,
  decodeValueHeader,
  userKeyOfHeader,
} from "../../../storage/engine/index";
import type {
  Expiring,
  ExpiringPage,
  ScanPage,
  Storage,
  Tally,
  ValueHeader,
} from "../../../storage/engine/index";
import { usageHash } from "./key-usage";
import type { KeyUsage } from "./key-usage";

export const SAMPLE_KEYS = 1024;
const SAMPLE_BYTES = 1024 * 1024;
const RANDOM_RANKS = 2 ** 32;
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
  readonly usage: KeyUsage;
  readonly random: { fraction(): number };
}

/** How many keys of a database the policy may evict. */
export function evictableKeys(policy: EvictionPolicy, { rows, expiring }: Tally): number {
  if (policy === "noeviction") return 0;
  return policy.startsWith("volatile") ? expiring : rows;
}

export interface Sample {
  /** The lowest rank comes first. */
  readonly victims: readonly Victim[];
  /** All keys that the policy may evict. */
  readonly keys: number;
  /** The number of keys for which each victim stands. */
  readonly weight: number;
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

  /** Each database is sampled in proportion to its keys. With `volatile-ttl`, the result is the keys that expire first. */
  async next(tallies: readonly Tally[], nowMs: () => number): Promise<Sample> {
    const { policy } = this.options;
    const databases = tallies.filter((tally) => evictableKeys(policy, tally) > 0);
    const total = databases.reduce((sum, tally) => sum + evictableKeys(policy, tally), 0);
    this.cursors = new Map(databases.map(({ id }) => [id, this.cursors.get(id) ?? {}]));
    const samples = databases.map((tally) => {
      if (policy === "volatile-ttl") return this.firstToExpire(tally.id);
      const keys = evictableKeys(policy, tally);
      const [cursor, rows] = [this.cursors.get(tally.id)!, Math.ceil((SAMPLE_KEYS * keys) / total)];
      if (keys < tally.rows * RARE_SHARE) return this.fromIndex(tally, cursor, rows, nowMs);
      return this.fromHeaders(tally.id, cursor, Math.min(tally.rows, rows), nowMs);
    });
    const victims = (await Promise.all(samples)).flat().sort((one, other) => one.rank - other.rank);
    if (policy === "volatile-ttl") return { victims: victims.slice(0, SAMPLE_KEYS), keys: total, weight: 1 };
    return { victims, keys: total, weight: Math.max(1, total / Math.max(1, victims.length)) };
  }

  /** Undefined for the random policies, whose ranks are drawn anew for each sample. */
  rankOf(database: number, userKey: ByteString, header: ValueHeader, nowMs: number): number | undefined {
    const { policy, usage } = this.options;
    if (policy.endsWith("random")) return undefined;
    if (policy === "volatile-ttl") return Math.min(header.expiryMs, LAST_EXPIRY_MS);
    return usage.rank(usageHash(database, keyHashOfString(userKey)), header.versionMs, nowMs);
  }

  private async fromHeaders(
    database: number,
    cursor: Cursor,
    rows: number,
    nowMs: () => number,
  ): Promise<Victim[]> {
    const range = databaseRange(Space.header, database);
    const scan = (lower: ByteString, upper: ByteString, maxRows: number): Promise<ScanPage> => {
      const limits = { maxRows, maxBytes: SAMPLE_BYTES, valuePrefixBytes: VALUE_HEADER_MAX_BYTES };
      return new Promise((done) =>
        this.options.storage.loadScan(this.group, { lower, upper, ...limits }, done),
      );
    };
    const start = cursor.header ?? range.lower;
    const pages = [await scan(start, range.upper, rows)];
    const missing = rows - pages[0]!.keys.length;
    // The last few keys alone are no fair sample.
    if (pages[0]!.done && missing > 0 && start !== range.lower)
      pages.push(await scan(range.lower, start, missing));
    const last = pages.at(-1)!;
    cursor.header = last.done ? undefined : `${last.keys.at(-1)!}\0`;
    return pages.flatMap(({ keys, values }) => this.ranked(database, keys, values, nowMs()));
  }

  private async fromIndex(
    tally: Tally,
    cursor: Cursor,
    rows: number,
    nowMs: () => number,
  ): Promise<Victim[]> {
    // The index lacks the time of the write, so whole headers are read.
    const maxRows = Math.min(rows, Math.ceil((SAMPLE_BYTES * tally.rows) / tally.bytes));
    const page = await this.expiring(tally.id, cursor.expiring, maxRows);
    cursor.expiring = page.done ? undefined : page.rows.at(-1);
    const keys = page.rows.map(({ key }) => key);
    if (keys.length === 0) return [];
    const values = await new Promise<(ByteString | null)[]>((done) =>
      this.options.storage.loadMany(this.group, keys, done),
    );
    return this.ranked(tally.id, keys, values, nowMs());
  }

  private async firstToExpire(database: number): Promise<Victim[]> {
    const { rows } = await this.expiring(database, undefined, SAMPLE_KEYS);
    return rows.map(({ key, ms }) => ({ database, userKey: userKeyOfHeader(key), rank: ms }));
  }

  private expiring(database: number, after: Expiring | undefined, maxRows: number): Promise<ExpiringPage> {
    const request = { database, kind: "keys", untilMs: Number.MAX_SAFE_INTEGER, after, maxRows } as const;
    return new Promise((done) => this.options.storage.findExpiring(this.group, request, done));
  }

  private ranked(
    database: number,
    keys: readonly ByteString[],
    values: readonly (ByteString | null)[],
    nowMs: number,
  ): Victim[] {
    const { policy, random } = this.options;
    const [sample, isVolatile]: [Victim[], boolean] = [[], policy.startsWith("volatile")];
    values.forEach((value, at) => {
      const header = value === null ? undefined : decodeValueHeader(value);
      if (header === undefined || (isVolatile && header.expiryMs === 0)) return;
      const userKey = userKeyOfHeader(keys[at]!);
      const rank =
        this.rankOf(database, userKey, header, nowMs) ?? Math.floor(random.fraction() * RANDOM_RANKS);
      sample.push({ database, userKey, rank });
    });
    return sample;
  }
}

// Brings the series that `ChangedSeries` names up to date, by reading them from the source as they are now. That can be repeated, and needs
// no order: each change that a reading has missed has a command of its own, which is still to come.
//
// Usually only the last samples differ, and are added. In any other case the whole series is copied. A key is written only while it is a
// series in Basalt, because the source may be ahead of the replayed changes, and these may still need the key's earlier value.
import { isDeepStrictEqual } from "node:util";
import { bucketStart } from "../../../protocols/redis/index";
import type { SeriesRule } from "../../../protocols/redis/index";
import { BasaltError } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { ReplyError } from "../../../formats/resp/index";
import { count, shownName } from "../../terminal/index";
import type { ProgressLine } from "../../terminal/index";
import { deferred } from "../changes/deferred-expiry";
import { KeyLoader } from "../key-loader";
import type { Refusal, TargetOptions } from "../key-loader";
import { KeyFetcher, databasesOf, keyPages, whyNotFetched } from "../key-scan";
import { shownAddress } from "../redis-address";
import type { RedisAddress } from "../redis-address";
import { NOT_READY, RedisConnection, isPassing } from "../redis-connection";
import type { SourceServers } from "../servers/source-servers";
import { ChangedSeries, WHOLE } from "./changed-series";
import type { SeriesChange } from "./changed-series";
import { SAMPLES_A_PAGE, samplesFrom, seriesInfo } from "./series-reader";
import type { SeriesInfo } from "./series-reader";
import { SERIES_TYPE, formOfSeries } from "./series-type";
import type { LostBucket } from "./series-type";

/** At most this many pages of samples are in memory for each side. */
const SERIES_A_BATCH = 100;
const ANSWER_TIMEOUT_MS = 60_000;
/** These errors concern the server and not the series. */
const PASSING = new Set([...NOT_READY, "MOVED", "ASK", "BUSY"]);
/** Redis creates the destinations of `ts-compaction-policy` without a command, and gives them names such as hall_AVG_60000. */
const OF_COMPACTION_POLICY = /_[A-Z.]+_\d+(_\d+)?$/i;

interface Master {
  readonly connection: RedisConnection;
  readonly fetcher: KeyFetcher;
}

interface Basalt {
  readonly connection: RedisConnection;
  readonly loader: KeyLoader;
}

export class SeriesFollower {
  readonly changed = new ChangedSeries();
  private readonly masters = new Map<string, Master>();
  private basalt: Basalt | undefined;
  /** Series that only one side has. The command that creates or removes them is still to come. */
  private postponed: SeriesChange[] = [];
  /** By database and name. The source's value replaces such a bucket when it closes. */
  private readonly lostBuckets = new Map<string, readonly (LostBucket & Refusal)[]>();
  private readonly refused = new Set<string>();
  private complaint: string | undefined;

  constructor(
    private readonly servers: SourceServers,
    private readonly target: TargetOptions,
    private readonly progress: ProgressLine,
  ) {}

  /** A sentence if a series is not up to date. */
  get doubt(): string | undefined {
    if (!this.changed.isEmpty) return this.complaint ?? "Some time series are not copied yet.";
    const [first] = this.postponed;
    return first && `Only one side has the time series ${shownName(first.name)}.`;
  }

  /** Returns the number of new refusals. After a passing failure, the remaining series wait for the next call. */
  async copyChanges(): Promise<number> {
    const before = this.refused.size;
    for (const change of this.postponed.splice(0)) this.changed.add(change);
    try {
      if (this.changed.areAllChanged) await this.copyAll();
      await this.copyNoted();
      this.complaint = undefined;
    } catch (error) {
      this.close();
      if (!isPassing(error)) throw error;
      if (error.message !== this.complaint) this.progress.say(`${error.message} Trying again.`);
      this.complaint = error.message;
    }
    return this.refused.size - before;
  }

  /** Names the buckets that have not closed in time, and returns their number. */
  finish(): number {
    const lost = [...this.lostBuckets.values()].flat();
    for (const each of lost) this.refuse(each);
    return lost.length;
  }

  close(): void {
    for (const { connection, fetcher } of this.masters.values())
      for (const each of [connection, fetcher]) each.close();
    this.masters.clear();
    this.basalt?.connection.close();
    this.basalt?.loader.close();
    this.basalt = undefined;
  }

  private async copyAll(): Promise<void> {
    const { changed, progress } = this;
    await (
      await RedisConnection.open(this.target.address)
    ).use(async (scanner) => {
      let found = 0;
      for (const { database: own } of await databasesOf(scanner)) {
        const database = this.target.databases.sourceOf(own);
        if (database === undefined) continue;
        await scanner.demand("SELECT", own);
        for await (const names of keyPages(scanner, { type: SERIES_TYPE })) {
          for (const name of names) changed.add({ database, name, fromMs: WHOLE });
          await this.copyNoted();
          found += names.length;
          progress.show(undefined, () => `Copying time series: ${count(found)}`);
        }
      }
      changed.hasSeries = found > 0;
    });
    changed.areAllChanged = false;
  }

  /** The copy of a source notes its destinations, so that takes two rounds. */
  private async copyNoted(): Promise<void> {
    for (let changes = this.changed.take(); changes.length > 0; changes = this.changed.take()) {
      const groups = new Map<string, SeriesChange[]>();
      for (const change of changes) {
        const id = `${this.servers.masterOf(change.name)} ${change.database}`;
        groups.set(id, groups.get(id) ?? []);
        groups.get(id)!.push(change);
      }
      try {
        for (const group of groups.values()) {
          for (let at = 0; at < group.length; at += SERIES_A_BATCH)
            await this.copyBatch(group.slice(at, at + SERIES_A_BATCH));
        }
      } catch (error) {
        for (const change of changes) this.changed.add(change);
        throw error;
      }
    }
  }

  /** The series have the same master and database. */
  private async copyBatch(changes: readonly SeriesChange[]): Promise<void> {
    const { database, name } = changes[0]!;
    const [basalt, own] = [await this.openBasalt(), this.target.databases.targetOf(database)];
    const selected = await basalt.connection.call("SELECT", own);
    // The applier has refused the commands of a database that Basalt lacks.
    if (checked(basalt.connection, selected) instanceof ReplyError) return;
    const master = await this.openMaster(this.servers.masters[this.servers.masterOf(name)]!.address);
    await master.connection.demand("SELECT", database);
    const outcomes = await Promise.allSettled(
      changes.map((change) => this.update(change, master.connection, basalt)),
    );
    const wholes = changes.filter((_, at) => {
      const outcome = outcomes[at]!;
      if (outcome.status === "rejected") throw outcome.reason;
      return !outcome.value;
    });
    await this.copyWhole(wholes, master, basalt);
    await basalt.loader.settle();
  }

  /** Returns false if the series has to be copied as a whole. */
  private async update(change: SeriesChange, source: RedisConnection, basalt: Basalt): Promise<boolean> {
    const { name } = change;
    const [wanted, own, type] = await Promise.all([
      seriesInfo(source, name).then((info) => checked(source, info)),
      seriesInfo(basalt.connection, name).then((info) => checked(basalt.connection, info)),
      change.isDestination === true ? basalt.connection.demand("TYPE", name) : undefined,
    ]);
    if (own instanceof ReplyError) throw basalt.connection.refusalOf(["TS.INFO"], own);
    if (own === undefined && (type !== "none" || wanted === undefined)) {
      this.lostBuckets.delete(idOf(change));
      return true;
    }
    if (own === undefined && !OF_COMPACTION_POLICY.test(name)) {
      this.postponed.push(change);
      return true;
    }
    if (wanted === undefined || wanted instanceof ReplyError) return false;
    const fromMs = Math.min(change.fromMs, own?.lastMs ?? WHOLE);
    const isUpdated =
      fromMs !== WHOLE &&
      isDeepStrictEqual([wanted.settings, wanted.labels], [own!.settings, own!.labels]) &&
      (await addSamples(name, fromMs, wanted, source, basalt.connection));
    this.noteLost(
      change,
      this.lostBuckets.get(idOf(change))?.filter(({ endMs }) => endMs > wanted.lastMs),
    );
    for (const rule of wanted.settings.rules) {
      const startMs = isUpdated ? await firstChangedBucket(rule, fromMs, basalt.connection) : WHOLE;
      this.changed.add({ ...change, name: rule.destination, fromMs: startMs, isDestination: true });
    }
    return isUpdated;
  }

  private async copyWhole(
    changes: readonly SeriesChange[],
    master: Master,
    { loader }: Basalt,
  ): Promise<void> {
    if (changes.length === 0) return;
    let at = 0;
    const names = changes.map(({ name }) => name);
    for await (const key of master.fetcher.fetch(changes[0]!.database, names)) {
      const change = changes[at++]!;
      if (key instanceof ReplyError) {
        checked(master.connection, key);
        this.refuse({ ...change, error: whyNotFetched(key) });
        await loader.remove(change.database, change.name);
      } else if (key === undefined || formOfSeries(key) === undefined) this.postponed.push(change);
      else {
        await loader.load({ ...key, expiryMs: deferred(key.expiryMs) });
        this.noteLost(change, key.lostBuckets);
      }
    }
  }

  private noteLost({ database, name }: SeriesChange, buckets: readonly LostBucket[] = []): void {
    const id = idOf({ database, name });
    const lost = buckets.map((bucket) => ({ ...bucket, database, name }));
    if (lost.length === 0) this.lostBuckets.delete(id);
    else this.lostBuckets.set(id, lost);
  }

  /** A series that cannot be stored goes on changing, but is named once. */
  private refuse({ database, name, error }: Refusal): void {
    const sentence = `Not stored: ${shownName(name)} in database ${database}: ${error}`;
    if (this.refused.has(sentence)) return;
    this.refused.add(sentence);
    this.progress.say(sentence);
  }

  private async openBasalt(): Promise<Basalt> {
    if (this.basalt !== undefined) return this.basalt;
    const connection = await RedisConnection.open(this.target.address, { timeoutMs: ANSWER_TIMEOUT_MS });
    const loader = new KeyLoader({
      ...this.target,
      refused: (refusal) => this.refuse(refusal),
      warn: (sentence) => this.progress.say(`Warning: ${sentence}`),
    });
    this.basalt = { connection, loader };
    await loader.connect();
    return this.basalt;
  }

  private async openMaster(address: RedisAddress): Promise<Master> {
    const known = this.masters.get(shownAddress(address));
    if (known !== undefined) return known;
    const connection = await RedisConnection.open(address, { timeoutMs: ANSWER_TIMEOUT_MS });
    const fetcher = await KeyFetcher.open(address).catch((error: unknown) => {
      connection.close();
      throw error;
    });
    this.masters.set(shownAddress(address), { connection, fetcher });
    return { connection, fetcher };
  }
}

function idOf({ database, name }: Pick<SeriesChange, "database" | "name">): string {
  return `${database} ${name}`;
}

/** Throws an error of the whole server. */
function checked<T>(connection: RedisConnection, reply: T): T {
  if (!(reply instanceof ReplyError) || !PASSING.has(reply.code)) return reply;
  const sentence = `${shownAddress(connection.address)} answers: ${reply.message.replace(/\.$/, "")}.`;
  throw new BasaltError("REFUSED", sentence, { retryable: true });
}

/** Gives Basalt the source's samples from that time on. Returns false if additions cannot do that. */
async function addSamples(
  name: ByteString,
  fromMs: number,
  { settings }: SeriesInfo,
  source: RedisConnection,
  basalt: RedisConnection,
): Promise<boolean> {
  const [wanted, own] = await Promise.all([source, basalt].map((side) => samplesFrom(side, name, fromMs)));
  if (!Array.isArray(wanted) || !Array.isArray(own)) return false;
  if (Math.max(wanted.length, own.length) >= SAMPLES_A_PAGE) return false;
  const values = new Map(own.map(({ timeMs, value }) => [timeMs, value]));
  const added = wanted.filter(({ timeMs, value }) => !Object.is(values.get(timeMs), value));
  const kept = wanted.filter(({ timeMs }) => values.has(timeMs)).length;
  // IGNORE would drop a small change of the newest sample, and its reply would not show that.
  const mayBeIgnored = settings.ignoredDifference > 0 && added.some(({ timeMs }) => values.has(timeMs));
  if (kept < own.length || mayBeIgnored) return false;
  const replies = await Promise.all(
    added.map(({ timeMs, value }) => {
      const text = Object.is(value, -0) ? "-0.0" : String(value);
      return basalt.call("TS.ADD", name, timeMs, text, "ON_DUPLICATE", "LAST");
    }),
  );
  return replies.every((reply, at) => reply === added[at]!.timeMs);
}

/** The first time in a rule's destination that a sample at `fromMs` can change. A weighted average reaches into the bucket before. */
async function firstChangedBucket(
  rule: SeriesRule,
  fromMs: number,
  basalt: RedisConnection,
): Promise<number> {
  const startMs = Math.max(0, bucketStart(rule, fromMs));
  if (rule.aggregator !== "twa" || startMs === 0) return startMs;
  const earlier = await basalt.call("TS.REVRANGE", rule.destination, "-", startMs - 1, "COUNT", 1);
  return Array.isArray(earlier) ? Number(earlier.flat()[0] ?? 0) : WHOLE;
}

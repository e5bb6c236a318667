// `basalt restore … --keys`: copies the matching keys of a restored moment into a live cluster, with the search indexes over them.
import type { ByteString } from "../../../base/primitives/index";
import { badOption } from "../../../base/config/index";
import { STREAM_PREFIX } from "../../../database/kv/index";
import { fieldExpiriesOf, hasFieldExpiries, withFieldExpiries } from "../../../formats/rdb/index";
import type { KeyRecord } from "../../../formats/rdb/index";
import type { ProgressLine } from "../../terminal/index";
import { count, shownName } from "../../terminal/index";
import {
  DatabaseMap,
  IMPORT_MARKER,
  RedisConnection,
  allKeys,
  loadTransfers,
  timeOf,
  wholeTarget,
} from "../../key-transfer/index";
import type { RedisAddress } from "../../key-transfer/index";
import { DryRun } from "./dry-run";
import { checkRoom } from "./eviction";
import { liveFeedNames, sayLeftOut } from "./left-out";
import type { PastData } from "./past-data";
import { restoreSearch } from "./search-definitions";
import { checkRules, warnOfLaterRules } from "./series-rules";

const CONNECTIONS = 4;
/** Of each kind, this many keys are named. A dry run names all. */
const NAMED_KEYS = 10;

export interface KeysRequest {
  readonly address: RedisAddress;
  readonly pattern: ByteString;
  /** Undefined for all. */
  readonly databases: readonly number[] | undefined;
  readonly keepsExpired: boolean;
  readonly mayEvict: boolean;
  readonly isDryRun: boolean;
}

/** Returns false if the live cluster has refused something, or lacks a rule of a time series. */
export async function undoKeys(
  request: KeysRequest,
  past: PastData,
  progress: ProgressLine,
): Promise<boolean> {
  const given = { address: request.address, connections: CONNECTIONS, databases: new DatabaseMap() };
  const target = await wholeTarget(given, progress);
  const choice = await (
    await RedisConnection.open(target.address)
  ).use(async (live) => {
    const chosen = await KeyChoice.of(request, past, live, progress);
    if (!request.mayEvict) await checkRoom(request, past.address, live);
    return chosen;
  });
  const { DumpLoad } = await loadTransfers();
  const load = request.isDryRun ? new DryRun(target, progress) : new DumpLoad(target, progress);
  const hasFirst = request.databases?.includes(0) ?? true;
  // With SKIPINITIALSCAN, an index gets only later keys. So the indexes come first.
  let search: Promise<boolean> | undefined;
  const withSearch = (): Promise<boolean> => {
    search ??= hasFirst ? restoreSearch(request, past, target.address, progress) : Promise.resolve(true);
    return search;
  };
  const isGone = (expiryMs: number): boolean => !request.keepsExpired && choice.hasPassed(expiryMs);
  const addresses = { past: past.address, live: target.address };
  try {
    await load.connect();
    await warnOfLaterRules({ ...request, isGone }, addresses, progress);
    let matches = 0;
    for await (const found of allKeys(past.address, load, request.pattern, request.databases)) {
      if (matches++ === 0) await withSearch();
      const key = choice.toStore(found);
      if (key !== undefined) await load.add({ kind: "key", key });
    }
    if (
      matches === 0 &&
      !(hasFirst && request.pattern === "*" && past.indexes.length + past.dictionaries.length > 0)
    ) {
      const where = request.databases === undefined ? "" : ` in database ${request.databases.join(" or ")}`;
      throw badOption(
        `No key of that moment matches ${Buffer.from(request.pattern, "latin1").toString()}${where}. Nothing was changed. If an earlier command has deleted the keys, give --at with a time before that.`,
      );
    }
    const hasSearch = await withSearch();
    choice.finish();
    await sayLeftOut(past, target.address, progress);
    const hasKeys = await load.finish();
    const hasRules = await checkRules({ ...request, isGone }, addresses, progress);
    return hasKeys && hasSearch && hasRules;
  } catch (error) {
    if (load instanceof DumpLoad && load.stored > 0)
      progress.say(`${load.storedText}. The command can be repeated.`);
    throw error;
  } finally {
    load.close();
  }
}

/** Decides which keys come back, and names the others. */
class KeyChoice {
  private expired = 0;
  private withExpiredFields = 0;

  private constructor(
    private readonly request: KeysRequest,
    private readonly progress: ProgressLine,
    /** The live cluster's clock judges expiry. It is this far ahead of this machine's. */
    private readonly aheadMs: number,
    private readonly isKept: (feed: ByteString) => boolean,
  ) {}

  static async of(
    request: KeysRequest,
    past: PastData,
    live: RedisConnection,
    progress: ProgressLine,
  ): Promise<KeyChoice> {
    const askedMs = Date.now();
    const aheadMs = ((await timeOf(live)) ?? askedMs) - askedMs;
    const feeds = await liveFeedNames(live);
    // The stream of a deleted feed would keep the feed from being created again. So it comes back only by its name.
    const wantsStreams = request.pattern.startsWith(STREAM_PREFIX);
    const isKept = (feed: ByteString): boolean =>
      (feeds?.includes(feed) ?? true) || (!wantsStreams && past.feeds.some(({ name }) => name === feed));
    return new KeyChoice(request, progress, aheadMs, isKept);
  }

  hasPassed(expiryMs: number, nowMs = Date.now()): boolean {
    return expiryMs !== 0 && expiryMs <= nowMs + this.aheadMs;
  }

  /** Undefined if the key is left out. */
  toStore(key: KeyRecord): KeyRecord | undefined {
    const { database, name, type, payload } = key;
    if (database === 0 && name === IMPORT_MARKER) return this.leaveOut(key, "it is the marker of an import");
    if (database === 0 && name.startsWith(STREAM_PREFIX) && this.isKept(name.slice(STREAM_PREFIX.length)))
      return this.leaveOut(key, "it is the stream of a feed, whose consumers must not go back");
    const nowMs = Date.now();
    const hasPassed = (expiryMs: number): boolean => this.hasPassed(expiryMs, nowMs);
    const fields = hasFieldExpiries(type) ? fieldExpiriesOf(key) : [];
    const isExpired = hasPassed(key.expiryMs) || (fields.length > 0 && fields.every(hasPassed));
    const lacksFields = fields.some(hasPassed);
    if (!isExpired && !lacksFields) return key;
    const number = isExpired ? ++this.expired : ++this.withExpiredFields;
    if (this.request.keepsExpired) {
      const unlessPassed = (expiryMs: number): number => (hasPassed(expiryMs) ? 0 : expiryMs);
      return {
        ...key,
        ...(lacksFields && withFieldExpiries(payload, unlessPassed)),
        expiryMs: unlessPassed(key.expiryMs),
      };
    }
    if (number <= NAMED_KEYS || this.request.isDryRun)
      this.leaveOut(
        key,
        isExpired ? "it has expired since" : "they have expired since",
        isExpired ? "" : "fields of ",
      );
    // Storing an expired key would delete the live one.
    return isExpired ? undefined : key;
  }

  finish(): void {
    const { expired, withExpiredFields, progress, request } = this;
    const all =
      Math.max(expired, withExpiredFields) > NAMED_KEYS && !request.isDryRun
        ? " --dry-run names them all."
        : "";
    const fate = request.keepsExpired
      ? `They ${request.isDryRun ? "would be" : "are"} back without a time to live.`
      : `To bring them back, too, add --keep-expired.${all}`;
    if (expired > 0) progress.say(`${count(expired)} of the keys have expired since. ${fate}`);
    if (withExpiredFields > 0)
      progress.say(`In ${count(withExpiredFields)} of the hashes, some fields have expired since. ${fate}`);
  }

  private leaveOut({ database, name }: KeyRecord, reason: string, part = ""): undefined {
    this.progress.say(`Left out: ${part}${shownName(name)} in database ${database}: ${reason}.`);
  }
}

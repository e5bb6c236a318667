// `basalt import redis://…` without --follow: copies all data once. A server sends them as a dump, as it does to its replicas. If
// it refuses that, the keys are fetched one by one. Time series are always fetched, because Basalt cannot read them in a dump.
import { BasaltError } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { ReplyError } from "../../../formats/resp/index";
import { DumpLoad, checkDump, keptIn, piecesOf } from "../dump-reading";
import type { TargetOptions } from "../key-loader";
import { KeyFetcher, allKeys, namedKeys } from "../key-scan";
import { KeySpool } from "../key-spool";
import { formOfSeries } from "../series/series-type";
import type { ProgressLine } from "../../terminal/index";
import { shownAddress } from "../redis-address";
import type { RedisAddress } from "../redis-address";
import { Upstream, receiveDumps } from "./upstream";
import { SourceServers } from "./source-servers";
import type { SourceOptions } from "./source-servers";

const NOT_OF_ONE_MOMENT =
  "The keys are copied one by one, with SCAN and DUMP. Such a copy is not of one moment: it may lack writes that happen meanwhile. " +
  "Stop the writers for an exact copy, and compare with --check.";
const LATER_SERIES =
  "The time series are copied one by one, with TS.INFO and TS.RANGE. So they may have writes that the other keys lack. " +
  "Stop the writers for an exact copy, or use --follow.";
const SERIES_A_PAGE = 1000;
/** With these errors, the dump is of no use, but single keys may be. */
const NO_DUMP = new Set(["NO_REPLICATION", "UNKNOWN_VALUE"]);

/** Returns whether Basalt has stored all data. */
export async function importLive(
  source: SourceOptions,
  target: TargetOptions,
  method: "auto" | "scan",
  progress: ProgressLine,
): Promise<boolean> {
  const series = new KeySpool();
  const load = new DumpLoad(target, progress, (key) => {
    if (formOfSeries(key) !== "redis") return key;
    series.push({ ...key, payload: Buffer.alloc(0) });
    return undefined;
  });
  try {
    await load.connect();
    const servers = await SourceServers.find(source);
    await servers.checkSlotsRest();
    if (servers.masters.length > 1) progress.say(`Copying all data of ${servers.name}.`);
    if (method === "scan" || !(await copyDumps(servers, load, series, progress))) {
      progress.say(NOT_OF_ONE_MOMENT);
      for (const { address } of servers.masters) await copyKeys(address, load, progress);
      await servers.checkSlotsRest();
    }
    return await load.finish();
  } finally {
    load.close();
    series.clear();
  }
}

/** Returns false if nothing was copied, because the keys have to be fetched one by one. `load` puts the time series into `series`. */
async function copyDumps(
  servers: SourceServers,
  load: DumpLoad,
  series: KeySpool,
  progress: ProgressLine,
): Promise<boolean> {
  const upstreams = servers.masters.map(({ address }) => new Upstream(address, servers.masters.length));
  try {
    await receiveDumps(upstreams, progress);
    for (const { link } of upstreams) link?.close();
    await servers.checkSlotsRest();
    for (const { checked, queue } of upstreams)
      load.expect(await checkDump(keptIn(checked, piecesOf(queue)), progress));
    let hasSeries = false;
    for (const { address, checked } of upstreams) {
      await load.addDump(piecesOf(checked));
      if (series.isEmpty) continue;
      if (!hasSeries) progress.say(LATER_SERIES);
      hasSeries = true;
      await copySeries(address, series, load);
    }
    return true;
  } catch (error) {
    if (!(error instanceof BasaltError) || !NO_DUMP.has(error.code)) throw error;
    progress.say(error.message);
    return false;
  } finally {
    for (const upstream of upstreams) upstream.close();
  }
}

async function copySeries(address: RedisAddress, series: KeySpool, load: DumpLoad): Promise<void> {
  const fetcher = await KeyFetcher.open(address);
  const expiries = new Map<ByteString, number>();
  let database = 0;
  const copyPage = async (): Promise<void> => {
    for await (const key of namedKeys(fetcher, database, [...expiries.keys()], load)) {
      if (typeof key !== "string") await load.add({ kind: "key", key });
      else if ((expiries.get(key) || Infinity) > Date.now())
        load.refuse({ database, name: key, error: "it was deleted or renamed during the copy" });
    }
    expiries.clear();
  };
  try {
    for (const key of series.take()) {
      if (key.database !== database || expiries.size === SERIES_A_PAGE) await copyPage();
      ({ database } = key);
      expiries.set(key.name, key.expiryMs);
    }
    await copyPage();
  } finally {
    fetcher.close();
  }
}

async function copyKeys(address: RedisAddress, load: DumpLoad, progress: ProgressLine): Promise<void> {
  for await (const key of allKeys(address, load)) await load.add({ kind: "key", key });
  const fetcher = await KeyFetcher.open(address);
  const libraries = await fetcher.libraries().finally(() => fetcher.close());
  if (libraries instanceof ReplyError)
    progress.say(`Warning: no functions are copied from ${shownAddress(address)}: ${libraries.message}`);
  else for (const code of libraries) await load.add({ kind: "function", code });
}

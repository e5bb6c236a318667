// `basalt import redis://…` without --follow: copies all data once. A server sends them as a dump, as it does to its replicas. If
// it refuses that, the keys are fetched one by one.
import { BasaltError } from "../../base/index";
import { ReplyError } from "../../resp/index";
import { DumpLoad, checkDump, keptIn, piecesOf } from "../dump-reading";
import type { TargetOptions } from "../key-loader";
import { KeyFetcher, allKeys } from "../key-scan";
import type { ProgressLine } from "../../terminal/index";
import { shownAddress } from "../redis-address";
import type { RedisAddress } from "../redis-address";
import { Upstream, receiveDumps } from "./upstream";
import { SourceServers } from "./source-servers";
import type { SourceOptions } from "./source-servers";

const NOT_OF_ONE_MOMENT =
  "The keys are copied one by one, with SCAN and DUMP. Such a copy is not of one moment: it may lack writes that happen meanwhile. " +
  "Stop the writers for an exact copy, and compare with --check.";
/** With these errors, the dump is of no use, but single keys may be. */
const NO_DUMP = new Set(["NO_REPLICATION", "UNKNOWN_VALUE"]);

/** Returns whether Basalt has stored all data. */
export async function importLive(
  source: SourceOptions,
  target: TargetOptions,
  method: "auto" | "scan",
  progress: ProgressLine,
): Promise<boolean> {
  const load = new DumpLoad(target, progress);
  try {
    await load.connect();
    const servers = await SourceServers.find(source);
    await servers.checkSlotsRest();
    if (servers.masters.length > 1) progress.say(`Copying all data of ${servers.name}.`);
    if (method === "scan" || !(await copyDumps(servers, load, progress))) {
      progress.say(NOT_OF_ONE_MOMENT);
      for (const { address } of servers.masters) await copyKeys(address, load, progress);
      await servers.checkSlotsRest();
    }
    return await load.finish();
  } finally {
    load.close();
  }
}

/** Returns false if nothing was copied, because the keys have to be fetched one by one. */
async function copyDumps(servers: SourceServers, load: DumpLoad, progress: ProgressLine): Promise<boolean> {
  const upstreams = servers.masters.map(({ address }) => new Upstream(address, servers.masters.length));
  try {
    await receiveDumps(upstreams, progress);
    for (const { link } of upstreams) link?.close();
    await servers.checkSlotsRest();
    for (const { checked, queue } of upstreams)
      load.expect(await checkDump(keptIn(checked, piecesOf(queue)), progress));
    for (const { checked } of upstreams) await load.addDump(piecesOf(checked));
    return true;
  } catch (error) {
    if (!(error instanceof BasaltError) || !NO_DUMP.has(error.code)) throw error;
    progress.say(error.message);
    return false;
  } finally {
    for (const upstream of upstreams) upstream.close();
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

// Data that is larger than memory, compared with Kvrocks. Both sync.
//
// Reads are measured after some minutes, in which Basalt moves the values into its tables.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../src/base/primitives/index";
import { against, inTurns, installed, say, table, thousands } from "../harness/index";
import type { Cell, Comparison, OptionsOf, Report, Rig, Sample } from "../harness/index";
import { workloads } from "../load/index";
import { directoryBytes, peakResidentBytes } from "../measure/index";
import { withFlags } from "../servers/index";
import { FilledServer, VALUE_BYTES } from "./filled-server";
import { READS, TYPES, WRITES, loadsOf } from "./loads";
import type { DiskLoad } from "./loads";

const BASALT_FLAGS = "--memory 256MiB";
const KVROCKS_FLAGS =
  "--rocksdb.block_cache_size 128 --rocksdb.write_buffer_size 32 --rocksdb.compression lz4";
const TYPE_NAMES = ["strings", ...(Object.keys(TYPES) as (keyof typeof TYPES)[])] as const;
/** With ten times the keys, a read may cost this many times the CPU time. */
const MAX_GROWTH = 1.5;
const TENTH = "a tenth of the keys";

export const SUMMARY = "Compares Basalt with Kvrocks on values of 1 KiB that do not fit into memory.";
export const OPTIONS = {
  keys: { placeholder: "N", meaning: "number of keys", fallback: "2000000" },
  type: { placeholder: "T", meaning: `one of ${TYPE_NAMES.join(", ")}`, fallback: "strings" },
  seconds: { placeholder: "S", meaning: "length of a run", fallback: "2" },
  repeat: { placeholder: "N", meaning: "runs of each load; the servers take turns", fallback: "5" },
  "quiet-seconds": { placeholder: "S", meaning: "pause before the disk space is read", fallback: "300" },
  busy: { meaning: "for strings: during that pause, Basalt gets 90 % reads at half their highest rate" },
  fresh: { meaning: "also measure the reads just after filling" },
  alone: { meaning: "measure only Basalt" },
} as const;

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<void> {
  const name = options.choice("type", TYPE_NAMES);
  const type = name === "strings" ? undefined : TYPES[name];
  const keys = Math.ceil(options.integer("keys", 1000, 1e9) * (type?.keysShare ?? 1));
  const [seconds, repetitions] = [options.number("seconds", 0.1, 600), options.integer("repeat", 1, 100)];
  const quietSeconds = options.number("quiet-seconds", 0, 86_400);
  const isBusy = options.has("busy");
  if (isBusy && type !== undefined) throw new BasaltError("BAD_OPTION", "--busy needs --type strings.");
  const basalt = withFlags(rig.basalt, ...BASALT_FLAGS.split(" "));
  const kvrocks = options.has("alone")
    ? undefined
    : withFlags(installed(rig.kinds.kvrocks), ...KVROCKS_FLAGS.split(" "));
  const peer =
    kvrocks === undefined ? "" : ` Kvrocks ${kvrocks.version()} had \`${KVROCKS_FLAGS}\`, and synced too.`;
  report.add(`${thousands(keys)} keys with values of 1 KiB that compress to half, and 50 clients. Basalt had \`${BASALT_FLAGS}\`.${peer}
The loads began ${quietSeconds} s after filling, and a run took ${seconds} s. "Cold" throws the files out of the page cache twice a second.`);

  // Kvrocks syncs each command of a pipeline, so strings go in MSETs.
  const preload = type === undefined ? "strings-in-bulk" : workloads[type.workload].preload;
  const servers = new Map([["Basalt", await FilledServer.start(rig, basalt, keys, preload)]]);
  if (kvrocks !== undefined) servers.set("Kvrocks", await FilledServer.start(rig, kvrocks, keys, preload));
  const full = [...servers.keys()];
  if (type === undefined && !isBusy)
    servers.set(TENTH, await FilledServer.start(rig, basalt, Math.ceil(keys / 10), preload));

  const results = new Map<string, readonly Sample[]>();
  const comparisons: Comparison<string>[] = [];
  const record = (
    { title, floor }: Pick<DiskLoad, "title" | "floor">,
    samplesOf: Iterable<readonly [string, readonly Sample[]]>,
  ): void => {
    for (const [side, samples] of samplesOf) results.set(`${title}: ${side}`, samples);
    const pair = (other: string) => [`${title}: Basalt`, `${title}: ${other}`] as const;
    comparisons.push(
      against(`${title}, against Kvrocks`, pair("Kvrocks"), floor),
      against(`${title}, against ${TENTH}`, pair(TENTH), MAX_GROWTH, undefined, "cost"),
    );
  };
  const measure = async (load: DiskLoad, sides: readonly string[]): Promise<void> => {
    say(load.title);
    const once = (side: string): Promise<Sample> => servers.get(side)!.measure(load, seconds);
    for (const side of sides) {
      if (load.isCold !== true) await servers.get(side)!.warm();
      await once(side);
    }
    record(load, await inTurns(sides, repetitions, once));
  };
  record(
    { title: "filling, in keys" },
    full.map((side) => [side, [servers.get(side)!.filling]]),
  );
  const reads = type === undefined ? READS : loadsOf(type);
  for (const load of options.has("fresh") ? reads : [])
    await measure({ ...load, title: `just filled: ${load.title}` }, full);
  for (const { server } of servers.values()) server.resume();
  if (isBusy) {
    const rate = await servers.get("Basalt")!.keepBusy(quietSeconds);
    report.add(
      `Until then, Basalt had ${thousands(rate)} requests a second, 90 % of them reads. Kvrocks had none.`,
    );
  } else await sleep(quietSeconds * 1000);
  for (const { server } of servers.values()) server.suspend();
  const spaces = full.map((side) => directoryBytes(servers.get(side)!.server.dataDir));
  for (const load of reads) await measure(load, load.distribution === undefined ? [...servers.keys()] : full);
  for (const load of type === undefined ? WRITES : []) await measure(load, full);

  report.compare(comparisons, results);
  const rows = full.map((side, at): Cell[] => [
    side,
    type === undefined ? spaces[at]! / (keys * VALUE_BYTES) : undefined,
    peakResidentBytes(servers.get(side)!.server.pid) / 2 ** 20,
  ]);
  report.add(table(["server", "disk space for a byte of values", "highest resident memory, MiB"], rows));
}

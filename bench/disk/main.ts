// `npm run bench:disk`: data that is larger than memory, compared with Kvrocks. Both sync.
//
// Reads are measured twice: just after filling, and after some quiet minutes, in which Basalt moves the values into its tables.
// `--type` measures another type in place of strings.
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../src/base/index";
import { Children } from "../children";
import { runProgram, say } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { workloads } from "../load/index";
import type { PreloadName } from "../load/index";
import { directoryBytes, diskDirectory, peakResidentBytes, untilQuiet } from "../measure/index";
import { thousands } from "../report/index";
import { serverKinds } from "../servers/index";
import type { ServerKind } from "../servers/index";
import { median } from "../statistics";
import { FilledServer, VALUE_BYTES } from "./filled-server";
import type { Sample } from "./filled-server";
import { READS, TYPES, WRITES, loadsOf } from "./loads";
import type { DiskLoad, TypeLoads } from "./loads";

/** This file is compiled to build/bench/disk/main.js. */
const ROOT = join(__dirname, "../../..");
const MIB = 2 ** 20;
const BASALT_ARGS = ["--memory", "256MiB"];
const KVROCKS_ARGS = [
  ...["--rocksdb.block_cache_size", "128", "--rocksdb.write_buffer_size", "32"],
  ...["--rocksdb.compression", "lz4"],
];
const [QUIET_WINDOW_MS, QUIET_LIMIT_MS] = [1000, 20_000];
const TYPE_NAMES = ["strings", ...(Object.keys(TYPES) as (keyof typeof TYPES)[])] as const;
/** With ten times the keys, a read may cost this many times the CPU time. */
const MAX_GROWTH = 1.5;

const help = {
  command: "npm run bench:disk",
  summary: "Compares Basalt with Kvrocks on values of 1 KiB that do not fit into memory.",
  options: {
    keys: { placeholder: "N", meaning: "number of keys", fallback: "2000000" },
    type: { placeholder: "T", meaning: `one of ${TYPE_NAMES.join(", ")}`, fallback: "strings" },
    seconds: { placeholder: "S", meaning: "length of a run", fallback: "2" },
    repeat: { placeholder: "N", meaning: "runs of each load; the servers take turns", fallback: "5" },
    "quiet-seconds": { placeholder: "S", meaning: "pause before the disk space is read", fallback: "300" },
    fresh: { meaning: "also measure the reads just after filling" },
    alone: { meaning: "measure only Basalt" },
  },
} as const satisfies ProgramHelp<string>;

type Options = GivenOptions<keyof typeof help.options>;

function withArgs(kind: ServerKind, more: readonly string[]): ServerKind {
  if (kind.version() === undefined) throw new BasaltError("NOT_INSTALLED", `${kind.title}: ${kind.remedy}.`);
  return { ...kind, args: (port, dataDir) => [...kind.args(port, dataDir), ...more] };
}

/** The servers take turns. Returns a sample of each for every round. */
async function roundsOf(
  servers: readonly FilledServer[],
  load: DiskLoad,
  options: Options,
): Promise<Sample[][]> {
  const seconds = options.number("seconds", 0.1, 600);
  for (const server of servers) {
    if (load.isCold !== true) await server.warm();
    await server.measure(load, seconds);
  }
  const rounds: Sample[][] = [];
  while (rounds.length < options.integer("repeat", 1, 100)) {
    const round: Sample[] = [];
    for (const server of servers) round.push(await server.measure(load, seconds));
    rounds.push(round);
  }
  return rounds;
}

function mediansOf(rounds: readonly Sample[][]): string[] {
  return rounds[0]!.map((_, at) => {
    const of = (figure: keyof Sample): number => median(rounds.map((round) => round[at]![figure]));
    return `${thousands(of("perSecond"))}; ${of("cpuUs").toFixed(0)}`;
  });
}

async function compare(servers: readonly FilledServer[], load: DiskLoad, options: Options): Promise<void> {
  const rounds = await roundsOf(servers, load, options);
  const cells = mediansOf(rounds);
  if (servers.length > 1) {
    const ratio = median(rounds.map(([ours, theirs]) => ours!.perSecond / theirs!.perSecond));
    cells.push(ratio.toFixed(2), load.floor?.toFixed(1) ?? "");
  }
  sayRow(load.title, cells);
}

/** Compares Basalt with one that has a tenth of the keys. */
async function growthRows(pair: readonly FilledServer[], options: Options): Promise<[string, string[]][]> {
  const rows: [string, string[]][] = [];
  for (const load of READS.filter(({ distribution }) => distribution === undefined)) {
    const rounds = await roundsOf(pair, load, options);
    const ratio = median(rounds.map(([all, tenth]) => all!.cpuUs / tenth!.cpuUs));
    rows.push([load.title, [...mediansOf(rounds), ratio.toFixed(2), MAX_GROWTH.toFixed(1)]]);
  }
  return rows;
}

function sayRow(title: string, cells: readonly string[]): void {
  say(`| ${[title, ...cells].join(" | ")} |`);
}

function sayHead(titles: readonly string[]): void {
  sayRow("per second; µs of CPU time", titles);
  say(`|---|${"---:|".repeat(titles.length)}`);
}

/** Returns the server, suspended, and the keys that it has written per second. */
async function filled(
  kind: ServerKind,
  keys: number,
  preload: PreloadName,
  children: Children,
): Promise<[FilledServer, number]> {
  const { path } = diskDirectory([tmpdir(), join(ROOT, "data-bench")]);
  const server = await FilledServer.start(kind, keys, path, children);
  const perSecond = await server.fill(preload);
  await untilQuiet(server.server.pid, QUIET_WINDOW_MS, QUIET_LIMIT_MS);
  server.server.suspend();
  return [server, perSecond];
}

async function fillAll(
  kinds: readonly ServerKind[],
  keys: number,
  preload: PreloadName,
  children: Children,
): Promise<FilledServer[]> {
  const all: [FilledServer, number][] = [];
  for (const kind of kinds) all.push(await filled(kind, keys, preload, children));
  const [ours, theirs] = all.map(([, perSecond]) => perSecond);
  const ratio = theirs === undefined ? [] : [(ours! / theirs).toFixed(2)];
  sayRow("filling, keys per second", [...all.map(([, perSecond]) => thousands(perSecond)), ...ratio]);
  return all.map(([server]) => server);
}

async function rest(servers: readonly FilledServer[], options: Options): Promise<void> {
  for (const { server } of servers) server.resume();
  await sleep(options.number("quiet-seconds", 0, 86_400) * 1000);
  for (const { server } of servers) server.suspend();
}

function sayPeaks(servers: readonly FilledServer[]): void {
  const peaks = servers.map(({ server }) => thousands(peakResidentBytes(server.pid) / MIB));
  sayRow("highest resident memory, MiB", peaks);
}

async function measureStrings(
  kinds: readonly ServerKind[],
  options: Options,
  children: Children,
): Promise<void> {
  const keys = options.integer("keys", 1000, 1e9);
  // Kvrocks syncs each command of a pipeline, so the keys go in MSETs.
  const servers = await fillAll(kinds, keys, "strings-in-bulk", children);
  const [tenth] = await filled(kinds[0]!, Math.ceil(keys / 10), "strings-in-bulk", children);
  for (const load of options.has("fresh") ? READS : [])
    await compare(servers, { ...load, title: `just filled: ${load.title}` }, options);
  await rest([...servers, tenth], options);
  const shares = servers.map(({ server }) =>
    (directoryBytes(server.dataDir) / (keys * VALUE_BYTES)).toFixed(2),
  );
  sayRow("disk space for a byte of values", shares);
  for (const load of READS) await compare(servers, load, options);
  const growth = await growthRows([servers[0]!, tenth], options);
  for (const load of WRITES) await compare(servers, load, options);
  sayPeaks(servers);
  say("");
  sayHead(["Basalt", "with a tenth of the keys", "ratio of CPU times", "limit"]);
  for (const [title, cells] of growth) sayRow(title, cells);
}

async function measureType(
  kinds: readonly ServerKind[],
  type: TypeLoads,
  options: Options,
  children: Children,
): Promise<void> {
  const keys = Math.ceil(options.integer("keys", 1000, 1e9) * type.keysShare);
  const servers = await fillAll(kinds, keys, workloads[type.workload].preload, children);
  await rest(servers, options);
  for (const load of loadsOf(type)) await compare(servers, load, options);
  sayPeaks(servers);
}

async function measureAll(options: Options, children: Children): Promise<void> {
  const type = options.choice("type", TYPE_NAMES);
  const { basalt, kvrocks } = serverKinds(ROOT);
  const kinds = [withArgs(basalt, BASALT_ARGS)];
  if (!options.has("alone")) kinds.push(withArgs(kvrocks, KVROCKS_ARGS));
  const titles = kinds.map((kind) => `${kind.title} ${kind.version()}`);
  sayHead(kinds.length > 1 ? [...titles, "ratio", "floor"] : titles);
  if (type === "strings") await measureStrings(kinds, options, children);
  else await measureType(kinds, TYPES[type], options, children);
}

runProgram(help, async (options) => {
  const children = new Children();
  children.stopOnSignals();
  await measureAll(options, children).finally(() => children.stop());
  return 0;
});

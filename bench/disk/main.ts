// `npm run bench:disk`: data that is larger than memory, compared with Kvrocks. Both sync.
//
// Reads are measured twice: just after filling, and after some quiet minutes, in which Basalt moves the values into its tables.
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../src/base/index";
import { Children } from "../children";
import { runProgram, say } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { directoryBytes, diskDirectory, peakResidentBytes, untilQuiet } from "../measure/index";
import { thousands } from "../report/index";
import { serverKinds } from "../servers/index";
import type { ServerKind } from "../servers/index";
import { median } from "../statistics";
import { FilledServer, VALUE_BYTES } from "./filled-server";
import type { Sample } from "./filled-server";
import { READS, WRITES } from "./loads";
import type { DiskLoad } from "./loads";

/** This file is compiled to build/bench/disk/main.js. */
const ROOT = join(__dirname, "../../..");
const MIB = 2 ** 20;
const BASALT_ARGS = ["--memory", "256MiB"];
const KVROCKS_ARGS = [
  ...["--rocksdb.block_cache_size", "128", "--rocksdb.write_buffer_size", "32"],
  ...["--rocksdb.compression", "lz4"],
];
const [QUIET_WINDOW_MS, QUIET_LIMIT_MS] = [1000, 20_000];

const help = {
  command: "npm run bench:disk",
  summary: "Compares Basalt with Kvrocks on values of 1 KiB that do not fit into memory.",
  options: {
    keys: { placeholder: "N", meaning: "number of keys", fallback: "2000000" },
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

async function compare(servers: readonly FilledServer[], load: DiskLoad, options: Options): Promise<string> {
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
  const cells = servers.map((_, at) => {
    const of = (figure: keyof Sample): number => median(rounds.map((round) => round[at]![figure]));
    return `${thousands(of("perSecond"))}; ${of("cpuUs").toFixed(0)}`;
  });
  if (servers.length > 1) {
    const ratio = median(rounds.map(([ours, theirs]) => ours!.perSecond / theirs!.perSecond));
    cells.push(ratio.toFixed(2), load.floor?.toFixed(1) ?? "");
  }
  return row(load.title, cells);
}

function row(title: string, cells: readonly string[]): string {
  return `| ${[title, ...cells].join(" | ")} |`;
}

async function measureAll(options: Options, children: Children): Promise<void> {
  const { basalt, kvrocks } = serverKinds(ROOT);
  const kinds = [withArgs(basalt, BASALT_ARGS)];
  if (!options.has("alone")) kinds.push(withArgs(kvrocks, KVROCKS_ARGS));
  const keys = options.integer("keys", 1000, 1e9);
  const { path } = diskDirectory([tmpdir(), join(ROOT, "data-bench")]);
  const titles = kinds.map((kind) => `${kind.title} ${kind.version()}`);
  if (kinds.length > 1) titles.push("ratio", "floor");
  say(row("per second; µs of CPU time", titles));
  say(`|---|${"---:|".repeat(titles.length)}`);
  const servers: FilledServer[] = [];
  const rates: string[] = [];
  for (const kind of kinds) {
    const filled = await FilledServer.start(kind, keys, path, children);
    rates.push(thousands(await filled.fill()));
    await untilQuiet(filled.server.pid, QUIET_WINDOW_MS, QUIET_LIMIT_MS);
    filled.server.suspend();
    servers.push(filled);
  }
  say(row("filling with MSET", rates));
  for (const load of options.has("fresh") ? READS : [])
    say(await compare(servers, { ...load, title: `just filled: ${load.title}` }, options));
  for (const { server } of servers) server.resume();
  await sleep(options.number("quiet-seconds", 0, 86_400) * 1000);
  for (const { server } of servers) server.suspend();
  const shares = servers.map(({ server }) => directoryBytes(server.dataDir) / (keys * VALUE_BYTES));
  say(
    row(
      "disk space for a byte of values",
      shares.map((share) => share.toFixed(2)),
    ),
  );
  for (const load of [...READS, ...WRITES]) say(await compare(servers, load, options));
  const peaks = servers.map(({ server }) => thousands(peakResidentBytes(server.pid) / MIB));
  say(row("highest resident memory, MiB", peaks));
}

runProgram(help, async (options) => {
  const children = new Children();
  children.stopOnSignals();
  await measureAll(options, children).finally(() => children.stop());
  return 0;
});

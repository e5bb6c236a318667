// Draws a flame graph of the server under a load. 0x shows only JavaScript, with V8's own profiler.
// perf shows everything: JavaScript, the addon, RocksDB and the kernel. The output goes to build/flame/, which git
// ignores.
import { mkdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { BasaltError } from "../../src/base/primitives/index";
import { ROOT, say } from "../harness/index";
import type { Load, OptionsOf, Rig } from "../harness/index";
import { WORKLOAD_NAMES, workloads } from "../load/index";
import { PageCacheDropper } from "../measure/index";
import { withSmallCaches } from "../servers/index";
import { flameGraph } from "./flame-graph";
import { costTable, costsOf } from "./parts";
import { NAMES_OPTION, checkPerf, recorded, removeNames } from "./perf";
import { ProfiledServer } from "./profiled-server";
import { foldedText, innermost, threads } from "./stacks";
import type { FrameShare } from "./stacks";

const TOOLS = ["0x", "perf"] as const;
type Tool = (typeof TOOLS)[number];
const SHOWN_FRAMES = 12;

export const SUMMARY =
  "Draws a flame graph of the server under load. 0x shows only JavaScript, perf shows native code as well.";
export const OPTIONS = {
  tool: { placeholder: "T", meaning: TOOLS.join(", "), fallback: "0x" },
  workload: { placeholder: "W", meaning: WORKLOAD_NAMES.join(", "), fallback: "mixed" },
  clients: { placeholder: "N", meaning: "connections", fallback: "50" },
  pipeline: { placeholder: "N", meaning: "requests in flight per connection", fallback: "1" },
  "value-bytes": { placeholder: "N", meaning: "size of values in bytes", fallback: "64" },
  keys: { placeholder: "N", meaning: "number of keys, written before the load", fallback: "100000" },
  "cache-bytes": {
    placeholder: "N",
    meaning: "with perf: limits all caches together, and keeps the tables out of the page cache",
  },
  seconds: { placeholder: "N", meaning: "recorded seconds of load", fallback: "10" },
  "warm-up-seconds": { placeholder: "N", meaning: "seconds of load before, not recorded", fallback: "2" },
  "call-graph": {
    placeholder: "fp|dwarf",
    meaning: "how perf reads stacks; dwarf is slow but shows the functions of RocksDB",
    fallback: "fp",
  },
  out: { placeholder: "DIR", meaning: "directory of the output", fallback: "build/flame" },
} as const;

type Options = OptionsOf<typeof OPTIONS>;

type FlameLoad = Load & Required<Pick<Load, "workload" | "pipeline" | "clients" | "valueBytes">>;

interface Profile {
  readonly seconds: number;
  readonly warmUpSeconds: number;
  readonly callGraph: "fp" | "dwarf";
  readonly spec: FlameLoad;
  readonly readsFromDisk: boolean;
  /** The output directory of this profile. */
  readonly out: string;
  /** The Node.js program that runs the server. */
  readonly program: string;
  /** Arguments that start the server on its data. */
  readonly serve: readonly string[];
  readonly rig: Rig;
}

export async function run(options: Options, rig: Rig): Promise<void> {
  const tool = options.choice("tool", TOOLS);
  const keys = options.integer("keys", 1, 100_000_000);
  const load = {
    workload: options.choice("workload", WORKLOAD_NAMES),
    clients: options.integer("clients", 1, 10_000),
    pipeline: options.integer("pipeline", 1, 10_000),
    valueBytes: options.integer("value-bytes", 1, 2 ** 20),
    keys,
  };
  const seconds = options.number("seconds", 0.2, 3600);
  const warmUpSeconds = options.number("warm-up-seconds", 0, 600);
  const callGraph = options.choice("call-graph", ["fp", "dwarf"]);
  const readsFromDisk = options.has("cache-bytes");
  if (readsFromDisk && tool !== "perf") throw new BasaltError("USAGE", "--cache-bytes needs --tool perf.");
  let { basalt } = rig;
  if (readsFromDisk) basalt = withSmallCaches(basalt, options.integer("cache-bytes", 2 ** 21, 2 ** 36))!;
  const out = outputDirectory(options, tool, `${load.workload}-p${load.pipeline}-c${load.clients}`);
  if (tool === "perf") checkPerf();
  mkdirSync(out, { recursive: true });

  const server = await rig.server(basalt);
  const spec = { ...load, port: server.port };
  say(`writing ${keys} keys`);
  await rig.withGenerator(spec, (generator) => generator.preload(keys, [workloads[spec.workload].preload]));
  // The data remains for the server under the profiler. So the graph shows the load, not the writing of the keys.
  await server.kill();
  const [program, ...serve] = server.command;
  const profile = {
    seconds,
    warmUpSeconds,
    callGraph,
    spec,
    readsFromDisk,
    out,
    program: program!,
    serve,
    rig,
  };
  await (tool === "0x" ? with0x(profile) : withPerf(profile));
}

function outputDirectory(options: Options, tool: Tool, load: string): string {
  const stamp = new Date().toISOString().slice(0, 19).replaceAll(":", "").replace("T", "-");
  return join(resolve(ROOT, options.text("out") ?? "build/flame"), `${stamp}-${tool}-${load}`);
}

async function with0x({ out, serve, rig, spec, seconds, warmUpSeconds }: Profile): Promise<void> {
  const entry = require.resolve("0x/cmd.js");
  const page = join(out, "0x");
  const profiler = [process.execPath, entry, "--output-dir", page, "--title", titleOf(spec)];
  const command = [...profiler, "--", process.execPath, ...serve];
  const server = await rig.started(
    ProfiledServer.start(command, spec.port, join(out, "server.log"), out, rig.environment),
  );
  await underLoad(rig, spec, warmUpSeconds, (load) => load(seconds));
  say("drawing");
  await server.finish();
  say(`flame graph: ${join(page, "flamegraph.html")}`);
}

async function withPerf(profile: Profile): Promise<void> {
  const { out, program, serve, rig, spec, seconds, warmUpSeconds, callGraph } = profile;
  const command = [program, NAMES_OPTION, ...serve];
  const server = await rig.started(
    ProfiledServer.start(command, spec.port, join(out, "server.log"), out, rig.environment),
  );
  const pid = await server.pid();
  if (pid === undefined) throw new BasaltError("PROFILE_FAILED", "The server under perf has exited.");
  const dropper = profile.readsFromDisk ? await PageCacheDropper.start(pid) : undefined;
  try {
    const recording = { pids: [pid], callGraph, file: join(out, "perf.data"), root: ROOT };
    const { stacks, result } = await underLoad(rig, spec, warmUpSeconds, (load) =>
      recorded(recording, () => load(seconds)),
    );
    writeFileSync(join(out, "perf.folded"), foldedText(stacks));
    writeFileSync(join(out, "flame.svg"), flameGraph(titleOf(spec), stacks));
    sayShares("threads:", threads(stacks));
    sayShares("innermost frames:", innermost(stacks).slice(0, SHOWN_FRAMES));
    say(costTable(new Map([[spec.workload, costsOf(stacks, result)]])));
    say(`flame graph: ${join(out, "flame.svg")}; the folded stacks are in the same directory`);
  } finally {
    await dropper?.stop();
    await rig.ended(server);
    removeNames(pid);
  }
}

function sayShares(title: string, shares: readonly FrameShare[]): void {
  say(title);
  for (const { frame, share } of shares) say(`  ${(share * 100).toFixed(1).padStart(5)} %  ${frame}`);
}

/** Warms the server up. Then `record` gets a function that loads it for some seconds and counts the requests. */
async function underLoad<T>(
  rig: Rig,
  spec: FlameLoad,
  warmUpSeconds: number,
  record: (load: (seconds: number) => Promise<number>) => Promise<T>,
): Promise<T> {
  const generator = await rig.generator(spec);
  if (warmUpSeconds > 0) await generator.closedLoop(warmUpSeconds);
  const result = await record(async (seconds) => {
    const { operations, elapsedUs } = await generator.closedLoop(seconds);
    say(`${Math.round((operations / elapsedUs) * 1e6)} operations/s under the profiler`);
    return operations;
  });
  await rig.ended(generator);
  return result;
}

function titleOf({ workload, pipeline, clients, valueBytes }: FlameLoad): string {
  return `Basalt, ${workload}, pipeline ${pipeline}, ${clients} clients, ${valueBytes} B`;
}

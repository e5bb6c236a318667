// `npm run bench:documents`: compares JSON documents with strings of their size, and large documents with small ones.
//
// The two loads of a comparison take turns on one node, so that a change of the machine's speed affects both.
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Children } from "../children";
import { runProgram, say } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { DOCUMENT_BYTES, GeneratorProcess, workloads } from "../load/index";
import type { LoadSpec, WorkloadName } from "../load/index";
import { cpuBetween, diskDirectory, processUsage, totalUs } from "../measure/index";
import { thousands } from "../report/index";
import { ServerProcess, serverKinds } from "../servers/index";
import { median } from "../statistics";

/** This file is compiled to build/bench/documents/main.js. */
const ROOT = join(__dirname, "../../..");
const KEYS = 10_000;
const LARGE_KEYS = 20;

interface Comparison {
  readonly load: WorkloadName;
  readonly reference: WorkloadName;
  readonly keys: number;
  /** The lowest acceptable ratio of the throughputs. */
  readonly floor?: number;
}

const COMPARISONS: readonly Comparison[] = [
  { load: "json-get", reference: "get", keys: KEYS, floor: 0.7 },
  { load: "json-set", reference: "set", keys: KEYS, floor: 0.7 },
  { load: "json-get-large", reference: "json-get-member", keys: LARGE_KEYS, floor: 0.2 },
  { load: "json-set-large", reference: "json-set-member", keys: LARGE_KEYS, floor: 0.2 },
  { load: "bf-add", reference: "set", keys: KEYS },
];

const help = {
  command: "npm run bench:documents",
  summary: "Measures JSON documents and a large Bloom filter. Fails if a ratio is below its floor.",
  options: {
    seconds: { placeholder: "N", meaning: "duration of a turn", fallback: "2" },
    turns: { placeholder: "N", meaning: "turns of each load, after one to warm up", fallback: "5" },
    clients: { placeholder: "N", meaning: "number of connections", fallback: "50" },
    pipeline: { placeholder: "N", meaning: "requests that a client sends at once", fallback: "1" },
    only: { placeholder: "W[,W…]", meaning: `any of ${COMPARISONS.map(({ load }) => load).join(", ")}` },
  },
} as const satisfies ProgramHelp<string>;

interface Turn {
  readonly rate: number;
  readonly cpuUs: number;
  readonly diskBytes: number;
}

async function takeTurn(server: ServerProcess, generator: GeneratorProcess, seconds: number): Promise<Turn> {
  const before = processUsage(server.pid);
  const { operations, elapsedUs } = await generator.closedLoop(seconds);
  const after = processUsage(server.pid);
  return {
    rate: (operations / elapsedUs) * 1e6,
    cpuUs: totalUs(cpuBetween(before, after)) / operations,
    diskBytes: (after.writtenBytes - before.writtenBytes) / operations,
  };
}

function cellsOf(name: WorkloadName, turns: readonly Turn[]): string {
  const middle = (figure: keyof Turn): number => median(turns.map((turn) => turn[figure]));
  return `| ${workloads[name].title} | ${thousands(middle("rate"))} | ${middle("cpuUs").toFixed(1)} | ${thousands(middle("diskBytes"))} |`;
}

async function compare(options: GivenOptions<keyof typeof help.options>): Promise<number> {
  const seconds = options.number("seconds", 0.05, 600);
  const turns = options.integer("turns", 1, 100);
  const [clients, pipeline] = [options.integer("clients", 1, 10_000), options.integer("pipeline", 1, 1000)];
  const only = options.list(
    "only",
    COMPARISONS.map(({ load }) => load),
  );
  const { path } = diskDirectory([tmpdir(), join(ROOT, "data-bench")]);
  const children = new Children();
  children.stopOnSignals();
  let status = 0;
  try {
    const server = await children.started(
      ServerProcess.start(serverKinds(ROOT).basalt, path, children.environment),
    );
    const prepared = async (workload: WorkloadName, keys: number): Promise<GeneratorProcess> => {
      const spec: LoadSpec = {
        port: server.port,
        workload,
        keys,
        clients,
        pipeline,
        valueBytes: DOCUMENT_BYTES,
        compressible: true,
        distribution: "uniform",
        seed: 1,
      };
      const generator = await children.started(GeneratorProcess.start(spec, children.environment));
      await generator.preload(keys, [workloads[workload].preload]);
      await generator.closedLoop(seconds);
      return generator;
    };
    say(
      `| load | requests/s | CPU µs/request | disk bytes/request | × reference | floor |\n|---|${"---:|".repeat(5)}`,
    );
    for (const { load, reference, keys, floor } of COMPARISONS) {
      if (only?.includes(load) === false) continue;
      const [ofReference, ofLoad] = [await prepared(reference, keys), await prepared(load, keys)];
      const [references, own]: [Turn[], Turn[]] = [[], []];
      for (let turn = 0; turn < turns; turn++) {
        references.push(await takeTurn(server, ofReference, seconds));
        own.push(await takeTurn(server, ofLoad, seconds));
      }
      const ratio = median(own.map(({ rate }, turn) => rate / references[turn]!.rate));
      if (ratio < (floor ?? 0)) status = 1;
      say(
        `${cellsOf(reference, references)} | |\n${cellsOf(load, own)} ${ratio.toFixed(2)} | ${floor ?? ""} |`,
      );
      await Promise.all([ofReference.stop(), ofLoad.stop()]);
    }
  } finally {
    await children.stop();
  }
  return status;
}

runProgram(help, compare);

// Compares JSON documents with strings of their size, and large documents with small ones. Both loads take turns on one node.
import { SETTLED, against, inTurns, quiet, ratioOf, timed } from "../harness/index";
import type { Comparison, OptionsOf, Report, Rig, Sample } from "../harness/index";
import { DOCUMENT_BYTES, workloads } from "../load/index";
import type { GeneratorProcess, WorkloadName } from "../load/index";
import { processUsage } from "../measure/index";

const KEYS = 10_000;
const LARGE_KEYS = 20;
const AFTER_PRELOAD = { windowMs: 400, limitMs: 10_000 };

const PAIRS: readonly (readonly [
  load: WorkloadName,
  reference: WorkloadName,
  keys: number,
  floor?: number,
])[] = [
  ["json-get", "get", KEYS, 0.7],
  ["json-set", "set", KEYS, 0.7],
  ["json-get-large", "json-get-member", LARGE_KEYS, 0.2],
  ["json-set-large", "json-set-member", LARGE_KEYS, 0.2],
  ["bf-add", "set", KEYS],
];
const NAMES = PAIRS.map(([load]) => load);

export const SUMMARY =
  "Measures JSON documents and a large Bloom filter. Fails if a ratio is below its floor.";
export const OPTIONS = {
  seconds: { placeholder: "N", meaning: "duration of a turn", fallback: "2" },
  turns: { placeholder: "N", meaning: "turns of each load, after one to warm up", fallback: "5" },
  clients: { placeholder: "N", meaning: "number of connections", fallback: "50" },
  pipeline: { placeholder: "N", meaning: "requests that a client sends at once", fallback: "1" },
  only: { placeholder: "W[,W…]", meaning: `any of ${NAMES.join(", ")}` },
} as const;

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<number> {
  const [seconds, turns] = [options.number("seconds", 0.05, 600), options.integer("turns", 1, 100)];
  const [clients, pipeline] = [options.integer("clients", 1, 10_000), options.integer("pipeline", 1, 1000)];
  const only = options.some("only", NAMES);
  const { port, pid } = await rig.server();
  const results = new Map<string, readonly (Sample & { readonly diskBytes: number })[]>();
  const comparisons: Comparison<string>[] = [];
  for (const [load, reference, keys, floor] of PAIRS.filter(([each]) => only.includes(each))) {
    const { title } = workloads[load];
    const base = `${workloads[reference].title}, beside ${title}`;
    const generators = new Map<string, GeneratorProcess>();
    for (const workload of [reference, load]) {
      const generator = await rig.generator({
        port,
        workload,
        keys,
        clients,
        pipeline,
        valueBytes: DOCUMENT_BYTES,
        compressible: true,
      });
      await generator.preload(keys, [workloads[workload].preload]);
      await generator.closedLoop(seconds);
      generators.set(workload === load ? title : base, generator);
    }
    // Both loads share the node, so neither may leave background work to the other.
    await quiet([pid], AFTER_PRELOAD);
    const measured = await inTurns([base, title], turns, async (name) => {
      const { writtenBytes } = processUsage(pid);
      const sample = await timed([pid], () => generators.get(name)!.closedLoop(seconds), SETTLED);
      return { ...sample, diskBytes: (processUsage(pid).writtenBytes - writtenBytes) / sample.operations };
    });
    for (const [name, samples] of measured) results.set(name, samples);
    comparisons.push(against(`${title} / ${workloads[reference].title}`, [title, base], floor));
    for (const generator of generators.values()) await rig.ended(generator);
  }
  report.add(
    `${clients} clients at pipeline ${pipeline} took turns of ${seconds} s on one node. Strings had ${DOCUMENT_BYTES} bytes.`,
  );
  report.compare(comparisons, results, String, { "bytes written to disk": (sample) => sample.diskBytes });
  return comparisons.some(({ pair, floor = 0 }) => ratioOf(results, pair)!.median < floor) ? 1 : 0;
}

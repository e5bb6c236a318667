// The commands of simulated clients on JSON documents, filters, sketches and time series.
import type { SeededRandom } from "../../../src/base/primitives/index";
import { limitDocuments } from "../collection-limits";
import { BUCKET_MS } from "../reference/series";
import { SKETCH_FAMILIES } from "../reference/sketch-model";
import type { SketchFamily } from "../reference/sketch-model";
import { DOCUMENT_KEYS } from "../shards/shard-keys";
import type { Swarm } from "../swarm";
import type { Workload } from "./workload";

const NAMES = ["a", "a", "b", "c"];
const SEGMENTS = [".a", ".a", ".a", ".b", ".c", "..a", "[*]", "[0]", "[1]", "[-1]", "[1:3]", "[?(@>4)]"];
export const ITEMS: readonly string[] = ["m0", "m1", "m2", "m3", "m4", "m5", "m6", "m7"];

function randomValue(random: SeededRandom, value: () => string, depth: number): unknown {
  const some = <T>(make: () => T): T[] => Array.from({ length: random.below(5) }, make);
  const kind = random.below(depth === 0 ? 4 : 10);
  if (kind < 4)
    return kind === 0 ? value() : kind === 1 ? random.pick([true, false, null]) : random.below(10);
  if (kind < 7) return some(() => randomValue(random, value, depth - 1));
  return Object.fromEntries(some(() => [random.pick(NAMES), randomValue(random, value, depth - 1)]));
}

function wholeDocument(random: SeededRandom, value: () => string): string {
  return JSON.stringify({
    a: randomValue(random, value, 2),
    b: [value(), 5, { a: randomValue(random, value, 1) }],
  });
}

function randomPath(random: SeededRandom): string {
  return `$${Array.from({ length: random.pick([0, 1, 1, 1, 1, 1, 2, 2, 2, 3]) }, () => random.pick(SEGMENTS)).join("")}`;
}

/** A command that `runOnDocument` knows. */
export function jsonCommand(random: SeededRandom, key: string, value: () => string): string[] {
  const json = (): string => JSON.stringify(randomValue(random, value, 2));
  const index = (): string => String(random.between(-2, 3));
  if (random.chance(0.12)) return ["JSON.SET", key, "$", wholeDocument(random, value)];
  const [name, ...rest] = random.pick<() => string[]>([
    () => ["SET", json()],
    () => ["SET", json(), random.pick(["NX", "XX"])],
    () => [
      "MERGE",
      JSON.stringify({ [random.pick(NAMES)]: null, [random.pick(NAMES)]: randomValue(random, value, 2) }),
    ],
    () => ["GET"],
    () => ["GET"],
    () => ["DEL"],
    () => [random.pick(["CLEAR", "TOGGLE", "OBJKEYS", "ARRLEN"])],
    () => [random.pick(["NUMINCRBY", "ARRINDEX"]), String(random.below(6))],
    () => ["STRAPPEND", JSON.stringify(value())],
    () => ["ARRAPPEND", json(), json()],
    () => ["ARRINSERT", index(), json()],
    () => ["ARRPOP", index()],
    () => ["ARRTRIM", String(random.below(2)), String(random.below(4))],
  ])();
  return [`JSON.${name}`, key, randomPath(random), ...rest];
}

/** A command that `runOnSketch` knows. */
export function sketchCommand(random: SeededRandom, family: SketchFamily, key: string): string[] {
  const [one, other, digit] = [random.pick(ITEMS), random.pick(ITEMS), random.between(1, 9)];
  const lines = {
    BF: [`INSERT CAPACITY 2 ERROR 1e-9 ITEMS ${one} ${other}`, `MEXISTS ${one} ${other}`],
    CF: [`INSERTNX ITEMS ${one} ${other}`, `MEXISTS ${one} ${other}`, `DEL ${one}`],
    CMS: ["INITBYDIM 100 3", `INCRBY ${one} ${digit}`, `QUERY ${one} ${other}`],
    TOPK: [
      `RESERVE ${ITEMS.length} 100 3 0.9`,
      `INCRBY ${one} ${digit}`,
      `${random.pick(["COUNT", "QUERY"])} ${one} ${other}`,
    ],
    TDIGEST: ["CREATE", `ADD ${digit} 1`, "MAX"],
  };
  const [name, ...rest] = random.pick(lines[family]).split(" ");
  return [`${family}.${name}`, key, ...rest];
}

/** A command that `runOnSeries` knows. Chunks have three samples. */
function seriesCommand(random: SeededRandom, keys: readonly string[]): string[] {
  const [key, other] = [random.pick(keys), random.pick(keys)];
  const creation = "CHUNK_SIZE 48 UNCOMPRESSED DUPLICATE_POLICY SUM LABELS kind simulated";
  const addition = `TS.ADD ${key} ${random.below(4 * BUCKET_MS)} ${random.between(1, 9)} ${creation}`;
  const onKeys = [`RENAME ${key} ${other}`, `COPY ${key} ${other} REPLACE`, `DEL ${key}`];
  const others = [`TS.CREATERULE ${key} ${other} AGGREGATION sum ${BUCKET_MS}`, `TS.RANGE ${key} - +`];
  return (random.chance(0.55) ? addition : random.pick(random.chance(0.2) ? onKeys : others)).split(" ");
}

/** With the feature `documents`, most commands concern these types. */
export function withDocuments(workload: Workload, swarm: Swarm): Workload {
  if (!swarm.has("documents")) return workload;
  const [keys, settings] = [DOCUMENT_KEYS, swarm.random("documents")];
  limitDocuments(settings.chance(0.75));
  // A rule of a series takes several commands before it has an effect, so some runs have little else.
  const seriesShare = settings.pick([0, 0.35, 1]);
  const own: Workload["command"] = (random, value) => {
    if (random.chance(seriesShare)) return seriesCommand(random, keys.TS);
    const family = random.pick(SKETCH_FAMILIES);
    const [document, sketch] = [random.pick(keys.JSON), random.pick(keys[family])];
    // A short run must create its documents early, or it changes none.
    if (random.chance(0.2)) return ["JSON.SET", document, "$", wholeDocument(random, value), "NX"];
    if (random.chance(0.5)) return jsonCommand(random, document, value);
    if (random.chance(0.7)) return sketchCommand(random, family, sketch);
    return random.pick<() => string[]>([
      () => [
        "JSON.MSET",
        ...[document, random.pick(keys.JSON)].flatMap((key) => [key, "$", wholeDocument(random, value)]),
      ],
      () => ["JSON.MGET", document, random.pick(keys.JSON), randomPath(random)],
      () => ["CMS.MERGE", random.pick(keys.CMS), "1", random.pick(keys.CMS)],
      () => ["DEL", random.pick([document, sketch])],
    ])();
  };
  const mixed =
    (usual: Workload["command"]): Workload["command"] =>
    (random, value) =>
      (random.chance(0.75) ? own : usual)(random, value);
  return {
    key: workload.key,
    counter: workload.counter,
    command: mixed(workload.command),
    queued: mixed(workload.queued ?? workload.command),
  };
}

// The commands of simulated clients on JSON documents, Bloom filters and count-min sketches.
import type { SeededRandom } from "../../../src/base/index";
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

/** Half of the commands concern these types. They take the keys of other types, so that each meets the others. */
export function withDocuments(
  workload: Workload,
  documents: readonly string[],
  filters: readonly string[],
  sketches: readonly string[],
): Workload {
  const own: Workload["command"] = (random, value) => {
    const items = (): string[] => [random.pick(ITEMS), random.pick(ITEMS)];
    const [document, filter, sketch] = [random.pick(documents), random.pick(filters), random.pick(sketches)];
    if (random.chance(0.6)) return jsonCommand(random, document, value);
    return random.pick<() => string[]>([
      () => [
        "JSON.MSET",
        ...[document, random.pick(documents)].flatMap((key) => [key, "$", wholeDocument(random, value)]),
      ],
      () => ["JSON.MGET", document, random.pick(documents), randomPath(random)],
      () => ["BF.INSERT", filter, "CAPACITY", "2", "ERROR", "1e-9", "ITEMS", ...items()],
      () => ["BF.MEXISTS", filter, ...items()],
      () => ["CMS.INITBYDIM", sketch, "100", "3"],
      () => ["CMS.INCRBY", sketch, random.pick(ITEMS), String(random.between(1, 9))],
      () => ["CMS.QUERY", sketch, ...items()],
      () => ["CMS.MERGE", sketch, "1", random.pick(sketches)],
      () => ["DEL", random.pick([document, filter, sketch])],
    ])();
  };
  const mixed =
    (usual: Workload["command"]): Workload["command"] =>
    (random, value) =>
      (random.chance(0.5) ? own : usual)(random, value);
  return {
    key: workload.key,
    counter: workload.counter,
    command: mixed(workload.command),
    queued: mixed(workload.queued ?? workload.command),
  };
}

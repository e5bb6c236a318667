// Divides the CPU time of a profile among the parts of a server. A flat profile shows no function that is worth a
// change, but its parts still show which costs a design has.
//
// A sample of the JavaScript thread belongs to the kernel's call or the garbage collector, if its stack has one.
// Otherwise it belongs to the room of its innermost function of Basalt. So a room includes the built-in functions and
// the addon's code that it calls.
import { SAMPLE_US } from "./perf";
import type { FoldedStacks } from "./stacks";

/** The first pattern that matches a stack names its part. */
const BY_STACK = [
  ["log thread", /^basalt-(log|zeros);/],
  ["apply thread, RocksDB's threads", /^(basalt-apply|basalt-load|rocksdb)/],
  ["V8's compilers and collector", /PlatformWorkerThread|v8::internal::Heap::CollectGarbage/],
  ["kernel: sends", /tcp_sendmsg_\[k\]/],
  ["kernel: files", /;(ext4_\w+|filemap_\w+|generic_fadvise)_\[k\]/],
  ["kernel: receives, wake-ups, other", /_\[k\]$/],
  // Lua has no frame pointers, so its stacks do not reach the JavaScript code that has called it.
  ["commands, Lua", /liblua|basalt::(ScriptState|RedisTable)/],
] as const;

/** The first pattern that matches the path of a source file names its part. */
const BY_FILE = [
  ["commands, Lua", /^protocols\/redis\/(commands|scripting)\//],
  ["transactions", /^(database\/transactions|protocols\/redis\/path\/spanning)\//],
  [
    "forwarding, lanes",
    /^(cluster\/(peers|messages)|database\/dispatch|server\/assembly\/cluster|protocols\/redis\/path\/(forwarding|stand-ins))\//,
  ],
  ["Redis protocol", /^(formats\/resp|protocols\/redis)\//],
  ["rows, batches", /^(database\/kv|storage\/engine)\//],
  ["Raft", /^raft\//],
] as const;

const REST = "Node, other";
/** `base` only serves the other rooms. */
const SOURCE_FILE = /src\/(?!base\/)(\S+\.js)/g;

export const PARTS = [...new Set([...BY_FILE, ...BY_STACK].map(([part]) => part)), REST] as const;
export type Part = (typeof PARTS)[number];

export function partOf(stack: string): Part {
  const byStack = BY_STACK.find(([, pattern]) => pattern.test(stack));
  if (byStack !== undefined) return byStack[0];
  const file = [...stack.matchAll(SOURCE_FILE)].at(-1)?.[1] ?? "";
  return BY_FILE.find(([, pattern]) => pattern.test(file))?.[0] ?? REST;
}

/** The CPU time of each part for one request, in µs. */
export function costsOf(stacks: FoldedStacks, requests: number): Map<Part, number> {
  const costs = new Map(PARTS.map((part) => [part, 0]));
  for (const [stack, samples] of stacks) {
    const part = partOf(stack);
    costs.set(part, costs.get(part)! + (samples * SAMPLE_US) / requests);
  }
  return costs;
}

/** A table in Markdown, with a column for each profile. */
export function costTable(profiles: ReadonlyMap<string, ReadonlyMap<Part, number>>): string {
  const columns = [...profiles.values()];
  const row = (title: string, cells: readonly string[]): string => `| ${[title, ...cells].join(" | ")} |`;
  const figures = (title: string, cost: (costs: ReadonlyMap<Part, number>) => number): string =>
    row(
      title,
      columns.map(cost).map((us) => us.toFixed(us < 100 ? 1 : 0)),
    );
  return [
    row("µs for each request", [...profiles.keys()]),
    row("---", new Array<string>(columns.length).fill("---:")),
    ...PARTS.map((part) => figures(part, (costs) => costs.get(part)!)),
    figures("all", (costs) => [...costs.values()].reduce((sum, us) => sum + us)),
  ].join("\n");
}

// Finds import cycles between files. Type-only imports count, too: they load nothing, but files that need each other's
// types can only be understood together.
//
// Files that reach each other may form thousands of cycles, for example 73 files with 300 imports. Only a few are
// reported: the shortest one, then the shortest one without the imports already reported, and so on until none is left.
// No import is reported twice, so each reported cycle needs a correction of its own.
import * as path from "node:path";
import type { Violation } from "./rules";
import type { Fact } from "./source-facts";

/** An import of one checked file by another. */
interface Edge {
  readonly from: string;
  readonly to: string;
  readonly line: number;
}

/** The imports between the checked files, by importing file. */
export type ImportGraph = ReadonlyMap<string, readonly Edge[]>;

/** `imports` holds the imports of each file; both use paths from the root of the repository. */
export function importGraph(imports: ReadonlyMap<string, readonly Fact[]>): ImportGraph {
  const graph = new Map<string, Edge[]>();
  for (const [from, facts] of imports) {
    const edges = new Map<string, Edge>();
    for (const { text, line } of facts) {
      const to = text.startsWith(".") ? resolved(from, text, imports) : undefined;
      if (to !== undefined && !edges.has(to)) edges.set(to, { from, to, line });
    }
    graph.set(from, [...edges.values()]);
  }
  return graph;
}

function resolved(from: string, name: string, files: ReadonlyMap<string, unknown>): string | undefined {
  const target = path.posix.join(path.posix.dirname(from), name);
  return [`${target}.ts`, `${target}.tsx`, target.replace(/\.js$/, ".ts"), `${target}/index.ts`].find(
    (file) => files.has(file),
  );
}

/** One violation for each cycle, shortest first. */
export function cycleViolations(graph: ImportGraph): Violation[] {
  return cyclesOf(graph).map((cycle) => {
    const first = cycle[0]!;
    const chain = [...cycle.map(({ from }) => from), first.from].join(" -> ");
    const advice =
      "Remove one of these imports: move the declarations that both sides need into a file that imports neither, " +
      "or pass them as parameters.";
    return {
      rule: "cycle",
      file: first.from,
      line: first.line,
      sentence: `is part of an import cycle: ${chain}. ${advice}`,
    };
  });
}

function cyclesOf(graph: ImportGraph): Edge[][] {
  const cycles: Edge[][] = [];
  let left = graph;
  for (;;) {
    left = withoutLeaves(left);
    const cycle = shortestCycle(left);
    if (cycle === undefined) return cycles;
    cycles.push(cycle);
    const reported = new Set(cycle);
    left = new Map([...left].map(([file, edges]) => [file, edges.filter((edge) => !reported.has(edge))]));
  }
}

/** Drops files that import nothing, again and again: they cannot be part of a cycle. Most graphs are empty afterwards. */
function withoutLeaves(graph: ImportGraph): ImportGraph {
  let left = graph;
  for (;;) {
    const inner = new Map<string, readonly Edge[]>();
    for (const [file, edges] of left) {
      const kept = edges.filter(({ to }) => (left.get(to)?.length ?? 0) > 0);
      if (kept.length > 0) inner.set(file, kept);
    }
    if (edgeCount(inner) === edgeCount(left)) return inner;
    left = inner;
  }
}

function edgeCount(graph: ImportGraph): number {
  let count = 0;
  for (const edges of graph.values()) count += edges.length;
  return count;
}

function shortestCycle(graph: ImportGraph): Edge[] | undefined {
  let shortest: Edge[] | undefined;
  for (const file of graph.keys()) {
    const cycle = shortestCycleThrough(file, graph);
    if (cycle !== undefined && (shortest === undefined || cycle.length < shortest.length)) shortest = cycle;
    if (shortest?.length === 1) break;
  }
  return shortest;
}

/** Breadth-first search from `start` until an import leads back to it. */
function shortestCycleThrough(start: string, graph: ImportGraph): Edge[] | undefined {
  const reachedBy = new Map<string, Edge>();
  const queue = [start];
  for (const file of queue) {
    for (const edge of graph.get(file) ?? []) {
      if (edge.to === start) return chainTo(edge, start, reachedBy);
      if (reachedBy.has(edge.to)) continue;
      reachedBy.set(edge.to, edge);
      queue.push(edge.to);
    }
  }
  return undefined;
}

function chainTo(last: Edge, start: string, reachedBy: ReadonlyMap<string, Edge>): Edge[] {
  const chain = [last];
  for (let file = last.from; file !== start;) {
    const edge = reachedBy.get(file)!;
    chain.unshift(edge);
    file = edge.from;
  }
  return chain;
}

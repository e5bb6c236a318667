// The figures of FT.PROFILE: how long each condition of a query took, and how many documents it matched.

import type { ByteString } from "../../../base/primitives/index";
import type { Condition } from "../language/query";

export interface ProfileNode {
  readonly type: string;
  /** Its word, pattern or field. */
  readonly title: ByteString | undefined;
  /** With its children. The figures are 0 if the condition was not needed. */
  readonly ms: number;
  readonly count: number;
  readonly children: readonly ProfileNode[];
  /** The words that a pattern stands for, each with the number of its documents. */
  readonly words?: readonly (readonly [word: ByteString, documents: number])[] | undefined;
  /** The count of KNN. */
  readonly most?: number;
}

const TYPES: Readonly<Record<Exclude<Condition["kind"], "term">, string>> = {
  all: "WILDCARD",
  and: "INTERSECT",
  or: "UNION",
  not: "NOT",
  optional: "OPTIONAL",
  weighted: "WEIGHT",
  missing: "MISSING",
  keys: "ID-LIST",
  range: "NUMERIC",
  circle: "GEO",
  shape: "GEO-SHAPE",
  near: "VECTOR-RANGE",
};

/** Notes the figures of one shard. */
export class Profiler {
  private readonly figures = new Map<object, Pick<ProfileNode, "ms" | "count">>();

  measure<Result extends { readonly ids: Float64Array }>(part: object, run: () => Result): Result {
    const startMs = performance.now();
    const result = run();
    this.figures.set(part, { ms: performance.now() - startMs, count: result.ids.length });
    return result;
  }

  figuresOf(part: object): Pick<ProfileNode, "ms" | "count"> {
    return this.figures.get(part) ?? { ms: 0, count: 0 };
  }

  nodeOf(
    condition: Condition,
    wordsOf: (term: Condition & { kind: "term" }) => ProfileNode["words"],
  ): ProfileNode {
    const own = this.figuresOf(condition);
    if (condition.kind === "term") {
      const { kind, text } = condition.pattern;
      if (kind === "exact")
        return { type: condition.fields[0]?.type ?? "TEXT", title: text, ...own, children: [] };
      return {
        type: "UNION",
        title: `${kind.toUpperCase()} - ${text}`,
        ...own,
        children: [],
        words: wordsOf(condition),
      };
    }
    const inner =
      "children" in condition ? condition.children : "child" in condition ? [condition.child] : [];
    const title = "field" in condition ? condition.field.name : undefined;
    return {
      type: TYPES[condition.kind],
      title,
      ...own,
      children: inner.map((child) => this.nodeOf(child, wordsOf)),
    };
  }
}

/** The sum of the same node on all shards. */
export function joinedProfile(nodes: readonly ProfileNode[]): ProfileNode {
  const first = nodes[0]!;
  const sum = (figure: "ms" | "count"): number => nodes.reduce((all, node) => all + node[figure], 0);
  const words = new Map<ByteString, number>();
  for (const [word, documents] of nodes.flatMap((node) => node.words ?? []))
    words.set(word, (words.get(word) ?? 0) + documents);
  return {
    ...first,
    ms: sum("ms"),
    count: Math.min(sum("count"), first.most ?? Infinity),
    children: first.children.map((_, at) => joinedProfile(nodes.map(({ children }) => children[at]!))),
    words: first.words && [...words],
  };
}

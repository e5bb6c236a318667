// Defines the Prometheus metrics of search. Those of an index describe this node's replicas of it.
import type { Metrics, Series } from "../../../base/observability/index";
import { fromUtf8 } from "../../../database/search/index";
import type { IndexFigures, SearchFigures } from "../../../database/search/index";

const STATES = ["ready", "building", "paused", "failed", "replaced"] as const;

/** `figures` returns undefined until search is used. */
export function addSearchMetrics(metrics: Metrics, figures: () => SearchFigures | undefined): void {
  const ofNode = (name: Exclude<keyof SearchFigures, "indexes">) => (): number => figures()?.[name] ?? 0;
  const ofIndexes = (figure: (replicas: readonly IndexFigures[]) => number) => (): Series => {
    const byName = new Map<string, IndexFigures[]>();
    for (const replica of figures()?.indexes ?? []) {
      const name = fromUtf8(replica.name);
      byName.set(name, [...(byName.get(name) ?? []), replica]);
    }
    return [...byName].map(([index, replicas]) => [{ index }, figure(replicas)]);
  };
  const current = (replicas: readonly IndexFigures[]): readonly IndexFigures[] =>
    replicas.filter(({ state }) => state !== "replaced");
  const sum = (
    name: "documents" | "waitingKeys" | "failuresTotal" | "builtShare" | "memoryBytes" | "diskBytes",
    replicas: readonly IndexFigures[],
  ): number => replicas.reduce((all, replica) => all + replica[name], 0);
  metrics.add("basalt_search_", {
    replicas: [
      "Replicas of indexes by their state; a paused one waits for disk space, and a replaced one answers during FT.ALTER",
      () =>
        STATES.map((state) => [
          { state },
          figures()?.indexes.filter((index) => index.state === state).length ?? 0,
        ]),
    ],
    documents: ["Documents in an index", ofIndexes((all) => sum("documents", current(all)))],
    built_ratio: [
      "Share of the keys that the build of an index has passed",
      ofIndexes((all) => sum("builtShare", current(all)) / current(all).length),
    ],
    waiting_keys: [
      "Changed keys that an index has not taken yet",
      ofIndexes((all) => sum("waitingKeys", current(all))),
    ],
    document_failures_total: [
      "Documents that an index has left out, because a value did not fit",
      ofIndexes((all) => sum("failuresTotal", current(all))),
    ],
    memory_bytes: [
      "Cached pages of an index, and its notes on vectors",
      ofIndexes((all) => sum("memoryBytes", all)),
    ],
    disk_bytes: ["Files of an index", ofIndexes((all) => sum("diskBytes", all))],
    memory_budget_bytes: ["The part of --memory that search may use", ofNode("budgetBytes")],
    result_bytes: ["Contents of results that are being read, and rows of cursors", ofNode("resultBytes")],
    cursors: ["Open cursors", ofNode("cursors")],
    queries_total: [
      "Queries on the shards that this node leads, counted once for each shard",
      ofNode("queriesTotal"),
    ],
    query_failures_total: ["Queries that were refused or have failed", ofNode("failedQueriesTotal")],
    query_timeouts_total: ["Queries that ran out of time", ofNode("timeoutsTotal")],
    rebuilds_total: [
      "Times that the files of an index were deleted, because they were damaged or of another release",
      ofNode("rebuildsTotal"),
    ],
  });
}

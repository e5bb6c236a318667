// One shard's part of FT.AGGREGATE. If the index lacks a property, the node reads the documents part by part, and each part is
// folded into the result so far. So the documents need not be in memory together.

import type { ByteString } from "../../../base/primitives/index";
import type { Definition } from "../language/definition";
import type { Query } from "../language/query";
import type { AggregateRequest } from "../language/requests";
import { rowsIn, toLines } from "../results/lines";
import { pagingOf, positionIn } from "../results/paging";
import type { PageRequest } from "../results/paging";
import { Pipeline } from "../results/pipeline";
import type { Lines } from "../results/pipeline";
import type { ProfileNode } from "../results/profile";
import { AggregationRows } from "./aggregation-rows";
import type { Loaded } from "./aggregation-rows";
import { partsOf } from "./matches";
import type { QueryRun } from "./query-run";

export interface AggregationJob {
  /** A shard ignores it for a query with KNN. */
  readonly page?: PageRequest | undefined;
  /** The client's node knows ROW_SHOWN. */
  readonly knowsLists?: boolean | undefined;
}

export interface ShardRows extends Lines {
  /** The count of KNN. */
  readonly nearest: number | undefined;
  readonly profile: ProfileNode | undefined;
  /** The rows are not complete. The node must read these sources of these keys (lines of lists), and call `reduce`. */
  readonly missing?: {
    readonly keys: Uint8Array;
    readonly sources: readonly ByteString[];
    readonly loadsAll: boolean;
    /** The node may stop reading when it has the bytes of a page. */
    readonly areOrdered: boolean;
  };
}

export interface LoadedPart {
  /** Some of the incomplete rows, and what the node has read for each. */
  readonly rows: Uint8Array;
  readonly loaded: readonly Loaded[];
  readonly earlier: Lines;
  readonly areOrdered: boolean;
  /** The node has stopped after these rows. */
  readonly endsPage: boolean;
}

function pageOf(
  { page }: AggregationJob,
  { steps }: AggregateRequest,
  { nearest }: Query,
): PageRequest | undefined {
  return nearest === undefined && pagingOf(steps) !== undefined ? page : undefined;
}

/** The steps are checked before `begin` runs the query. */
export function aggregated(
  request: AggregateRequest,
  job: AggregationJob,
  definition: Definition,
  query: Query,
  begin: () => QueryRun,
): ShardRows {
  const [nearest, page] = [query.nearest?.count, pageOf(job, request, query)];
  const maker = new AggregationRows(definition, request, query, page, job.knowsLists === true);
  const run = begin();
  const chosen = maker.choose(run);
  const [{ sources }, { profile }, { upTo, areOrdered }] = [maker, run, chosen];
  const rows = maker.of(run, chosen);
  if (sources !== undefined) {
    const keys = toLines(keysOf(run, chosen.ids));
    return {
      nearest,
      profile,
      upTo,
      lines: toLines(rows),
      missing: { keys, sources, loadsAll: request.loadsAll === true, areOrdered },
    };
  }
  const pipeline = new Pipeline(request, nearest, run.check);
  if (page === undefined) return { nearest, profile, lines: pipeline.onShard(rows) };
  return {
    nearest,
    profile,
    ...pipeline.pageOnShard(rows, page, { lines: new Uint8Array(), upTo }, areOrdered),
  };
}

function* keysOf({ store, check }: QueryRun, ids: Float64Array): Generator<readonly ByteString[]> {
  for (const part of partsOf(ids, check)) yield store.keysOf(part);
}

export function reduced(
  request: AggregateRequest,
  job: AggregationJob & LoadedPart,
  definition: Definition,
  query: Query,
  check: () => void,
): Lines {
  const page = pageOf(job, request, query);
  const maker = new AggregationRows(definition, request, query, page, job.knowsLists === true);
  const rows = [...maker.withLoaded(rowsIn([job.rows]), job.loaded)];
  const pipeline = new Pipeline(request, query.nearest?.count, check);
  if (page === undefined) return { lines: pipeline.onShard(rows, job.earlier.lines) };
  const upTo = job.endsPage ? positionIn(pagingOf(request.steps)!.keys, rows.at(-1)!) : job.earlier.upTo;
  return pipeline.pageOnShard(rows, page, { lines: job.earlier.lines, upTo }, job.areOrdered);
}

// The requests and replies of the router's API. Replies keep the names of their fields, so the OpenAPI description fits them.
import type { CallOptions } from "./api";

/** Bytes that are not UTF-8. */
export interface Binary {
  readonly base64: string;
}

/** A Redis command takes strings, numbers and bytes. The others are for PartiQL. */
export type Param = string | number | Uint8Array | boolean | null | object;

export interface Statement {
  /** A Redis command or a PartiQL statement. */
  readonly query: string;
  readonly params?: readonly Param[];
}

export interface TransactionOptions extends CallOptions {
  /** Redis's database, 0 to 15. */
  readonly database?: number | undefined;
  /** With `base64`, all strings in params and rows are base64. */
  readonly encoding?: "utf8" | "base64" | undefined;
  /** PartiQL: params and rows are in DynamoDB's JSON, such as `{ S: "Ada" }`. */
  readonly typed?: boolean | undefined;
  /** Running twice does no harm, as with any read. Then the request is also repeated after an unknown outcome. */
  readonly idempotent?: boolean | undefined;
}

export interface QueryOptions extends TransactionOptions {
  readonly consistency?: "strong" | "eventual" | undefined;
  /** Stands in for the key of a query that has none. */
  readonly shardKey?: string | undefined;
  /** SELECT: the most items to read. */
  readonly limit?: number | undefined;
  /** SELECT: `next_token` of the previous page. */
  readonly nextToken?: string | undefined;
}

export interface StatementResult<Row = unknown> {
  /** Empty if the query has no key. */
  readonly shard_id: string;
  /** An array reply gives a row for each element, a null reply none, and any other reply one. */
  readonly rows: readonly Row[];
  readonly row_count: number;
}

export interface QueryResult<Row = unknown> extends StatementResult<Row> {
  readonly next_token?: string;
  readonly latency_ms: number;
}

export interface KeyLocation {
  readonly shard_id: string;
  readonly slot: number;
  /** The ids of nodes. */
  readonly leader: string | null;
  readonly replicas: readonly string[];
}

export interface TablePage {
  readonly tables: readonly string[];
  /** `after` of the next page. */
  readonly next: string | null;
}

export interface OrderedRange {
  readonly start?: string | undefined;
  /** The first key that is left out. */
  readonly end?: string | undefined;
  readonly limit?: number | undefined;
  readonly keys_only?: boolean | undefined;
  readonly next_token?: string | undefined;
  readonly encoding?: "utf8" | "base64" | undefined;
}

export interface OrderedPage {
  readonly rows: readonly { readonly key: string | Binary; readonly value?: string | Binary }[];
  readonly next_token: string | null;
}

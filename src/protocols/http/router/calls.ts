// The calls of the router, with their schemas. A node and `basalt router` serve the same ones.
import { Type } from "@sinclair/typebox";
import type { Static } from "@sinclair/typebox";
import { exactly, oneOf, orNull } from "../server/index";
import { ROUTES } from "./routes";

const MAX_BODY_BYTES = 16 * 1024 * 1024;
const MAX_QUERIES = 10_000;
const MAX_TIMEOUT_MS = 3_600_000;
const MAX_PAGE = 10_000;

const ENCODING = Type.Optional(
  oneOf(["utf8", "base64"], {
    description: "With base64, all keys and values are base64, in both directions",
  }),
);

const STATEMENT = {
  query: Type.String({ minLength: 1, description: "A Redis command or a PartiQL statement" }),
  params: Type.Optional(
    Type.Array(Type.Unknown(), { description: "For $1, $2 … of a command, or for each ? of a statement" }),
  ),
};

const OPTIONS = {
  database: Type.Optional(Type.Integer({ minimum: 0, maximum: 15 })),
  timeout_ms: Type.Optional(Type.Integer({ minimum: 1, maximum: MAX_TIMEOUT_MS })),
  encoding: ENCODING,
  typed: Type.Optional(Type.Boolean({ description: "PartiQL: params and rows are in DynamoDB's JSON" })),
};

const PAGING = {
  limit: Type.Optional(Type.Integer({ minimum: 1, description: "SELECT: the most items to read" })),
  next_token: Type.Optional(Type.String({ minLength: 1, description: "From the previous page" })),
};

const RESULT = {
  shard_id: Type.String({ description: "The shard of the first key; empty if there is none" }),
  rows: Type.Array(Type.Unknown()),
  row_count: Type.Integer(),
};

const KEY = Type.Union([Type.String(), Type.Object({ base64: Type.String() })]);

export const EXECUTE = {
  method: "POST",
  path: "/v1/execute",
  name: "execute",
  summary: "Runs a Redis command or a PartiQL statement",
  right: "login",
  maxBodyBytes: MAX_BODY_BYTES,
  body: exactly({
    ...STATEMENT,
    shard_key: Type.Optional(Type.String({ description: "Stands in for the key of a query that has none" })),
    consistency: Type.Optional(oneOf(["strong", "eventual"])),
    options: Type.Optional(exactly({ ...OPTIONS, ...PAGING })),
  }),
  reply: Type.Object({ ...RESULT, next_token: Type.Optional(Type.String()), latency_ms: Type.Number() }),
} as const;

export const TRANSACTION = {
  method: "POST",
  path: "/v1/transaction",
  name: "transaction",
  summary: "Runs all queries or none, in whatever shards their keys lie",
  right: "login",
  maxBodyBytes: MAX_BODY_BYTES,
  body: exactly({
    queries: Type.Array(exactly(STATEMENT), { minItems: 1, maxItems: MAX_QUERIES }),
    options: Type.Optional(exactly(OPTIONS)),
  }),
  reply: Type.Object({ results: Type.Array(Type.Object(RESULT)), latency_ms: Type.Number() }),
} as const;

export const SHARD_FOR_KEY = {
  method: "GET",
  path: "/v1/shard-for-key",
  name: "getShardForKey",
  summary: "The shard of a Redis key, and the ids of its nodes",
  right: "login",
  query: exactly({ key: Type.String(), encoding: ENCODING }),
  reply: Type.Object({
    shard_id: Type.String(),
    slot: Type.Integer(),
    leader: orNull(Type.String()),
    replicas: Type.Array(Type.String()),
  }),
} as const;

export const GET_ROUTES = {
  method: "GET",
  path: "/v1/routes",
  name: "getRoutes",
  summary: "The shards of all keys, and the nodes of all shards",
  right: "login",
  reply: ROUTES,
} as const;

export const LIST_TABLES = {
  method: "GET",
  path: "/v1/tables",
  name: "listTables",
  summary: "The names of DynamoDB tables, 100 at a time",
  right: "login",
  query: exactly({ after: Type.Optional(Type.String({ description: "`next` of the previous page" })) }),
  reply: Type.Object({ tables: Type.Array(Type.String()), next: orNull(Type.String()) }),
} as const;

export const DESCRIBE_TABLE = {
  method: "GET",
  path: "/v1/tables/{name}",
  name: "describeTable",
  summary: "A table, as DynamoDB's DescribeTable shows it",
  right: "login",
  params: exactly({ name: Type.String() }),
  reply: Type.Object({ table: Type.Object({}) }),
} as const;

export const SCAN_ORDERED = {
  method: "GET",
  path: "/v1/ordered-keys",
  name: "scanOrderedKeys",
  summary: "One page of ordered keys, with their current values",
  right: "login",
  query: exactly({
    start: Type.Optional(Type.String()),
    end: Type.Optional(Type.String({ description: "The first key that is left out; empty for none" })),
    limit: Type.Optional(Type.Integer({ minimum: 1, maximum: MAX_PAGE, default: 100 })),
    keys_only: Type.Optional(Type.Boolean()),
    next_token: PAGING.next_token,
    encoding: ENCODING,
  }),
  reply: Type.Object({
    rows: Type.Array(Type.Object({ key: KEY, value: Type.Optional(KEY) })),
    next_token: orNull(Type.String()),
  }),
} as const;

export const WRITE_ORDERED = {
  method: "POST",
  path: "/v1/ordered-keys",
  name: "writeOrderedKey",
  summary: "Sets an ordered key, or deletes it",
  right: "login",
  maxBodyBytes: MAX_BODY_BYTES,
  body: exactly({
    key: KEY,
    value: Type.Union([...KEY.anyOf, Type.Null()], { description: "null deletes the key" }),
  }),
  reply: Type.Object({}),
} as const;

/** Any node can answer these. */
export const KEYLESS_READS = [SHARD_FOR_KEY, GET_ROUTES, LIST_TABLES, DESCRIBE_TABLE, SCAN_ORDERED];

export const HEALTH = {
  path: "/v1/health",
  name: "getRouterHealth",
  summary: "Whether this router can serve requests",
};

export type ExecuteBody = Static<typeof EXECUTE.body>;
export type TransactionBody = Static<typeof TRANSACTION.body>;
export type Query = TransactionBody["queries"][number];
export type QueryOptions = NonNullable<ExecuteBody["options"]>;

/** Longer than a node waits for a leader, so that its reason reaches the client. A blocking command has only its own time limit. */
export const DEFAULT_TIMEOUT_MS = 30_000;

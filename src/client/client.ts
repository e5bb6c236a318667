// The client: the router's calls, and the manager's below `manager`. It opens no connection before its first call, and needs no closing.
import { Api, base64Of, queryString, segment } from "./api";
import type { CallOptions } from "./api";
import { Endpoints } from "./endpoints";
import { BasaltError } from "./errors";
import { defaultFetch } from "./exchange";
import type { Fetch } from "./exchange";
import { Manager } from "./manager";
import type {
  Binary,
  KeyLocation,
  OrderedPage,
  OrderedRange,
  Param,
  QueryOptions,
  QueryResult,
  Statement,
  StatementResult,
  TablePage,
  TransactionOptions,
} from "./queries";
import { Tokens } from "./tokens";
import { checkedMs } from "./waiting";

export interface ClientOptions {
  /** The router ports of nodes, or `basalt router` processes, in the order of preference. */
  readonly routers?: string | readonly string[] | undefined;
  /** The manager ports of nodes. They also give the tokens: without them, every request carries the password. */
  readonly managers?: string | readonly string[] | undefined;
  /** Default: `default`. */
  readonly username?: string | undefined;
  readonly password?: string | undefined;
  /** Instead of a password. It is not renewed. */
  readonly token?: string | undefined;
  /** For each try. Default: 30 seconds. */
  readonly timeoutMs?: number | undefined;
  /** For how long new tries may begin. Every address gets one in any case. Default: 10 seconds. */
  readonly retryMs?: number | undefined;
  /** Takes the place of the global `fetch`, for example to show a client certificate. */
  readonly fetch?: Fetch | undefined;
}

type Bytes = string | Uint8Array | Binary;
type ReadOptions = Omit<QueryOptions, "consistency">;

const SCRIPT = /^\s*(?:eval|evalsha|fcall)\b/i;
const TIMEOUT_MS = 30_000;
const RETRY_MS = 10_000;
/** The server gets the time limit, too. Its own error says more, so the client waits this much longer. */
const GRACE_MS = 500;
const LONGEST_QUERY_MS = 3_600_000;

export class Client {
  readonly #router: Api | undefined;
  readonly #manager: Manager | undefined;

  constructor(options: ClientOptions) {
    const { routers, managers, fetch = defaultFetch } = options;
    if (routers === undefined && managers === undefined)
      throw new TypeError("Give routers, managers or both.");
    const timeoutMs = checkedMs("timeoutMs", options.timeoutMs ?? TIMEOUT_MS, 1);
    const failover = { fetch, retryMs: checkedMs("retryMs", options.retryMs ?? RETRY_MS, 0) };
    const credentials = this.#credentialsOf(options);
    const apiOf = (addresses: string | readonly string[]): Api =>
      new Api(new Endpoints(addresses, failover), credentials, timeoutMs);
    this.#router = routers === undefined ? undefined : apiOf(routers);
    this.#manager = managers === undefined ? undefined : new Manager(apiOf(managers));
  }

  get manager(): Manager {
    if (this.#manager === undefined) throw new TypeError("This call needs the client's option managers.");
    return this.#manager;
  }

  /** Runs a Redis command or a PartiQL statement. `Row` is the caller's claim, and is not checked. */
  async query<Row = unknown>(
    query: string,
    params: readonly Param[] = [],
    options: QueryOptions = {},
  ): Promise<QueryResult<Row>> {
    const { consistency, shardKey, limit, nextToken } = options;
    const body = { query, params, consistency, shard_key: shardKey };
    try {
      return await this.#post("/v1/execute", body, options, { limit, next_token: nextToken });
    } catch (error) {
      if (!(error instanceof BasaltError) || !SCRIPT.test(query) || ![400, 403].includes(error.status ?? 0))
        throw error;
      // A script that fails keeps its earlier writes.
      throw new BasaltError(error.code, error.message, { outcome: "unknown", status: error.status });
    }
  }

  /** Reads from the leader, so it sees every acknowledged write. `query` does the same by default. */
  queryStrong<Row = unknown>(
    query: string,
    params?: readonly Param[],
    options?: ReadOptions,
  ): Promise<QueryResult<Row>> {
    return this.query(query, params, { ...options, consistency: "strong" });
  }

  /** Reads from the nearest replica that is not far behind. */
  queryEventual<Row = unknown>(
    query: string,
    params?: readonly Param[],
    options?: ReadOptions,
  ): Promise<QueryResult<Row>> {
    return this.query(query, params, { ...options, consistency: "eventual" });
  }

  /** Runs all queries or none, in whatever shards their keys lie. Resolves with one result for each. */
  async transaction(
    queries: readonly Statement[],
    options: TransactionOptions = {},
  ): Promise<readonly StatementResult[]> {
    return (await this.#post<{ results: StatementResult[] }>("/v1/transaction", { queries }, options))
      .results;
  }

  getShardForKey(key: string | Uint8Array, options?: CallOptions): Promise<KeyLocation> {
    const query = typeof key === "string" ? { key } : { key: base64Of(key), encoding: "base64" };
    return this.#get(`/v1/shard-for-key${queryString(query)}`, options);
  }

  listTables(after?: string, options?: CallOptions): Promise<TablePage> {
    return this.#get(`/v1/tables${queryString({ after })}`, options);
  }

  /** As DynamoDB's DescribeTable shows it. */
  async describeTable<Table = Record<string, unknown>>(name: string, options?: CallOptions): Promise<Table> {
    return (await this.#get<{ table: Table }>(`/v1/tables/${segment(name)}`, options)).table;
  }

  scanOrderedKeys(range: OrderedRange = {}, options?: CallOptions): Promise<OrderedPage> {
    return this.#get(`/v1/ordered-keys${queryString(range)}`, options);
  }

  /** The value null deletes the key. */
  async writeOrderedKey(key: Bytes, value: Bytes | null, options?: CallOptions): Promise<void> {
    await this.#api.call({ method: "POST", path: "/v1/ordered-keys", body: { key, value } }, options);
  }

  get #api(): Api {
    if (this.#router === undefined) throw new TypeError("This call needs the client's option routers.");
    return this.#router;
  }

  async #get<Reply>(path: string, options: CallOptions | undefined): Promise<Reply> {
    return this.#api.call({ method: "GET", path }, options);
  }

  async #post<Reply>(
    path: string,
    body: object,
    options: TransactionOptions,
    paging?: object,
  ): Promise<Reply> {
    const { database, encoding, typed, signal, idempotent } = options;
    const timeoutMs = Math.min(
      checkedMs("timeoutMs", options.timeoutMs ?? this.#api.timeoutMs, 1),
      LONGEST_QUERY_MS,
    );
    const sent = { ...body, options: { database, encoding, typed, timeout_ms: timeoutMs, ...paging } };
    return this.#api.call(
      { method: "POST", path, body: sent, isIdempotent: idempotent },
      { signal, timeoutMs: timeoutMs + GRACE_MS },
    );
  }

  #credentialsOf({ username, password, token, managers }: ClientOptions): Tokens | string | undefined {
    if (token !== undefined) {
      if ((username ?? password) !== undefined)
        throw new TypeError("Give a token or a password, but not both.");
      if (!/^[!-~]+$/.test(token)) throw new TypeError("The token is malformed.");
      return `Bearer ${token}`;
    }
    if ((username ?? password) === undefined) return undefined;
    const [name, secret] = [username ?? "default", password ?? ""];
    if (managers !== undefined) return new Tokens(() => this.manager.login(name, secret));
    return `Basic ${base64Of(new TextEncoder().encode(`${name}:${secret}`))}`;
  }
}

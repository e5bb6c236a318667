// The router's API in a process without data. It finds the shard of a request, and passes the request on unchanged.
import { slotOfString } from "../../../base/primitives/index";
import { CallStatistics } from "../../../base/observability/index";
import { ROUTED_HEADER } from "../router/backend";
import type { Words } from "../router/backend";
import { bytesOfText } from "../router/bytes";
import {
  DEFAULT_TIMEOUT_MS,
  EXECUTE,
  HEALTH,
  KEYLESS_READS,
  TRANSACTION,
  WRITE_ORDERED,
} from "../router/calls";
import type { ExecuteBody, Query, QueryOptions, TransactionBody } from "../router/calls";
import { isStatement, wordsOf } from "../router/commands";
import { Replies, whenEnded } from "../router/replies";
import { ROUTER_TITLE } from "../router/router-server";
import { statementOf } from "../router/statements";
import { HttpError, HttpServer, LOGIN, callbackRoute, errorOfLogin, probeRoute } from "../server/index";
import type { Call, Route } from "../server/index";
import { NodePools } from "./node-pools";
import type { NodePoolOptions } from "./node-pools";
import { CallerChecks, ProxyLogin, proxiedUserOf } from "./proxy-login";
import type { ProxiedUser } from "./proxy-login";
import { Relay } from "./relay";
import type { NodeAnswer, RelayScope, RelayedRequest } from "./relay";
import { RouteCache } from "./route-cache";
import type { RouteCacheOptions } from "./route-cache";

export interface QueryFacts {
  /** Of the first key. */
  readonly slot: number | undefined;
  readonly isRead: boolean;
  readonly mayBlock: boolean;
}

export interface ProxyOptions extends NodePoolOptions, RouteCacheOptions {
  /** Looks a command up in Redis's table. */
  readonly factsOf: (words: Words) => QueryFacts;
}

type ProxiedCall<Body = unknown> = Call<ProxiedUser, unknown, unknown, Body>;

const KEYLESS_READ: QueryFacts = { slot: undefined, isRead: true, mayBlock: false };
const KEYLESS_WRITE: QueryFacts = { ...KEYLESS_READ, isRead: false };
const PASSED_BACK = ["retry-after", "www-authenticate"];

export class RouterProxy implements RelayScope {
  readonly pools: NodePools;
  readonly routes: RouteCache;
  /** The methods are shards, and the outcomes are statuses. */
  readonly statistics = new CallStatistics();
  retriesTotal = 0;
  private readonly checks = new CallerChecks(this);
  private readonly replies = new Replies();

  constructor(private readonly options: ProxyOptions) {
    this.pools = new NodePools(options);
    this.routes = new RouteCache(this.pools, options);
  }

  newLogin(remoteAddress: string, becameKnown: () => void): ProxyLogin {
    return new ProxyLogin(this.checks, remoteAddress, becameKnown);
  }

  newServer(): Promise<HttpServer<ProxiedUser>> {
    const routes: Route<ProxiedUser>[] = [
      callbackRoute({ ...LOGIN, path: "/v1/auth/login" }, (call: ProxiedCall) => this.logIn(call)),
      callbackRoute(EXECUTE, (call) => this.execute(call)),
      callbackRoute(TRANSACTION, (call) => this.transact(call)),
      callbackRoute(WRITE_ORDERED, (call: ProxiedCall) => this.relay(call, KEYLESS_WRITE)),
      ...KEYLESS_READS.map((each) => ({
        ...each,
        serve: (call: ProxiedCall) => this.relay(call, KEYLESS_READ),
      })),
      probeRoute(HEALTH, "healthy", () => this.routes.whyNotReady()),
    ];
    const { logger } = this.options;
    return HttpServer.create({ title: ROUTER_TITLE, routes, whyUnhealthy: () => undefined, logger });
  }

  stop(): Promise<void> {
    this.routes.stop();
    return this.pools.close();
  }

  private logIn(call: ProxiedCall): void {
    const user = proxiedUserOf(call.request.headers, call.login.remoteAddress);
    if ("failure" in user) throw errorOfLogin(user);
    call.user = user;
    call.response.setHeader("cache-control", "no-store");
    this.relay(call, KEYLESS_READ);
  }

  private execute(call: ProxiedCall<ExecuteBody>): void {
    const { body } = call;
    const { options, shard_key: key } = body;
    const facts = this.factsOf(body, options);
    const { isRead, mayBlock } = facts;
    const slot =
      facts.slot ??
      (key === undefined ? undefined : slotOfString(bytesOfText(key, options?.encoding, "shard_key")));
    const isEventual = body.consistency === "eventual" && isRead && !mayBlock && !isStatement(body.query);
    this.relay(call, { slot, isRead, mayBlock }, options, isEventual);
  }

  /** The leader of the first key coordinates the transaction. */
  private transact(call: ProxiedCall<TransactionBody>): void {
    const { queries, options } = call.body;
    const all = queries.map((query, at) => this.factsOf(query, options, `queries.${at}.`));
    const slot = all.find((facts) => facts.slot !== undefined)?.slot;
    this.relay(call, { slot, isRead: all.every(({ isRead }) => isRead), mayBlock: false }, options);
  }

  /** The key of an item follows from its table, which only nodes know. */
  private factsOf(query: Query, options: QueryOptions | undefined, place?: string): QueryFacts {
    if (!isStatement(query.query)) return this.options.factsOf(wordsOf(query, options?.encoding, place));
    // This refuses numbers that would change on their way through JSON.
    statementOf(query, options ?? {}, place);
    return /^\s*select/i.test(query.query) ? KEYLESS_READ : KEYLESS_WRITE;
  }

  private relay(
    call: ProxiedCall,
    { slot, isRead, mayBlock }: QueryFacts,
    options?: QueryOptions,
    isEventual = false,
  ): void {
    const startMs = performance.now();
    const { url = "", headers: given } = call.request;
    const traceparent = given["traceparent"];
    const shard = slot === undefined ? "" : (this.routes.table?.shardOf(slot) ?? "");
    const headers =
      shard === "" || isEventual ? call.user.headers : { ...call.user.headers, [ROUTED_HEADER]: "1" };
    const request: RelayedRequest = {
      method: call.body === undefined ? "GET" : "POST",
      // A request line may name a whole URL.
      path: url.startsWith("/") ? url : url.replace(/^[^/]*\/\/[^/]*/, ""),
      headers: traceparent === undefined ? headers : { ...headers, traceparent: String(traceparent) },
      body: call.body === undefined ? null : JSON.stringify(call.body),
      shard,
      isRead,
      isEventual,
      mayBlock,
      timeoutMs: options?.timeout_ms ?? (mayBlock ? Infinity : DEFAULT_TIMEOUT_MS),
    };
    this.replies.admit();
    const relay = new Relay(this, request, (answer) => {
      this.statistics.record(shard, String(answer.status), performance.now() - startMs);
      if (answer instanceof HttpError) call.fail(answer);
      else this.passBack(call, answer, isRead);
    });
    relay.start();
    if (mayBlock) whenEnded(call, () => relay.cancel());
  }

  private passBack(call: ProxiedCall, { status, headers, body }: NodeAnswer, isRead: boolean): void {
    for (const name of status === 200 ? [] : PASSED_BACK) {
      const value = headers[name];
      if (value !== undefined) call.response.setHeader(name, value);
    }
    this.replies.send(call, body, isRead, status);
  }
}

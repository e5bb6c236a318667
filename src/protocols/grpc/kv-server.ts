// The services of `--kv-port`, put together.
import { denialOfKey } from "../../database/access/index";
import type { User } from "../../database/access/index";
import { assert } from "../../base/primitives/index";
import {
  DISTRIBUTION,
  DISTRIBUTION_SCHEMA,
  KeySpace,
  OPERATIONS,
  getCatalogCapabilities,
  getRoute,
  listRoutes,
  splitRange,
} from "../../cluster/control/index";
import type { Distribution, SplitRequest, WatchRequest } from "../../cluster/control/index";
import { readSchema } from "../../cluster/peers/index";
import { KV_SCHEMA } from "../../cluster/messages/index";
import type { ServiceMethod, ServiceSchema } from "../../cluster/messages/index";
import { watchCatalog } from "./catalog-stream";
import { kvMethods } from "./kv-methods";
import type { OrderedKeys } from "./ordered/index";
import { reflectionOf } from "./reflection-service";
import type { ReflectionRequest } from "./reflection-service";
import { GrpcServer } from "./server/grpc-server";
import type { GrpcServerOptions } from "./server/grpc-server";
import { schemaMethod, unaryMethod } from "./server/method";
import type { Method } from "./server/method";

export interface KvServerOptions extends GrpcServerOptions {
  readonly keys: OrderedKeys;
  readonly distribution: Distribution;
}

export function kvServer(options: KvServerOptions): GrpcServer {
  const distribution = readSchema(DISTRIBUTION_SCHEMA);
  const methods = [
    ...kvMethods(options.keys),
    ...distributionMethods(distribution, options.distribution),
    ...reflectionMethods([readSchema(KV_SCHEMA), distribution]),
  ];
  return new GrpcServer(methods, options);
}

function reflectionMethods(schemas: readonly ServiceSchema[]): readonly Method[] {
  const { methods, answer } = reflectionOf(schemas);
  return methods.map((method) =>
    schemaMethod<ReflectionRequest>(
      method,
      (call, request) => void call.send(method.response.encode(answer(request))),
    ),
  );
}

/** On this port, a request means ordered keys unless it names another key space. The timestamps come from kv-methods.ts. */
function distributionMethods(schema: ServiceSchema, node: Distribution): readonly Method[] {
  const named = (name: string): ServiceMethod => {
    const method = schema.methodsOf(DISTRIBUTION).find((each) => each.name === name);
    assert(method !== undefined, "the service has the method");
    return method;
  };
  const administrators = (user: User) => denialOfKey(user, "config|set");
  return [
    unaryMethod(named("getRoute"), (request: Parameters<typeof getRoute>[1]) =>
      getRoute(node, ordered(request)),
    ),
    unaryMethod(named("listRoutes"), (request: WatchRequest) => listRoutes(node, ordered(request))),
    unaryMethod(named("getCatalogCapabilities"), () => getCatalogCapabilities(node)),
    unaryMethod(
      named("splitRange"),
      (request: SplitRequest) => splitRange(node, request),
      administrators,
      OPERATIONS.splitRange.audit,
    ),
    watchMethod(named("watchCatalog"), node),
  ];
}

function watchMethod(method: ServiceMethod, node: Distribution): Method {
  return schemaMethod<WatchRequest>(method, (call, request) => {
    const answer = watchCatalog(node, ordered(request), (event) => call.send(method.response.encode(event)));
    if ("refusal" in answer) return call.fail(answer.refusal.status, answer.refusal.reason);
    const watcher = answer.value;
    call.whenDrained(() => watcher.resume());
    call.owns({ cancel: () => watcher.end() });
  });
}

function ordered<Request extends { readonly keySpace: number }>(request: Request): Request {
  return { ...request, keySpace: request.keySpace || KeySpace.ordered };
}

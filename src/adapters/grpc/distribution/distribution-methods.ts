// The Distribution service on `--kv-port`. There, a request means ordered keys unless it names another key space. Its timestamps
// come from `OrderedKeys` (kv-methods.ts).
import { denialOfKey } from "../../../access/index";
import type { User } from "../../../access/index";
import { assert } from "../../../base/index";
import {
  DISTRIBUTION,
  KeySpace,
  OPERATIONS,
  getCatalogCapabilities,
  getRoute,
  listRoutes,
  splitRange,
} from "../../../cluster/index";
import type { Distribution, SplitRequest, WatchRequest } from "../../../cluster/index";
import type { ServiceMethod, ServiceSchema } from "../../../proto/index";
import type { Method } from "../server/method";
import { schemaMethod, unaryMethod } from "../server/schema-methods";
import { watchCatalog } from "./catalog-stream";

export function distributionMethods(schema: ServiceSchema, node: Distribution): readonly Method[] {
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

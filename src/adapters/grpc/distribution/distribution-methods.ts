// The Distribution service on `--kv-port`. There, a request means ordered keys unless it names another key space. Its timestamps
// come from `OrderedKeys` (kv-methods.ts).
import { denialOfKey } from "../../../access/index";
import type { User } from "../../../access/index";
import { assert } from "../../../base/index";
import type { Distribution } from "../../../cluster/index";
import { DISTRIBUTION, KeySpace } from "../../../peers/index";
import type { WatchRequest } from "../../../peers/index";
import type { ServiceMethod, ServiceSchema } from "../../../proto/index";
import type { Method } from "../server/method";
import { schemaMethod, unaryMethod } from "../server/schema-methods";
import { auditOfSplit, distributionHandlers, watchCatalog } from "./distribution-calls";

export function distributionMethods(schema: ServiceSchema, node: Distribution): readonly Method[] {
  const handlers = distributionHandlers(node, KeySpace.ordered);
  const named = (name: string): ServiceMethod => {
    const method = schema.methodsOf(DISTRIBUTION).find((each) => each.name === name);
    assert(method !== undefined, "the service has the method");
    return method;
  };
  const administrators = (user: User) => denialOfKey(user, "config|set");
  return [
    unaryMethod(named("getRoute"), handlers.getRoute),
    unaryMethod(named("listRoutes"), handlers.listRoutes),
    unaryMethod(named("getCatalogCapabilities"), handlers.getCatalogCapabilities),
    unaryMethod(named("splitRange"), handlers.splitRange, administrators, auditOfSplit),
    watchMethod(named("watchCatalog"), node),
  ];
}

function watchMethod(method: ServiceMethod, node: Distribution): Method {
  return schemaMethod<WatchRequest>(method, (call, request) => {
    const answer = watchCatalog(node, request, KeySpace.ordered, (event) =>
      call.send(method.response.encode(event)),
    );
    if ("refusal" in answer) return call.fail(answer.refusal.status, answer.refusal.reason);
    const watcher = answer.value;
    call.whenDrained(() => watcher.resume());
    call.owns({ cancel: () => watcher.end() });
  });
}

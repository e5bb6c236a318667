// The Distribution service on the port for nodes and administration. There, a request means slots unless it names another key space.
import { DISTRIBUTION, KeySpace, streamService, unaryService } from "../../../peers/index";
import type { CatalogEvent, DistributionMethods, PortService, WatchRequest } from "../../../peers/index";
import type { ServiceSchema } from "../../../proto/index";
import { distributionHandlers, watchCatalog } from "./distribution-calls";
import type { Distribution } from "./distribution-calls";

export function distributionService(schema: ServiceSchema, node: Distribution, secret: string): PortService {
  const handlers = distributionHandlers(node, KeySpace.slots);
  const unary = unaryService<DistributionMethods>(schema, DISTRIBUTION, handlers, secret);
  const watching = streamService<WatchRequest, CatalogEvent>(
    schema,
    DISTRIBUTION,
    "watchCatalog",
    (request, stream) => {
      const answer = watchCatalog(node, request, KeySpace.slots, (event) => stream.write(event));
      if ("refusal" in answer) return answer.refusal;
      const watcher = answer.value;
      stream.on("drain", () => watcher.resume());
      stream.on("close", () => watcher.end());
      stream.on("cancelled", () => watcher.end());
      return undefined;
    },
    secret,
  );
  return {
    definition: { ...unary.definition, ...watching.definition },
    implementation: { ...unary.implementation, ...watching.implementation },
  };
}

// The Distribution service: which group owns which keys. Its schema, distribution.proto, explains the calls.
import type { ServerWritableStream } from "@grpc/grpc-js";
import { slotOf } from "../../../base/index";
import type { ServiceSchema } from "../../../proto/index";
import { routeOf, split } from "../../../routing/index";
import type { Split } from "../../../routing/index";
import type { ShardCatalog } from "../../../cluster/index";
import type {
  Answer,
  CatalogEvent,
  DistributionMethods,
  Handlers,
  PortService,
  Refusal,
  RefusalStatus,
  WatchRequest,
} from "../../../peers/index";
import {
  CATALOG_PROTOCOL,
  DISTRIBUTION,
  MAX_BATCH_SIZE,
  routeMessage,
  slotKey,
  slotOfRouteKey,
  streamService,
  timestampMessage,
  unaryService,
} from "../../../peers/index";
import { CatalogStream } from "./catalog-stream";

/** The node implements this. */
export interface Distribution {
  readonly catalog: ShardCatalog;
  /** Why this node cannot change the catalog: it does not lead group 1. */
  whyNotLeading(): Refusal;
}

export function distributionService(schema: ServiceSchema, node: Distribution, secret: string): PortService {
  const unary = unaryService<DistributionMethods>(schema, DISTRIBUTION, handlersOf(node), secret);
  const watching = streamService<WatchRequest, CatalogEvent>(
    schema,
    DISTRIBUTION,
    "watchCatalog",
    (request, stream) => watch(node, request, stream),
    secret,
  );
  return {
    definition: { ...unary.definition, ...watching.definition },
    implementation: { ...unary.implementation, ...watching.implementation },
  };
}

function handlersOf(node: Distribution): Handlers<DistributionMethods> {
  const { routes, writer } = node.catalog;
  return {
    getRoute({ key }) {
      const { start, end, group } = routeOf(routes.catalog, slotOf(key, 0, key.length));
      return { value: { start: slotKey(start), end: slotKey(end), raftGroupId: group } };
    },
    async getTimestamp() {
      const time = await writer.timestamp();
      if (time === undefined) return { refusal: node.whyNotLeading() };
      return { value: { timestamp: timestampMessage(time) } };
    },
    listRoutes() {
      const { version, routes: all } = routes.catalog;
      return { value: { catalogVersion: version, routes: all.map(routeMessage) } };
    },
    splitRange: (request) => splitRange(node, request),
    getCatalogCapabilities: () => ({
      value: {
        supportedProtocolVersions: [CATALOG_PROTOCOL],
        currentVersion: routes.catalog.version,
        oldestDeltaVersion: routes.oldestVersion,
        maxBatchSize: MAX_BATCH_SIZE,
      },
    }),
  };
}

async function splitRange(
  node: Distribution,
  { expectedCatalogVersion: version, routeId, splitKey }: DistributionMethods["splitRange"]["request"],
): Promise<Answer<DistributionMethods["splitRange"]["response"]>> {
  let halves: Split | undefined;
  const outcome = await node.catalog.writer.change(version, (catalog, now) => {
    const result = split(catalog, routeId, slotOfRouteKey(splitKey), now);
    if (typeof result === "string") return result;
    halves = result;
    return result.change;
  });
  switch (outcome) {
    case "changed": {
      const { left, right } = halves!;
      return {
        value: { catalogVersion: version + 1, left: routeMessage(left), right: routeMessage(right) },
      };
    }
    case "stale":
      return refused(
        "ABORTED",
        `The catalog has changed: it does not have version ${version}. List the routes again.`,
      );
    case "unknownRoute":
      return refused("NOT_FOUND", `There is no route ${routeId} in version ${version} of the catalog.`);
    case "badSlot":
      return refused(
        "INVALID_ARGUMENT",
        "The split key must be a slot inside the route, after its first one, in two big-endian bytes.",
      );
    case "notLeading":
      return { refusal: node.whyNotLeading() };
    case "unknown":
      return refused("UNKNOWN", "The leader has changed. The split may still take effect: list the routes.");
  }
}

function watch(
  { catalog: { routes } }: Distribution,
  { protocolVersion, afterVersion, maxBatchSize }: WatchRequest,
  stream: ServerWritableStream<WatchRequest, CatalogEvent>,
): Refusal | undefined {
  if (protocolVersion !== 0 && protocolVersion !== CATALOG_PROTOCOL) {
    return { status: "INVALID_ARGUMENT", reason: `The protocol version must be ${CATALOG_PROTOCOL}.` };
  }
  const { version } = routes.catalog;
  if (afterVersion > version) {
    return {
      status: "OUT_OF_RANGE",
      reason: `The catalog of this node has version ${version}. Try again soon.`,
    };
  }
  const watcher = new CatalogStream({
    routes,
    afterVersion,
    maxBatchSize,
    send: (event) => stream.write(event),
  });
  stream.on("drain", () => watcher.resume());
  stream.on("close", () => watcher.end());
  stream.on("cancelled", () => watcher.end());
  return undefined;
}

function refused(status: RefusalStatus, reason: string): { readonly refusal: Refusal } {
  return { refusal: { status, reason } };
}

// The calls of the Distribution service, whichever port serves them. The schema, distribution.proto, explains them.
import { Level, byteString, slotOf } from "../../../base/index";
import type { ByteString } from "../../../base/index";
import { refused } from "../../../cluster/index";
import type { Distribution } from "../../../cluster/index";
import {
  CATALOG_PROTOCOL,
  KeySpace,
  MAX_BATCH_SIZE,
  routeMessage,
  routeMessages,
  slotOfRouteKey,
  timestampMessage,
} from "../../../peers/index";
import type { Answer, CatalogEvent, DistributionMethods, WatchRequest } from "../../../peers/index";
import {
  MAX_ORDERED_KEY_BYTES,
  MAX_ORDERED_ROUTES,
  MAX_SPLIT_KEYS_BYTES,
  orderedRouteOf,
  routeOf,
  split,
  splitOrdered,
} from "../../../routing/index";
import type { Catalog, Split, Timestamp } from "../../../routing/index";
import { CatalogStream } from "./catalog-stream";

type Handlers = {
  readonly [Name in keyof DistributionMethods]: (
    request: DistributionMethods[Name]["request"],
  ) => Answer<DistributionMethods[Name]["response"]> | Promise<Answer<DistributionMethods[Name]["response"]>>;
};

type SplitRange = DistributionMethods["splitRange"];

const UNKNOWN_SPACE = refused(
  "INVALID_ARGUMENT",
  "The key space must be 1 for slots, or 2 for ordered keys.",
);

export function auditOfSplit({ routeId }: { readonly routeId?: unknown }): [action: string, id: string] {
  return ["route.split", String(routeId)];
}

/** `portSpace` is the kind of routes for requests that name none. */
export function distributionHandlers(node: Distribution, portSpace: KeySpace): Handlers {
  const { routes, writer } = node.catalog;
  return {
    getRoute({ key, keySpace }) {
      const space = spaceOf(keySpace, portSpace);
      if (space === undefined) return UNKNOWN_SPACE;
      if (space === KeySpace.ordered && key.length > MAX_ORDERED_KEY_BYTES) {
        return refused("INVALID_ARGUMENT", `A key has at most ${MAX_ORDERED_KEY_BYTES} bytes.`);
      }
      const { start, end, raftGroupId } = routeMessage(
        space === KeySpace.slots
          ? routeOf(routes.catalog, slotOf(key, 0, key.length))
          : orderedRouteOf(routes.catalog, stringOf(key)),
      );
      return { value: { start, end, raftGroupId } };
    },
    async getTimestamp() {
      const time = await writer.timestamp();
      if (time === undefined) return { refusal: node.whyNotLeading() };
      return { value: { timestamp: timestampMessage(time) } };
    },
    listRoutes({ keySpace }) {
      const space = spaceOf(keySpace, portSpace);
      if (space === undefined) return UNKNOWN_SPACE;
      return {
        value: { catalogVersion: routes.catalog.version, routes: routeMessages(routes.catalog, space) },
      };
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

/** Begins to send events. `send` returns false if the client can take no more until the stream's `resume`. */
export function watchCatalog(
  { catalog: { routes } }: Distribution,
  { protocolVersion, afterVersion, maxBatchSize, keySpace }: WatchRequest,
  portSpace: KeySpace,
  send: (event: CatalogEvent) => boolean,
): Answer<CatalogStream> {
  if (protocolVersion !== 0 && protocolVersion !== CATALOG_PROTOCOL) {
    return refused("INVALID_ARGUMENT", `The protocol version must be ${CATALOG_PROTOCOL}.`);
  }
  const space = spaceOf(keySpace, portSpace);
  if (space === undefined) return UNKNOWN_SPACE;
  const { version } = routes.catalog;
  if (afterVersion > version) {
    return refused("OUT_OF_RANGE", `The catalog of this node has version ${version}. Try again soon.`);
  }
  return { value: new CatalogStream({ routes, space, afterVersion, maxBatchSize, send }) };
}

function spaceOf(named: number, portSpace: KeySpace): KeySpace | undefined {
  return named === 0 ? portSpace : Object.values(KeySpace).find((space) => space === named);
}

async function splitRange(
  node: Distribution,
  request: SplitRange["request"],
): Promise<Answer<SplitRange["response"]>> {
  const { expectedCatalogVersion: version, routeId } = request;
  let halves: Split | Split<ByteString> | undefined;
  const outcome = await node.catalog.writer.change(version, (catalog, now) => {
    const result = splitOfEitherKind(node, catalog, request, now);
    if (typeof result === "string") return result;
    halves = result;
    return result.change;
  });
  switch (outcome) {
    case "changed": {
      const { left, right } = halves!;
      return { value: { catalogVersion: version + 1, left: routeMessage(left), right: routeMessage(right) } };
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
    case "badKey":
      return refused(
        "INVALID_ARGUMENT",
        `The split key must lie inside the route, after its start, and have at most ${MAX_ORDERED_KEY_BYTES} bytes.`,
      );
    case "tooManyRoutes":
      return refused(
        "RESOURCE_EXHAUSTED",
        `Ordered keys have at most ${MAX_ORDERED_ROUTES} routes, with ${MAX_SPLIT_KEYS_BYTES} bytes of split keys together.`,
      );
    case "belowLevel":
      return refused(
        "FAILED_PRECONDITION",
        `Routes of ordered keys need cluster level ${Level.orderedKeys}. Upgrade all nodes, then run 'basalt upgrade finish'.`,
      );
    case "notLeading":
      return { refusal: node.whyNotLeading() };
    case "unknown":
      return refused("UNKNOWN", "The leader has changed. The split may still take effect: list the routes.");
  }
}

function splitOfEitherKind(
  { level }: Distribution,
  catalog: Catalog,
  { routeId, splitKey }: SplitRange["request"],
  now: Timestamp,
) {
  const ofSlots = split(catalog, routeId, slotOfRouteKey(splitKey), now);
  if (ofSlots !== "unknownRoute") return ofSlots;
  const ordered = splitOrdered(catalog, routeId, stringOf(splitKey), now);
  return typeof ordered === "string" || level.use(Level.orderedKeys) ? ordered : "belowLevel";
}

function stringOf(key: Uint8Array): ByteString {
  return byteString(Buffer.from(key), 0, key.length);
}
